/**
 * Reads Kafka and librdkafka client properties from a .properties file and from environment variables. Errors name the key and
 * its location but never quote the file, because any line may hold a secret.
 */
import { statSync } from 'node:fs'
import { readFileSync } from 'node:fs'
import { withoutMark } from '@millrace/credentials'
import { createConfigFiles, ConfigProviders, parsePropertyEntries } from '@millrace/credentials/node'
import dotProperties from 'dot-properties'
import { CliError, ExitCode } from '../program/cli-error.ts'
import { findIntendedKey } from './misspelled-keys.ts'

/** Matches lines with librdkafka-only keys. librdkafka has no escapes, so a backslash in these values is literal. */
const LIBRDKAFKA_LINES =
  /^[ \t]*(?:sasl\.(?:username|password|oauthbearer\.client\.secret)|ssl\.(?:ca|certificate|key)\.location)[ \t]*=.*$/gm

const files = createConfigFiles((_code, message, hint) => configError(message, hint))

/** Caches pipes such as `--config <(…)`, which can be read only once although a command may need them repeatedly. */
const pipeContents = new Map<string, Buffer>()

export interface Property {
  readonly value: string
  /** Where the value was set, for error messages: `client.properties:3: sasl.mechanism`, or an environment variable. */
  readonly origin: string
}

export type PropertyView = Pick<ClientProperties, 'find' | 'value' | 'isEmpty'>

export class ClientProperties {
  /** In order of precedence: environment variables, then the properties file. */
  readonly #sources: readonly ReadonlyMap<string, Property>[]
  readonly #providers: ConfigProviders

  /** @param variables environment variables; `MILLRACE_SASL_PASSWORD` sets `sasl.password` @throws CliError */
  constructor(file: string | undefined, variables: readonly (readonly [string, string])[]) {
    const given = variables.map(([name, value]): [string, Property] => [
      name.replace('MILLRACE_', '').toLowerCase().replaceAll('_', '.'),
      { value: withoutMark(value), origin: name },
    ])
    this.#sources = [new Map(given), file === undefined ? new Map() : readProperties(file)]
    this.#providers = new ConfigProviders({
      settings: this.#sources
        .toReversed()
        .flatMap((source) => [...source].map(([key, { value }]) => ({ key, value }))),
      environment: process.env,
      files,
      // Unless `config.providers` is set, leave unknown provider references as they are: a password may look like one.
      keepsUnknown: this.#findAll(['config.providers']).length === 0,
    })
  }

  /** Finds the first of `keys` with a non-empty value, searching the environment before the file. @throws CliError */
  find(...keys: readonly string[]): Property | undefined {
    for (const written of this.#findAll(keys)) {
      const property = this.#resolveReferences(written)
      if (property.value !== '') return property
    }
    return undefined
  }

  value(...keys: readonly string[]): string | undefined {
    return this.find(...keys)?.value
  }

  /** Whether the key is given with an empty value, which turns some of Kafka's settings off. */
  isEmpty(key: string): boolean {
    const [property] = this.#findAll([key])
    return property !== undefined && this.#resolveReferences(property).value === ''
  }

  /** Returns a view that prepends `prefix` to every key that is looked up. */
  withPrefix(prefix: string): PropertyView {
    return {
      find: (...keys) => this.find(...keys.map((key) => prefix + key)),
      value: (...keys) => this.value(...keys.map((key) => prefix + key)),
      isEmpty: (key) => this.isEmpty(prefix + key),
    }
  }

  /** Whether the key has a value. Does not resolve config provider references, so it never throws. */
  has(key: string): boolean {
    return this.#findAll([key]).some(({ value }) => value !== '')
  }

  hasKeyWithPrefix(prefix: string): boolean {
    return this.#sources.some((source) => [...source.keys()].some((key) => key.startsWith(prefix)))
  }

  /** Returns a warning for each key that looks like a misspelling of one that is not set. */
  misspellings(): string[] {
    return this.#sources.flatMap((source) =>
      [...source].flatMap(([key, { origin }]) => {
        const intended = findIntendedKey(key)
        return intended === null || this.has(intended)
          ? []
          : `${origin} is ignored; did you mean ${intended}?`
      }),
    )
  }

  /** Called per lookup rather than at load time, because unused keys may refer to files that this machine lacks. */
  #resolveReferences({ value, origin }: Property): Property {
    const resolved = this.#providers.resolve(value, origin, dotProperties).value
    // Strip trailing newlines, which an environment variable often has if it was filled from a file.
    return { value: resolved.replace(/[\r\n]+$/, ''), origin }
  }

  #findAll(keys: readonly string[]): Property[] {
    return this.#sources.flatMap((source) => keys.flatMap((key) => source.get(key) ?? []))
  }
}

export function configError(message: string, hint: string | null = null): CliError {
  return new CliError('CONFIG', message, hint, ExitCode.usage)
}

/** Matches the property's value against `choices`, ignoring case. @throws CliError if none matches */
export function parseChoice<Choice extends string>(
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
      code === 'ENOENT' ? 'does not exist' : code === 'EISDIR' ? 'is a directory' : `can't be read (${code})`
    // Don't print a value that looks like a setting or a private key: it was probably given instead of a
    // path, and may be secret.
    const name = /[=\n]|^.{200}/.test(value) ? 'the file' : value
    throw configError(`${origin}: ${name} ${reason}`)
  }
}

function readProperties(file: string): Map<string, Property> {
  const bytes = pipeContents.get(file) ?? readNamedFile({ value: file, origin: '--config' })
  if (statSync(file, { throwIfNoEntry: false })?.isFile() === false) pipeContents.set(file, bytes)
  const text = files
    .text(bytes, file, { mayBeLatin1: true })
    .replaceAll(LIBRDKAFKA_LINES, (line) => line.replaceAll('\\', '\\\\'))
  const properties = new Map<string, Property>()
  for (const { key, value, line } of parsePropertyEntries(text, dotProperties)) {
    properties.set(key, { value: value.trim(), origin: `${file}:${line}: ${key}` })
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
