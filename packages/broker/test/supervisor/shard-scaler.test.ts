import { cpSync, existsSync, readdirSync, readFileSync, rmSync } from 'node:fs'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import type { NodeId, ProducerEpoch, ProducerId } from '@millrace/base'
import { nodeEnv, silentLog } from '@millrace/base/node'
import type { ClientConnection } from '@millrace/net'
import { FEATURE_LEVEL_MAX, FEATURE_NAME } from '@millrace/metadata'
import { AcknowledgeType, ErrorCode, metadataRecord, type ResponseOf } from '@millrace/protocol'
import { Log } from '@millrace/storage'
import { WAIT_MS } from '../../../../test/rig/time-limits.ts'
import { batchOf } from '../../../partition/test/support/batches.ts'
import type { BrokerConfig } from '../../src/config.ts'
import type { ShardControl } from '../../src/shard/shard-control.ts'
import { PARTITION_COLUMNS } from '../../src/shard/shard-metrics.ts'
import { InlineLauncher } from '../../src/supervisor/inline-launcher.ts'
import type { ShardLauncher } from '../../src/supervisor/shard-launcher.ts'
import { ShardScaler } from '../../src/supervisor/shard-scaler.ts'
import { testConfig } from '../support/config.ts'
import { NODE } from '../support/local-metadata.ts'
import { connectTo, fetchFrom, produceTo, readBack, RunningBroker } from '../support/running-broker.ts'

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
  readonly deathListeners = new Map<number, (reason: Error) => void>()
  onLaunch: (shard: ShardControl) => void = () => {}

  constructor() {
    super(nodeEnv({ log: silentLog }))
  }

  override launch(
    ...[options, calls, onDeath]: Parameters<ShardLauncher['launch']>
  ): ReturnType<InlineLauncher['launch']> {
    const shard = super.launch(options, calls)
    this.deathListeners.set(shard.index, onDeath)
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

  async runOutOfHeap(index: number): Promise<void> {
    const shard = this.running.get(index)!
    await shard.drain()
    await shard.close()
    this.deathListeners.get(index)!(Object.assign(new Error('no heap'), { code: 'ERR_WORKER_OUT_OF_MEMORY' }))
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

function describeFlights(client: ClientConnection): Promise<ResponseOf<'Metadata'>> {
  const request = { topics: [{ name: 'flights' }], allowAutoTopicCreation: false }
  return client.request('Metadata', request, { timeoutMs: WAIT_MS })
}

function shardPortsIn({ topics }: ResponseOf<'Metadata'>): number[] {
  return topics[0]!.partitions.map(({ shardPort }) => shardPort)
}

/** Waits until the moves have ended. A shard has its new partitions a moment before Metadata says so. */
async function threeShardPorts(broker: RunningBroker): Promise<number[]> {
  const client = await broker.connect()
  const ports = async () => [...new Set(shardPortsIn(await describeFlights(client)))].filter(Boolean)
  await expect.poll(ports).toHaveLength(3)
  return ports().finally(() => client.close())
}

async function idleShards(broker: RunningBroker): Promise<number[]> {
  return [...(await broker.metrics())].flatMap(([shard, { isIdle }]) => (isIdle === true ? [shard] : []))
}

describe('a broker that scales its shards', () => {
  it.each([-1, 1])('grows and shrinks without an error or a reordered record, with acks=%i', async (acks) => {
    const { broker, launcher, client } = await start()
    expect(await launcher.partitionCounts()).toEqual([6])
    const stop = keepWriting(client, acks)
    launcher.memoryShare = 1
    await expect.poll(() => launcher.partitionCounts()).toEqual([2, 2, 2])
    launcher.memoryShare = 0
    await expect.poll(() => launcher.partitionCounts()).toEqual([6, 0, 0])
    const written = await stop()
    await expect.poll(() => readBack(client, 'flights', PARTITIONS)).toEqual(written)
    const metrics = [...(await broker.metrics()).values()]
    expect(metrics.map(({ isIdle }) => isIdle)).toEqual([false, true, true])
    const traffic = metrics.flatMap((shard) => shard.traffic.map(([, { recordsIn }]) => recordsIn))
    expect(traffic.reduce((sum, count) => sum + count)).toBe(written.flat().length)
    // The idle shards are used again.
    launcher.memoryShare = 1
    await expect.poll(() => launcher.partitionCounts()).toEqual([2, 2, 2])
  })

  it('moves the locks of share groups with their partitions, so each record is delivered once', async () => {
    const { broker, launcher, client } = await start()
    const { metadata } = broker
    metadata.commit([
      metadataRecord('FeatureLevelRecord', { name: FEATURE_NAME, featureLevel: FEATURE_LEVEL_MAX }),
    ])
    metadata.createTopic('__consumer_offsets', 1)
    const member = await broker.connect('kafka')
    const options = { timeoutMs: WAIT_MS }
    const indexes = Array.from({ length: PARTITIONS }, (_, partitionIndex) => ({
      partitionIndex,
      startOffset: 0,
    }))
    const reset = { groupId: 'g', topics: [{ topicName: 'flights', partitions: indexes }] }
    await expect
      .poll(() => member.request('AlterShareGroupOffsets', reset, options))
      .toMatchObject({ errorCode: 0 })
    const topicId = metadata.image.topics.byName('flights')!.id
    const accepted = indexes.map((): number[] => [])
    let shareSessionEpoch = 0
    let partitions = indexes.map(({ partitionIndex }) => ({
      partitionIndex,
      acknowledgementBatches: [] as object[],
    }))
    const acceptAndFetch = async (): Promise<void> => {
      const session = { groupId: 'g', memberId: 'm', shareSessionEpoch: shareSessionEpoch++ }
      const limits = { maxWaitMs: 20, minBytes: 1, maxRecords: 50, batchSize: 50 }
      const response = await member.request(
        'ShareFetch',
        { ...session, ...limits, topics: [{ topicId, partitions }] },
        options,
      )
      expect(response.errorCode).toBe(ErrorCode.NONE)
      partitions = response.responses
        .flatMap((topic) => topic.partitions)
        .map((result) => {
          const { partitionIndex, acquiredRecords } = result
          expect(result).toMatchObject({ errorCode: ErrorCode.NONE, acknowledgeErrorCode: ErrorCode.NONE })
          for (const { firstOffset, lastOffset } of acquiredRecords)
            for (let offset = firstOffset; offset <= lastOffset; offset++)
              accepted[partitionIndex]!.push(offset)
          const acknowledgeTypes = [AcknowledgeType.ACCEPT]
          return {
            partitionIndex,
            acknowledgementBatches: acquiredRecords.map((range) => ({ ...range, acknowledgeTypes })),
          }
        })
    }
    const stop = keepWriting(client, -1)
    for (const [memoryShare, shards] of [
      [1, 3],
      [0, 1],
    ]) {
      launcher.memoryShare = memoryShare!
      const isSpread = async (): Promise<boolean> => {
        const counts = await launcher.partitionCounts()
        return counts.filter((count) => count >= 2).length === shards && !counts.includes(1)
      }
      do await acceptAndFetch()
      while (!(await isSpread()))
    }
    const written = (await stop()).map((values) => values.map(Number))
    while (accepted.flat().length < written.flat().length) await acceptAndFetch()
    expect(accepted).toEqual(written)
  })

  it('starts a thread when its connections would crowd one shard, and leaves it idle afterwards', async () => {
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
    // The writers' load could keep the second thread in use.
    await stop()
    for (const client of crowd) client.close()
    await expect.poll(partitionCounts).toEqual([6, 0])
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

  it("applies metadata while a moving log's close hangs, and moves that log later", async () => {
    const { broker, launcher, client } = await start(new Launcher(), { faultTimeoutMs: 300 })
    for (let index = 0; index < PARTITIONS; index++) await produceTo(client, 'flights', index, batchOf(['a']))
    const [hanging, returned] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    const close = vi.spyOn(Log.prototype, 'close').mockImplementationOnce(function (this: Log, done) {
      hanging.resolve()
      void returned.promise.then(() => this.close(done))
    })
    onTestFinished(() => {
      returned.resolve()
      close.mockRestore()
    })
    launcher.memoryShare = 1
    await hanging.promise
    broker.metadata.createTopic('trains', 3)
    await broker.metadata.applied
    for (const index of [0, 1, 2])
      await expect
        .poll(() => produceTo(client, 'trains', index, batchOf(['a'])))
        .toMatchObject({ baseOffset: 0 })
    returned.resolve()
    await expect.poll(() => launcher.partitionCounts()).toEqual([3, 3, 3])
    expect((await readBack(client, 'flights', PARTITIONS)).flat()).toHaveLength(PARTITIONS)
  })

  it('restarts a shard that has run out of heap with only its share of the partitions', async () => {
    const { broker, launcher, client } = await start(new Launcher(), {
      scaling: { upMs: 60_000, downMs: 60_000 },
    })
    const values = Array.from({ length: PARTITIONS }, (_, index) => [`to ${index}`])
    for (const [index, value] of values.entries()) await produceTo(client, 'flights', index, batchOf(value))
    const opened: number[] = []
    launcher.onLaunch = (shard) => {
      const open = shard.open.bind(shard)
      shard.open = () => open().then(async () => void opened.push((await shard.checkpoints()).length))
    }
    await launcher.runOutOfHeap(0)
    await expect.poll(() => opened).toEqual([0, 0, 2])
    await expect.poll(async () => readBack(await broker.connect(), 'flights', PARTITIONS)).toEqual(values)
  })

  it.for(['open', 'adoptPartitions'] as const)(
    "opens a topic that is recreated while a dead shard waits for another shard's %s",
    async (step) => {
      const { broker, launcher, client } = await start(new Launcher(), {
        scaling: { upMs: 60_000, downMs: 60_000 },
      })
      for (let index = 0; index < PARTITIONS; index++)
        await produceTo(client, 'flights', index, batchOf(['old']))
      const beforeRestart = vi.spyOn(ShardScaler.prototype, 'beforeRestart')
      onTestFinished(() => beforeRestart.mockRestore())
      const recreated = Promise.withResolvers<void>()
      launcher.onLaunch = (shard) => {
        if (shard !== launcher.running.get(1)) return
        const run = shard[step].bind(shard)
        shard[step] = async (partitions?: never) => {
          shard[step] = run as never
          await expect.poll(() => beforeRestart).toHaveBeenCalled()
          broker.metadata.deleteTopic('flights')
          broker.metadata.createTopic('flights', PARTITIONS)
          recreated.resolve()
          return run(partitions!)
        }
      }
      await launcher.runOutOfHeap(0)
      await recreated.promise
      await expect.poll(() => launcher.partitionCounts()).toEqual([2, 2, 2])
      const again = await broker.connect()
      for (let index = 0; index < PARTITIONS; index++)
        await expect
          .poll(() => produceTo(again, 'flights', index, batchOf(['new'])))
          .toMatchObject({ baseOffset: 0 })
    },
  )

  it("names the broker's ports from a shard's first connection on, whether it is first, added or restarted", async () => {
    const launcher = new Launcher()
    const responses: ResponseOf<'Metadata'>[] = []
    launcher.onLaunch = (shard) => {
      const listen = shard.listen.bind(shard)
      shard.listen = async (options) => {
        const ports = await listen(options)
        const client = await connectTo({ host: '127.0.0.1', port: ports.ownPort! })
        responses.push(await describeFlights(client))
        client.close()
        return ports
      }
    }
    const { broker } = await start(launcher)
    launcher.memoryShare = 1
    const [first, second] = await threeShardPorts(broker)
    await launcher.runOutOfHeap(2)
    await expect.poll(() => responses).toHaveLength(4)
    expect(responses.map(({ brokers }) => brokers[0]!.port)).toEqual(Array(4).fill(broker.endpoint.port))
    expect(shardPortsIn(responses[3]!).slice(0, 2)).toEqual([first, second])
  })

  it('tells a restarted shard of the session and the disk before other shards can forward requests to it', async () => {
    const { broker, launcher } = await start()
    launcher.memoryShare = 1
    await threeShardPorts(broker)
    const untold = Promise.withResolvers<string[]>()
    launcher.onLaunch = (shard) => {
      const calls = ['setLeaseEnd', 'setSessionState', 'setDiskFull'] as const
      const spies = calls.map((call) => vi.spyOn(shard, call))
      const open = shard.open.bind(shard)
      shard.open = () => {
        untold.resolve(calls.filter((_, at) => spies[at]!.mock.calls.length === 0))
        return open()
      }
    }
    await launcher.runOutOfHeap(2)
    expect(await untold.promise).toEqual([])
  })

  it('leaves a shard idle that was dead when its topic was deleted', async () => {
    const { broker, launcher } = await start()
    launcher.memoryShare = 1
    await expect.poll(() => launcher.partitionCounts()).toEqual([2, 2, 2])
    await launcher.runOutOfHeap(2)
    broker.metadata.deleteTopic('flights')
    await expect.poll(() => launcher.partitionCounts()).toEqual([0, 0, 0])
    launcher.memoryShare = 0
    await expect.poll(() => idleShards(broker)).toEqual([1, 2])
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

  it('serves the connections of an unused shard until they close, and gives it no new ones', async () => {
    const { broker, launcher, client } = await start()
    launcher.memoryShare = 1
    const ports = await threeShardPorts(broker)
    const direct = await broker.connect('native', { ...broker.endpoint, port: ports[2]! })
    launcher.memoryShare = 0
    await expect.poll(() => idleShards(broker)).toEqual([1])
    await expect.poll(() => launcher.partitionCounts()).toEqual([6, 0, 0])
    for (let count = 0; count < 10; count++) await broker.connect()
    for (const [baseOffset, each] of [direct, client].entries())
      expect(await produceTo(each, 'flights', 2, batchOf(['a']))).toMatchObject({ baseOffset })
    direct.close()
    await expect.poll(() => idleShards(broker)).toEqual([1, 2])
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

  it('starts all shards if it has replicas but no logs, because it cannot tell how much state will arrive', async () => {
    const { broker } = await start()
    await broker.stop()
    const launcher = new Launcher()
    const changes = { ...SCALING, scaling: { upMs: 20, downMs: 60_000 } }
    const replaced = await RunningBroker.start(changes, { metadata: broker.metadata, launcher })
    onTestFinished(() => replaced.discard())
    expect(await launcher.partitionCounts()).toEqual([2, 2, 2])
  })

  it('starts all shards after fewer have failed to open the logs', async () => {
    const { broker } = await start()
    await broker.stop()
    const changes = { ...SCALING, scaling: { upMs: 20, downMs: 60_000 } }
    const launcher = new Launcher()
    const parts = { metadata: broker.metadata, path: broker.path, launcher }
    launcher.onLaunch = (shard) => (shard.open = () => Promise.reject(new Error('out of memory')))
    await expect(RunningBroker.start(changes, parts)).rejects.toThrow('out of memory')
    launcher.onLaunch = () => {}
    const restarted = await RunningBroker.start(changes, parts)
    onTestFinished(() => restarted.stop())
    expect(await launcher.partitionCounts()).toEqual([2, 2, 2])
  })

  it.each(['launch', 'listen'])('goes on without new shards that fail to %s', async (step) => {
    const { broker, launcher, client } = await start()
    let failures = 0
    const fail = (): never => {
      failures++
      throw new Error('too many open files')
    }
    if (step === 'launch') launcher.launch = fail
    else launcher.onLaunch = (shard) => (shard.listen = async () => fail())
    launcher.memoryShare = 1
    await expect.poll(() => failures >= 2 && launcher.running.size).toBe(1)
    await broker.metrics()
    broker.metadata.createTopic('trains', 3)
    await broker.metadata.applied
    for (const index of [0, 1, 2])
      expect(await produceTo(client, 'trains', index, batchOf(['a']))).toMatchObject({ baseOffset: 0 })
    expect([failures, broker.notServingReason]).toEqual([2, null])
  })

  it('applies metadata, on which its lease depends, while new shards are slow to start', async () => {
    const { broker, launcher } = await start()
    const loaded = Promise.withResolvers<void>()
    onTestFinished(() => loaded.resolve())
    launcher.onLaunch = (shard) => {
      const open = shard.open.bind(shard)
      shard.open = () => loaded.promise.then(open)
    }
    launcher.memoryShare = 1
    await expect.poll(() => launcher.running.size).toBe(3)
    broker.metadata.electAgain('flights', 1)
    const client = await broker.connect()
    loaded.resolve()
    await expect.poll(() => launcher.partitionCounts()).toEqual([2, 2, 2])
    expect(await produceTo(client, 'flights', 1, batchOf(['a']))).toMatchObject({ baseOffset: 0 })
  })

  it('remembers the clients in transition and the repairs of an idle shard', async () => {
    const { broker, launcher } = await start()
    const late = { listener: 'CLIENTS', clientId: 'nightly', address: '::1', lacks: 'tls', lastSeenMs: 1 }
    const repairs = { found: 1, repaired: 1, copiedBytes: 9 }
    launcher.onLaunch = (shard) => {
      shard.transitionClients = async () => [late]
      shard.storageReport = async () => ({ repairs, ranges: [], uncleanablePartitions: 0 })
    }
    launcher.memoryShare = 1
    await expect.poll(() => launcher.partitionCounts()).toEqual([2, 2, 2])
    launcher.memoryShare = 0
    await expect.poll(() => launcher.partitionCounts()).toEqual([6, 0, 0])
    expect(await broker.transitionClients()).toEqual([late, late])
    const reports = await broker.storageReports()
    expect(reports.reduce((bytes, report) => bytes + report.repairs.copiedBytes, 0)).toBe(18)
  })

  it('survives a crash right after it has moved a log whose segments had just expired', async () => {
    const { broker, launcher, client } = await start(new Launcher(), { checkpointIntervalMs: 10 })
    broker.metadata.deleteTopic('flights')
    broker.metadata.createTopic('trains', 2, { 'retention.ms': '1' })
    await broker.metadata.applied
    const producer = { producerId: 7 as ProducerId, producerEpoch: 0 as ProducerEpoch, baseSequence: 0 }
    await produceTo(client, 'trains', 1, batchOf(['a'], { timestamp: Date.now() - 1000, ...producer }))
    await expect
      .poll(() => readFileSync(`${broker.path}/log-start-offset-checkpoint`, 'utf8'))
      .toContain('trains 1 0')
    const source = launcher.running.get(0)!
    const release = source.releasePartitions.bind(source)
    source.releasePartitions = (move) => {
      void source.applyRetention()
      return release(move)
    }
    const path = `${broker.path}-crashed`
    launcher.onLaunch = (shard) => {
      const adopt = shard.adoptPartitions.bind(shard)
      shard.adoptPartitions = async (partitions) => {
        await adopt(partitions)
        if (partitions.length > 0) cpSync(broker.path, path, { recursive: true })
      }
    }
    launcher.memoryShare = 1
    await expect.poll(() => launcher.partitionCounts()).toEqual([1, 1, 0])
    await broker.stop()
    const crashed = await RunningBroker.start({}, { metadata: broker.metadata, path })
    onTestFinished(() => crashed.discard())
    const reader = await crashed.connect()
    await expect
      .poll(async () => (await fetchFrom(reader, 'trains', [0, 1]))[1])
      .toMatchObject({ errorCode: ErrorCode.NONE, logStartOffset: 1, highWatermark: 1 })
  })

  it("does not replay a moved log's journal entries into a later replica of its partition", async () => {
    const journal = { ...testConfig('').journal, logsMin: 1 }
    const { broker, launcher, client } = await start(new Launcher(), { journal })
    const { id: topicId } = broker.metadata.image.topics.byName('flights')!
    const hasTicket = () => readdirSync(`${broker.path}/flights-1`).some((name) => name.endsWith('.ticket'))
    while (!hasTicket()) await produceTo(client, 'flights', 1, batchOf(['old']))
    for (const value of ['a', 'b', 'c']) await produceTo(client, 'flights', 1, batchOf([value]))
    launcher.memoryShare = 1
    await expect.poll(() => launcher.partitionCounts()).toEqual([2, 2, 2])
    for (const leader of [2 as NodeId, NODE]) {
      const state = { leader, replicas: [leader], isr: [leader] }
      broker.metadata.commit([metadataRecord('PartitionChangeRecord', { topicId, partitionId: 1, ...state })])
      await expect.poll(() => existsSync(`${broker.path}/flights-1`)).toBe(leader === NODE)
    }
    const path = `${broker.path}-crashed`
    await produceTo(client, 'flights', 1, batchOf(['new']))
    cpSync(broker.path, path, { recursive: true })
    await broker.stop()
    const crashed = await RunningBroker.start({}, { metadata: broker.metadata, path })
    onTestFinished(() => crashed.discard())
    // A journal is kept if its entries conflict with a log.
    expect(readdirSync(`${path}/flush-journal`)).toEqual([])
  })
})
