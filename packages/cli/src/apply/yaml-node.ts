/** A node of a parsed YAML file. Its accessors validate the type, and their errors name the node's file, line and path. */
import { nearestName } from '@millrace/base'
import {
  type Document,
  isAlias,
  isMap,
  isNode,
  isScalar,
  isSeq,
  LineCounter,
  type Pair,
  parseDocument,
  visit,
} from 'yaml'
import { CliError, ExitCode } from '../program/cli-error.ts'

interface YamlFile {
  readonly name: string
  readonly document: Document
  readonly lines: LineCounter
  readonly warnings: string[]
}

export class YamlNode {
  readonly #file: YamlFile
  /** Mappings are `Map`s, integers are `bigint`s, and aliases and merge keys are resolved. */
  readonly #value: unknown
  /** The parser's node of the value. */
  readonly #syntax: unknown
  /** The node's path, such as `topics[0].name`. Empty for the root. */
  readonly #path: string
  /** Where the node or its key starts in the text. */
  readonly #offset: number

  private constructor(file: YamlFile, value: unknown, syntax: unknown, path: string, offset: number) {
    this.#file = file
    this.#value = value
    this.#syntax = resolveAlias(syntax, file.document)
    this.#path = path
    this.#offset = offset
  }

  /** @param warnings receives the warnings of all nodes @throws CliError */
  static parse(text: string, name: string, warnings: string[]): YamlNode {
    const lines = new LineCounter()
    const document = parseDocument(text, {
      intAsBigInt: true,
      merge: true,
      uniqueKeys: false,
      lineCounter: lines,
    })
    const file = { name, document, lines, warnings }
    const at = (offset: number): YamlNode => new YamlNode(file, null, null, '', offset)
    // Keep only the first line of the parser's message, because the others quote the file.
    const summaryOf = ({ message }: Error): string => message.replace(/:?\n[^]*/, '')
    const [problem] = document.errors
    if (problem?.code === 'MULTIPLE_DOCS')
      throw at(problem.pos[0]).createError('the file has several documents', 'Join them into one.')
    if (problem !== undefined) throw at(problem.pos[0]).createError(summaryOf(problem))
    for (const warning of document.warnings) at(warning.pos[0]).warn(summaryOf(warning))
    // The parser's own check does not name the key, and it takes an alias for a new key.
    visit(document, {
      Map(_, { items }) {
        const seen = new Set<string>()
        for (const pair of items.filter((each) => !isMerge(each))) {
          const key = keyOf(pair, document)
          if (seen.has(key))
            throw at(offsetOf(pair.key) ?? 0).createError(
              `the key ${key} is there twice`,
              'Remove one of the two.',
            )
          seen.add(key)
        }
      },
    })
    try {
      return new YamlNode(
        file,
        document.toJS({ mapAsMap: true }),
        document.contents,
        '',
        offsetOf(document.contents) ?? 0,
      )
    } catch (error) {
      // `toJS` can still fail, because it is what resolves YAML aliases and merge keys. It does not say where.
      const hint = 'Put a string that begins with * in quotes.'
      throw new CliError('INVALID_FILE', `${name}: ${(error as Error).message}`, hint, ExitCode.usage)
    }
  }

  /** Puts the file, the line and the path before the text. */
  locate(text: string): string {
    const { name, lines } = this.#file
    return [`${name}:${lines.linePos(this.#offset).line}`, this.#path, text]
      .filter((part) => part !== '')
      .join(': ')
  }

  createError(problem: string, hint: string | null = null): CliError {
    return new CliError('INVALID_FILE', this.locate(problem), hint, ExitCode.usage)
  }

  warn(problem: string): void {
    this.#file.warnings.push(this.locate(problem))
  }

  entries(): [key: string, value: YamlNode][] {
    if (!(this.#value instanceof Map)) {
      const hasJoinedValue = typeof this.#value === 'string' && /[:=]/.test(this.#value)
      throw this.createError(
        'expected lines of "key: value"',
        hasJoinedValue ? 'Put a colon and a space after each key.' : null,
      )
    }
    const pairs = pairsOf(this.#syntax, this.#file.document)
    return [...this.#value].map(([name, value]) => {
      const key = String(name)
      const [pair, path] = [pairs.get(key), this.#path === '' ? key : `${this.#path}.${key}`]
      return [key, new YamlNode(this.#file, value, pair?.value, path, offsetOf(pair?.key) ?? this.#offset)]
    })
  }

  /**
   * Rejects other keys than `names`. A key with null counts as missing.
   * @param blank what happens for a key without any value, if not a warning. Templates write empty lists in that way.
   */
  asObject<Name extends string>(
    names: readonly Name[],
    blank: Partial<Record<NoInfer<Name>, 'accept' | 'reject'>>,
  ): Partial<Record<Name, YamlNode>> {
    const fields: Partial<Record<Name, YamlNode>> = {}
    for (const [key, value] of this.entries()) {
      const name = names.find((known) => known === key)
      if (name === undefined)
        throw value.createError('there is no such key', suggestKey(key, names) ?? `Use ${names.join(', ')}.`)
      if (value.#value !== null) fields[name] = value
      if (!value.#isBlank() || blank[name] === 'accept') continue
      // A key without a colon, as in { producer }, is not from a template.
      if (blank[name] === 'reject' || value.#syntax === null)
        throw value.createError('the key has no value', 'Give it a value, or remove it.')
      value.warn('the key has no value, so it is ignored')
    }
    return fields
  }

  asList(): YamlNode[] {
    if (!Array.isArray(this.#value)) throw this.createError('expected a list', 'Write it as [one, other].')
    const items = isSeq(this.#syntax) ? this.#syntax.items : []
    return this.#value.map(
      (item, at) =>
        new YamlNode(
          this.#file,
          item,
          items[at],
          `${this.#path}[${at}]`,
          offsetOf(items[at]) ?? this.#offset,
        ),
    )
  }

  asString(): string {
    if (typeof this.#value === 'string') return this.#value
    throw this.createError('expected a string', 'Put it in quotes.')
  }

  asStrings(): string[] {
    const seen = new Set<string>()
    return this.asList().map((item) => {
      const text = item.asString()
      if (seen.has(text)) item.warn(`${text} is listed twice`)
      seen.add(text)
      return text
    })
  }

  asBoolean(): boolean {
    if (typeof this.#value === 'boolean') return this.#value
    throw this.createError('expected true or false')
  }

  asPositiveInt(max: number): number {
    if (typeof this.#value === 'bigint' && this.#value >= 1 && this.#value <= max) return Number(this.#value)
    throw this.createError(`expected a whole number from 1 to ${max}`)
  }

  /** Reads a config value. A list is joined with commas. */
  asConfigValue(): string | null {
    const value = this.#value
    if (value === null) return null
    if (Array.isArray(value)) return this.asStrings().join(',')
    if (typeof value === 'bigint' || typeof value === 'number' || typeof value === 'boolean')
      return String(value)
    if (typeof value === 'string') return value
    throw this.createError('expected a plain value', 'Write the key with dots, such as retention.ms.')
  }

  /** Whether the key has no text after it, not even null. */
  #isBlank(): boolean {
    return this.#value === null && (!isScalar(this.#syntax) || this.#syntax.source === '')
  }
}

/** Returns a hint for an unknown key. YAML reads `a:1` and `a=1` as keys without a value. */
export function suggestKey(key: string, names: readonly string[]): string | null {
  const [, name = key, value] = /^([^:=\s]+)[:=\s]+(.*)$/s.exec(key) ?? []
  const nearest = nearestName(name, names)
  if (nearest === null) return null
  return value
    ? `Did you mean \`${nearest}: ${value}\`, with a colon and a space?`
    : `Did you mean ${nearest}?`
}

/** Returns the pairs of a mapping by their keys, with those that its merge keys add. */
function pairsOf(syntax: unknown, document: Document): Map<string, Pair> {
  const pairs = new Map<string, Pair>()
  // The set grows while it is read, and a mapping that merges itself is read once.
  const sources = new Set([syntax])
  for (const source of sources) {
    if (isSeq(source)) for (const item of source.items) sources.add(resolveAlias(item, document))
    for (const pair of isMap(source) ? source.items : []) {
      if (isMerge(pair)) sources.add(resolveAlias(pair.value, document))
      else if (!pairs.has(keyOf(pair, document))) pairs.set(keyOf(pair, document), pair)
    }
  }
  return pairs
}

function isMerge({ key }: Pair): boolean {
  return isScalar(key) && typeof key.value === 'symbol'
}

function keyOf({ key }: Pair, document: Document): string {
  return String(resolveAlias(key, document))
}

function resolveAlias(syntax: unknown, document: Document): unknown {
  return isAlias(syntax) ? syntax.resolve(document) : syntax
}

function offsetOf(syntax: unknown): number | undefined {
  return isNode(syntax) ? syntax.range?.[0] : undefined
}
