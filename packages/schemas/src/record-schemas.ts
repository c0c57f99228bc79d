/** Shows any record as JSON, and encodes JSON for a topic. For the command line and the dashboard. */
import { messageOf } from '@millrace/base'
import { nodeClientEnv } from '@millrace/base/node'
import { abortable, schemaHeaderOf, type Warn } from '@millrace/client'
import type { SchemaType } from '@millrace/registry'
import { loadFormatTools } from './format-tools.ts'
import { type FramedPayload, parseFrame, encodeIdPrefix, type SchemaId } from './framing.ts'
import type { FormatTools } from './payload-codec.ts'
import type { RegistryApi, SchemaVersion } from './registry-api.ts'
import { isOwnerUnknown } from './registry-calls.ts'
import { isNotFound } from './registry-error.ts'
import { requireNoWriterRules } from './rule-set.ts'
import type { ValueShape } from './value-shape.ts'
import { lacksRegistry, type MissingSchema, type WriterSchema, WriterSchemas } from './writer-schemas.ts'

type KeyOrValue = 'key' | 'value'
type SchemasById = ReadonlyMap<SchemaId, WriterSchema | MissingSchema>

export interface RecordParts {
  readonly key: Uint8Array | null
  readonly value: Uint8Array | null
  readonly headers: readonly { readonly key: string; readonly value: Uint8Array | null }[]
}

/** A key or value as one line of JSON, or the reason why it could not be decoded. */
export type DecodedPart = DecodedJson | { readonly json: null; readonly problem: string }

/** A copy for another thread or for a browser has the three plain fields, and no `shape`. */
class DecodedJson {
  readonly json: string
  readonly schemaId: SchemaId
  readonly schemaType: SchemaType
  readonly #writer: WriterSchema
  readonly #frame: FramedPayload

  constructor(writer: WriterSchema, frame: FramedPayload) {
    this.json = writer.decode(frame.bytes, frame.start)
    this.schemaId = frame.id
    this.schemaType = writer.schemaType
    this.#writer = writer
    this.#frame = frame
  }

  get shape(): ValueShape {
    return this.#writer.shapes.ofPayload(this.#frame.bytes, this.#frame.start)
  }
}

/** Decodes a record's key or value, or returns null if it has no schema. Never throws. */
export type RecordDecoder = (record: RecordParts, part: KeyOrValue) => DecodedPart | null

export interface PartEncoder {
  readonly schemaId: SchemaId
  readonly schemaType: SchemaType
  readonly shape: ValueShape
  /** Returns the bytes to store. If the value is invalid, throws an error that names the field. */
  encode(json: string): Uint8Array
}

export interface RecordEncoder extends PartEncoder {
  readonly schemaId: number
  readonly subject: string
  readonly version: number
}

interface EncoderOptions {
  /** Default: `TOPIC-key` or `TOPIC-value`. */
  readonly subject?: string | undefined
  /** Default: the latest. A key's subject has no default if it has several versions. */
  readonly version?: number | undefined
  /** For Protobuf, the name of the message type to encode. Default: the schema's first message. */
  readonly message?: string | undefined
  readonly signal?: AbortSignal | undefined
}

interface RecordSchemasOptions {
  /** Called when a record can't be decoded, or when a subject is assumed absent because `_schemas` is unreadable. */
  readonly onProblem?: (problem: string) => void
  /** Called once for each doubt about a field that an encoder accepts. If it throws, the value is rejected. */
  readonly onWarning?: Warn
  readonly nowMs?: () => number
}

const INT64_BYTES = 8
const UUID_BYTES = 16
const SUBJECT_NOT_FOUND = 40_401

/** Use one instance per principal, because it caches the schemas that the principal was authorized to read. */
export class RecordSchemas {
  readonly #api: RegistryApi
  readonly #writerSchemas: WriterSchemas
  readonly #onProblem: RecordSchemasOptions['onProblem']
  readonly #onWarning: Warn | undefined
  /** Lookups run one at a time, so that the batches of many partitions don't all ask for the same schema. */
  #lastLookup: Promise<unknown> = Promise.resolve()

  constructor(api: RegistryApi, { onProblem, onWarning, nowMs }: RecordSchemasOptions = {}) {
    this.#api = api
    const { clock } = nodeClientEnv()
    this.#writerSchemas = new WriterSchemas(api, nowMs ?? (() => clock.monoMs()))
    this.#onProblem = onProblem
    this.#onWarning = onWarning
  }

  /**
   * Fetches the schemas of these records, and returns their decoder.
   * @param topic for dead letters, the topic that they came from
   * @throws only the signal's reason
   */
  async prepare(topic: string, records: Iterable<RecordParts>, signal?: AbortSignal): Promise<RecordDecoder> {
    const all = [...records]
    const found = {
      key: await this.#findSchemas(topic, all, 'key', signal),
      value: await this.#findSchemas(topic, all, 'value', signal),
    }
    return (record, part) => {
      const decoded = decodePart(record, part, found[part])
      if (decoded?.json === null) this.#onProblem?.(decoded.problem)
      return decoded
    }
  }

  /**
   * Throws if a schema lookup failed because the registry was unavailable or denied access. In that case, records that could not
   * be decoded may still be valid.
   */
  requireNoOutage(): void {
    this.#writerSchemas.requireNoOutage()
  }

  /** @returns null if there is no such subject, or the cluster has no registry @throws RegistryError */
  async encoderFor(
    topic: string,
    part: KeyOrValue,
    choice: EncoderOptions = {},
  ): Promise<RecordEncoder | null> {
    const { subject = `${topic}-${part}`, message, signal } = choice
    let stored: SchemaVersion
    try {
      stored = await this.#api.version(subject, choice.version ?? 'latest', { acceptsDoubt: true, signal })
    } catch (error) {
      if (isOwnerUnknown(error)) {
        this.#onProblem?.(messageOf(error))
        return null
      }
      const isAbsent =
        isNotFound(error) && (choice.version === undefined || error.errorCode === SUBJECT_NOT_FOUND)
      if (isAbsent || lacksRegistry(this.#api, error)) return null
      throw error
    }
    const { id: schemaId, schemaType, version } = stored
    const tools = await loadFormatTools(schemaType)
    const source = await this.#api.fetchSource(stored, { signal })
    const payloadOf = tools.jsonEncoder(source, message, this.#onWarning)
    const prefix = encodeIdPrefix(schemaId)
    const isKeyOfLatest = part === 'key' && choice.version === undefined && version > 1
    const isAmbiguous = isKeyOfLatest && (await this.#api.versions(subject, { signal })).length > 1
    return {
      subject,
      version,
      schemaId,
      schemaType,
      shape: tools.shapes(source).ofMessage(message),
      encode(json) {
        // Fail only now, because the input may have no keys to encode.
        if (isAmbiguous)
          throw new Error(
            "the subject has several versions, and each gives a key other bytes. Choose that of the topic's keys with --key-schema-version on the command line",
          )
        requireNoWriterRules(schemaId, stored.ruleSet)
        return Buffer.concat([prefix, payloadOf(json)])
      },
    }
  }

  /**
   * Returns an encoder that uses the same schema as this record, and refers to the schema in the same way. The schema id may be
   * in a header, so the caller must give the re-encoded record the original headers.
   * @returns null if the key or value has no schema
   * @throws Error if the schema is not available
   */
  async encoderForRecord(
    topic: string,
    record: RecordParts,
    part: KeyOrValue,
    signal?: AbortSignal,
  ): Promise<PartEncoder | null> {
    const frame = parseRecordFrame(record, part)
    const writer = frame && (await this.#findSchemas(topic, [record], part, signal)).get(frame.id)
    if (!frame || !writer) return null
    if ('problem' in writer) {
      if (writer.isUnknown) return null
      throw new Error(writer.problem)
    }
    const { schemaType, source } = writer
    const tools = await loadFormatTools(schemaType)
    const message = tools.messageNameOf?.(source, frame.bytes, frame.start)
    const payloadOf = tools.jsonEncoder(source, message, this.#onWarning)
    const prefix = Buffer.from(frame.bytes.subarray(0, frame.start))
    // If a record has its schema id in a header, Protobuf's message indexes are in that header too. The encoder puts the indexes
    // at the start of the new payload, so strip them off in that case.
    const indexBytes = frame.bytes.length - record[part]!.length
    const loss = schemaType === 'PROTOBUF' ? findDecodingLoss(tools, writer, frame) : undefined
    const encode = (json: string): Uint8Array => {
      requireNoWriterRules(frame.id, writer.ruleSet)
      if (loss !== undefined) throw new Error(`${loss}. Register a schema that has it, and send a new record`)
      return Buffer.concat([prefix, payloadOf(json).subarray(indexBytes)])
    }
    return {
      schemaId: frame.id,
      schemaType,
      shape: writer.shapes.ofPayload(frame.bytes, frame.start),
      encode,
    }
  }

  async #findSchemas(
    topic: string,
    records: readonly RecordParts[],
    part: KeyOrValue,
    signal: AbortSignal | undefined,
  ): Promise<SchemasById> {
    const ids = new Map<SchemaId, boolean>()
    for (const record of records) {
      const frame = parseRecordFrame(record, part)
      if (frame !== null && ids.get(frame.id) !== false)
        ids.set(frame.id, hasIdPrefixAndLength(frame, INT64_BYTES))
    }
    if (ids.size === 0) return new Map()
    const found = this.#lastLookup.then(() => this.#writerSchemas.find(`${topic}-${part}`, ids, signal))
    this.#lastLookup = Promise.allSettled([found])
    return await abortable(found, signal)
  }
}

function decodePart(record: RecordParts, part: KeyOrValue, found: SchemasById): DecodedPart | null {
  const frame = found.size === 0 ? null : parseRecordFrame(record, part)
  const writer = frame && found.get(frame.id)
  if (!frame || !writer) return null
  if ('problem' in writer)
    return writer.isUnknown && hasIdPrefixAndLength(frame, UUID_BYTES)
      ? null
      : { json: null, problem: writer.problem }
  try {
    return new DecodedJson(writer, frame)
  } catch (error) {
    return { json: null, problem: `the ${part} does not fit schema ${frame.id}: ${messageOf(error)}` }
  }
}

/** Returns the warning about a part of the record that its JSON lacks. */
function findDecodingLoss(
  tools: FormatTools,
  { source }: WriterSchema,
  frame: FramedPayload,
): string | undefined {
  let loss: string | undefined
  try {
    tools.jsonDecoder(source, (warning) => (loss = warning))(frame.bytes, frame.start)
  } catch {
    // A corrupt record has no JSON to edit. It must still be possible to replace its content.
  }
  return loss
}

/** Treats schema id 0 as no schema: ids start at 1, and a small int64 also starts with five zero bytes. */
function parseRecordFrame(record: RecordParts, part: KeyOrValue): FramedPayload | null {
  const bytes = record[part]
  const frame = bytes && parseFrame(bytes, schemaHeaderOf(record.headers, part))
  return frame?.id === 0 ? null : frame
}

/** Used to detect a plain int64 or UUID whose first bytes happen to look like a schema id prefix. */
function hasIdPrefixAndLength({ bytes, start }: FramedPayload, size: number): boolean {
  return start > 0 && bytes.length === size
}
