/**
 * The form in which several records share one repartition record or one entry of a buffer. A pack is the concatenation of its
 * records, as a Latin-1 string. Each record is:
 *
 *   time, watermark, offset: float64 · the lengths of the next four parts: uint16 · origin · key · extras · value
 *
 * The origin is `FORM PARTITION TOPIC`. The extras are JSON, or empty. A value with the length 0xffff is null.
 * The bytes of the numbers are XORed with 0x20, because a state file must escape each zero byte.
 */
import { assert } from '@millrace/base'
import type { MessageHeader } from '@millrace/reader'
import { ParseCache } from '../core/parse-cache.ts'
import type { Envelope } from './envelope.ts'
import { toStored, toText } from './stored-form.ts'
import { fromStoredHeaders, toStoredHeaders } from './stored-record.ts'
import type { RecordContents, RecordFields, StoredHeader } from './stored-record.ts'

/** Larger packs would save little more, and a changed entry is written again as a whole. */
export const PACK_BYTES_MAX = 4096

const NUMBERS_BYTES = 24
const HEAD_BYTES = NUMBERS_BYTES + 8
const NULL_LENGTH = 0xffff
const MASK = 0x20
const NO_HEADERS: MessageHeader[] = []

type Extras = [id: string | null, series: string | null, headers: StoredHeader[]]

/** Whether the value is the source's `b`ytes, bytes that are known to be `v`alid, or a `c`hanged value as JSON. */
type ValueForm = 'b' | 'v' | 'c'

interface Origin {
  readonly text: string
  readonly topic: string
  readonly partition: number
  readonly form: ValueForm
}

const head = Buffer.alloc(HEAD_BYTES)
const headView = new DataView(head.buffer, head.byteOffset, HEAD_BYTES)
/** Consecutive records mostly have the same origin, and converting it is slow. */
let lastPacked: Origin | undefined
const origins = new ParseCache(parseOrigin)

/** @param key in the stored form @returns null if the record is too large for a pack */
export function packRecord(
  record: Envelope,
  key: string,
  value: Buffer | string | null,
  headers: readonly MessageHeader[],
): string | null {
  const { message, ownId, series } = record
  if (value !== null && value.length > PACK_BYTES_MAX) return null
  const origin = originOf(
    message.topic,
    message.partition,
    record.isUnchanged ? (record.isValid ? 'v' : 'b') : 'c',
  )
  const hasExtras = ownId !== null || series !== null || headers.length > 0
  const extras = hasExtras ? toStored(JSON.stringify([ownId, series, toStoredHeaders(headers)])) : ''
  const stored = value === null ? '' : toStored(value)
  if (HEAD_BYTES + origin.length + key.length + extras.length + stored.length > PACK_BYTES_MAX) return null
  headView.setFloat64(0, record.time)
  headView.setFloat64(8, record.watermarkMs)
  headView.setFloat64(16, message.offset)
  headView.setUint16(NUMBERS_BYTES, origin.length)
  headView.setUint16(NUMBERS_BYTES + 2, key.length)
  headView.setUint16(NUMBERS_BYTES + 4, extras.length)
  headView.setUint16(NUMBERS_BYTES + 6, value === null ? NULL_LENGTH : stored.length)
  for (let at = 0; at < HEAD_BYTES; at++) head[at]! ^= MASK
  return head.toString('latin1') + origin + key + extras + stored
}

/** The event time of the record that begins at this position. */
export function timeAt(pack: string, start: number): number {
  readHead(pack, start, 8)
  return headView.getFloat64(0)
}

export class PackedRecord implements RecordContents {
  readonly fields: RecordFields
  readonly key: string
  readonly value: string | null
  readonly headers: MessageHeader[] = NO_HEADERS
  readonly isValid: boolean
  /** Where the next record begins. */
  readonly end: number

  /** @throws Error if the pack has no whole record at this position */
  constructor(pack: string, start: number) {
    readHead(pack, start, HEAD_BYTES)
    const keyStart = start + HEAD_BYTES + headView.getUint16(NUMBERS_BYTES)
    const extrasStart = keyStart + headView.getUint16(NUMBERS_BYTES + 2)
    const valueStart = extrasStart + headView.getUint16(NUMBERS_BYTES + 4)
    const valueLength = headView.getUint16(NUMBERS_BYTES + 6)
    this.end = valueStart + (valueLength === NULL_LENGTH ? 0 : valueLength)
    assert(this.end <= pack.length, 'a packed record is cut off')
    const { topic, partition, form } = origins.get(pack.slice(start + HEAD_BYTES, keyStart))
    const time = headView.getFloat64(0)
    const watermark = headView.getFloat64(8) - time
    this.fields = [topic, partition, headView.getFloat64(16), null, time, watermark, form === 'c' ? 1 : 0]
    this.isValid = form === 'v'
    this.key = detach(pack.slice(keyStart, extrasStart))
    this.value = valueLength === NULL_LENGTH ? null : pack.slice(valueStart, this.end)
    if (extrasStart === valueStart) return
    const [id, series, headers] = JSON.parse(toText(pack.slice(extrasStart, valueStart))) as Extras
    this.fields[3] = id
    if (series !== null) this.fields.push(series)
    this.headers = fromStoredHeaders(headers)
  }
}

function readHead(pack: string, start: number, length: number): void {
  for (let at = 0; at < length; at++) head[at] = pack.charCodeAt(start + at) ^ MASK
}

function originOf(topic: string, partition: number, form: ValueForm): string {
  if (lastPacked?.topic !== topic || lastPacked.partition !== partition || lastPacked.form !== form)
    lastPacked = { text: `${form} ${partition} ${topic}`, topic, partition, form }
  return lastPacked.text
}

function parseOrigin(text: string): Origin {
  const [form, partition, topic] = text.split(' ')
  assert(topic !== undefined, 'a packed record has no origin')
  return { text, topic, partition: Number(partition), form: form as ValueForm }
}

/** V8 keeps a slice of 13 or more characters as a view, so a key in a store would keep its whole pack in memory. */
function detach(slice: string): string {
  return slice.length < 13 ? slice : Buffer.from(slice, 'latin1').toString('latin1')
}
