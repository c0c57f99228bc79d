/** Java's `sasl.jaas.config`: `LoginModule required name="value" …;`. */

const HEAD = /^([\w.$]+)\s+(?:required|requisite|sufficient|optional)\b/i
const OPTION =
  /\s*(?:"((?:[^"\\]|\\.)*)"|([^\s"'“”‘’;=]+))\s*=\s*(?:"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)'|([^\s"'“”‘’;]+))/gy
const ESCAPES: Readonly<Record<string, string>> = {
  a: '\x07',
  b: '\b',
  f: '\f',
  n: '\n',
  r: '\r',
  t: '\t',
  v: '\v',
}

export interface JaasConfig {
  /** The class without its package, such as `PlainLoginModule`. */
  readonly module: string
  readonly options: ReadonlyMap<string, string>
}

/** The advice for a value that can't be read. */
export const JAAS_FORM =
  'Write it as `…LoginModule required username="…" password="…";` with straight quotes. End a continued line with a backslash.'

/** @returns null if the text is not one login module with its options */
export function parseJaas(value: string): JaasConfig | null {
  const [head = '', module = ''] = HEAD.exec(value) ?? []
  const rest = value.slice(head.length)
  const pairs = [...rest.matchAll(OPTION)]
  if (head === '' || !/^\s*;?\s*$/.test(rest.replace(OPTION, ''))) return null
  return {
    module: module.slice(module.lastIndexOf('.') + 1),
    options: new Map(
      pairs.map(([, quoted, name, double, single, bare]) => [
        name ?? unescaped(quoted!),
        bare ?? unescaped(double ?? single!),
      ]),
    ),
  }
}

/** The escapes of Java's StreamTokenizer. */
function unescaped(text: string): string {
  return text.replaceAll(
    /\\(?:([0-3][0-7]{2}|[0-7]{1,2})|(.))/g,
    (_escape, octal: string | undefined, letter: string) =>
      octal === undefined ? (ESCAPES[letter] ?? letter) : String.fromCharCode(Number.parseInt(octal, 8)),
  )
}
