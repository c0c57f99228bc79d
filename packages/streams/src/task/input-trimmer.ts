/** Deletes the records that a run has committed from its repartition topics, and from a scheduler's source. */
import { messageOf } from '@millrace/base'
import { partitionName } from '@millrace/client'
import type { DeleteRecordsTarget } from '@millrace/client'
import type { OutcomeSinkHost } from '@millrace/handlers'
import type { StreamTask } from './stream-task.ts'

const TRIM_INTERVAL_MS = 10_000

export class InputTrimmer {
  readonly #host: OutcomeSinkHost
  readonly #signal: AbortSignal
  /** The offsets up to which records can be deleted, by partition name. */
  readonly #trimOffsets = new Map<string, DeleteRecordsTarget>()
  #trimAtMs = 0

  constructor(host: OutcomeSinkHost, signal: AbortSignal) {
    this.#host = host
    this.#signal = signal
  }

  add({ plan, stage, partition, account }: StreamTask): void {
    for (const [at, { topic, upstream }] of stage.inputs.entries()) {
      // A source topic may be created again while the run goes on. The same offsets are then those of unread records.
      const topicId = upstream === null ? account.topicIdOf(at) : null
      const target = { topic, topicId, partition, before: account.committed!.offsets[at]! }
      const isInternal = upstream !== null || plan.policy.trimsSources
      if (isInternal && target.before > 0) this.#trimOffsets.set(partitionName(target), target)
    }
  }

  onTick(): void {
    if (this.#trimOffsets.size > 0 && this.#host.cluster.env.clock.monoMs() >= this.#trimAtMs)
      void this.#trim()
  }

  async #trim(): Promise<void> {
    const { cluster, group, topics } = this.#host
    const signal = this.#signal
    const targets = [...this.#trimOffsets.values()]
    const topic = [...new Set(targets.map((target) => target.topic))].join(' or ')
    this.#trimOffsets.clear()
    this.#trimAtMs = Infinity
    try {
      await topics.admin.deleteRecords(targets, { signal })
      cluster.warnings.clear('state:trim')
    } catch (error) {
      const text = `group ${group} can't delete the records of ${topic} that it has handled, so that topic grows: ${messageOf(error)}`
      if (!signal.aborted) cluster.warnings.warn('state:trim', text, { error })
    }
    this.#trimAtMs = cluster.env.clock.monoMs() + TRIM_INTERVAL_MS
  }
}
