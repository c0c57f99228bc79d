/**
 * The one definition of consumer lag, for `group describe`, the dashboard and the metrics. Pure.
 *
 * A group's lag is the number of *due* records at or after its committed offset. A record is due once a `read_committed` consumer
 * can fetch it. In the group's own retry topics, the record's retry delay must also have passed.
 *
 * Without a committed offset, the lag is unknown. The group's retry topics are the exception, because `consumer.run` then reads
 * them from the beginning.
 *
 * A share group's start offset takes the place of the committed offset, and the records that it has finished don't count.
 */
import { jobRetryTopic, parseRetryTopic, retryGroup } from '@millrace/base'

/** The result of a ListOffsets query with `read_committed`. */
export interface RangeEnd {
  readonly offset: number
  /** Transaction markers and aborted records between the committed offset and `offset`. */
  readonly skipped: number
}

/** A committed offset that has not advanced although the group had lag. */
export interface OffsetStall {
  readonly offset: number
  /** When lag was first seen at this offset. */
  readonly sinceMs: number
}

/**
 * @param end the last stable offset
 * @param dueEnd in a retry topic, the first record that is not due yet; its offset is −1 if all records are due
 * @returns the lag, and the number of retries that are not due yet
 */
export function partitionLag(
  committedOffset: number,
  logStartOffset: number,
  end: RangeEnd,
  dueEnd: RangeEnd = end,
): { lag: number; delayed: number } {
  const recordsBefore = ({ offset, skipped }: RangeEnd): number =>
    Math.max(0, offset - Math.max(committedOffset, logStartOffset) - skipped)
  const unread = recordsBefore(end)
  const lag = dueEnd.offset < 0 ? unread : Math.min(unread, recordsBefore(dueEnd))
  return { lag, delayed: unread - lag }
}

/**
 * The broker's figure counts transaction markers and aborted records until a fetch passes them, and `unread` counts finished
 * records. So the lower one is the closer.
 * @param reported the lag from DescribeShareGroupOffsets. Apache Kafka has none before 4.2, and none from a reset until the
 *   group's next progress.
 * @param unread the `partitionLag` of the start offset
 */
export function sharePartitionLag(reported: number | null, unread: number | null): number | null {
  return reported === null ? unread : Math.min(reported, unread ?? reported)
}

/** A record in a retry topic with this timestamp or a later one is still waiting for its retry delay at time `wallMs`. */
export function notDueTimestamp(wallMs: number, delayMs: number): number {
  return Math.max(0, wallMs - delayMs + 1)
}

/** The topic whose retries the share group gets from the topic `name`; null if that is not one of its job retry topics. */
export function retriedTopicOf(group: string, name: string): string | null {
  const prefix = jobRetryTopic(group, '')
  return name.startsWith(prefix) ? name.slice(prefix.length) : null
}

/** Null unless the topic is one of this group's retry topics, or of the share group whose retries it reads. */
export function retryDelayMs(group: string, topic: string): number | null {
  const retry = parseRetryTopic(topic)
  return retry !== null && (retry.group === group || retryGroup(retry.group) === group) ? retry.delayMs : null
}

/** Updates a partition's stall with a new sample. An unknown lag (null) neither starts nor ends a stall. */
export function updateStall(
  before: OffsetStall | undefined,
  offset: number,
  lag: number | null,
  nowMs: number,
): OffsetStall | undefined {
  if (lag === 0) return undefined
  if (before?.offset === offset) return before
  return lag === null ? undefined : { offset, sinceMs: nowMs }
}
