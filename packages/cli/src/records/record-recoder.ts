/**
 * Decides what `produce` stores for a key or value that is encoded already, as those in the output of `consume` are.
 *
 * Invariants: with `--subject`, the result is encoded with that subject. An edit of `decoded` is stored, or is an error. Bytes that
 * nobody edited are copied, unless their schema id means something else here and the topic has a schema to encode them with.
 */
import { asBuffer } from '@millrace/base'
import type { PartEncoder, RecordSchemas, ValueShape } from '@millrace/schemas/tools'
import { isUnsafeInteger } from '../csv/cell-number.ts'
import { canonicalJson, canonicalNumber, decodedChecksum } from './decoded-checksum.ts'
import type { Notices } from './notices.ts'
import { encodeFirstValid, encodeUserInput, type RecordEncoders } from './record-encoding.ts'
import { badLineError, type EncodedPart, type LineRecord, schemaErrorFactory } from './record-line.ts'

type Part = keyof RecordEncoders
type Content = LineRecord['value']
type StoredRecord = Parameters<RecordSchemas['encoderForRecord']>[1]

/** A record as its line gives it. */
interface GivenRecord extends LineRecord {
  /** The topic that the record was printed from. */
  readonly sourceTopic: string | undefined
}

export interface RecoderOptions {
  readonly topic: string
  readonly encoders: RecordEncoders
  /** Whether `--subject`, `--schema-version` or `--message` was given. */
  readonly isSchemaRequested: boolean
  /** Resolves to null with `--raw`. */
  readonly loadSchemas: () => Promise<RecordSchemas | null>
  readonly notices: Notices
}

/** `keepsHeader` is false if the bytes start with their schema id, so that an id in a header would be wrong. */
interface Result {
  readonly content: Content
  readonly keepsHeader: boolean
}

interface Decoding {
  readonly json: string
  readonly schemaId: PartEncoder['schemaId']
  readonly shape: ValueShape
  /** The topic under whose subjects the schema was found. */
  readonly topic: string
}

export class RecordRecoder {
  readonly #options: RecoderOptions
  /** The last encoder for each Protobuf message or schema, because creating one compiles the schema. */
  readonly #ownEncoders = new WeakMap<
    ValueShape,
    { readonly name: string; readonly encoder: PartEncoder | null }
  >()

  constructor(options: RecoderOptions) {
    this.#options = options
  }

  /** Whether this part must be encoded with the topic's schema even if it is encoded already. */
  mustEncode(part: Part): boolean {
    return this.#options.isSchemaRequested && this.#options.encoders[part] !== null
  }

  /** @throws CliError */
  async recode(
    record: LineRecord,
    parts: readonly EncodedPart[],
    line: number,
    sourceTopic?: string,
  ): Promise<LineRecord> {
    let result = record
    for (const given of parts) {
      const { content, keepsHeader } = await this.#recodePart({ ...record, sourceTopic }, given, line)
      const headers = (result.headers ?? []).filter(
        ([name]) => keepsHeader || name !== `__${given.part}_schema_id`,
      )
      result = { ...result, [given.part]: content, headers }
    }
    return result
  }

  async #recodePart(record: GivenRecord, given: EncodedPart, line: number): Promise<Result> {
    const { part, decoded, checksum, isMissing = false, hasValue = true } = given
    if (decoded === undefined) return await this.#useBytes(record, given, line)
    const content = record[part]
    const actual = decodedChecksum(content ?? '', decoded)
    const isDecodedEdited = checksum === undefined ? null : checksum.slice(8) !== actual.slice(8)
    // Removing the key from a line, and nothing else, removes the record's key.
    if (isMissing && (part === 'value' || isDecodedEdited === true || !hasValue))
      return this.#encode(this.#requireEncoder(part, line), part, decoded, line)
    const areBytesEdited =
      checksum === undefined ? !isEncoded(record, part) : checksum.slice(0, 8) !== actual.slice(0, 8)
    if (!areBytesEdited)
      return await this.#useDecoded(record, { part, decoded, checksum }, isDecodedEdited, line)
    const json =
      typeof content === 'string' && !isEncoded(record, part)
        ? content
        : (await this.#decode(record, part))?.json
    const agree = [json, JSON.stringify(json)].some(
      (form) => form !== undefined && canonicalJson(form) === canonicalJson(decoded),
    )
    if (!agree && isDecodedEdited !== false) {
      const edits = isDecodedEdited === true ? ', and both were edited' : ''
      throw badLineError(
        line,
        `has a "${part}" and a "decoded.${part}" that disagree${edits}`,
        'Remove one of them.',
      )
    }
    return await this.#useBytes(record, given, line)
  }

  async #useBytes(record: GivenRecord, { part, encodeInput }: EncodedPart, line: number): Promise<Result> {
    const content = record[part]
    if (encodeInput !== undefined) return { content: encodeInput(), keepsHeader: !this.mustEncode(part) }
    if (content === null || !this.mustEncode(part)) return { content, keepsHeader: true }
    const encoder = this.#requireEncoder(part, line)
    const here = await this.#decode(record, part)
    if (here?.schemaId === encoder.schemaId && here.shape === encoder.shape)
      return { content, keepsHeader: true }
    if (here !== null) return this.#encode(encoder, part, here.json, line)
    const bytes = toBuffer(content)!
    if (bytes[0] !== 0)
      return { content: encodeUserInput(encoder, bytes, schemaErrorFactory(part, line)), keepsHeader: false }
    throw badLineError(
      line,
      `has a ${part} that is encoded with a schema that can't be read here`,
      'Print the records with `consume --output json --decode` on their own cluster, or use --raw to copy the bytes.',
    )
  }

  /** @param isEdited null if the line has no checksum */
  async #useDecoded(
    record: GivenRecord,
    { part, decoded, checksum }: EncodedPart & { readonly decoded: string },
    isEdited: boolean | null,
    line: number,
  ): Promise<Result> {
    const { encoders, notices } = this.#options
    const copy = { content: record[part], keepsHeader: true }
    const found = await this.#decode(record, part)
    // If the bytes decode to something other than what `consume` printed, their id names another schema here.
    const isForeign =
      found !== null &&
      checksum !== undefined &&
      found.json !== decoded &&
      decodedChecksum(record[part]!, found.json) !== checksum
    const here = isForeign ? null : found
    if (here === null && isEdited !== false && encoders[part] !== null)
      requireNoRoundedInteger(decoded, part, line)
    const isSame = here !== null && this.#isSame(here.json, decoded, part, line)
    if (this.mustEncode(part)) return this.#encode(encoders[part]!, part, isSame ? here.json : decoded, line)
    if (isSame) return copy
    const topicEncoder = encoders[part]
    // The record's own encoder knows its Protobuf message. The topic's schema is safer otherwise, because ids differ by cluster.
    const prefersOwn =
      here !== null && isEdited !== false && (topicEncoder ?? here).schemaId === here.schemaId
    const encoder = (prefersOwn ? await this.#ownEncoder(record, part, here) : null) ?? topicEncoder
    if (encoder !== null) {
      const result = this.#encode(encoder, part, decoded, line)
      return { ...result, keepsHeader: encoder !== topicEncoder }
    }
    if (isEdited !== false) this.#requireEncoder(part, line)
    if (found !== null)
      notices.warn(
        `${part} copied`,
        `line ${line}: the ${part}'s schema id names another schema here; its bytes are stored`,
      )
    return copy
  }

  /** Many JSON tools round long numbers. That is no edit, and the rounded numbers must not be stored. */
  #isSame(original: string, given: string, part: Part, line: number): boolean {
    if (original === given) return true
    const [before, after] = [numbersOf(original), numbersOf(given)]
    if (before.canonical === after.canonical) return true
    const [, rounded] =
      [...before.numbers].find(([, text]) => {
        const double = canonicalNumber(roundToDouble(text))
        return !before.numbers.has(double) && after.numbers.has(double)
      }) ?? []
    if (rounded === undefined) return false
    const problem = `has ${roundToDouble(rounded)} in "decoded.${part}", which looks like a rounded ${rounded}`
    const hint = roundingHint(part)
    if (canonicalJson(original, roundToDouble) !== canonicalJson(given, roundToDouble))
      throw badLineError(line, problem, hint)
    this.#options.notices.warn(
      `${part} rounded`,
      `line ${line} ${problem}, so the original is stored. ${hint}`,
    )
    return true
  }

  #encode(encoder: PartEncoder, part: Part, json: string, line: number): Result {
    return { content: encodeFirstValid(encoder, [json], schemaErrorFactory(part, line)), keepsHeader: false }
  }

  #requireEncoder(part: Part, line: number): PartEncoder {
    const { encoders, topic } = this.#options
    if (encoders[part] !== null) return encoders[part]
    throw badLineError(
      line,
      `may have an edited "decoded.${part}", but there is no schema to encode it with`,
      `Register the subject ${topic}-${part}${part === 'value' ? ' or name one with --subject' : ''}, and leave out --raw. To copy the original bytes, remove "decoded".`,
    )
  }

  /** Returns null if the part has no schema that this cluster's registry can decode it with. */
  async #decode(record: GivenRecord, part: Part): Promise<Decoding | null> {
    const schemas = isEncoded(record, part) ? await this.#options.loadSchemas() : null
    if (schemas === null) return null
    const stored = toStoredRecord(record, part)
    // Bytes that could also be a plain int64 are decoded only with the subjects of the topic that they come from.
    for (const topic of new Set([this.#options.topic, record.sourceTopic ?? this.#options.topic])) {
      const decoded = (await schemas.prepare(topic, [stored]))(stored, part)
      if (typeof decoded?.json === 'string')
        return { json: decoded.json, schemaId: decoded.schemaId, shape: decoded.shape, topic }
    }
    return null
  }

  async #ownEncoder(
    record: GivenRecord,
    part: Part,
    { shape, schemaId, topic }: Decoding,
  ): Promise<PartEncoder | null> {
    const name = `${schemaId} ${hasSchemaHeader(record, part)}`
    const known = this.#ownEncoders.get(shape)
    if (known?.name === name) return known.encoder
    const schemas = await this.#options.loadSchemas()
    const encoder = await schemas!.encoderForRecord(topic, toStoredRecord(record, part), part)
    this.#ownEncoders.set(shape, { name, encoder })
    return encoder
  }
}

function roundingHint(part: Part): string {
  return `Use a tool that keeps long numbers, such as jq 1.7. If the number is meant, remove "${part}" from the line.`
}

/** For JSON whose original is unknown. A long integer that is exactly how a double is printed has probably been one. */
function requireNoRoundedInteger(json: string, part: Part, line: number): void {
  if (!/\d{16}/.test(json)) return
  const texts = [...numbersOf(json).numbers.values()]
  const rounded = texts.find((text) => isUnsafeInteger(text) && roundToDouble(text) === text)
  if (rounded === undefined) return
  throw badLineError(
    line,
    `has ${rounded} in "decoded.${part}", which looks like a rounded number`,
    roundingHint(part),
  )
}

function hasSchemaHeader({ headers = [] }: LineRecord, part: Part): boolean {
  return headers.some(([name]) => name === `__${part}_schema_id`)
}

function isEncoded(record: LineRecord, part: Part): boolean {
  const content = record[part]
  return content !== null && (content[0] === 0 || content[0] === '\0' || hasSchemaHeader(record, part))
}

function toStoredRecord(record: LineRecord, part: Part): StoredRecord {
  const headers = (record.headers ?? []).map(([key, value]) => ({ key, value: toBuffer(value) }))
  return { key: null, value: null, [part]: toBuffer(record[part]), headers }
}

function toBuffer(content: Content): Buffer | null {
  return content === null ? null : typeof content === 'string' ? Buffer.from(content) : asBuffer(content)
}

/** Returns the canonical JSON, and the text of each number by its canonical form. */
function numbersOf(json: string): { canonical: string; numbers: Map<string, string> } {
  const numbers = new Map<string, string>()
  const canonical = canonicalJson(json, (text) => {
    numbers.set(canonicalNumber(text), text)
    return text
  })
  return { canonical, numbers }
}

function roundToDouble(text: string): string {
  return String(Number(text))
}
