/** The transaction coordinator in whole clusters, in virtual time. */
import { Cluster } from '@millrace/client'
import { expect, it } from 'vitest'
import { sampledTests } from '../../../../test/rig/volume.ts'
import { simulate, type Simulation } from '../../src/index.ts'
import { RawProducer } from './raw-producer.ts'

interface Rig {
  readonly sim: Simulation
  readonly cluster: Cluster
  producer(transactionalId: string): RawProducer
  committed(topic?: string): Promise<string[]>
}

function onCluster(brokers: number, test: (rig: Rig) => Promise<void>): Promise<void> {
  const config = { 'transaction.state.log.num.partitions': 3 }
  return simulate({ seed: 1, brokers, controllers: 1, config }, async (sim) => {
    await sim.createTopic('orders', { partitions: 3 })
    const cluster = new Cluster({ bootstrap: sim.bootstrap })
    try {
      await test({
        sim,
        cluster,
        producer: (transactionalId) => new RawProducer(sim, cluster, transactionalId),
        committed: async (topic = 'orders') =>
          (await sim.records(topic)).map(({ value }) => String(value)).toSorted(),
      })
    } finally {
      cluster.close()
    }
  })
}

const reaches = (sim: Simulation, producer: RawProducer, state: string) =>
  sim.waitFor(async () => (await producer.state()) === state, { timeoutMs: 20_000 })

sampledTests(1, [1, 3])(
  'with an epoch for each transaction, only committed records are read (%i brokers)',
  (brokers) =>
    onCluster(brokers, async ({ sim, cluster, producer, committed }) => {
      const { finalizedFeatures } = await cluster.requestAny('ApiVersions', {})
      expect(finalizedFeatures).toContainEqual({
        name: 'transaction.version',
        minVersionLevel: 2,
        maxVersionLevel: 2,
      })
      const writer = await producer('new').init()
      const first = writer.identity
      for (const [value, commits] of [
        ['a', true],
        ['b', false],
        ['c', true],
      ] as const) {
        for (const partition of [0, 1, 2])
          expect(await writer.produce('orders', partition, value, 12)).toBe('NONE')
        expect(
          await writer.ask('EndTxn', {
            ...first,
            producerEpoch: writer.producerEpoch - 1,
            committed: !commits,
          }),
        ).toMatchObject({ errorCode: 90 })
        expect(await writer.end(commits, 5)).toBe('NONE')
      }
      await reaches(sim, writer, 'CompleteCommit')
      expect(writer.producerEpoch).toBe(3)
      expect((await committed()).join('')).toBe('aaaccc')
    }),
)

it('an older client adds partitions and offsets itself, and writes to no other partition', () =>
  onCluster(3, async ({ sim, producer, committed }) => {
    const writer = await producer('old').init()
    const added = {
      v3AndBelowTransactionalId: 'old',
      v3AndBelowProducerId: writer.producerId,
      v3AndBelowTopics: [{ name: 'orders', partitions: [0] }],
    }
    const topics = [
      { name: 'orders', partitions: [{ partitionIndex: 0, committedOffset: 7, committedMetadata: '' }] },
    ]
    for (const value of ['a', 'b']) {
      await writer.ask('AddPartitionsToTxn', added, 3)
      expect(await writer.produce('orders', 0, value, 9)).toBe('NONE')
      expect(await writer.produce('orders', 1, value, 9)).toBe('INVALID_TXN_STATE')
      expect(await writer.ask('AddOffsetsToTxn', { ...writer.identity, groupId: 'g' })).toMatchObject({
        errorCode: 0,
      })
      await writer.ask('TxnOffsetCommit', { ...writer.identity, groupId: 'g', topics }, 3, 'g')
      expect(await writer.end(true, 3)).toBe('NONE')
    }
    await reaches(sim, writer, 'CompleteCommit')
    expect(await committed()).toEqual(['a', 'b'])
    const fetched = await writer.ask(
      'OffsetFetch',
      { groupId: 'g', topics: null, requireStable: true },
      7,
      'g',
    )
    expect(fetched.topics).toMatchObject([{ partitions: [{ committedOffset: 7 }] }])
  }))

it('a new producer, and a timeout, abort the open transaction and fence its producer', () =>
  onCluster(1, async ({ sim, producer, committed }) => {
    const zombie = await producer('id').init()
    await zombie.produce('orders', 0, 'fenced', 12)
    const slow = await producer('id').init(2000)
    expect(await zombie.end(true, 5)).toBe('PRODUCER_FENCED')
    expect(await zombie.produce('orders', 1, 'fenced', 12)).toBe('INVALID_PRODUCER_EPOCH')
    await slow.produce('orders', 0, 'late', 12)
    await sim.sleep(2200)
    expect(await slow.end(true, 5)).toBe('INVALID_TXN_STATE')
    expect(await slow.end(false, 5)).toBe('NONE')
    await slow.produce('orders', 0, 'kept', 12)
    await slow.end(true, 5)
    await reaches(sim, slow, 'CompleteCommit')
    expect(await committed()).toEqual(['kept'])
  }))

it('a commit whose coordinator dies before a marker is written is completed by its successor', () =>
  onCluster(4, async ({ sim, producer, committed }) => {
    const writer = await producer('id').init()
    const { nodeId: coordinator } = await writer.coordinator()
    await sim.createTopic('single', { partitions: 4, replicationFactor: 1 })
    const { topics } = await writer.ask('Metadata', { topics: [{ name: '__transaction_state' }] })
    const replicas = topics[0]!.partitions.find(({ leaderId }) => leaderId === coordinator)!.replicaNodes
    const leaders = await Promise.all([0, 1, 2, 3].map((index) => writer.leader('single', index)))
    const away = leaders.findIndex(({ nodeId }) => !replicas.includes(nodeId))
    await writer.produce('single', away, 'x', 12)
    await writer.produce('orders', 0, 'y', 12)
    await sim.kill(leaders[away]!.nodeId)
    const asked = { ...writer.identity, committed: true }
    const answer = await writer.ask('EndTxn', asked)
    expect(await writer.state()).toBe('PrepareCommit')

    await sim.kill(coordinator)
    expect(await writer.ask('EndTxn', asked), 'a retry at the successor').toEqual(answer)
    expect(await writer.state()).toBe('PrepareCommit')
    await sim.restart(leaders[away]!.nodeId)
    await reaches(sim, writer, 'CompleteCommit')
    await sim.restart(coordinator)
    expect([await committed('single'), await committed()]).toEqual([['x'], ['y']])
  }))

it('ListTransactions filters the ids of all partitions by state and pattern', () =>
  onCluster(1, async ({ cluster, producer }) => {
    const list = async (filters: object) => {
      const { transactionStates, ...rest } = await cluster.requestAny('ListTransactions', filters)
      return { ids: transactionStates.map(({ transactionalId }) => transactionalId).toSorted(), ...rest }
    }
    expect(await list({})).toMatchObject({ ids: [], errorCode: 0 })
    const long = 'a'.repeat(9000)
    for (const id of ['pay-1', 'ship-1', long]) await producer(id).init()
    await (await producer('pay-2').init()).produce('orders', 0, 'x', 12)
    expect(await list({ transactionalIdPattern: 'pay-\\d' })).toMatchObject({ ids: ['pay-1', 'pay-2'] })
    expect(await list({ transactionalIdPattern: '((a*)*)*b|s.*' })).toMatchObject({ ids: ['ship-1'] })
    expect(await list({ transactionalIdPattern: '(' })).toMatchObject({ errorCode: 128 })
    expect(await list({ stateFilters: ['Ongoing', 'Odd'] })).toMatchObject({
      ids: ['pay-2'],
      unknownStateFilters: ['Odd'],
    })
    expect(await list({ stateFilters: ['Odd'] })).toMatchObject({ ids: [], unknownStateFilters: ['Odd'] })
  }))
