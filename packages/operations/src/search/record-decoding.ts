/** Adds the decoded JSON to records, in slices that are small enough to handle in one turn of the event loop. */
import { mayNameSchema } from '@millrace/client'
import type { RecordSchemas } from '@millrace/schemas/tools'
import { jsonConditionOf } from './json-condition.ts'
import type { DecodedFields } from './search-types.ts'

const SLICE_RECORDS = 500
const SLICE_BYTES = 256 * 1024
/** Limits a slice's decoded text too, because a few input bytes can decode to a long string. */
const SLICE_CHARACTERS = 1_000_000
const SLICE_MS = 200

export interface RawRecord {
  readonly partition: number
  readonly offset: number
  readonly timestamp: number
  readonly key: Buffer | null
  readonly value: Buffer | null
  readonly headers: readonly { readonly key: string; readonly value: Buffer | null }[]
  readonly decoded?: DecodedFields
  readonly meetsCondition?: boolean
}

export interface DecodedRecord extends DecodedFields {
  /** Whether the decoded value meets the filter's JSON condition. Only the thread that decodes knows the value's types. */
  readonly meetsCondition?: boolean
}

export interface RecordBytes {
  readonly key: Uint8Array | null
  readonly value: Uint8Array | null
  readonly headers: readonly { readonly key: string; readonly value: Uint8Array | null }[]
}

export interface SliceDecoder {
  /** Decodes records from the start of `records` until a size or time limit is reached. Always decodes at least one. */
  decode(topic: string, records: readonly RecordBytes[], filter: string): Promise<readonly DecodedRecord[]>
}

/** Decodes on the calling thread. */
export function createSliceDecoder(schemas: RecordSchemas, signal?: AbortSignal): SliceDecoder {
  return {
    async decode(topic, records, filter) {
      const condition = jsonConditionOf(filter)
      const decode = await schemas.prepare(topic, records, signal)
      const endMs = performance.now() + SLICE_MS
      const decoded: DecodedRecord[] = []
      let characters = 0
      for (const record of records) {
        const [key, value] = [decode(record, 'key'), decode(record, 'value')]
        const tested = condition &&
          value &&
          value.json !== null && { meetsCondition: condition(value.json, value.shape) }
        decoded.push({ ...(key && { key }), ...(value && { value }), ...tested })
        characters += (key?.json?.length ?? 0) + (value?.json?.length ?? 0)
        if (characters > SLICE_CHARACTERS || performance.now() > endMs) break
      }
      return decoded
    },
  }
}

/** Yields every record, in order. The decoder is not called for a slice in which no record can have a schema. */
export async function* decodeInSlices(
  decoder: SliceDecoder | null,
  topic: string,
  records: Iterable<RawRecord>,
  filter = '',
): AsyncGenerator<readonly RawRecord[]> {
  for (const slice of splitIntoSlices(records)) {
    if (
      decoder === null ||
      !slice.some((record) => mayNameSchema(record, 'key') || mayNameSchema(record, 'value'))
    ) {
      yield slice
      continue
    }
    while (slice.length > 0) {
      const decoded = await decoder.decode(topic, slice, filter)
      yield slice.splice(0, decoded.length).map((record, index) => withDecoded(record, decoded[index]!))
    }
  }
}

export async function decodeRawRecord(
  decoder: SliceDecoder,
  topic: string,
  record: RawRecord,
): Promise<RawRecord> {
  return (await Array.fromAsync(decodeInSlices(decoder, topic, [record])))[0]![0]!
}

function* splitIntoSlices(records: Iterable<RawRecord>): Generator<RawRecord[]> {
  let slice: RawRecord[] = []
  let bytes = 0
  for (const record of records) {
    slice.push(record)
    bytes += (record.key?.length ?? 0) + (record.value?.length ?? 0)
    if (slice.length < SLICE_RECORDS && bytes < SLICE_BYTES) continue
    yield slice
    slice = []
    bytes = 0
  }
  if (slice.length > 0) yield slice
}

function withDecoded(record: RawRecord, { meetsCondition, ...decoded }: DecodedRecord): RawRecord {
  if (decoded.key === undefined && decoded.value === undefined) return record
  const { partition, offset, timestamp, key, value, headers } = record
  return {
    partition,
    offset,
    timestamp,
    key,
    value,
    headers,
    decoded,
    ...(meetsCondition !== undefined && { meetsCondition }),
  }
}
