import { preloadInlineShard } from '@millrace/server'
import { stub } from '@millrace/sim'
import { beforeAll, expect, it } from 'vitest'
import { Shard } from '../../../packages/broker/src/shard/shard.ts'
import { runScripted } from '../scripted/scripted-cluster.ts'
import type { ClusterNode } from './cluster-node.ts'
import type { SimCluster } from './sim-cluster.ts'

type Program = (broker: ClusterNode, cluster: SimCluster) => void

const LONG_MS = 10_000
const stop = (broker: ClusterNode): void => broker.stop(() => {})

/** Runs until the broker has ended. No drain of its shards ever resolves. @param program stops the broker */
function runWithDeadlock(program: Program): Promise<void> {
  return runScripted({
    id: 'deadlock',
    title: 'a broker stops',
    shape: { controllers: 1, shards: [2] },
    script(cluster) {
      const broker = cluster.brokers[0]!
      const unstub = stub(Shard.prototype, 'drain', () => new Promise<void>(() => {}))
      try {
        program(broker, cluster)
        cluster.world.runUntil(() => !broker.isUp, 60_000, 'the end')
        expect(broker.hasEndedUncleanly).toBe(true)
      } finally {
        unstub()
      }
    },
  })
}

function hangDisk({ machine }: ClusterNode, { world }: SimCluster, durationMs: number): void {
  machine.disk.setHung(true)
  world.runFor(durationMs)
  machine.disk.setHung(false)
}

beforeAll(preloadInlineShard)

it.each<[string, Program]>([
  ['without a fault', stop],
  [
    'after a disk hang that ended before the stop',
    (broker, cluster) => {
      hangDisk(broker, cluster, LONG_MS)
      stop(broker)
    },
  ],
  [
    'with a short disk hang',
    (broker, cluster) => {
      stop(broker)
      hangDisk(broker, cluster, 1000)
    },
  ],
  [
    'with a slow and damaged disk',
    (broker) => {
      broker.isDiskTouched = true
      broker.machine.disk.setExtraLatency(1000)
      stop(broker)
    },
  ],
  [
    'with a pause of the whole process',
    (broker, { world }) => {
      stop(broker)
      broker.machine.pause()
      world.runFor(LONG_MS)
      broker.machine.resume()
    },
  ],
])('a shutdown that gives up a step is a violation %s', (_, program) =>
  expect(runWithDeadlock(program)).rejects.toThrow('[stops]'),
)

it.each<[string, Program]>([
  ['a shard hangs', ({ machine }) => machine.threads[0]!.hang()],
  ['the disk hangs', (broker, cluster) => hangDisk(broker, cluster, LONG_MS)],
  ['a sync outlasts the timeout', ({ machine }) => machine.disk.setExtraLatency(20_000, 20_000)],
])('a shutdown may give up a step if %s, and then counts as unclean', async (_, strike) => {
  const program: Program = (broker, cluster) => {
    stop(broker)
    strike(broker, cluster)
  }
  await expect(runWithDeadlock(program)).resolves.toBeUndefined()
})
