/** Sends a record that the user wrote, or a copy of a stored one. */
import { HttpError, RequestFields } from '@millrace/http'
import { type Clients, RECORD_BYTES_MAX } from '../clients.ts'
import { parseRecordPlace, readRecord } from '../records/one-record.ts'
import { fieldBytes, isField, isHeader, type RawRecord } from '../records/record-fields.ts'
import type { CopyRequest } from '../shared/action-view.ts'
import type { SendRequest } from '../shared/record-view.ts'
import type { Action } from './action.ts'
import { describeTopic, requireOrdinary } from './known-topic.ts'

export const sendRecord: Action<SendRequest> = {
  // Base64 makes a record a third larger, and JSON adds some more.
  bodyBytesMax: 2 * RECORD_BYTES_MAX,
  parse: parseSendRequest,
  run: (clients, { topic, partition, key, value, headers }) =>
    send(clients, topic, partition, {
      key: fieldBytes(key),
      value: fieldBytes(value),
      headers: headers.map((header) => ({ key: header.key, value: fieldBytes(header.value) })),
    }),
}

/** The bytes never pass through the page. */
export const copyRecord: Action<CopyRequest> = {
  parse(body) {
    const fields = new RequestFields(body)
    return { ...parseRecordPlace(fields), to: fields.text('to') }
  },
  async run(clients, { to, ...place }) {
    const record = await readRecord(clients, place)
    return await send(clients, to, to === place.topic ? place.partition : null, record)
  },
}

async function send(
  { admin, producer }: Clients,
  topic: string,
  partition: number | null,
  { key, value, headers }: Pick<RawRecord, 'key' | 'value' | 'headers'>,
): Promise<string> {
  // Check that the topic exists, or the producer would auto-create it.
  requireOrdinary(await describeTopic(admin, topic))
  const sent = await producer.send(topic, {
    key,
    value,
    headers,
    ...(partition === null ? {} : { partition }),
  })
  return `Sent to ${topic}: partition ${sent.partition}, offset ${sent.offset}`
}

function parseSendRequest(body: unknown): SendRequest {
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
