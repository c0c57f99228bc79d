/** Applies retention to a shard's partitions in time slices, so that deleting many files does not stall requests. */
import type { NodeId } from '@millrace/base'
import type { Partition } from '@millrace/partition'
import type { ShardContext } from '../context/shard-context.ts'

/** After working for this long, the pass pauses for the same time. */
const SLICE_MS = 10

export class RetentionPass {
  readonly #context: ShardContext
  #isPaused = false

  constructor(context: ShardContext) {
    this.#context = context
  }

  /**
   * Does nothing if the previous pass is still running.
   * @param onlyReplicasOn limits the pass to the partitions that have a replica on one of these brokers, whose disks are full
   */
  begin(partitions: Iterable<Partition>, onlyReplicasOn?: readonly NodeId[]): void {
    if (!this.#isPaused)
      this.#runTimeSlice(withReplicaOn(partitions, onlyReplicasOn), onlyReplicasOn !== undefined)
  }

  #runTimeSlice(partitions: Iterator<Partition, unknown>, needsSpace: boolean): void {
    const { env, deadlines } = this.#context
    const endMs = env.clock.monoMs() + SLICE_MS
    this.#isPaused = false
    do {
      const next = partitions.next()
      if (next.done === true) return
      next.value.applyRetention(needsSpace)
    } while (env.clock.monoMs() < endMs)
    this.#isPaused = true
    deadlines.after(SLICE_MS, () => {
      if (!this.#context.isDraining) this.#runTimeSlice(partitions, needsSpace)
    })
  }
}

function* withReplicaOn(partitions: Iterable<Partition>, brokers?: readonly NodeId[]): Generator<Partition> {
  for (const partition of partitions)
    if (brokers?.some((id) => partition.image.replicas.includes(id)) ?? true) yield partition
}
