import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { DiskError } from '@millrace/base'
import { silentLog } from '@millrace/base/node'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { PATIENT, PATIENT_WITH_BROKERS } from '../../../test/rig/patient-settings.ts'
import { WAIT_MS } from '../../../test/rig/time-limits.ts'
import { volumeTest } from '../../../test/rig/volume.ts'
import { Admin } from '../../client/src/index.ts'
import { type ClusterNode, type RunningCluster, startCluster } from '../src/cluster.ts'
import { deletesOpenFiles } from '../../../test/rig/machine-features.ts'

let folder: string
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'millrace-cluster-test-'))
})
afterEach(() => rmSync(folder, { recursive: true }))

const brokersOf = ({ nodes }: RunningCluster) => nodes.filter(({ role }) => role === 'broker')
const controllersOf = ({ nodes }: RunningCluster) => nodes.filter(({ role }) => role === 'controller')

/** Waits, because a stall of this process can start an election at any time. */
function activeOf(cluster: RunningCluster): Promise<ClusterNode> {
  return vi.waitUntil(() => controllersOf(cluster).find(({ server }) => server?.quorum.isActive), WAIT_MS)
}

/** Waits until what running nodes have applied satisfies `condition`; told after every commit and election. */
async function until(cluster: RunningCluster, condition: () => boolean): Promise<void> {
  if (condition()) return
  await new Promise<void>((resolve) => {
    const ends: (() => void)[] = []
    const look = (): void => {
      if (!condition()) return
      for (const end of ends) end()
      resolve()
    }
    for (const { server } of cluster.nodes) {
      if (server !== null) ends.push(server.quorum.subscribe(look), server.quorum.onLeaderChange(look))
    }
  })
}

const knows = (node: ClusterNode, topic: string): boolean =>
  node.server!.quorum.image.topics.byName(topic) !== undefined

const isFenced = (seenBy: ClusterNode, id: number): boolean | undefined =>
  [...seenBy.server!.quorum.image.brokers.values()].find((broker) => broker.id === id)?.fenced

function directoryIdOf({ data }: ClusterNode): string {
  const [, id] = /^directory\.id=(.*)$/m.exec(readFileSync(join(data, 'meta.properties'), 'utf8'))!
  return id!
}

async function topicsAt(node: ClusterNode): Promise<string[]> {
  await using admin = new Admin({ bootstrap: node.listen })
  return (await admin.listTopics()).map(({ name }) => name).sort()
}

async function create(at: ClusterNode, name: string, partitions = 3): Promise<void> {
  await using admin = new Admin({ bootstrap: at.listen })
  await admin.createTopics([{ name, partitions }])
}

describe('a cluster in one process', () => {
  test('has its brokers serve, and every one of them takes changes that all know once they are answered', async () => {
    await using cluster = await startCluster({ settings: PATIENT })
    expect(brokersOf(cluster).map(({ id }) => id)).toEqual([1, 2, 3])
    expect(controllersOf(cluster).map(({ id }) => id)).toEqual([101, 102, 103])
    expect(cluster.bootstrap).toBe(
      brokersOf(cluster)
        .map(({ listen }) => listen)
        .join(','),
    )
    for (const broker of brokersOf(cluster)) {
      const name = `by-${broker.id}`
      await create(broker, name)
      expect(brokersOf(cluster).map((node) => knows(node, name))).toEqual([true, true, true])
    }
    for (const broker of brokersOf(cluster)) expect(await topicsAt(broker)).toEqual(['by-1', 'by-2', 'by-3'])
    await using admin = new Admin({ bootstrap: cluster.bootstrap })
    const [topic] = await admin.describeTopics(['by-1'])
    expect(new Set(topic!.partitions.map(({ leader }) => leader)).size).toBe(3)
  })

  test('elects another controller when the active one stops, and goes on deciding', async () => {
    await using cluster = await startCluster({ settings: PATIENT_WITH_BROKERS })
    const [broker] = brokersOf(cluster)
    await create(broker!, 'before')
    const old = await activeOf(cluster)
    await cluster.stop(old.id)
    await create(broker!, 'after')
    expect((await activeOf(cluster)).id).not.toBe(old.id)
    await cluster.restart(old.id)
    await until(cluster, () => knows(old, 'after'))
    expect(await topicsAt(broker!)).toEqual(['after', 'before'])
  })

  test('moves leaderships away from a broker that stops, and gives them back', async () => {
    await using cluster = await startCluster({ brokers: 2, settings: PATIENT })
    const [first, second] = brokersOf(cluster) as [ClusterNode, ClusterNode]
    await create(first, 't', 4)
    await cluster.stop(second.id)
    await until(cluster, () => isFenced(first, 2) === true)
    await using admin = new Admin({ bootstrap: first.listen })
    expect((await admin.describeCluster()).brokers.map(({ nodeId }) => nodeId)).toEqual([1])
    await cluster.restart(second.id)
    const leaders = () =>
      first.server!.quorum.image.topics.byName('t')!.partitions.map(({ leader }) => leader)
    await expect.poll(() => new Set(leaders())).toEqual(new Set([1, 2]))
  })

  test('comes back at its addresses with everything in its folder', async () => {
    const first = await startCluster({ data: folder, brokers: 2, settings: PATIENT_WITH_BROKERS })
    await create(brokersOf(first)[0]!, 'kept')
    const clusterId = first.nodes[0]!.server!.clusterId
    await first.close()
    await first.close()
    await using second = await startCluster({ data: folder, brokers: 2, settings: PATIENT_WITH_BROKERS })
    expect(second.bootstrap).toBe(first.bootstrap)
    expect(second.nodes[0]!.server!.clusterId).toBe(clusterId)
    for (const broker of brokersOf(second)) expect(await topicsAt(broker)).toEqual(['kept'])
    expect(existsSync(join(folder, 'broker-1', 'meta.properties'))).toBe(true)
  })

  test.each([1, 101])('chooses again if another program takes the port of node %i', async (id) => {
    const thief = createServer((socket) => socket.destroy())
    let port = 0
    // The cluster makes its nodes' loggers after it has chosen their ports, and before they listen.
    const child = () => {
      if (port > 0) return silentLog
      const { addresses } = JSON.parse(readFileSync(join(folder, 'cluster.json'), 'utf8'))
      thief.listen((port = Number(addresses[id].split(':')[1])), '127.0.0.1')
      return silentLog
    }
    try {
      await using cluster = await startCluster({ data: folder, brokers: 1, log: { ...silentLog, child } })
      expect(cluster.nodes.map(({ listen }) => listen)).not.toContain(`127.0.0.1:${port}`)
      await create(brokersOf(cluster)[0]!, 'works')
    } finally {
      thief.close()
    }
  })

  volumeTest('restarts all nodes at once', async () => {
    await using cluster = await startCluster({ brokers: 2, settings: PATIENT_WITH_BROKERS })
    await create(brokersOf(cluster)[0]!, 'kept')
    await Promise.all(cluster.nodes.map(({ id }) => cluster.stop(id)))
    await Promise.all(cluster.nodes.map(({ id }) => cluster.restart(id)))
    for (const broker of brokersOf(cluster)) expect(await topicsAt(broker)).toEqual(['kept'])
  })

  volumeTest(
    'makes a controller whose disk was lost a voter again, which counts when another one goes',
    async () => {
      await using cluster = await startCluster({ brokers: 1, settings: PATIENT_WITH_BROKERS })
      const [broker] = brokersOf(cluster) as [ClusterNode]
      await create(broker, 'before')
      const active = await activeOf(cluster)
      const victim = controllersOf(cluster).find(({ id }) => id !== active.id)!
      await cluster.stop(victim.id)
      rmSync(victim.data, { recursive: true })
      await cluster.restart(victim.id)
      await using admin = new Admin({ bootstrap: cluster.bootstrap })
      const directoryId = directoryIdOf(victim)
      while (!(await admin.describeQuorum()).voters.some((voter) => voter.directoryId === directoryId)) {
        // Each answer takes a round trip; that it becomes a voter is not committed as a record of the metadata.
      }
      // The leader lists the new voter before the others have that record, and without it they could not elect.
      await expect
        .poll(async () => (await admin.describeQuorum()).voters.map(({ lag }) => lag))
        .toEqual([0, 0, 0])
      await until(cluster, () => knows(victim, 'before'))
      await cluster.stop(active.id)
      await create(broker, 'after')
      expect(await topicsAt(broker)).toEqual(['after', 'before'])
    },
  )

  test('has each node once, and none after it was closed, whatever restarts are under way', async () => {
    const cluster = await startCluster({ controllers: 1, brokers: 1 })
    const [broker] = brokersOf(cluster) as [ClusterNode]
    await Promise.all([cluster.restart(broker.id), cluster.restart(broker.id)])
    expect(await topicsAt(broker)).toEqual([])
    const restarting = cluster.restart(broker.id).catch((error: Error) => error.message)
    await cluster.close()
    expect(await restarting).toBe('the cluster is closed')
    expect(cluster.nodes.map(({ server }) => server)).toEqual([null, null])
    expect(existsSync(broker.data)).toBe(false)
  })

  test.runIf(deletesOpenFiles)(
    'stops what it can where a node has lost its disk, which may be started again',
    async () => {
      const cluster = await startCluster({ controllers: 1, brokers: 2 })
      const [first, second] = brokersOf(cluster) as [ClusterNode, ClusterNode]
      rmSync(first.data, { recursive: true })
      await expect(cluster.stop(first.id)).rejects.toThrow(DiskError)
      await cluster.restart(first.id)
      expect(await topicsAt(first)).toEqual([])
      rmSync(second.data, { recursive: true })
      await expect(cluster.close()).rejects.toThrow(DiskError)
      expect(cluster.nodes.map(({ server }) => server)).toEqual([null, null, null])
      expect(existsSync(dirname(first.data))).toBe(false)
    },
  )

  test('leaves nothing behind when it was not told where', async () => {
    const cluster = await startCluster({ controllers: 1, brokers: 1 })
    const { data } = cluster.nodes[0]!
    expect(existsSync(data)).toBe(true)
    await cluster.close()
    expect(existsSync(data)).toBe(false)
  })

  test('passes settings on to its nodes, and says what is wrong with them', async () => {
    await expect(startCluster({ settings: { 'num.partitons': 1 } })).rejects.toMatchObject({
      code: 'CONFIG_INVALID',
    })
    await using cluster = await startCluster({
      controllers: 1,
      brokers: 1,
      settings: { 'num.partitions': 5 },
    })
    await using admin = new Admin({ bootstrap: cluster.bootstrap })
    await admin.createTopics([{ name: 't' }])
    expect((await admin.describeTopics(['t']))[0]!.partitions.length).toBe(5)
  })
})

test.each([{ brokers: -1 }, { controllers: 1.5 }, { brokers: Number.NaN }])('%o starts no node', (size) =>
  expect(startCluster(size)).rejects.toMatchObject({
    code: 'CONFIG_INVALID',
    message: expect.stringContaining(Object.keys(size)[0]),
  }),
)
