/** Warns of an input partition whose watermark holds back other records, whatever the cause, and names the remedy. */
import { getOrInsert, shellWord } from '@millrace/base'
import { partitionName } from '@millrace/client'
import type { OutcomeSinkHost } from '@millrace/handlers'
import { HoldTimer } from '../core/hold-timer.ts'
import type { InputSummary } from '../core/input-summary.ts'
import { IDLE_MS_DEFAULT } from '../core/producer-clock.ts'
import type { TimedInput } from './timed-input.ts'
import type { WriterWatch } from './writer-watch.ts'

/** Longer than a crashed writer needs to recover. */
const WARN_MS = 60_000
/** For a writer that stands still while no newer record waits. */
const STALL_WARN_MS = 300_000

export class HoldWarnings {
  readonly #host: Pick<OutcomeSinkHost, 'cluster' | 'group'>
  readonly #watch: WriterWatch
  readonly #timers = new WeakMap<TimedInput, HoldTimer>()
  /** For each topic, the partition that its warning has named. */
  readonly #warned = new Map<string, TimedInput>()

  constructor(host: Pick<OutcomeSinkHost, 'cluster' | 'group'>, watch: WriterWatch) {
    this.#host = host
    this.#watch = watch
  }

  check(inputs: ReadonlySet<TimedInput>, summary: InputSummary): void {
    const { cluster, group } = this.#host
    const sources = [...inputs].filter(({ options }) => options.fedBy === null)
    const byPartition = Map.groupBy(sources, ({ options }) => options.feed.partition)
    for (const input of sources) {
      const { clock, options, reason } = input
      const { topic, partition } = options.feed
      // A backlog or an outage of the brokers is not this input's fault, and has its own alerts.
      if (reason === 'backlog') continue
      const waitingMs = newestWaitingFor(input, byPartition.get(partition)!, summary)
      const isAtWriter = clock.watermarkMs === clock.slowestWriter?.watermarkMs
      const leadMs = isAtWriter ? Math.max(waitingMs, clock.watermarkMs + 1, -Number.MAX_VALUE) : waitingMs
      const timer = getOrInsert(this.#timers, input, () => new HoldTimer())
      const endedMs = timer.observe(input.progress, clock.watermarkMs, leadMs)
      const cause = `time:held:${group}:${topic}`
      if (endedMs !== null && endedMs < WARN_MS && this.#warned.get(topic) === input) {
        this.#warned.delete(topic)
        cluster.warnings.clear(cause)
      }
      const limitMs = waitingMs > clock.watermarkMs ? WARN_MS : isAtWriter ? STALL_WARN_MS : Infinity
      if (timer.heldMs < limitMs || this.#warned.has(topic)) continue
      this.#warned.set(topic, input)
      const text = `${partitionName(options.feed)} has held back the event time of group ${group} for ${limitMs / 1000} s, so windows and timers wait. ${this.#explain(input, leadMs)}`
      cluster.warnings.warn(cause, text)
    }
  }

  #explain({ clock, options, reason, idleMs }: TimedInput, leadMs: number): string {
    const writer = clock.slowestWriter
    if (writer !== null && writer.watermarkMs < leadMs) {
      const slowest = this.#watch.writersOf(options.feed.topic).get(writer.group)?.slowest
      const name = shellWord(writer.group)
      return `It waits for its writer, group ${writer.group}${slowest ? `, which is behind in ${partitionName(slowest)}` : ''}. If that run is stopped, start it, or retire it with millrace group delete ${name}. Otherwise see what it waits for with millrace group describe ${name}. If it no longer reads that topic, use millrace group delete-offsets`
    }
    if (reason === 'transaction') return 'It has an open transaction. End or abort that transaction'
    if (idleMs > IDLE_MS_DEFAULT && reason !== 'idle')
      return `It has no later record, and idleMs is ${idleMs}. Write a later record to it, or lower idleMs`
    return 'Its newest record was written long after its event time, so its watermark stays that far behind the clock. Write a record with a current event time to it. If its records keep coming late, check the option time and the clocks of its producers'
  }
}

/** The newest record that waits for this input. Before a change of key, that is any. Otherwise each task has its own time. */
function newestWaitingFor(
  input: TimedInput,
  neighbors: readonly TimedInput[],
  summary: InputSummary,
): number {
  const { stage, needsTime } = input.options
  if (!needsTime) return -Infinity
  if (stage.siblingTopics.length > 0) return summary.newestMs
  const times = neighbors.map(({ clock, options }) => (options.isTable ? -Infinity : clock.newestMs))
  return Math.min(summary.newestMs, Math.max(...times))
}
