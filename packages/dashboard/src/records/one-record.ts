/** Reads one record for the page, and sends records from it. */
import { HttpError } from '@millrace/base/node/http-routes'
import type { Consumer } from '@millrace/consumer-client'
import type { Producer } from '@millrace/producer-client'
import type { Admin } from '@millrace/client'
import type { FieldView, HeaderView, RecordView, SendAnswer, SendRequest } from '../shared/record-view.ts'
import { fieldBytes, recordView } from './record-fields.ts'

export interface Place {
  readonly topic: string
  readonly partition: number
  readonly offset: number
}

/** Reads the whole record, however large. @throws HttpError if that offset no longer has one */
export async function readRecord(
  consumer: Consumer,
  { topic, partition, offset }: Place,
): Promise<RecordView> {
  const place = { topic, partition, from: { offset }, until: { offset: offset + 1 } }
  await using reader = consumer.assign([place], {
    missingTopic: 'error',
    signal: AbortSignal.timeout(10_000),
  })
  for await (const message of reader) if (message.offset === offset) return recordView(message)
  throw new HttpError(404, `${topic}-${partition} has no record at offset ${offset} any more`)
}

export async function sendRecord(
  admin: Admin,
  producer: Producer,
  request: SendRequest,
): Promise<SendAnswer> {
  const { topic, partition, key, value, headers } = request
  // Check that the topic exists, or the producer would auto-create it.
  await admin.describeTopics([topic])
  const sent = await producer.send(topic, {
    key: fieldBytes(key),
    value: fieldBytes(value),
    headers: headers.map((header) => ({ key: header.key, value: fieldBytes(header.value) })),
    ...(partition === null ? {} : { partition }),
  })
  return { partition: sent.partition, offset: sent.offset }
}

/** @throws HttpError */
export function parseSendRequest(body: unknown): SendRequest {
  const {
    topic,
    partition = null,
    key = null,
    value = null,
    headers = [],
  } = (body ?? {}) as Record<string, unknown>
  const isPartition = partition === null || (Number.isInteger(partition) && (partition as number) >= 0)
  const isRecord = isField(key) && isField(value) && Array.isArray(headers) && headers.every(isHeader)
  if (typeof topic !== 'string' || !isPartition || !isRecord)
    throw new HttpError(400, 'a record needs a topic, a key, a value and headers; the partition is optional')
  return { topic, partition: partition as number | null, key, value, headers }
}

function isField(field: unknown): field is FieldView {
  if (field === null || typeof field === 'string') return true
  return typeof field === 'object' && typeof (field as { base64?: unknown }).base64 === 'string'
}

function isHeader(header: unknown): header is HeaderView {
  const { key, value } = (header ?? {}) as { key?: unknown; value?: unknown }
  return typeof key === 'string' && isField(value)
}
