/** Requests on a raw connection, where no client retries them or hides their errors. */
import { createHash, createHmac, pbkdf2Sync, randomUUID } from 'node:crypto'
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

/** Sends the first message of SCRAM-SHA-256. @returns that message without its header, and the broker's answer */
export async function beginLogin(connection: RawConnection, username: string): Promise<[string, string]> {
  requireSuccess(
    'SaslHandshake',
    await connection.request('SaslHandshake', 1, { mechanism: 'SCRAM-SHA-256' }),
  )
  const first = `n=${username},r=${randomUUID()}`
  return [first, await authenticate(connection, `n,,${first}`)]
}

export async function logIn(connection: RawConnection, username: string, password: string): Promise<void> {
  const [first, challenge] = await beginLogin(connection, username)
  const [nonce, salt, iterations] = challenge.split(',').map((field) => field.slice(2))
  const salted = pbkdf2Sync(password, Buffer.from(salt!, 'base64'), Number(iterations), 32, 'sha256')
  const key = createHmac('sha256', salted).update('Client Key').digest()
  const last = `c=biws,r=${nonce}`
  const storedKey = createHash('sha256').update(key).digest()
  const signature = createHmac('sha256', storedKey).update(`${first},${challenge},${last}`).digest()
  const proof = Buffer.from(key.map((byte, index) => byte ^ signature[index]!))
  await authenticate(connection, `${last},p=${proof.toString('base64')}`)
}

async function authenticate(connection: RawConnection, message: string): Promise<string> {
  const response = await connection.request('SaslAuthenticate', 1, { authBytes: Buffer.from(message) })
  requireSuccess('SaslAuthenticate', response)
  return Buffer.from(response.authBytes).toString()
}

function requireSuccess(api: string, { errorCode }: { readonly errorCode: number }): void {
  if (errorCode !== 0) throw new Error(`${api} was answered with error ${errorCode}`)
}
