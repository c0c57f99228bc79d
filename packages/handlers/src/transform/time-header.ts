/**
 * The record header that carries event time from one run to the next. The record's timestamp can't do that safely: Kafka's retention would
 * delete the output of a replay at once, and brokers may reject or overwrite a timestamp.
 *
 * Its text is `TIME`, or `TIME,WRITER_TIME,WATERMARK,GROUP_WATERMARK,TOPIC_HASH,GROUP`. The three numbers after the first are
 * relative to `TIME`, and empty if unknown.
 */

export const TIME_HEADER = 'millrace.time'

export interface TimeHeader {
  readonly timeMs: number
  /** The time that the two watermarks refer to. It differs from `timeMs` if the handler has set a timestamp. */
  readonly writerTimeMs: number
  /** The watermark of the source partition when the record was read there. It decides whether the record is late. */
  readonly watermarkMs: number
  /** A watermark that all partitions of the writer had committed before this record was written. */
  readonly groupWatermarkMs: number
  /** The `topicHash` of the topic that the run wrote to, which reveals a header that was copied. Empty if no run wrote it. */
  readonly topicHash: string
  readonly group: string
}

const TEXT = /^(-?\d{1,16})(?:,(-?\d{1,17}),(-?\d{1,17})?,(-?\d{1,17})?,([\da-z]+),(.+))?$/s

/** Consecutive records often have the same millisecond, and formatting it is slow. */
let last: { readonly header: TimeHeader; readonly text: string } | undefined

export function formatTimeHeader(header: TimeHeader): string {
  const { timeMs, writerTimeMs, watermarkMs, groupWatermarkMs, topicHash, group } = header
  if (last !== undefined && isSameHeader(last.header, header)) return last.text
  const own = watermarkMs === -Infinity ? '' : watermarkMs - timeMs
  const ofGroup = groupWatermarkMs === -Infinity ? '' : groupWatermarkMs - timeMs
  last = { header, text: [timeMs, writerTimeMs - timeMs, own, ofGroup, topicHash, group].join() }
  return last.text
}

function isSameHeader(one: TimeHeader, other: TimeHeader): boolean {
  return (
    one.timeMs === other.timeMs &&
    one.writerTimeMs === other.writerTimeMs &&
    one.watermarkMs === other.watermarkMs &&
    one.groupWatermarkMs === other.groupWatermarkMs &&
    one.topicHash === other.topicHash &&
    one.group === other.group
  )
}

/** @returns null for a malformed header */
export function parseTimeHeader(text: string): TimeHeader | null {
  const found = TEXT.exec(text)
  if (found === null) return null
  const timeMs = Number(found[1])
  return {
    timeMs,
    writerTimeMs: timeMs + Number(found[2] ?? 0),
    watermarkMs: timeMs + Number(found[3] ?? -Infinity),
    groupWatermarkMs: timeMs + Number(found[4] ?? -Infinity),
    topicHash: found[5] ?? '',
    group: found[6] ?? '',
  }
}
