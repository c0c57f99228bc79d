/**
 * Failure headers, appended when a record is copied to a retry or dead-letter topic. The first six match Kafka's dead-letter
 * headers (KIP-1191). All values are text.
 *
 * If a name repeats, only its last header describes this failure. Earlier headers belong to the original record, which may itself
 * be another group's dead letter.
 */
import type { TopicPartition } from '@millrace/client'
import { DEAD_LETTER_FIELDS, DEAD_LETTER_HEADER_PREFIX as PREFIX } from '@millrace/protocol'
import type { MessageHeader } from '@millrace/reader'

/** Where a message was first stored. */
export interface Origin extends TopicPartition {
  readonly offset: number
}

/** The origin and last failure of a message, from its headers in a retry or dead-letter topic. */
export interface Failure {
  readonly origin: Origin
  /** The original record's timestamp; null if another program wrote the copy without one. */
  readonly timestamp: number | null
  readonly group: string
  /** How many attempts have failed. */
  readonly deliveryCount: number
  /** How many retry topics the message was sent to. */
  readonly delayCount: number
  /** The error's message. */
  readonly message: string
  /** The error's name, such as `TypeError`, or the name of its class if that sets none. Empty in a broker's dead letter. */
  readonly exception: string
  readonly stacktrace: string
}

const FIELDS = [...DEAD_LETTER_FIELDS, 'exception', 'stacktrace', 'timestamp', 'delay.count'] as const
type FailureField = (typeof FIELDS)[number]

export function failureHeaders(failure: Failure): MessageHeader[] {
  const { origin, group, deliveryCount, delayCount, timestamp } = failure
  const values: Record<FailureField, Buffer> = {
    topic: Buffer.from(origin.topic),
    partition: Buffer.from(String(origin.partition)),
    offset: Buffer.from(String(origin.offset)),
    group: Buffer.from(group),
    'delivery.count': Buffer.from(String(deliveryCount)),
    message: Buffer.from(failure.message),
    exception: Buffer.from(failure.exception),
    stacktrace: Buffer.from(failure.stacktrace),
    timestamp: Buffer.from(String(timestamp ?? '')),
    'delay.count': Buffer.from(String(delayCount)),
  }
  return FIELDS.map((field) => ({ key: PREFIX + field, value: values[field] }))
}

/**
 * Splits the headers of a dead letter, or of a record in a retry topic.
 *
 * @returns the failure, and the record's own headers. The failure is null if the headers don't name an origin.
 */
export function readFailure(all: readonly MessageHeader[]): {
  readonly failure: Failure | null
  readonly headers: MessageHeader[]
} {
  const texts = new Map<string, string>()
  // A broker writes only some of the fields. The others would come from an earlier failure, in the copied record's own headers.
  const fields: readonly string[] = isWrittenByBroker(all) ? DEAD_LETTER_FIELDS : FIELDS
  const own = all.toReversed().filter(({ key, value }) => {
    const field = key.slice(PREFIX.length)
    if (!key.startsWith(PREFIX) || !fields.includes(field) || texts.has(field)) return true
    texts.set(field, value?.toString() ?? '')
    return false
  })
  const text = (field: FailureField): string => texts.get(field) ?? ''
  const number = (field: FailureField): number | null =>
    /^\d{1,15}$/.test(text(field)) ? Number(text(field)) : null
  const [topic, partition, offset] = [text('topic'), number('partition'), number('offset')]
  if (topic === '' || partition === null || offset === null) return { failure: null, headers: [...all] }
  const failure = {
    origin: { topic, partition, offset },
    timestamp: text('timestamp') === '-1' ? -1 : number('timestamp'),
    group: text('group'),
    deliveryCount: number('delivery.count') ?? 0,
    delayCount: number('delay.count') ?? 0,
    message: text('message'),
    exception: text('exception'),
    stacktrace: text('stacktrace'),
  }
  return { failure, headers: own.toReversed() }
}

/** Whether these are the headers of a dead letter that a broker has written for a share group. */
export function isWrittenByBroker(headers: readonly MessageHeader[]): boolean {
  const last = headers.slice(-DEAD_LETTER_FIELDS.length)
  return DEAD_LETTER_FIELDS.every((field, at) => last[at]?.key === PREFIX + field)
}
