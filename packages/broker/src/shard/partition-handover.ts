/**
 * A shard's part in moving its partitions to another shard: which can leave, when, and with what state.
 * `supervisor/partition-mover.ts` lists the steps.
 *
 * Invariant: a partition leaves only if nothing is lost with its memory: no pending request, and no knowledge that it must not lead.
 */
import { type MoveReadiness, Partition } from '@millrace/partition'
import { pause } from '@millrace/tiering'
import type { ShardContext } from '../context/shard-context.ts'
import type { CarriedState, OwnedState, StateOwner } from './carried-state.ts'
import type { ReleasedPartition } from './shard-control.ts'
import type { PartitionId } from '../context/shard-start.ts'
import type { ShardReplication } from './shard-replication.ts'
import type { ShardRequests } from './shard-requests.ts'
import type { ShardStorage } from './shard-storage.ts'

type OwnerName = keyof OwnedState

const SETTLE_POLL_MS = 2

export class PartitionHandover {
  readonly #context: ShardContext
  readonly #storage: ShardStorage
  readonly #requests: ShardRequests
  readonly #replication: ShardReplication
  readonly #owners: { readonly [Name in OwnerName]: StateOwner<OwnedState[Name]> }

  constructor(
    context: ShardContext,
    storage: ShardStorage,
    requests: ShardRequests,
    replication: ShardReplication,
  ) {
    this.#context = context
    this.#storage = storage
    this.#requests = requests
    this.#replication = replication
    this.#owners = {
      coordinator: requests.coordinators,
      sharePartitions: requests.shareGroups.partitions,
      rejections: requests.resumedProducers,
      redirections: requests.redirections,
      redirectTargets: replication.stickyConsumers,
      cleaning: storage.cleaner,
    }
  }

  async prepare(ids: readonly PartitionId[]): Promise<PartitionId[]> {
    const partitions = [...this.#find(ids, 'busy'), ...this.#find(ids, 'ready')]
    const flushed = await Promise.all(partitions.map(flush))
    return partitions
      .filter((_, at) => flushed[at])
      .map(({ topicId, index }) => ({ topicId, partition: index }))
  }

  async settle(ids: readonly PartitionId[], timeoutMs: number): Promise<void> {
    const { clock } = this.#context.env
    const endMs = clock.monoMs() + timeoutMs
    while (this.#find(ids, 'busy').length > 0 && clock.monoMs() < endMs)
      await pause(this.#context, SETTLE_POLL_MS)
  }

  async release(ids: readonly PartitionId[], target: number): Promise<ReleasedPartition[]> {
    const partitions = this.#find(ids, 'ready')
    const carried = partitions.map((partition) => this.#carry(partition))
    const released = await this.#storage.host.release(partitions, target)
    return released.map((point) => {
      const at = partitions.findIndex(
        ({ topicId, index }) => topicId === point.topicId && index === point.partition,
      )
      return { ...point, carried: carried[at]! }
    })
  }

  async adopt(released: readonly ReleasedPartition[]): Promise<void> {
    const { config, topics } = this.#context
    const { coordinators, shareGroups, peers } = this.#requests
    const adoptions = released.map(({ carried, ...point }) =>
      this.#storage.host.adopt(point, carried && ((partition) => this.#resume(partition, carried))),
    )
    await Promise.all(adoptions)
    // A shard that has died during the move has taken its connections with it, and no owner was there to hear of it.
    for (let shard = 0; shard < config.shards; shard++) {
      if (shard === topics.ownShard || peers.shards().includes(shard)) continue
      coordinators.onShardLost(shard)
      shareGroups.partitions.onShardLost(shard)
    }
  }

  #carry(partition: Partition): CarriedState {
    const owned = Object.entries(this.#owners).map(([name, owner]) => [name, owner.release(partition)])
    return { partition: partition.carry(), owned: Object.fromEntries(owned) as OwnedState }
  }

  #resume(partition: Partition, carried: CarriedState): void {
    const adopt = <Name extends OwnerName>(name: Name): void =>
      this.#owners[name].adopt(partition, carried.owned[name])
    for (const name of Object.keys(this.#owners)) adopt(name as OwnerName)
    partition.start(carried.partition)
  }

  #find(ids: readonly PartitionId[], readiness: MoveReadiness): Partition[] {
    const { topics, cluster } = this.#context
    // A leader that starts again may need the controller before it can commit. And without a lease, only this shard's
    // connections prove that it still leads.
    const isCutOff = cluster.mayBeFenced || !cluster.reachesController()
    if (isCutOff || this.#replication.isDiskFull || this.#requests.backups.isBusy) return []
    return ids
      .map(({ topicId, partition }) => topics.byId(topicId)?.slots[partition])
      .filter((slot) => slot instanceof Partition)
      .filter((partition) => this.#readinessOf(partition) === readiness)
  }

  #readinessOf(partition: Partition): MoveReadiness {
    const parts = [this.#requests.gate, ...Object.values(this.#owners)]
    const all = [partition.moveReadiness, ...parts.map((part) => part.moveReadiness?.(partition))]
    if (all.includes('blocked')) return 'blocked'
    return all.includes('busy') ? 'busy' : 'ready'
  }
}

/** @returns false if the flush has failed */
async function flush({ log, replica }: Partition): Promise<boolean> {
  if (log.recoveryPoint === log.logEndOffset) return true
  const error = await new Promise((resolve) => log.flush(resolve))
  if (log.failure !== null) replica.onLogFailed()
  return error === null
}
