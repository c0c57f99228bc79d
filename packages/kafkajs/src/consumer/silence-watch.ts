/** Reports handlers that neither finish a message nor call `heartbeat()`. kafkajs shows those by dropping out of its group. */
import type { ClientEnv, TimerId } from '@millrace/base'
import type { Portion } from './portions/partition-shelf.ts'
import type { RunSettings } from './run-settings.ts'

interface Sighting {
  nextOffset: number
  beats: number
  sinceMs: number
  /** The length of silence at which the next line is logged. */
  reportAtMs: number
}

const LOOK_MS = 1000

export class SilenceWatch {
  readonly #settings: RunSettings
  readonly #env: Pick<ClientEnv, 'clock' | 'timers'>
  readonly #sightings = new Map<Portion, Sighting>()
  #timer: TimerId | null = null

  constructor(settings: RunSettings, env: Pick<ClientEnv, 'clock' | 'timers'>) {
    this.#settings = settings
    this.#env = env
  }

  /** Whether silent handlers take all of `partitionsConsumedConcurrently`. kafkajs would send no heartbeat now. */
  get isBlocked(): boolean {
    const { concurrency, member } = this.#settings
    let count = 0
    for (const { reportAtMs } of this.#sightings.values()) if (reportAtMs > member.silenceMs) count++
    return count >= concurrency
  }

  add(portion: Portion): void {
    this.#sightings.set(portion, this.#sightingOf(portion))
    this.#timer ??= this.#env.timers.after(LOOK_MS, this.#look)
  }

  delete(portion: Portion): void {
    this.#sightings.delete(portion)
    if (this.#sightings.size === 0) this.clear()
  }

  clear(): void {
    this.#sightings.clear()
    if (this.#timer !== null) this.#env.timers.cancel(this.#timer)
    this.#timer = null
  }

  #sightingOf({ nextOffset, beats }: Portion): Sighting {
    const sinceMs = this.#env.clock.monoMs()
    return { nextOffset, beats, sinceMs, reportAtMs: this.#settings.member.silenceMs }
  }

  readonly #look = (): void => {
    this.#timer = this.#env.timers.after(LOOK_MS, this.#look)
    for (const [portion, seen] of this.#sightings) {
      const silentMs = this.#env.clock.monoMs() - seen.sinceMs
      if (portion.nextOffset !== seen.nextOffset || portion.beats !== seen.beats)
        this.#sightings.set(portion, this.#sightingOf(portion))
      else if (silentMs >= seen.reportAtMs) this.#report(portion, seen, silentMs)
    }
  }

  #report({ shelf: { topic, partition }, nextOffset }: Portion, seen: Sighting, silentMs: number): void {
    const { groupId, eachMessage, loggers, member } = this.#settings
    const { limitMs } = member
    seen.reportAtMs = (Math.floor(silentMs / limitMs) + 1) * limitMs
    const what = `${eachMessage === null ? 'eachBatch' : 'eachMessage'} has neither returned nor called heartbeat() for ${Math.round(silentMs / 1000)} s`
    const fields = { groupId, topic, partition, offset: String(nextOffset) }
    if (silentMs < limitMs)
      loggers.runner.warn(
        `${what}. After ${Math.round(limitMs / 1000)} s, this consumer leaves its group. If the work is just slow, call heartbeat() in it`,
        fields,
      )
    else
      loggers.runner.error(
        `${what}, and this consumer takes no messages until it returns. Give the calls in it a timeout`,
        fields,
      )
  }
}
