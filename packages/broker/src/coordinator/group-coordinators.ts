/**
 * The coordinators of one shard: one for each partition of `__consumer_offsets` that has a replica here.
 *
 * Owns: which coordinators each connection has used. Must not know: how requests get here.
 */
import {
  type GroupRequest,
  type GroupResponse,
  refusal,
  type Requester,
  type StoredGroup,
} from '@millrace/coordinator'
import type { Partition } from '@millrace/partition'
import { ErrorCode, LateAnswer } from '@millrace/protocol'
import { GROUPS_TOPIC } from './group-partition.ts'
import { type CoordinatorDependencies, PartitionCoordinator } from './partition-coordinator.ts'
import { StateBudget, type StateBudgetOptions } from './state-budget.ts'

/** A request for the groups of one partition. Cloneable. */
export interface GroupSlice {
  readonly partition: number
  readonly request: GroupRequest
  readonly requester: Requester
  readonly memberUuid: string
}

export class GroupCoordinators {
  readonly budget: StateBudget
  readonly #dependencies: CoordinatorDependencies
  readonly #byPartition = new Map<number, PartitionCoordinator>()
  /** The coordinators that each open connection has sent requests to. */
  readonly #askedBy = new Map<number, Set<PartitionCoordinator>>()

  constructor(
    dependencies: CoordinatorDependencies & Pick<StateBudgetOptions, 'heapBytes' | 'producerBytes'>,
  ) {
    const { heapBytes, producerBytes, clock, logger: log } = dependencies
    this.budget = new StateBudget({
      heapBytes,
      producerBytes,
      clock,
      log,
      replicas: () => this.#byPartition.values(),
    })
    this.#dependencies = dependencies
  }

  onOpened(partition: Partition): void {
    if (partition.topic !== GROUPS_TOPIC) return
    const coordinator = new PartitionCoordinator(partition, this.#dependencies, () => this.budget.fill())
    this.#byPartition.set(partition.index, coordinator)
    partition.observe(coordinator)
  }

  /** The groups that this shard coordinates. */
  *groups(): Generator<StoredGroup> {
    for (const coordinator of this.#byPartition.values()) yield* coordinator.groups()
  }

  /** The partitions that have an active coordinator here. */
  activePartitions(): number[] {
    return [...this.#byPartition].filter(([, { isActive }]) => isActive).map(([partition]) => partition)
  }

  ask({ partition, request, requester, memberUuid }: GroupSlice): LateAnswer<GroupResponse> {
    const coordinator = this.#byPartition.get(partition)
    if (coordinator === undefined) return notCoordinator(request)
    const { connectionId } = requester
    const asked = this.#askedBy.get(connectionId)
    if (asked === undefined) this.#askedBy.set(connectionId, new Set([coordinator]))
    else asked.add(coordinator)
    return coordinator.ask(request, requester, memberUuid)
  }

  onConnectionClosed(connectionId: number): void {
    const asked = this.#askedBy.get(connectionId)
    this.#askedBy.delete(connectionId)
    for (const coordinator of asked ?? []) coordinator.onConnectionClosed(connectionId)
  }

  /** @param isLost whether a connection belonged to the shard that died */
  onConnectionsLost(isLost: (connectionId: number) => boolean): void {
    for (const connectionId of [...this.#askedBy.keys()])
      if (isLost(connectionId)) this.onConnectionClosed(connectionId)
  }

  onTopicsChanged(): void {
    for (const coordinator of this.#byPartition.values()) coordinator.onTopicsChanged()
  }

  /** The shard is about to stop: waiting members are sent to another coordinator. */
  close(): void {
    for (const coordinator of this.#byPartition.values()) coordinator.close()
  }
}

export function notCoordinator(request: GroupRequest): LateAnswer<GroupResponse> {
  const answer = new LateAnswer<GroupResponse>()
  answer.give(refusal(request, ErrorCode.NOT_COORDINATOR))
  return answer
}
