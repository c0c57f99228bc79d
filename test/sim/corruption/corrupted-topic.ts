/** The topic `data` with faults in its segment files, and the checks that no record is lost while an intact copy exists. */
import type { SimDisk } from '@millrace/sim'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import { DATA_FOLDER } from '../cluster/node-plan.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { type LoggedBatch, readBatches } from '../invariant/logged-batch.ts'
import { batchesOf, replicaDivergence } from '../invariant/replica-files.ts'
import { CHANGE_MS, partitionOf, requireAllInSync } from '../scripted/replicated-topic.ts'
import { ScriptedClient } from '../scripted/scripted-client.ts'

export interface StoredBatch extends LoggedBatch {
  readonly path: string
}

/** Positions within a batch. The CRC covers only the last three. */
export const FIELDS = {
  baseOffset: 7,
  length: 11,
  epoch: 15,
  magic: 16,
  lastOffsetDelta: 26,
  producerId: 50,
  records: 63,
}
export const COMPACTED = {
  'cleanup.policy': 'compact',
  'max.compaction.lag.ms': '500',
  'min.cleanable.dirty.ratio': '0',
  'delete.retention.ms': '1',
}
/** After this long, the recovery point is saved, and reads verify the batches. */
export const SETTLED_MS = 6000
export const TOMBSTONES_GONE_MS = 25_000

export function segmentsOf(disk: SimDisk, directory = 'data-0'): string[] {
  const isSegment = (path: string): boolean =>
    path.startsWith(`${DATA_FOLDER}/${directory}/`) && path.endsWith('.log')
  return disk.files().filter(isSegment).toSorted()
}

export function storedBatches({ machine: { disk } }: ClusterNode, directory?: string): StoredBatch[] {
  return segmentsOf(disk, directory).flatMap((path) =>
    readBatches(disk.contentOf(path), 0, false).batches.map((batch) => ({ ...batch, path })),
  )
}

/** Flips the lowest bit of one field of the batch that holds `offset`. */
export function flip(
  node: ClusterNode,
  offset: number,
  field: keyof typeof FIELDS,
  directory?: string,
): void {
  const { path, position } = storedBatches(node, directory).find(({ lastOffset }) => lastOffset >= offset)!
  node.machine.disk.flipBit(path, position + FIELDS[field], 0)
}

export class CorruptedTopic {
  readonly client: ScriptedClient
  /** The last acknowledged value of each key that is not deleted. A value begins with its key. */
  readonly #values = new Map<string, string>()
  readonly #cluster: SimCluster
  readonly #isCompacted: boolean
  written = 0

  constructor(cluster: SimCluster, configs: Readonly<Record<string, string>> = {}) {
    this.#cluster = cluster
    this.#isCompacted = configs['cleanup.policy'] === 'compact'
    this.client = new ScriptedClient(cluster)
    this.client.createTopic('data', 1, cluster.brokers.length, { 'min.insync.replicas': '2', ...configs })
    requireAllInSync(cluster)
  }

  /** Writes one batch. @returns its offset */
  write(key = `key-${this.written}`, bytes = 900): number {
    const value = `${key}=${this.written++}`.padEnd(bytes, '.')
    this.#values.set(key, value)
    return this.client.produceKeyed('data', key, value)
  }

  delete(key: string): number {
    this.#values.delete(key)
    return this.client.produceKeyed('data', key, null)
  }

  writeMany(count: number): void {
    for (let i = 0; i < count; i++) this.write()
  }

  stopAll(nodes: readonly ClusterNode[] = this.#cluster.brokers): void {
    for (const node of nodes) node.stop(() => {})
    this.#cluster.world.runUntil(() => nodes.every(({ isUp }) => !isUp), CHANGE_MS, 'the stop')
  }

  /** A reader must get the last value of every key, and no value that a missing tombstone has deleted. */
  requireRecords(): void {
    const read = [...this.client.read('data').values()]
    const last = new Map(read.filter(Boolean).map((value) => [value.split('=')[0]!, value]))
    for (const [key, value] of this.#values)
      if (last.get(key) !== value)
        this.#fail('intact-copy-survives', `${key} is ${last.get(key)?.slice(0, 20) ?? 'lost'}`)
    const revived = [...last].find(
      ([key, value]) => !this.#values.has(key) && !read.includes('', read.indexOf(value)),
    )
    if (revived !== undefined) this.#fail('intact-copy-survives', `the deleted key ${revived[0]} is back`)
  }

  /** Waits until all replicas are in sync, intact and the same. */
  requireRepaired(): void {
    for (let waitedMs = 0; this.#problem() !== null; waitedMs += 500) {
      if (waitedMs > CHANGE_MS) this.#fail('replicas-repaired', this.#problem()!)
      this.#cluster.world.runFor(500)
    }
    this.requireRecords()
  }

  #problem(): string | null {
    const { brokers } = this.#cluster
    const { isr, leader } = partitionOf(this.#cluster)
    if (isr.length < brokers.length || leader < 0) return `the leader is ${leader}, and the ISR ${isr.join()}`
    const ends = new Set<number>()
    for (const {
      id,
      running,
      machine: { disk },
    } of brokers) {
      if (running === null) return `node ${id} does not run`
      let next = 0
      for (const path of segmentsOf(disk)) {
        const bytes = disk.contentOf(path)
        const { batches, end } = readBatches(bytes, 0, true)
        if (end < bytes.length) return `node ${id}: ${path} is corrupt at byte ${end}`
        for (const { baseOffset, lastOffset } of batches) {
          if (baseOffset !== next) return `node ${id} has offset ${baseOffset} instead of ${next}`
          next = lastOffset + 1
        }
      }
      ends.add(next)
    }
    if (ends.size > 1) return `the logs end at ${[...ends].join()}`
    const files = brokers.map(({ id: node, machine: { disk } }) => ({ node, disk }))
    return replicaDivergence('data-0', files, 0, this.#isCompacted) ?? this.#epochProblem()
  }

  /** Compacted replicas are compared by their records, which leaves the epochs out. */
  #epochProblem(): string | null {
    const [first, ...others] = this.#cluster.brokers.map((node) => storedBatches(node))
    for (const batches of others)
      for (const { baseOffset, lastOffset, epoch } of batches)
        if (
          first!.some(
            (each) => each.lastOffset >= baseOffset && each.baseOffset <= lastOffset && each.epoch !== epoch,
          )
        )
          return `the replicas differ in the leader epoch at offset ${baseOffset}`
    return null
  }

  /** @returns a check that the node still has every batch of now, except the one at `corrupt` */
  watchIntact({ id, machine: { disk } }: ClusterNode, corrupt: number): () => void {
    const batches = [...batchesOf(disk, 'data-0', 0)].map(
      ([offset, bytes]) => [offset, Buffer.from(bytes)] as const,
    )
    return () => {
      const content = Buffer.concat(segmentsOf(disk).map((path) => disk.contentOf(path)))
      const lost = batches.find(([offset, bytes]) => offset !== corrupt && !content.includes(bytes))
      if (lost !== undefined)
        this.#fail('intact-copy-survives', `node ${id} has dropped the intact batch at ${lost[0]}`)
    }
  }

  #fail(invariant: string, details: string): never {
    throw new Error(`[${invariant}] ${details}`)
  }
}

export function settledTopic(cluster: SimCluster, configs?: Record<string, string>): CorruptedTopic {
  const topic = new CorruptedTopic(cluster, configs)
  topic.writeMany(20)
  cluster.world.runFor(SETTLED_MS)
  return topic
}
