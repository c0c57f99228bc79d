/** Finds out which names of a release's modules an application could import, and from which package. */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { PACKAGES } from '../../docs/.tools/api-layout.ts'

const load = async (file: string): Promise<[string, unknown][]> =>
  Object.entries((await import(pathToFileURL(file).href)) as object)

export class PublicExports {
  /** The names of the packages that applications install, by the path of their entry in the sources. */
  readonly entries: ReadonlyMap<string, string>
  /** By value, because modules re-export, and because two packages may have different things of one name. */
  readonly #exports = new Map<unknown, { readonly from: string; readonly name: string }>()

  private constructor(checkout: string) {
    const entries = PACKAGES.map(
      ({ folder, name }) => [join(checkout, 'packages', folder, 'src/index.ts'), name] as const,
    )
    this.entries = new Map(entries.filter(([file]) => existsSync(file)))
  }

  static async of(checkout: string): Promise<PublicExports> {
    const found = new PublicExports(checkout)
    // The first package that exports a value keeps it, and `millrace` repeats the others.
    const entries = [...found.entries].toSorted(([, a], [, b]) => +(a === 'millrace') - +(b === 'millrace'))
    for (const [file, from] of entries)
      for (const [name, value] of await load(file))
        if (value === Object(value) && !found.#exports.has(value)) found.#exports.set(value, { from, name })
    return found
  }

  /** @returns the module's public exports, by the names that it gives them */
  async in(module: string): Promise<Map<string, { readonly from: string; readonly name: string }>> {
    const from = this.entries.get(module)
    return new Map(
      (await load(module)).flatMap(([name, value]) => {
        const found = from === undefined ? this.#exports.get(value) : { from, name }
        return found === undefined ? [] : [[name, found] as const]
      }),
    )
  }
}
