/** Parses a command line as Kafka's tools do: options take one dash or two, and may be shortened to a unique prefix. */
import { usageError } from '../program/cli-error.ts'
import type { Output } from '../terminal/output.ts'

export class ToolArguments {
  /** The positional arguments. */
  readonly words: string[] = []
  readonly #values = new Map<string, string[]>()

  /** @param declared `name` for a flag, `name=` if it takes a value, `name?` if it may take one @throws CliError */
  constructor(declared: readonly string[], argv: readonly string[]) {
    const rest = [...argv]
    for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
      const [, written, attached] = /^--?([a-z][^=]*)(?:=(.*))?$/is.exec(word) ?? []
      if (written === undefined) {
        this.words.push(word)
        continue
      }
      const exact = declared.find((entry) => optionName(entry) === written)
      const [option, other] =
        exact === undefined ? declared.filter((entry) => entry.startsWith(written)) : [exact]
      if (option === undefined || other !== undefined) {
        const hint =
          written === 'zookeeper'
            ? 'Name a broker with --bootstrap-server.'
            : '--help lists the options that Millrace supports.'
        throw usageError(`${written} is not a recognized option`, hint)
      }
      const name = optionName(option)
      const value = attached ?? (name !== option && !rest[0]?.startsWith('--') ? rest.shift() : undefined)
      if (value === undefined && option.endsWith('=')) throw usageError(`Option ${name} requires an argument`)
      if (value !== undefined && name === option) throw usageError(`Option ${name} takes no argument`)
      this.#values.set(name, [...this.allValues(name), value ?? ''])
    }
  }

  has(name: string): boolean {
    return this.#values.has(name)
  }

  allValues(...names: readonly string[]): string[] {
    return names.flatMap((name) => this.#values.get(name) ?? [])
  }

  /** @param names the aliases of a single option */
  value(...names: readonly string[]): string | undefined {
    const [value, other] = new Set(this.allValues(...names))
    if (other !== undefined) throw usageError(`Option ${names[0]} takes only one value`)
    return value
  }

  requireValue(...names: readonly string[]): string {
    const value = this.value(...names)
    if (value === undefined) throw usageError(`Missing required argument "[${names[0]}]"`)
    return value
  }

  integer(name: string): number | undefined {
    return this.has(name) ? parseWholeNumber(this.requireValue(name), `--${name}`) : undefined
  }

  keyValues(...names: readonly string[]): Map<string, string> {
    return parseKeyValues(this.allValues(...names), `--${names[0]}`)
  }

  /** Returns which of the options was given. Throws unless exactly one was. */
  requireOneOf<Name extends string>(...names: readonly Name[]): Name {
    const [name, other] = names.filter((each) => this.has(each))
    if (name === undefined || other !== undefined)
      throw usageError(`Command must include exactly one of --${names.join(', --')}`)
    return name
  }
}

export function parseWholeNumber(text: string, subject: string): number {
  if (!/^[-+]?\d{1,15}$/.test(text.trim())) throw usageError(`${subject} must be a whole number`)
  return Number(text)
}

export function parseChoice<Choice extends string>(
  text: string,
  subject: string,
  choices: readonly Choice[],
): Choice {
  const choice = choices.find((each) => each === text.toLowerCase())
  if (choice === undefined) throw usageError(`${subject} must be one of ${choices.join(', ')}`)
  return choice
}

export function parseKeyValues(texts: readonly string[], subject: string): Map<string, string> {
  return new Map(
    texts.map((text) => {
      const at = text.indexOf('=')
      if (at <= 0) throw usageError(`${subject} takes KEY=VALUE`)
      return [text.slice(0, at).trim(), text.slice(at + 1)]
    }),
  )
}

/** Only warns: Kafka ignores unknown properties, and tutorials often pass producer properties to the consumer. */
export function warnOfUnknownProperties(
  pairs: ReadonlyMap<string, string>,
  known: readonly string[],
  output: Output,
): void {
  for (const key of pairs.keys())
    if (!known.includes(key))
      output.info(`warning: the property ${key} is ignored. This tool has ${known.join(', ')}`)
}

/** As in Kafka, the expression must match a whole name, and a comma separates alternatives. */
export function parseTopicPattern(text: string): RegExp {
  try {
    return new RegExp(`^(?:${text.replaceAll(',', '|').replaceAll(/^["']+|["']+$| /g, '')})$`)
  } catch {
    // Replace the SyntaxError, which would quote the rewritten pattern instead of the user's text.
    throw usageError(`${text} is an invalid regex`)
  }
}

function optionName(option: string): string {
  return option.replace(/[=?]$/, '')
}
