/** What the tests of a release get from tarballs instead of from the release's sources. */

export interface Redirects {
  /** The packages' names, by the path of their entry in the sources. The package replaces the whole module. */
  readonly entries: Record<string, string>
  /** By path and name, the public exports of other modules. Their other exports stay those of the release. */
  readonly modules: Record<string, Record<string, { readonly from: string; readonly name: string }>>
}

/** The content of the file that the environment variable `REDIRECTS` names. */
export interface RedirectSettings extends Redirects {
  /** The release's clone. */
  readonly checkout: string
  /** The directory in which the tarballs are installed. */
  readonly application: string
  /** Paths by package name. */
  readonly tarballs: Record<string, string>
}

/** @param path from a checkout's root. @returns false for tests, their rigs, and the examples */
export function isProduct(path: string): boolean {
  return /^packages\/(?!examples\/)[^/]+\/src\//.test(path)
}
