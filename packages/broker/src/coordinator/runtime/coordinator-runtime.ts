/**
 * One shard's coordinators of one kind: one for each partition of the kind's topic that has a replica here.
 *
 * Owns: which coordinators each connection has used. Must not know: how requests get here.
 */
import { getOrInsert } from '@millrace/base'
import type { Partition } from '@millrace/partition'
import type { DeferredResponse } from '@millrace/protocol'
import type { CoordinatorDependencies, CoordinatorKind, CoordinatorTypes } from './coordinator-kind.ts'
import { notCoordinatorResponse, PartitionCoordinator } from './partition-coordinator.ts'

export class CoordinatorRuntime<T extends CoordinatorTypes> {
  readonly kind: CoordinatorKind<T>
  readonly #dependencies: CoordinatorDependencies
  readonly #byPartition = new Map<number, PartitionCoordinator<T>>()
  /** The coordinators that each open connection has sent requests to. */
  readonly #byConnection = new Map<number, Set<PartitionCoordinator<T>>>()

  constructor(kind: CoordinatorKind<T>, dependencies: CoordinatorDependencies) {
    this.kind = kind
    this.#dependencies = dependencies
  }

  /** Creates a coordinator if `partition` belongs to the coordinators' topic. Call this before the partition starts. */
  onPartitionOpened(partition: Partition): void {
    if (partition.topic !== this.kind.topic.name) return
    const coordinator = new PartitionCoordinator(partition, this.kind, this.#dependencies)
    this.#byPartition.set(partition.index, coordinator)
    partition.addObserver(coordinator)
  }

  coordinatorOf(index: number): PartitionCoordinator<T> | undefined {
    return this.#byPartition.get(index)
  }

  /** All coordinators, active or not. */
  coordinators(): Iterable<PartitionCoordinator<T>> {
    return this.#byPartition.values()
  }

  activePartitions(): number[] {
    return [...this.#byPartition].filter(([, { isActive }]) => isActive).map(([partition]) => partition)
  }

  handleCall(partition: number, call: T['call']): DeferredResponse<T['response']> {
    const coordinator = this.#byPartition.get(partition)
    if (coordinator === undefined) return notCoordinatorResponse(this.kind, call.request)
    const { connectionId } = call.requester
    getOrInsert(this.#byConnection, connectionId, () => new Set()).add(coordinator)
    return coordinator.handleCall(call)
  }

  /** The open connections that have sent requests. */
  connectionIds(): number[] {
    return [...this.#byConnection.keys()]
  }

  onConnectionClosed(connectionId: number): void {
    const coordinators = this.#byConnection.get(connectionId)
    this.#byConnection.delete(connectionId)
    for (const coordinator of coordinators ?? []) coordinator.onConnectionClosed(connectionId)
  }

  onTopicsChanged(): void {
    for (const coordinator of this.coordinators()) coordinator.onTopicsChanged()
  }

  /** Rejects all pending requests with NOT_COORDINATOR, so that their clients look for the new coordinator. */
  close(): void {
    for (const coordinator of this.coordinators()) coordinator.close()
  }
}
