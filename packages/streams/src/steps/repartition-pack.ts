/** Writes and reads the repartition records that hold a pack of records. */
import { getOrInsert } from '@millrace/base'
import type { Offset, TimestampMs } from '@millrace/base'
import { raw } from '@millrace/client'
import type { AnyMessage, OutputRecord } from '@millrace/handlers'
import { Message } from '@millrace/reader'
import type { MessageHeader } from '@millrace/reader'
import { PACK_BYTES_MAX, PackedRecord } from './packed-record.ts'
import type { OutgoingPart } from './step.ts'
import { toBuffer } from './stored-record.ts'
import type { ForwardedRecord } from './stored-record.ts'

/** Marks a pack. Its value is a watermark that the writing stage had committed before any of the records. */
const PACK_HEADER = 'millrace.pack'
export const FORWARDED_HEADER = 'millrace.forwarded'
/** The approximate memory of the objects that wrap a pack. */
const PACK_OVERHEAD_BYTES = 400

/** Collects the output of one change set, and packs its parts. The records of each partition keep their order. */
export class PackedOutput {
  /** The memory that the output holds. */
  bytes = 0
  readonly #records: OutputRecord[] = []
  /** The open packs, by topic and partition. */
  #open: Map<string, ({ packed: string; groupWatermarkMs: number } | undefined)[]> | null = null

  add(item: OutputRecord | OutgoingPart): void {
    if ('record' in item) {
      if (this.#open !== null) this.#close(item.topic, item.record.partition ?? -1)
      this.#records.push(item)
      this.bytes += item.bytes
      return
    }
    const { topic, partition, packed, groupWatermarkMs } = item
    const packs = getOrInsert((this.#open ??= new Map()), topic, () => [])
    const pack = packs[partition]
    this.bytes += packed.length
    if (pack !== undefined && pack.packed.length + packed.length <= PACK_BYTES_MAX) {
      pack.packed += packed
      pack.groupWatermarkMs = Math.min(pack.groupWatermarkMs, groupWatermarkMs)
      return
    }
    this.#close(topic, partition)
    packs[partition] = { packed, groupWatermarkMs }
  }

  finish(): OutputRecord[] {
    for (const [topic, packs] of this.#open ?? [])
      for (const partition of packs.keys()) this.#close(topic, partition)
    return this.#records
  }

  #close(topic: string, partition: number): void {
    const packs = this.#open!.get(topic)
    const pack = packs?.[partition]
    if (pack === undefined) return
    packs![partition] = undefined
    const headers = [{ key: PACK_HEADER, value: String(pack.groupWatermarkMs) }]
    const record = { value: toBuffer(pack.packed), headers, partition }
    this.#records.push({ topic, record, bytes: pack.packed.length })
    this.bytes += PACK_OVERHEAD_BYTES
  }
}

/** @returns null if the message is no pack @throws Error if the pack is malformed */
export function unpack(message: AnyMessage): ForwardedRecord[] | null {
  const header = Message.lastHeader(message, PACK_HEADER)
  // A single record keeps its producer's headers, which can have any name.
  if (header === null || Message.lastHeader(message, FORWARDED_HEADER) !== null) return null
  const { topic, partition, offset, timestamp, signal } = message
  const source = { topic, partition, key: raw(), value: raw(), lost: signal }
  const groupWatermarkMs = Number(header)
  const pack = Message.valueBytes(message)?.toString('latin1') ?? ''
  const parts: ForwardedRecord[] = []
  for (let start = 0; start < pack.length || parts.length === 0;) {
    const contents = new PackedRecord(pack, start)
    const { fields, key } = contents
    parts.push({
      message: new Message(source, new PackPart(offset, timestamp, contents, groupWatermarkMs)),
      stateKey: key,
      timeMs: fields[4],
      watermarkMs: fields[4] + fields[5]!,
      groupWatermarkMs,
      fields,
      contents,
    })
    start = contents.end
  }
  return parts
}

/** Presents a packed record as a repartition record of its own, so that it can become a dead letter, and be redriven. */
class PackPart {
  readonly offset: Offset
  readonly timestamp: TimestampMs
  readonly #record: PackedRecord
  readonly #groupWatermarkMs: number

  constructor(offset: Offset, timestamp: TimestampMs, record: PackedRecord, groupWatermarkMs: number) {
    this.offset = offset
    this.timestamp = timestamp
    this.#record = record
    this.#groupWatermarkMs = groupWatermarkMs
  }

  get headers(): MessageHeader[] {
    const { fields, headers } = this.#record
    const value = Buffer.from(JSON.stringify([fields, this.#groupWatermarkMs - fields[4]]))
    return [...headers, { key: FORWARDED_HEADER, value }]
  }

  keyBuffer(): Buffer | null {
    return toBuffer(this.#record.key)
  }

  keyLatin1(): string {
    return this.#record.key
  }

  valueBuffer(): Buffer | null {
    return toBuffer(this.#record.value)
  }
}
