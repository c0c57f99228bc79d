import { nodeId, offset } from '@millrace/base'
import type { LeaderEpoch } from '@millrace/base'
import { type Dispatch, Server } from '@millrace/net'
import { DeferredResponse } from '@millrace/protocol'
import type { RequestOf } from '@millrace/protocol'
import { expect, it } from 'vitest'
import { Deadlines } from '../../src/deadlines.ts'
import { handleApiVersions } from './api-versions.ts'
import { ReplicaSession } from '../../../broker/src/replica-fetch/replica-session.ts'
import { testQuota } from '../support/test-quota.ts'
import { FetcherRig, stamped, TestFollower } from './fetcher/scripted-leader.ts'
import { TestLeader } from '../../../broker/test/replica-fetch/session-rig.ts'

const RECORDS = {
  offset: offset(10),
  endOffset: offset(11),
  highWatermark: offset(9),
  logStartOffset: offset(0),
}

/** Serves fetches of partition 0 with `records`; those of others wait. */
function serve({ world, net, pool }: FetcherRig, records: Buffer, onAbsent: () => void): void {
  const { clock, timers, log } = world
  const deadlines = new Deadlines(clock, timers)
  const dependencies = { clock, timers, deadlines, pool, responseBytesMax: 8 << 20, quota: testQuota(clock) }
  const session = new ReplicaSession(dependencies, onAbsent)
  const take = (index: number, fetchId: number, bytesMax: number): void => {
    const replica = new TestLeader(index)
    const droppedTombstonesEnd = offset(0)
    replica.readForReplica = () => ({ kind: 'ok', records, droppedTombstonesEnd, release() {} })
    session.registerFetch({ replica, replicaId: nodeId(2), fetchId, leaderEpoch: 3 as LeaderEpoch, bytesMax })
    if (index === 0) session.respond(replica, fetchId, { kind: 'records', ...RECORDS })
  }
  const dispatch: Dispatch = ({ api, body }, context) => {
    if (api === 'ApiVersions')
      return handleApiVersions(body as RequestOf<'ApiVersions'>, context) as ReturnType<Dispatch>
    const { maxBytes, maxWaitMs, topics } = body as RequestOf<'Fetch'>
    session.onRequest(maxBytes)
    for (const { partitions } of topics) {
      for (const { partition, fetchId, partitionMaxBytes } of partitions)
        take(partition, fetchId, partitionMaxBytes)
    }
    if (session.hasReadyReplies) return session.buildResponse(context)
    const answer: Parameters<ReplicaSession['park']>[0] = new DeferredResponse()
    session.park(answer, context, maxWaitMs)
    return answer as ReturnType<Dispatch>
  }
  const server = new Server({ env: { clock, timers, log, net: net.net }, dispatch })
  void server.listen({ host: 'broker-1', port: 9092, name: 'broker' })
}

it.each([1, 20])('a batch of %i MB gets through, and neither side takes the other for gone', async (mb) => {
  const rig = new FetcherRig()
  let absences = 0
  serve(rig, stamped(['x'.repeat(mb * 1_000_000)], 10), () => (absences += 1))
  const [behind, atRest] = [new TestFollower(0), new TestFollower(1)]
  rig.fetch(atRest)
  await rig.world.advance(100)
  rig.net.chunkPauseMs = 500
  rig.fetch(behind)
  await rig.world.advance(mb * 10_000)
  expect(behind.answers).toMatchObject([[2, { kind: 'records' }]])
  expect(atRest.answers).toEqual([])
  expect(absences).toBe(0)
})
