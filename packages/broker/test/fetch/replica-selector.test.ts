import { NO_NODE } from '@millrace/base'
import { SCHEMAS_TOPIC } from '@millrace/metadata'
import { localRequester } from '@millrace/net'
import { NATIVE_CLIENT_NAME } from '@millrace/protocol'
import { describe, expect, it } from 'vitest'
import { ReplicaSelector } from '../../src/fetch/replica-selector.ts'
import { Redirections } from '../../src/fetch/redirections.ts'
import { ClusterView } from '../../src/view/cluster-view.ts'
import { testConfig } from '../support/config.ts'

const EPOCH = 4

/** Broker 1 is in the rack `west`, and brokers 2 and 3 are in `east`. */
function rig({ rack = 'east', clientSoftwareName = 'librdkafka', redirectsOldClients = false } = {}) {
  const clock = { nowMs: 0, monoMs: () => clock.nowMs }
  const config = testConfig('/nowhere', { rack: 'west', redirectsOldClients })
  const cluster = new ClusterView(config)
  cluster.takesReaders = () => true
  cluster.image = {
    brokers: new Map([2, 3].map((id) => [id, { rack: 'east' }])),
    topics: { byId: () => ({ partitions: [{ leader: 2, leaderEpoch: EPOCH }] }) },
  } as never
  const requester = { ...localRequester(null, 11), wire: 'kafka', clientSoftwareName } as const
  const reader = ReplicaSelector.forConsumer(rack, requester, {
    cluster,
    config,
    redirections: new Redirections(clock),
  })!
  const replica = { readableFollowers: () => [2, 3] }
  return {
    clock,
    cluster,
    named: ({ topic = 'flights', index = 0, epoch = EPOCH, fetchOffset = 0, hasRecords = true } = {}) =>
      reader.preferredFollower(
        { topic, index, replica } as never,
        { fetchOffset, hasRecords } as never,
        epoch as never,
      ),
    leaderToRedirectTo: (epoch: number, chance: number) =>
      reader.leaderToRedirectTo({} as never, 0, epoch as never, chance),
  }
}

describe('a leader', () => {
  it("spreads partitions over the rack's followers", () => {
    expect([0, 1].map((index) => rig().named({ index }))).toEqual([2, 3])
  })

  it('keeps the readers of the schemas', () => {
    expect(rig().named({ topic: SCHEMAS_TOPIC })).toBe(NO_NODE)
  })

  it('names nobody without its lease', () => {
    const { cluster, named } = rig()
    cluster.isLeaseOver = () => true
    expect(named()).toBe(NO_NODE)
  })

  it('keeps a client that would stay with a dead follower, unless the selector is set', () => {
    expect(rig().named({ epoch: -1 })).toBe(NO_NODE)
    expect(rig({ redirectsOldClients: true }).named({ epoch: -1 })).toBe(2)
  })

  /** @returns the replica that is named at each of these times */
  function namedAt(timesMs: readonly number[], position: (nowMs: number) => object = () => ({})): number[] {
    const { clock, named } = rig()
    return timesMs.map((nowMs) => {
      clock.nowMs = nowMs
      return named(position(nowMs))
    })
  }

  it('serves a consumer for a while that returns from the follower without its records', () => {
    expect(namedAt([0, 10, 1000, 30_000, 31_000])).toEqual([2, 2, NO_NODE, NO_NODE, 2])
  })

  it('serves it however long it has waited for the follower', () => {
    expect(namedAt([0, 60_000])).toEqual([2, NO_NODE])
  })

  it('redirects a consumer again that has read from the follower, or has nothing to read', () => {
    expect(namedAt([0, 5000, 10_000], (nowMs) => ({ fetchOffset: nowMs }))).toEqual([2, 2, 2])
    expect(namedAt([0, 500, 1000, 6000], () => ({ hasRecords: false }))).toEqual([2, 2, 2, 2])
  })

  it('serves a consumer only briefly the first time, if it has read from the follower before', () => {
    const named = namedAt([0, 100, 1100, 3100, 4100, 7000], (nowMs) => ({ fetchOffset: Math.sign(nowMs) }))
    expect(named).toEqual([2, 2, NO_NODE, 2, NO_NODE, NO_NODE])
  })

  it('holds a consumer that has nothing to read, but comes back without a pause', () => {
    const timesMs = Array.from({ length: 101 }, (_, index) => index * 10)
    expect(namedAt(timesMs, () => ({ hasRecords: false })).slice(-2)).toEqual([2, NO_NODE])
  })

  it('makes kafka-python refresh its metadata once if it ignores the follower', () => {
    const { clock, named } = rig({ clientSoftwareName: 'kafka-python' })
    expect(named()).toBe(2)
    clock.nowMs = 1000
    expect([named(), named()]).toEqual(['stale-metadata', NO_NODE])
  })

  it('forgets the oldest of very many redirections', () => {
    const { clock, named } = rig()
    for (let index = 0; index <= 20_000; index++) named({ index })
    clock.nowMs = 2000
    expect([0, 15_000].map((index) => named({ index }))).toEqual([2, NO_NODE])
  })
})

describe('a broker that refuses a consumer', () => {
  it.for([
    ['west', 'librdkafka', EPOCH, 0, 2],
    ['west', 'librdkafka', EPOCH - 1, 0.9, NO_NODE],
    ['west', 'librdkafka', -1, 0.9, 2],
    ['west', 'librdkafka', -1, 0, NO_NODE],
    ['west', '', -1, 0, 2],
    ['west', NATIVE_CLIENT_NAME, EPOCH, 0.9, NO_NODE],
    ['east', 'librdkafka', EPOCH, 0.9, NO_NODE],
  ] as const)(
    'in %s, "%s" with epoch %i and chance %f, names %i',
    ([rack, clientSoftwareName, epoch, chance, named]) => {
      expect(rig({ rack, clientSoftwareName }).leaderToRedirectTo(epoch, chance)).toBe(named)
    },
  )
})
