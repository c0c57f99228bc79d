import { rmSync } from 'node:fs'
import { describe, expect, it, onTestFinished } from 'vitest'
import { nodeEnv, silentLog } from '@millrace/base/node'
import type { ClientConnection } from '@millrace/net'
import { ErrorCode } from '@millrace/protocol'
import { batchOf } from '../../../partition/test/support/batches.ts'
import type { BrokerConfig } from '../../src/config.ts'
import type { ShardControl } from '../../src/shard/shard-control.ts'
import { PARTITION_COLUMNS } from '../../src/shard/shard-metrics.ts'
import { InlineLauncher } from '../../src/supervisor/inline-launcher.ts'
import { fetchFrom, produceTo, readBack, RunningBroker } from '../support/running-broker.ts'

const PARTITIONS = 6
const SCALING: Partial<BrokerConfig> = {
  shards: 3,
  scalesShards: true,
  heartbeatIntervalMs: 20,
  scaling: { upMs: 20, downMs: 50 },
}

/** Runs the shards on this thread, and lets the test choose how full they say they are. */
class Launcher extends InlineLauncher {
  memoryShare = 0
  /** The partitions that each shard has adopted. */
  adopted = 0
  readonly running = new Map<number, ShardControl>()
  onLaunch: (shard: ShardControl) => void = () => {}

  constructor() {
    super(nodeEnv({ log: silentLog }))
  }

  override launch(...options: Parameters<InlineLauncher['launch']>): ReturnType<InlineLauncher['launch']> {
    const shard = super.launch(...options)
    const [checkHealth, adopt, close] = [
      shard.checkHealth.bind(shard),
      shard.adoptPartitions.bind(shard),
      shard.close.bind(shard),
    ]
    shard.checkHealth = async (verdict) => {
      const report = await checkHealth(verdict)
      return { ...report, load: { ...report.load!, memoryShare: this.memoryShare } }
    }
    shard.adoptPartitions = (partitions) =>
      adopt(partitions).then(() => void (this.adopted += partitions.length))
    shard.close = () => close().finally(() => this.running.delete(shard.index))
    this.running.set(shard.index, shard)
    this.onLaunch(shard)
    return shard
  }

  async partitionCounts(): Promise<number[]> {
    return Promise.all([...this.running.values()].map(async (shard) => (await shard.checkpoints()).length))
  }
}

async function start(launcher = new Launcher(), changes: Partial<BrokerConfig> = {}) {
  const broker = await RunningBroker.start({ ...SCALING, ...changes }, { launcher })
  onTestFinished(() => broker.discard())
  broker.metadata.createTopic('flights', PARTITIONS)
  return { broker, launcher, client: await broker.connect('kafka') }
}

/** Pipelines numbered records without idempotence to all partitions, until the returned function is called. */
function keepWriting(client: ClientConnection, acks: number): () => Promise<string[][]> {
  const written = Array.from({ length: PARTITIONS }, (): string[] => [])
  const stop = new AbortController()
  const writers = Array.from({ length: 2 * PARTITIONS }, async (_, writer) => {
    const index = writer % PARTITIONS
    while (!stop.signal.aborted) {
      const value = String(written[index]!.length)
      written[index]!.push(value)
      const response = await produceTo(client, 'flights', index, batchOf([value]), acks)
      expect(response).toMatchObject({ errorCode: ErrorCode.NONE, baseOffset: Number(value) })
    }
  })
  const all = Promise.allSettled(writers)
  return async () => {
    stop.abort()
    expect((await all).filter(({ status }) => status === 'rejected')).toEqual([])
    return written
  }
}

describe('a broker that scales its shards', () => {
  it.each([-1, 1])('grows and shrinks without an error or a reordered record, with acks=%i', async (acks) => {
    const { broker, launcher, client } = await start()
    expect(await launcher.partitionCounts()).toEqual([6])
    const stop = keepWriting(client, acks)
    launcher.memoryShare = 1
    await expect.poll(() => launcher.partitionCounts()).toEqual([2, 2, 2])
    launcher.memoryShare = 0
    await expect.poll(() => launcher.partitionCounts()).toEqual([6])
    const written = await stop()
    await expect.poll(() => readBack(client, 'flights', PARTITIONS)).toEqual(written)
    // The stopped shards' counters are kept.
    expect((await broker.metrics()).get(0)!.traffic).toMatchObject([
      ['flights', { recordsIn: written.flat().length }],
    ])
  })

  it('starts a thread when its connections would crowd one shard, and ends it again', async () => {
    const broker = await RunningBroker.start({
      ...SCALING,
      shards: 2,
      limits: { connectionsMax: 20 },
      scaling: { upMs: 60_000, downMs: 500 },
    })
    onTestFinished(() => broker.discard())
    const partitionCounts = async () =>
      [...(await broker.metrics()).values()].map(
        ({ partitions }) => partitions.cells.length / PARTITION_COLUMNS,
      )
    broker.metadata.createTopic('flights', PARTITIONS)
    const stop = keepWriting(await broker.connect('kafka'), -1)
    const crowd = await Promise.all(Array.from({ length: 7 }, () => broker.connect()))
    await expect.poll(partitionCounts).toEqual([3, 3])
    for (const client of crowd) client.close()
    await expect.poll(partitionCounts).toEqual([6])
    await stop()
  })

  it('keeps a waiting fetch through a move, and completes it with a record from the new shard', async () => {
    const { broker, launcher, client } = await start()
    const fetched = fetchFrom(await broker.connect('kafka'), 'flights', [0, 0, 0], { maxWaitMs: 50_000 })
    launcher.memoryShare = 1
    await expect.poll(() => launcher.partitionCounts()).toEqual([2, 2, 2])
    await produceTo(client, 'flights', 2, batchOf(['a']))
    expect(await fetched).toMatchObject(
      [0, 0, 1].map((highWatermark) => ({ errorCode: ErrorCode.NONE, highWatermark })),
    )
  })

  it('abandons a move when a shard does not respond, and tries again', async () => {
    const launcher = new Launcher()
    launcher.onLaunch = (shard) => {
      if (launcher.running.size < 3) return
      const hold = shard.holdRequests.bind(shard)
      shard.holdRequests = () => {
        shard.holdRequests = hold
        return new Promise(() => {})
      }
    }
    const { client } = await start(launcher)
    const stop = keepWriting(client, -1)
    launcher.memoryShare = 1
    await expect.poll(() => launcher.partitionCounts()).toEqual([2, 2, 2])
    await stop()
  })

  it('applies a deletion that arrives while the partitions are between two shards', async () => {
    const { broker, launcher } = await start()
    launcher.onLaunch = (shard) => {
      const adopt = shard.adoptPartitions.bind(shard)
      shard.adoptPartitions = (partitions) => {
        if (launcher.adopted === 0) broker.metadata.deleteTopic('flights')
        return adopt(partitions)
      }
    }
    launcher.memoryShare = 1
    await expect.poll(() => launcher.partitionCounts()).toEqual([0, 0, 0])
    broker.metadata.createTopic('flights', 3)
    const client = await broker.connect()
    for (const index of [0, 1, 2])
      await expect
        .poll(() => produceTo(client, 'flights', index, batchOf(['new'])))
        .toMatchObject({ baseOffset: 0 })
  })

  it('tells a native producer that its request was forwarded', async () => {
    const { broker, launcher } = await start()
    const client = await broker.connect()
    const topicData = [{ name: 'flights', partitionData: [{ index: 1, records: batchOf(['a']) }] }]
    const produce = () =>
      client.request(
        'Produce',
        { acks: 1, timeoutMs: 60_000, transactionalId: null, topicData },
        { timeoutMs: 60_000 },
      )
    const namesOtherShard = async () =>
      (await produce()).responses[0]!.partitionResponses.some(({ shardPort }) => shardPort !== 0)
    expect(await namesOtherShard()).toBe(false)
    launcher.memoryShare = 1
    await expect.poll(() => launcher.partitionCounts()).toEqual([2, 2, 2])
    expect(await namesOtherShard()).toBe(true)
  })

  it('keeps an unused shard until its last connection closes, and gives it no new ones', async () => {
    const { broker, launcher, client } = await start()
    launcher.memoryShare = 1
    await expect.poll(() => launcher.partitionCounts()).toEqual([2, 2, 2])
    const native = await broker.connect()
    const { topics } = await native.request(
      'Metadata',
      { topics: [{ name: 'flights' }] },
      { timeoutMs: 60_000 },
    )
    native.close()
    const direct = await broker.connect('native', {
      ...broker.endpoint,
      port: topics[0]!.partitions[2]!.shardPort,
    })
    launcher.memoryShare = 0
    await expect.poll(() => [...launcher.running.keys()]).toEqual([0, 2])
    for (let count = 0; count < 10; count++) await broker.connect()
    for (const [baseOffset, each] of [direct, client].entries())
      expect(await produceTo(each, 'flights', 2, batchOf(['a']))).toMatchObject({ baseOffset })
    direct.close()
    await expect.poll(() => [...launcher.running.keys()]).toEqual([0])
  })

  it('starts all shards before it places more replicas than one should hold', async () => {
    const { broker, launcher } = await start(new Launcher(), { shardHeapBytes: 2 ** 20 })
    broker.metadata.createTopic('trains', 195)
    await broker.metadata.applied
    const counts = await launcher.partitionCounts()
    expect(counts.map((count) => count >= 63)).toEqual([true, true, true])
  })

  it('restarts with as many shards as it had, or with all if it does not know how many', async () => {
    const changes = { ...SCALING, scaling: { upMs: 20, downMs: 60_000 } }
    let launcher = new Launcher()
    let broker = await RunningBroker.start(changes, { launcher })
    onTestFinished(() => broker.discard())
    const restart = async (whileStopped = () => {}): Promise<number[]> => {
      await broker.stop()
      whileStopped()
      launcher = new Launcher()
      broker = await RunningBroker.start(changes, { metadata: broker.metadata, path: broker.path, launcher })
      return launcher.partitionCounts()
    }
    broker.metadata.createTopic('flights', PARTITIONS)
    await produceTo(await broker.connect(), 'flights', 0, batchOf(['a']))
    expect(await restart()).toEqual([6])
    expect(await restart(() => rmSync(`${broker.path}/shard-count`))).toEqual([2, 2, 2])
    expect(await restart()).toEqual([2, 2, 2])
    expect(broker.cleanShutdown).toBe(true)
  })
})
