import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { nodeEnv, silentLog } from '@millrace/base/node'
import type { ClientConnection } from '@millrace/net'
import type { ResponseOf } from '@millrace/protocol'
import { WAIT_MS } from '../../../../test/rig/time-limits.ts'
import { batchOf } from '../../../partition/test/support/batches.ts'
import type { ShardControl } from '../../src/shard/shard-control.ts'
import { InlineLauncher } from '../../src/supervisor/inline-launcher.ts'
import type { ShardLauncher } from '../../src/supervisor/shard-launcher.ts'
import { connectTo, produceTo, readBack, RunningBroker } from '../support/running-broker.ts'

const PARTITIONS = 6

/** Runs the shards on this thread, and lets the test end them. */
class Launcher extends InlineLauncher {
  readonly running = new Map<number, ShardControl>()
  readonly #deathListeners = new Map<number, (reason: Error) => void>()
  onLaunch: (shard: ShardControl) => void = () => {}

  constructor() {
    super(nodeEnv({ log: silentLog }))
  }

  override launch(
    ...[options, calls, onDeath]: Parameters<ShardLauncher['launch']>
  ): ReturnType<InlineLauncher['launch']> {
    const shard = super.launch(options, calls)
    this.onLaunch(shard)
    this.#deathListeners.set(shard.index, onDeath)
    this.running.set(shard.index, shard)
    return shard
  }

  async crash(index: number, reason = new Error('planned')): Promise<void> {
    const shard = this.running.get(index)!
    await shard.drain()
    await shard.close()
    this.running.delete(index)
    this.#deathListeners.get(index)!(reason)
  }
}

async function start(launcher = new Launcher()) {
  const broker = await RunningBroker.start({ shards: 3 }, { launcher })
  onTestFinished(() => broker.discard())
  broker.metadata.createTopic('flights', PARTITIONS)
  await broker.metadata.applied
  return { broker, launcher }
}

function describeFlights(client: ClientConnection): Promise<ResponseOf<'Metadata'>> {
  const request = { topics: [{ name: 'flights' }], allowAutoTopicCreation: false }
  return client.request('Metadata', request, { timeoutMs: WAIT_MS })
}

function shardPortsIn({ topics }: ResponseOf<'Metadata'>): number[] {
  return topics[0]!.partitions.map(({ shardPort }) => shardPort)
}

describe('a shard', () => {
  it("names the broker's ports from its first connection on, also after a restart", async () => {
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
    const [first, second] = shardPortsIn(await describeFlights(await broker.connect()))
    await launcher.crash(2)
    await expect.poll(() => responses).toHaveLength(4)
    expect(responses.map(({ brokers }) => brokers[0]!.port)).toEqual(Array(4).fill(broker.endpoint.port))
    expect(shardPortsIn(responses[3]!).slice(0, 2)).toEqual([first, second])
  })

  it('learns of the session and the disk after a restart, before other shards can forward requests to it', async () => {
    const { launcher } = await start()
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
    await launcher.crash(2)
    expect(await untold.promise).toEqual([])
  })

  it('without partitions holds up no metadata while it restarts, until it gets one', async () => {
    const launcher = new Launcher()
    const broker = await RunningBroker.start({ shards: 3 }, { launcher })
    const [launched, loaded] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
    onTestFinished(() => (loaded.resolve(), broker.discard()))
    launcher.onLaunch = (shard) => {
      const open = shard.open.bind(shard)
      shard.open = () => (launched.resolve(), loaded.promise.then(open))
    }
    await launcher.crash(2)
    await launched.promise
    broker.metadata.createTopic('one', 1)
    await broker.metadata.applied
    broker.metadata.createTopic('flights', PARTITIONS)
    const applied = vi.fn()
    void broker.metadata.applied.then(applied)
    await expect.poll(() => launcher.running.get(1)!.checkpoints()).toHaveLength(2)
    expect(applied).not.toHaveBeenCalled()
    loaded.resolve()
    await broker.metadata.applied
    expect(await launcher.running.get(2)!.checkpoints()).toHaveLength(2)
  })

  it('that keeps running out of heap makes the broker unready, with the remedy', async () => {
    const { broker, launcher } = await start()
    for (let deaths = 0; deaths < 2; deaths++) {
      await launcher.crash(1, Object.assign(new Error('no heap'), { code: 'ERR_WORKER_OUT_OF_MEMORY' }))
      await expect.poll(async () => (await broker.metrics()).size).toBe(3)
    }
    expect(broker.notServingReason).toMatch(/shard 1 keeps dying.*higher shard\.heap\.max\.bytes/)
  })

  it.each(['launch', 'listen'])(
    'is restarted again, with its partitions, if it fails to %s',
    async (step) => {
      const { broker, launcher } = await start()
      const client = await broker.connect()
      const values = Array.from({ length: PARTITIONS }, (_, index) => [`to ${index}`])
      for (const [index, value] of values.entries()) await produceTo(client, 'flights', index, batchOf(value))
      const fail = vi.fn((): never => {
        launcher.onLaunch = () => {}
        throw new Error('too many open files')
      })
      launcher.onLaunch = step === 'launch' ? fail : (shard) => (shard.listen = async () => fail())
      await launcher.crash(1)
      await expect.poll(async () => fail.mock.calls.length === 1 && (await broker.metrics()).size).toBe(3)
      expect(await launcher.running.get(1)!.checkpoints()).toHaveLength(2)
      await expect.poll(async () => readBack(await broker.connect(), 'flights', PARTITIONS)).toEqual(values)
    },
  )
})
