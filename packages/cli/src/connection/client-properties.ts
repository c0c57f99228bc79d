/**
 * The settings of a connection under Kafka's and librdkafka's keys, from a .properties file and from environment variables.
 * Messages name a key and its place, and never quote the file: any line may hold a secret.
 */
import { readFileSync } from 'node:fs'
import { decodeText, SAVE_AS_UTF8, TextEncodingError, textEncodingOf, withoutMark } from '@millrace/base'
import dotProperties from 'dot-properties'
import { CliError, ExitCode } from '../program/cli-error.ts'

/**
 * Lines with keys that only librdkafka has. Its files have no escapes, so a backslash in a password or path is literal.
 */
const LITERAL_LINES =
  /^[ \t]*(?:sasl\.(?:username|password|oauthbearer\.client\.secret)|ssl\.(?:ca|certificate|key)\.location)[ \t]*=.*$/gm

export interface Property {
  readonly value: string
  /** Key and place, for messages: `client.properties:3: sasl.mechanism`, or the name of a variable. */
  readonly origin: string
}

export class ClientProperties {
  /** The variables first, then the file. */
  readonly #sources: readonly ReadonlyMap<string, Property>[]

  /** @param variables names and values; `MILLRACE_SASL_PASSWORD` is `sasl.password` @throws CliError */
  constructor(file: string | undefined, variables: readonly (readonly [string, string])[]) {
    const given = variables.map(([name, value]): [string, Property] => [
      name.replace('MILLRACE_', '').toLowerCase().replaceAll('_', '.'),
      { value: withoutMark(value).replace(/[\r\n]+$/, ''), origin: name },
    ])
    this.#sources = [new Map(given), file === undefined ? new Map() : readProperties(file)]
  }

  /** The first of these keys that has a value; any variable wins over the file. @throws CliError */
  find(...keys: readonly string[]): Property | undefined {
    const found = this.#all(keys).find(({ value }) => value !== '')
    if (
      found !== undefined &&
      /\$\{\w+:.*\}/.test(found.value) &&
      this.#all(['config.providers']).length > 0
    ) {
      throw configError(
        `${found.origin} refers to one of config.providers, which only Java can run`,
        'Write the value itself, or give it in a variable such as MILLRACE_SASL_PASSWORD.',
      )
    }
    return found
  }

  value(...keys: readonly string[]): string | undefined {
    return this.find(...keys)?.value
  }

  /** Whether the key is given with an empty value, which turns some of Kafka's settings off. */
  isEmpty(key: string): boolean {
    return this.#all([key])[0]?.value === ''
  }

  hasAny(prefix: string): boolean {
    return this.#sources.some((source) => [...source.keys()].some((key) => key.startsWith(prefix)))
  }

  #all(keys: readonly string[]): Property[] {
    return this.#sources.flatMap((source) => keys.flatMap((key) => source.get(key) ?? []))
  }
}

export function configError(message: string, hint: string | null = null): CliError {
  return new CliError('CONFIG', message, hint, ExitCode.usage)
}

/** The choice that a property names, ignoring case. @throws CliError */
export function oneOf<Choice extends string>(
  { value, origin }: Property,
  choices: readonly Choice[],
): Choice {
  const choice = choices.find((known) => known.toLowerCase() === value.toLowerCase())
  if (choice !== undefined) return choice
  const hint = /["'#]/.test(value)
    ? 'Write the value without quotes, and comments on lines of their own.'
    : null
  throw configError(`${origin} must be one of ${choices.join(', ')}`, hint)
}

/** The bytes of the file that a property names. @throws CliError */
export function readNamedFile({ value, origin }: Property): Buffer {
  try {
    return readFileSync(value)
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    const reason =
      code === 'ENOENT' ? 'does not exist' : code === 'EISDIR' ? 'is a folder' : `can't be read (${code})`
    // Don't print a value that looks like a setting or a private key: it was probably given instead of a
    // path, and may be secret.
    const name = /[=\n]|^.{200}/.test(value) ? 'the file' : value
    throw configError(`${origin}: ${name} ${reason}`)
  }
}

function readProperties(file: string): Map<string, Property> {
  const text = readText(file)
    .replaceAll(/\r\n?/g, '\n')
    .replaceAll(LITERAL_LINES, (line) => line.replaceAll('\\', '\\\\'))
    // Trailing spaces after a continuation backslash are invisible, and would cut the value short.
    .replaceAll(/[^\S\n]+$/gm, '')
  const properties = new Map<string, Property>()
  for (const node of dotProperties.parseLines(text, true)) {
    if (!(node instanceof dotProperties.Pair)) continue
    const key = node.key.trim()
    const line = text.slice(0, node.range[0]).split('\n').length
    properties.set(key, { value: node.value.trim(), origin: `${file}:${line}: ${key}` })
  }
  if (
    properties.size > 0 &&
    ![...properties.keys()].some((key) => /^(?:[a-z]+(?:\.[a-z]+)+|acks|retries)$/.test(key))
  )
    throw configError(
      `${file} has none of Kafka's settings`,
      'Write one on each line, such as security.protocol=SASL_SSL.',
    )
  return properties
}

function readText(file: string): string {
  const bytes = readNamedFile({ value: file, origin: '--config' })
  try {
    return decodeText(bytes)
  } catch (error) {
    if (!(error instanceof TextEncodingError)) throw error
    // The file is not valid UTF-8. Read it as Latin-1, which is Java's own encoding for .properties files.
    if (textEncodingOf(bytes) === 'utf-8') return bytes.toString('latin1')
    throw configError(`${file}:${error.line}: the file's encoding can't be read`, SAVE_AS_UTF8)
  }
}
