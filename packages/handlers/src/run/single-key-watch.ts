/** Warns if a run can't use its `concurrency`, because all its messages have the same order key. */
import type { Cluster } from '@millrace/client'
import type { OrderKey } from '@millrace/member'
import type { MessageTask } from './attempts.ts'
import type { Route } from './route.ts'

export interface SingleKeyWatchOptions {
  readonly cluster: Cluster
  readonly group: { readonly group: string }
  readonly route: Route
  readonly hasConcurrency: boolean
}

/** How many messages must have started while others of their key were waiting. */
const WARN_AFTER_COUNT = 50

export class SingleKeyWatch {
  readonly #options: SingleKeyWatchOptions
  #key: OrderKey | null = null
  #count = 0
  /** False once a second key or an unordered message was seen, and after the warning. */
  #isWatching: boolean

  constructor(options: SingleKeyWatchOptions) {
    const { concurrency, order } = options.route.settings
    this.#options = options
    this.#isWatching = options.hasConcurrency && concurrency > 1 && order !== 'partition'
  }

  onStarted({ jobs, failures }: MessageTask): void {
    if (!this.#isWatching || failures > 0) return
    for (const { key, isMessage } of jobs)
      if (isMessage && (key === null || key !== (this.#key ??= key))) this.#isWatching = false
    const { queue, message } = jobs[0]!
    // The scheduler reads ahead only to find work for a free slot.
    if (queue.unfinishedCount > jobs.length) this.#count += jobs.length
    if (!this.#isWatching || this.#count < WARN_AFTER_COUNT) return
    this.#isWatching = false
    const { cluster, group, route } = this.#options
    const text = `group ${group.group}: all messages of ${message.topic} so far have the same order key, so they run one after another despite concurrency: ${route.settings.concurrency}. Give them different keys, or set order: 'none'`
    cluster.warnings.warn(`run:single-key:${message.topic}`, text)
  }
}
