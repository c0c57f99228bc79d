/** Requests on a raw connection, where no client retries them or hides their errors. */
import { randomUUID } from 'node:crypto'
import { RecordBatchBuilder } from '@millrace/record'
import type { RawConnection } from '../../rig/raw-connection.ts'

export interface RawRequest {
  readonly bytes: Buffer
  /** Takes the next response. @throws Error unless it reports success */
  answered(): Promise<void>
}

/** One batch of 100-byte records that fills `bytes`, with acks=1. */
export function produceRequest(connection: RawConnection, topic: string, bytes: number): RawRequest {
  const builder = new RecordBatchBuilder({ maxBytes: bytes })
  while (builder.tryAppend(Date.now(), 'key-00000001', Buffer.alloc(100, 'x'))) continue
  const topicData = [{ name: topic, partitionData: [{ index: 0, records: builder.build() }] }]
  return {
    bytes: connection.encode('Produce', 7, { transactionalId: null, acks: 1, timeoutMs: 30_000, topicData }),
    async answered() {
      const { responses } = await connection.response('Produce', 7)
      requireSuccess('Produce', responses[0]!.partitionResponses[0]!)
    },
  }
}

/** Reads from offset 0. */
export function fetchRequest(connection: RawConnection, topic: string, bytes: number): RawRequest {
  const topics = [{ topic, partitions: [{ partition: 0, fetchOffset: 0, partitionMaxBytes: bytes }] }]
  const body = { replicaId: -1, maxWaitMs: 500, minBytes: 1, maxBytes: bytes, topics }
  return {
    bytes: connection.encode('Fetch', 4, body as never),
    async answered() {
      const { responses } = await connection.response('Fetch', 4)
      requireSuccess('Fetch', responses[0]!.partitions[0]!)
    },
  }
}

/** Sends the first message of SCRAM-SHA-256, and waits for the answer. */
export async function beginLogin(connection: RawConnection, username: string): Promise<void> {
  requireSuccess(
    'SaslHandshake',
    await connection.request('SaslHandshake', 1, { mechanism: 'SCRAM-SHA-256' }),
  )
  const authBytes = Buffer.from(`n,,n=${username},r=${randomUUID()}`)
  requireSuccess('SaslAuthenticate', await connection.request('SaslAuthenticate', 1, { authBytes }))
}

function requireSuccess(api: string, { errorCode }: { readonly errorCode: number }): void {
  if (errorCode !== 0) throw new Error(`${api} was answered with error ${errorCode}`)
}
