/**
 * The other copies of a partition during one round of a repair: its replicas, and remote storage.
 *
 * Invariant: a source that has failed is not asked again in this round, so a hanging one costs a single timeout.
 */
import { messageOf, ObjectStoreError } from '@millrace/base'
import type { NodeId, Offset } from '@millrace/base'
import type { CopiedBatches } from '@millrace/storage'
import { isLostObjectError, pause, remoteHeadOf } from '@millrace/tiering'
import { parseFetchedRecords } from '../replica/fetcher/fetched-records.ts'
import type { RepairDependencies, ReplicaBatches, RepairedPartition } from './repair-dependencies.ts'

const REMOTE = 'remote storage'
const REMOTE_TIMEOUT_MS = 10_000

export class RepairSources {
  /** The other replicas, with the leader first. */
  readonly peers: readonly NodeId[]
  readonly #partition: RepairedPartition
  readonly #dependencies: RepairDependencies
  readonly #failures = new Map<NodeId | typeof REMOTE, string>()

  constructor(partition: RepairedPartition, dependencies: RepairDependencies) {
    const { leader, isr, replicas } = partition.image
    this.#partition = partition
    this.#dependencies = dependencies
    this.peers = [...new Set([leader, ...isr, ...replicas])].filter(
      (id) => id >= 0 && id !== dependencies.nodeId,
    )
  }

  /** The sources that gave no response, each with the reason. */
  get failures(): string[] {
    return [...this.#failures].map(([id, why]) => `${id === REMOTE ? id : `broker ${id}`}: ${why}`)
  }

  get hasRemoteFailed(): boolean {
    return this.#failures.has(REMOTE)
  }

  async *readFromEachSource(offset: Offset, endOffset: Offset): AsyncGenerator<CopiedBatches> {
    for (const id of this.peers) {
      const copy = await this.#readPeer(id, offset, endOffset)
      if (copy !== null) yield copy
    }
    const copy = await this.#readRemote(offset)
    if (copy !== null) yield copy
  }

  /** A peer's state, without batches; null if it gives no response. */
  describePeer(id: NodeId): Promise<ReplicaBatches | null> {
    const { logEndOffset } = this.#partition.log
    return this.#readPeer(id, logEndOffset, logEndOffset)
  }

  /** Reads the range from a peer. @returns the first offset that it can't deliver intact; null if there is none */
  async findFirstMissingOffset(id: NodeId, from: Offset, endOffset: Offset): Promise<Offset | null> {
    for (let offset = from; offset < endOffset;) {
      const copy = await this.#readPeer(id, offset, endOffset)
      if (copy === null) return offset
      this.#dependencies.counts.copiedBytes += copy.records.length
      const records = parseFetchedRecords(copy.records)
      if (copy.logStartOffset > offset) offset = copy.logStartOffset
      else if (records === null || typeof records === 'string' || records.baseOffset > offset) return offset
      else if (records.endOffset <= offset) return offset
      else offset = records.endOffset
    }
    return null
  }

  async #readPeer(id: NodeId, offset: Offset, end: Offset): Promise<ReplicaBatches | null> {
    if (this.#failures.has(id)) return null
    const { topic, topicId, index: partition } = this.#partition
    const endOffset = Math.min(end, Number.MAX_SAFE_INTEGER) as Offset
    try {
      return await this.#dependencies.readReplica(id, { topic, topicId, partition, offset, endOffset })
    } catch (error) {
      // The repair goes on with the other sources, and logs this reason if it has to wait.
      this.#failures.set(id, messageOf(error))
      return null
    }
  }

  async #readRemote(offset: Offset): Promise<CopiedBatches | null> {
    const { remote } = this.#dependencies
    const head = remoteHeadOf(this.#partition)
    if (remote === undefined || head.manifestKey === '' || offset >= head.endOffset || this.hasRemoteFailed)
      return null
    const download = async (): Promise<CopiedBatches | null> => {
      const { droppedTombstonesEnd } = await remote.catalog.readManifest(head)
      for await (const block of remote.catalog.listBlocks(head, offset)) {
        const records = await remote.catalog.download(block)
        return { records, droppedTombstonesEnd, cleanedEndOffset: droppedTombstonesEnd }
      }
      return null
    }
    try {
      const copy = await Promise.race([download(), pause(remote, REMOTE_TIMEOUT_MS)])
      if (copy === undefined) this.#failures.set(REMOTE, 'no response')
      return copy ?? null
    } catch (error) {
      if (!(error instanceof ObjectStoreError)) throw error
      // A lost object only means that remote storage has no copy of this range, so don't mark the source as failed.
      if (!isLostObjectError(error)) this.#failures.set(REMOTE, error.message)
      return null
    }
  }
}
