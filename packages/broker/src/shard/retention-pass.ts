/**
 * Applies retention to a shard's partitions, with pauses. Hundreds of logs may delete files in one pass, and requests would
 * otherwise wait seconds for its end.
 */
import type { Partition } from '@millrace/partition'
import type { ShardContext } from './shard-context.ts'

/** After this much work, the pass pauses for as long. */
const SLICE_MS = 10

export class RetentionPass {
  readonly #context: ShardContext
  #isPaused = false

  constructor(context: ShardContext) {
    this.#context = context
  }

  /** Does nothing while the last pass runs. */
  begin(partitions: Iterator<Partition>): void {
    if (!this.#isPaused) this.#work(partitions)
  }

  #work(partitions: Iterator<Partition>): void {
    const { env, deadlines } = this.#context
    const endMs = env.clock.monoMs() + SLICE_MS
    this.#isPaused = false
    do {
      const next = partitions.next()
      if (next.done === true) return
      next.value.applyRetention()
    } while (env.clock.monoMs() < endMs)
    this.#isPaused = true
    deadlines.after(SLICE_MS, () => {
      if (!this.#context.isDraining) this.#work(partitions)
    })
  }
}
