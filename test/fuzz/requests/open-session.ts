/** Opens fetch sessions, so that a fuzzed incremental fetch gets past the look-up of its session. */
import { offset } from '@millrace/base'
import type { RawConnection } from '../../rig/raw-connection.ts'
import type { RealThings } from './real-things.ts'

/** A session identifies topics by name or by id, and accepts only versions that do the same. */
export interface SessionIds {
  readonly byName: number
  readonly byId: number
}

export const FETCH_BY_NAME_VERSION_MAX = 12

export async function openSessions(
  connection: RawConnection,
  { topic, topicId }: RealThings,
): Promise<SessionIds> {
  const partitions = [0, 1, 2].map((partition) => ({
    partition,
    fetchOffset: offset(0),
    partitionMaxBytes: 1000,
  }))
  const request = { maxWaitMs: 0, minBytes: 0, sessionEpoch: 0, topics: [{ topic, topicId, partitions }] }
  const open = async (version: number): Promise<number> => {
    const { sessionId } = await connection.request('Fetch', version, request)
    if (sessionId === 0) throw new Error('a new connection gets no fetch session')
    return sessionId
  }
  return {
    byName: await open(FETCH_BY_NAME_VERSION_MAX),
    byId: await open(FETCH_BY_NAME_VERSION_MAX + 1),
  }
}
