/** Java's `sasl.jaas.config`: `LoginModule required name="value" …;`. */
import { configError, type Property } from './client-properties.ts'

const HEAD = /^([\w.$]+)\s+(?:required|requisite|sufficient|optional)\b/i
const OPTION = /\s*([\w.$-]+)\s*=\s*(?:"((?:[^"\\]|\\.)*)"|'((?:[^'\\]|\\.)*)'|([^\s"'“”‘’;]+))/gy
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

/** @throws CliError */
export function parseJaasConfig({ value, origin }: Property): JaasConfig {
  const [head = '', module = ''] = HEAD.exec(value) ?? []
  const rest = value.slice(head.length)
  const pairs = [...rest.matchAll(OPTION)]
  if (head === '' || !/^\s*;?\s*$/.test(rest.replace(OPTION, ''))) {
    throw configError(
      `${origin} can't be read`,
      'Write it as `…LoginModule required username="…" password="…";` with straight quotes. End a continued line with a backslash.',
    )
  }
  return {
    module: module.slice(module.lastIndexOf('.') + 1),
    options: new Map(
      pairs.map(([, name, double, single, bare]) => [name!, bare ?? unescaped(double ?? single!)]),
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
