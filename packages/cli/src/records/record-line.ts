/** Parses an input line into a record: a value, a separated key and value, or JSON from `consume --output json`. */
import { isUtf8 } from 'node:buffer'
import { looksLikeSeconds, nearestName } from '@millrace/base'
import { notUtf8 } from '@millrace/credentials'
import { CliError } from '../program/cli-error.ts'
import { formatBytes } from '../terminal/units.ts'
import { compactJson, jsonArrayElements, jsonObjectEntries } from './json-text.ts'
import { parseDateTime } from './date-time.ts'
import { encodeFirstValid, encodeUserInput, NO_ENCODERS, type RecordEncoders } from './record-encoding.ts'
import type { JsonBytes } from './record-format.ts'

/** The largest record that the producer is set up for. Topics accept less by default. */
export const RECORD_BYTES_MAX = 32 * 1024 * 1024
const PARTS = ['key', 'value'] as const

export interface LineRecord {
  readonly key: Uint8Array | string | null
  readonly value: Uint8Array | string | null
  readonly headers?: readonly (readonly [string, Uint8Array | string | null])[]
  readonly partition?: number
  readonly timestamp?: number
}

export interface EncodedPart {
  readonly part: keyof RecordEncoders
  /** The JSON text of `decoded.key` or `decoded.value`. */
  readonly decoded?: string | undefined
  readonly checksum?: string | undefined
  /** Whether the line has only `decoded` for this part. */
  readonly isMissing?: boolean
  /** Whether the line has a `value` field. */
  readonly hasValue?: boolean
  /** Set if the line gives JSON or plain text in place of stored bytes. Returns what is stored for that. */
  readonly encodeInput?: (() => LineRecord['value']) | undefined
}

/** Decides what is stored for keys and values that are encoded already: see `RecordRecoder`. */
interface Recoder {
  mustEncode(part: keyof RecordEncoders): boolean
  recode(
    record: LineRecord,
    parts: readonly EncodedPart[],
    lineNumber: number,
    sourceTopic?: string,
  ): Promise<LineRecord>
}

export interface LineFormat {
  /** Separates the key from the value. If null, the whole line is the value. */
  readonly keySeparator: string | null
  /** A key or value with this text is stored as null. */
  readonly nullText: string | null
  /** Whether the text is a JSON object with `value`, and optionally `key`, `headers`, `partition` and `timestamp`. */
  readonly json: boolean
  readonly encoders?: RecordEncoders
  readonly recoder?: Recoder
  readonly onUnencoded?: (part: keyof RecordEncoders, lineNumber: number) => void
}

/**
 * Returns null for a blank line that should be skipped, and a promise if the line's schemas must be looked up.
 * @throws CliError with the line number
 */
export type LineParser = (line: Buffer, lineNumber: number) => LineRecord | Promise<LineRecord> | null

export function createLineParser(format: LineFormat): LineParser {
  if (format.json) return (line, lineNumber) => parseJsonRecord(line, lineNumber, format)
  const { encoders = NO_ENCODERS, recoder } = format
  const separator = format.keySeparator === null ? null : Buffer.from(format.keySeparator)
  const nullBytes = format.nullText === null ? null : Buffer.from(format.nullText)
  const encodePart = (part: keyof RecordEncoders, bytes: Buffer, lineNumber: number): Uint8Array | null => {
    if (nullBytes?.equals(bytes) === true) return null
    const encoder = encoders[part]
    return encoder === null ? bytes : encodeUserInput(encoder, bytes, schemaErrorFactory(part, lineNumber))
  }
  const toRecord = (key: Buffer | null, value: Buffer, lineNumber: number): ReturnType<LineParser> => {
    const record = {
      key: key && encodePart('key', key, lineNumber),
      value: encodePart('value', value, lineNumber),
    }
    if (recoder === undefined || (key?.[0] !== 0 && value[0] !== 0)) return record
    const encoded = PARTS.filter((part) => ({ key, value })[part]?.[0] === 0 && recoder.mustEncode(part))
    return encoded.length === 0
      ? record
      : recoder.recode(
          record,
          encoded.map((part) => ({ part })),
          lineNumber,
        )
  }
  if (separator === null) {
    const skipsBlank = encoders.value !== null && format.nullText !== ''
    return (line, lineNumber) => (skipsBlank && isBlank(line) ? null : toRecord(null, line, lineNumber))
  }
  return (line, lineNumber) => {
    if (isBlank(line)) return null
    const at = line.indexOf(separator)
    if (at < 0) {
      throw badLineError(lineNumber, `has no key separator ${JSON.stringify(format.keySeparator)}`)
    }
    return toRecord(line.subarray(0, at), line.subarray(at + separator.length), lineNumber)
  }
}

export function schemaErrorFactory(
  part: string,
  lineNumber: number,
): (problem: string, hint: string) => CliError {
  return (problem, hint) => badLineError(lineNumber, `has a ${part} that ${problem}`, hint)
}

/** Editors and shells often leave blank lines at the end of a file. */
function isBlank(line: Buffer): boolean {
  return line.every((byte) => byte === 0x20 || byte === 0x09 || byte === 0x0d)
}

const FIELDS = ['value', 'key', 'headers', 'partition', 'timestamp']
/** The other fields that `consume`, `find` and `log dump` print. They are not stored. */
const PRINTED_FIELDS = new Set(['topic', 'offset', 'type', 'decoded', 'checksums'])

/** @throws CliError for a field that would be lost */
function requireRecordFields(fields: Map<string, string>, isDecoded: boolean, lineNumber: number): void {
  // An application's object may also have a topic, a type or an offset beside its value.
  const hasPlace = fields.has('partition') || (fields.has('key') && fields.has('offset'))
  const isRecordType = (fields.get('type') ?? '"record"') === '"record"'
  const isPrinted = (isDecoded || hasPlace || fields.has('headers')) && isRecordType
  for (const name of fields.keys()) {
    if (FIELDS.includes(name) || (isPrinted && PRINTED_FIELDS.has(name))) continue
    const meant = nearestName(name, FIELDS)
    const problem =
      meant === null || fields.has(meant) ? ', which a record does not have' : `: is it "${meant}"?`
    throw badLineError(lineNumber, `has a field ${JSON.stringify(name)}${problem}`, VALUE_HINT)
  }
}

function parseJsonRecord(line: Buffer, lineNumber: number, format: LineFormat): ReturnType<LineParser> {
  if (!isUtf8(line)) throw invalidUtf8Error(line, lineNumber)
  const text = line.toString()
  const parsed = parseJsonLine(text, lineNumber)
  if (typeof parsed !== 'object' || parsed === null || Array.isArray(parsed))
    throw badLineError(lineNumber, 'is not an object with a "value"', VALUE_HINT)
  const rawJson = new Map<string, string>()
  for (const [name, value] of jsonObjectEntries(text)) {
    if (rawJson.has(name)) throw badLineError(lineNumber, `has ${JSON.stringify(name)} twice`)
    rawJson.set(name, value)
  }
  const fields = parsed as Record<string, unknown>
  const { key = null, value = null, headers = [], partition, timestamp } = fields
  const decoded = objectFields(rawJson.get('decoded'))
  requireRecordFields(rawJson, decoded.has('key') || decoded.has('value'), lineNumber)
  if (!rawJson.has('value') && (!decoded.has('value') || format.recoder === undefined))
    throw badLineError(lineNumber, 'is not an object with a "value"', VALUE_HINT)
  // `consume` prints -1 for a record without a timestamp.
  const hasTimestamp = timestamp !== undefined && timestamp !== -1
  const record = {
    key: parseBytesField(key, rawJson.get('key') ?? '', 'key', lineNumber),
    value: parseBytesField(value, rawJson.get('value') ?? '', 'value', lineNumber),
    headers: parseHeaders(headers, rawJson.get('headers') ?? '[]', lineNumber),
    ...(partition === undefined ? {} : { partition: requireWholeNumber(partition, 'partition', lineNumber) }),
    ...(hasTimestamp ? { timestamp: parseTimestamp(timestamp, lineNumber) } : {}),
  }
  const encoded: EncodedPart[] = []
  for (const part of PARTS) {
    const encodeInput = inputEncoding(record, part, fields, lineNumber, format)
    const isRecoded =
      decoded.has(part) || (record[part] !== null && format.recoder?.mustEncode(part) === true)
    if (format.recoder === undefined || !isRecoded) {
      if (encodeInput !== undefined) record[part] = encodeInput()
      continue
    }
    const checksum = (fields['checksums'] as Record<string, unknown> | null | undefined)?.[part]
    encoded.push({
      part,
      encodeInput,
      decoded: decoded.get(part),
      checksum: typeof checksum === 'string' ? checksum : undefined,
      isMissing: !rawJson.has(part),
      hasValue: rawJson.has('value'),
    })
  }
  const topic = typeof fields['topic'] === 'string' ? fields['topic'] : undefined
  return encoded.length === 0 ? record : format.recoder!.recode(record, encoded, lineNumber, topic)
}

function objectFields(json: string | undefined): Map<string, string> {
  return new Map(json?.startsWith('{') === true ? jsonObjectEntries(json) : [])
}

/** Returns the function that encodes a key or value, unless it has no schema or already holds the bytes to store. */
function inputEncoding(
  record: LineRecord,
  part: keyof RecordEncoders,
  fields: Readonly<Record<string, unknown>>,
  lineNumber: number,
  { encoders = NO_ENCODERS, recoder, onUnencoded }: LineFormat,
): (() => Uint8Array) | undefined {
  const [encoder, text, isString] = [encoders[part], record[part], typeof fields[part] === 'string']
  if (encoder === null || typeof text !== 'string' || text.startsWith('\0')) return undefined
  // A record with its schema's id in a header is encoded already.
  if (record.headers?.some(([name]) => name === `__${part}_schema_id`) === true) return undefined
  // A line with an `offset` field was printed by `consume`, so its strings hold the record's raw bytes.
  if (isString && 'offset' in fields) {
    if (recoder?.mustEncode(part) !== true) onUnencoded?.(part, lineNumber)
    return undefined
  }
  const forms = isString ? [...(/^\s*[[{]/.test(text) ? [text] : []), JSON.stringify(text)] : [text]
  return () => encodeFirstValid(encoder, forms, schemaErrorFactory(part, lineNumber))
}

const VALUE_HINT =
  'With --json, an object has the fields of a record: {"key":"k","value":"v"}. To store each object whole, use --json-values instead, or --json-array for an array.'

export function invalidUtf8Error(line: Buffer, lineNumber: number): CliError {
  return badLineError(
    lineNumber,
    notUtf8(line).message,
    'Name the encoding, such as `--encoding windows-1252`, or save the text as UTF-8.',
  )
}

export function parseJsonLine(text: string, lineNumber: number): unknown {
  try {
    return JSON.parse(text) as unknown
  } catch (error) {
    throw badLineError(lineNumber, `is not JSON: ${(error as Error).message}`)
  }
}

/** A string is stored as UTF-8, `{ base64 }` as the decoded bytes, and any other JSON value as compact text. */
function parseBytesField(
  given: unknown,
  rawJson: string,
  what: string,
  lineNumber: number,
): Uint8Array | string | null {
  if (given === null) return null
  if (typeof given === 'string') {
    if (given.isWellFormed()) return given
    throw badLineError(
      lineNumber,
      `has a ${what} with half a character, such as "\\ud83d" without what follows it`,
    )
  }
  if (typeof given === 'object' && Object.keys(given).length === 1 && 'base64' in given) {
    const { base64 } = given as Extract<JsonBytes, object>
    if (typeof base64 !== 'string')
      throw badLineError(lineNumber, `has a ${what} whose "base64" is not a string`)
    if (!isBase64(base64)) throw badLineError(lineNumber, `has a ${what} whose "base64" is not valid base64`)
    return Buffer.from(base64, 'base64')
  }
  return compactJson(rawJson)
}

/** Accepts both the standard and the URL-safe alphabet, with or without padding. */
export function isBase64(text: string): boolean {
  const digits = text.replace(/=+$/, '')
  return /^[\w+/-]*$/.test(digits) && digits.length % 4 !== 1
}

/** Accepts `[{ key, value }]`, as printed by `consume`, or the shorthand `{ name: value }`. */
export function parseHeaders(
  given: unknown,
  rawJson: string,
  lineNumber: number,
): [string, Uint8Array | string | null][] {
  if (typeof given !== 'object' || given === null)
    throw badLineError(lineNumber, 'has "headers" that are not an object')
  if (!Array.isArray(given)) {
    return Array.from(jsonObjectEntries(rawJson), ([name, text]) => [
      name,
      parseBytesField(JSON.parse(text), text, `header ${name}`, lineNumber),
    ])
  }
  return Array.from(jsonArrayElements(rawJson), (element, index) => {
    const header = given[index] as { key?: unknown; value?: unknown } | null
    if (typeof header?.key !== 'string') throw badLineError(lineNumber, 'has a header without "key"')
    if (Object.keys(header).some((name) => name !== 'key' && name !== 'value'))
      throw badLineError(lineNumber, 'has a header with other fields than "key" and "value"')
    const text = new Map(jsonObjectEntries(element)).get('value') ?? ''
    return [header.key, parseBytesField(header.value ?? null, text, `header ${header.key}`, lineNumber)]
  })
}

/** Accepts epoch milliseconds, or a date and time in the format of `consume --from`. */
export function parseTimestamp(given: unknown, lineNumber: number): number {
  const moment = typeof given === 'string' ? parseDateTime(given) : null
  if (moment !== null && moment >= 0) return moment
  const timestamp = requireWholeNumber(given, 'timestamp', lineNumber)
  if (!looksLikeSeconds(timestamp)) return timestamp
  throw badLineError(
    lineNumber,
    `has the timestamp ${timestamp}, which is in January 1970: it looks like seconds, and milliseconds are wanted`,
    `Write ${timestamp}000, or ${JSON.stringify(new Date(timestamp * 1000).toISOString())}.`,
  )
}

function requireWholeNumber(given: unknown, what: string, lineNumber: number): number {
  if (typeof given === 'number' && Number.isSafeInteger(given) && given >= 0) return given
  throw badLineError(lineNumber, `has a ${what} that is not a whole number`)
}

/** The producer would also reject an oversized record, but its error would seem to blame the topic's size limit. */
export function checkRecordSize(record: LineRecord, lineNumber: number): LineRecord {
  const bytes = (record.key?.length ?? 0) + (record.value?.length ?? 0)
  if (bytes <= RECORD_BYTES_MAX) return record
  const text = `line ${lineNumber}: a record of ${formatBytes(bytes)}; this command sends up to ${formatBytes(RECORD_BYTES_MAX)} in one`
  throw new CliError('BAD_LINE', text, 'Is the input one record per line?')
}

export function badLineError(lineNumber: number, problem: string, hint: string | null = null): CliError {
  return new CliError('BAD_LINE', `line ${lineNumber} ${problem}`, hint)
}
