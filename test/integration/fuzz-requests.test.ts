/** Known seeds of the request fuzzer. `pnpm fuzz --minutes 20` tries fresh ones. */
import { seededRng } from '@millrace/base'
import { ErrorCode, type RequestOf } from '@millrace/protocol'
import { startEmbeddedServer } from '@millrace/server'
import { expect, it } from 'vitest'
import { extremeRequest } from '../fuzz/requests/extreme-request.ts'
import { fuzzRequests } from '../fuzz/requests/fuzz-requests.ts'
import { openSessions } from '../fuzz/requests/open-session.ts'
import { createRealThings } from '../fuzz/requests/real-things.ts'
import { openShareSession } from '../fuzz/requests/share-requests.ts'
import { RawConnection } from '../rig/raw-connection.ts'

it.each([4])(
  'no extreme request of seed %i ends a node, holds it up, or costs much more than its size',
  async (seed) => {
    const { requests, answered, findings } = await fuzzRequests(seed, { entriesMax: 20_000 })
    expect(findings).toEqual([])
    // Otherwise the requests would not reach their handlers.
    expect(answered).toBeGreaterThan(requests / 2)
  },
)

it('a broker that is unregistered releases its state before it loads it again', async () => {
  const { findings } = await fuzzRequests(3, {
    only: /UnregisterBroker/,
    entriesMax: 490_000,
    markersMax: 200_000,
  })
  expect(findings).toEqual([])
})

it('a broker with a heap of 64 MiB survives many share groups and extreme requests of their APIs', async () => {
  const options = { only: /Share/, entriesMax: 20_000, heapMib: 64, sharesMax: 1000 }
  expect((await fuzzRequests(1, options)).findings).toEqual([])
})

it('fuzzed acknowledgements reach the records of their sessions', async () => {
  await using server = await startEmbeddedServer()
  const port = Number(server.bootstrap.split(':').at(-1))
  const things = await createRealThings({ broker: port, controller: port }, 'real')
  const aim = { api: 'ShareAcknowledge', listener: 'broker', wire: 'kafka', session: 'share' } as const
  const errorCodes = new Set<number>()
  for (let seed = 0; seed < 50; seed++) {
    using connection = await RawConnection.open(port, 'kafka')
    const shareSession = await openShareSession(connection, `group${seed}`, things)
    const { version, body } = extremeRequest(aim, { ...things, shareSession }, seededRng(seed), 3000)
    const { responses } = await connection.request(aim.api, version, body as RequestOf<'ShareAcknowledge'>)
    for (const { errorCode } of responses.flatMap(({ partitions }) => partitions)) errorCodes.add(errorCode)
  }
  expect([...errorCodes]).toEqual(expect.arrayContaining([ErrorCode.NONE, ErrorCode.INVALID_REQUEST]))
})

it('fuzzed incremental fetches reach their sessions', async () => {
  await using server = await startEmbeddedServer()
  const port = Number(server.bootstrap.split(':').at(-1))
  const things = await createRealThings({ broker: port, controller: port }, 'real')
  const aim = { api: 'Fetch', listener: 'broker', wire: 'kafka', session: 'incremental' } as const
  let continued = 0
  for (let seed = 0; seed < 20; seed++) {
    using connection = await RawConnection.open(port, 'kafka')
    const sessionIds = await openSessions(connection, things)
    const { version, body } = extremeRequest(aim, { ...things, sessionIds }, seededRng(seed), 100)
    const { sessionId } = await connection.request('Fetch', version, {
      ...(body as RequestOf<'Fetch'>),
      maxWaitMs: 0,
    })
    if (sessionId === sessionIds.byId || sessionId === sessionIds.byName) continued++
  }
  expect(continued).toBeGreaterThan(10)
})

it('fuzzed heartbeats act as a member, join its group, and join a classic group', async () => {
  await using server = await startEmbeddedServer()
  const port = Number(server.bootstrap.split(':').at(-1))
  using connection = await RawConnection.open(port, 'kafka')
  const aim = { api: 'ConsumerGroupHeartbeat', listener: 'broker', wire: 'kafka' } as const
  const accepted = new Set<string>()
  for (let seed = 0; seed < 40 && accepted.size < 3; seed++) {
    const things = await createRealThings({ broker: port, controller: port }, `real${seed}`)
    const { version, body } = extremeRequest(aim, things, seededRng(seed), 100)
    const request = body as { groupId: string; memberId: string; memberEpoch: number }
    if ((await connection.request(aim.api, version, request)).errorCode !== ErrorCode.NONE) continue
    if (request.groupId === things.classicMember.groupId) accepted.add('classic')
    if (request.groupId === things.consumerMember.groupId)
      accepted.add(request.memberEpoch === 0 ? 'newcomer' : 'member')
  }
  expect(accepted).toEqual(new Set(['member', 'newcomer', 'classic']))
})
