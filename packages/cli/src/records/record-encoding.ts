/** Encodes user input with a topic's schemas. */
import { isUtf8 } from 'node:buffer'
import { asBuffer, messageOf } from '@millrace/base'
import type { PartEncoder, RecordEncoder, RecordSchemas } from '@millrace/schemas/tools'
import { RegistryConnection, convertRegistryError } from '../connection/registry-connection.ts'
import type { EncodingOptions } from '../options/registry-options.ts'
import { CliError, usageError } from '../program/cli-error.ts'
import type { Output } from '../terminal/output.ts'
import type { RawMessage } from './raw-message.ts'

type Encoder = RecordEncoder | PartEncoder

/** `key` or `value` is null if that part of the record has no schema. */
export interface RecordEncoders {
  readonly key: Encoder | null
  readonly value: Encoder | null
}

export const NO_ENCODERS: RecordEncoders = { key: null, value: null }

export function isSchemaRequested({ subject, schemaVersion, message }: EncodingOptions): boolean {
  return (subject ?? schemaVersion ?? message) !== undefined
}

/** Returns the schemas for reading input that is encoded already, or null if the input is stored as it is. */
export async function openRecordSchemas(
  connection: RegistryConnection,
  { raw, encoding }: EncodingOptions & { readonly encoding?: string },
): Promise<RecordSchemas | null> {
  if (raw === true || encoding === 'binary') return null
  const tools = await import('@millrace/schemas/tools')
  return new tools.RecordSchemas(await connection.api())
}

/**
 * Finds the encoders for the topic's keys and values. If the registry is unavailable, this fails instead of falling back to plain
 * JSON, which would break the consumers of a topic that has a schema.
 * @param original the record being edited. Its schemas are reused, unless the options select a schema.
 * @throws CliError
 */
export async function resolveEncoders(
  topic: string,
  options: EncodingOptions & { readonly encoding?: string },
  { output, signal }: { readonly output: Output; readonly signal: AbortSignal },
  original?: Pick<RawMessage, 'key' | 'value' | 'headers'>,
): Promise<RecordEncoders> {
  if (options.raw === true || options.encoding === 'binary') return NO_ENCODERS
  const tools = await import('@millrace/schemas/tools')
  const { subject, schemaVersion: version, keySchemaVersion, message } = options
  const isRequested = isSchemaRequested(options)
  using connection = new RegistryConnection(options)
  try {
    const problems: string[] = []
    const schemas = new tools.RecordSchemas(await connection.api(), {
      onProblem: (doubt) => problems.push(doubt),
      onWarning: (warning) => output.warn(warning),
    })
    const resolveOriginalEncoder = async (part: 'key' | 'value'): Promise<PartEncoder | null> =>
      original === undefined
        ? null
        : await schemas.encoderForRecord(topic, original, part, signal).catch((error: unknown) => {
            schemas.requireNoOutage()
            throw new CliError('SCHEMA_NOT_FOUND', messageOf(error))
          })
    const own = {
      key: keySchemaVersion === undefined ? await resolveOriginalEncoder('key') : null,
      value: isRequested ? null : await resolveOriginalEncoder('value'),
    }
    const [key, value] = await Promise.all([
      own.key ?? schemas.encoderFor(topic, 'key', { version: keySchemaVersion, signal }),
      own.value ?? schemas.encoderFor(topic, 'value', { subject, version, message, signal }),
    ])
    const [doubt] = problems
    if (doubt !== undefined && isRequested) throw new CliError('REGISTRY_UNAVAILABLE', doubt)
    if (doubt !== undefined) output.warn(`the input is stored as it is, because ${doubt}`)
    if (key === null && keySchemaVersion !== undefined)
      throw new CliError('SCHEMA_NOT_FOUND', `there is no subject ${topic}-key`)
    if (value !== null || !isRequested) return { key, value }
  } catch (error) {
    const failure = await convertRegistryError(error, options)
    signal.throwIfAborted()
    // Schema formats throw a plain Error for an unknown Protobuf message or a schema that exceeds their limits.
    if (!(failure instanceof CliError)) {
      if (message !== undefined) throw usageError(messageOf(failure))
      throw new CliError(
        'INVALID_SCHEMA',
        `can't encode for ${topic}: ${messageOf(failure)}`,
        'Send the records from a program, or add --raw to store the input as it is.',
      )
    }
    // A user who can't read a topic's subjects can't write to the topic either. Continue without encoders, so that the producer
    // fails with an error that names the missing ACL.
    if (failure.code === 'REGISTRY_DENIED' && options.registry === undefined && !isRequested)
      return NO_ENCODERS
    const problem = `can't get the schema of ${topic}: ${failure.message}`
    throw new CliError(failure.code, problem, 'Add --raw to store the input as it is.')
  }
  const problem = `there is no subject ${subject ?? `${topic}-value`}`
  throw new CliError('SCHEMA_NOT_FOUND', problem, 'See `millrace schema list`.')
}

/**
 * Encodes JSON or an unquoted string. Input that starts with the magic byte 0 is taken as already encoded.
 * @param failure creates the error from a problem such as "does not fit orders-value version 1: …"
 */
export function encodeUserInput(
  encoder: Encoder,
  input: Uint8Array,
  failure: (problem: string, hint: string) => CliError,
): Uint8Array {
  if (input[0] === 0) return input
  const text = asBuffer(input).toString()
  const mayLackQuotes = !/^\s*["[{]/.test(text)
  const candidates = isUtf8(input) ? [text, ...(mayLackQuotes ? [JSON.stringify(text)] : [])] : []
  return encodeFirstValid(encoder, candidates, failure)
}

export function encodeFirstValid(
  encoder: Encoder,
  candidates: readonly string[],
  failure: (problem: string, hint: string) => CliError,
): Uint8Array {
  let reason: string | undefined
  for (const json of candidates) {
    try {
      return encoder.encode(json)
    } catch (error) {
      reason ??= messageOf(error)
    }
  }
  throw failure(
    `does not fit ${schemaNameOf(encoder)}: ${reason ?? 'it is not text'}`,
    `See \`millrace schema ${schemaShowCommand(encoder)}\`, or add --raw to store the input as it is.`,
  )
}

export function schemaNameOf(encoder: Encoder): string {
  return 'subject' in encoder ? `${encoder.subject} version ${encoder.version}` : `schema ${encoder.schemaId}`
}

/** Returns the `schema` subcommand that shows the encoder's schema, or `list` if the schema id is a GUID. */
function schemaShowCommand(encoder: Encoder): string {
  if ('subject' in encoder) return `show ${encoder.subject}`
  return typeof encoder.schemaId === 'number' ? `show --id ${encoder.schemaId}` : 'list'
}
