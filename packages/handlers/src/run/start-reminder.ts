/** Warns if a run ends before it has started, because it is closed or because the program calls `process.exit`. */
import { silentLog } from '@millrace/base/node'
import type { Cluster } from '@millrace/client'

/** Limits the memory for runs that never start. */
const PENDING_MAX = 100

export class StartReminder {
  static readonly #pending = new Set<StartReminder>()
  readonly #cluster: Cluster
  #text: string | null = null
  #isCancelled = false

  constructor(cluster: Cluster) {
    this.#cluster = cluster
  }

  /** Does nothing after `cancel`. */
  arm(text: string): void {
    if (this.#isCancelled) return
    this.#text = text
    const pending = StartReminder.#pending
    if (!this.#cluster.isInNodeProcess || pending.size >= PENDING_MAX) return
    if (pending.size === 0) process.on('exit', StartReminder.#onExit)
    pending.add(this)
  }

  cancel(): void {
    this.#isCancelled = true
    this.#text = null
    const pending = StartReminder.#pending
    if (pending.delete(this) && pending.size === 0) process.off('exit', StartReminder.#onExit)
  }

  onClosed(): void {
    if (this.#text !== null) this.#cluster.warnings.warn(this.#text, this.#text)
    this.cancel()
  }

  static readonly #onExit = (code: number): void => {
    // After a failure, the warning would distract from the cause.
    if (code !== 0) return
    for (const reminder of StartReminder.#pending) {
      // `process.emitWarning` prints in the next tick, which never comes.
      if (reminder.#cluster.env.log === silentLog) console.warn(`MillraceWarning: ${reminder.#text}`)
      else reminder.onClosed()
    }
  }
}
