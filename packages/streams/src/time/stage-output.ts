/** Knows the topics that a stage writes, and gives their records event time. */
import { formatTimeHeader, TIME_HEADER } from '@millrace/handlers'
import type { OutputRecord, OutputStamper } from '@millrace/handlers'
import { ANY_TOPIC, topicHash } from '@millrace/protocol'
import type { GroupCommits } from '../core/group-watermark.ts'
import type { TimeSettings } from './time-settings.ts'

/** Limits each list of topics in the commit metadata. */
export const LISTED_TOPICS_MAX = 32

const CACHED_HASHES_MAX = 10_000
/** The approximate memory of one header. */
const HEADER_BYTES = 150

export class StageOutput {
  readonly group: string
  settings: TimeSettings
  /** The topics whose partitions make up the stage's watermark; null for a pattern. */
  readonly inputTopics: readonly string[] | null
  /** The inputs of the run's other stages. */
  readonly siblingTopics: readonly string[]
  /** Hashes, for the commit metadata. The array is replaced when it changes. */
  outputs: readonly string[] = []
  /** The lowest watermark that the stage's partitions have committed, in all members. */
  groupWatermarkMs = -Infinity
  /** `Stage.leads`, as far as the commit metadata has room for them. */
  readonly leadsByHash: ReadonlyMap<string, number>
  readonly #leads: ReadonlyMap<string, number>
  readonly #hashes = new Map<string, string>()

  constructor(
    group: string,
    settings: TimeSettings,
    inputTopics: readonly string[] | null,
    outputTopics: readonly string[],
    siblingTopics: readonly string[] = [],
    leads: ReadonlyMap<string, number> = new Map(),
  ) {
    this.#leads = new Map([...leads].slice(0, LISTED_TOPICS_MAX))
    this.leadsByHash = new Map([...this.#leads].map(([topic, leadMs]) => [topicHash(topic), leadMs]))
    this.group = group
    this.settings = settings
    this.inputTopics = inputTopics
    this.siblingTopics = siblingTopics
    this.addOutputs([...outputTopics, ...settings.outputs].map(topicHash))
  }

  /** Also called with the outputs of earlier commits, which a handler may not write again for a long time. */
  addOutputs(hashes: readonly string[]): void {
    if (!this.settings.timeHeader) return
    const all = [...new Set([...this.outputs, ...hashes])]
    if (all.length > this.outputs.length)
      this.outputs = all.length > LISTED_TOPICS_MAX ? [...all.slice(0, LISTED_TOPICS_MAX), ANY_TOPIC] : all
  }

  /** For a stage that can't commit its watermark. Readers would wait for that as long as its records name it as their writer. */
  omitTimeHeader(): void {
    this.settings = { ...this.settings, timeHeader: false }
  }

  leadMsOf(topic: string): number {
    return this.#leads.get(topic) ?? 0
  }

  /** A member of another deploy may have committed other leads, so the result is one to which this member can add any of its own. */
  onCommits(commits: GroupCommits, inputs: readonly string[]): void {
    this.groupWatermarkMs = [...this.leadsByHash].reduce(
      (lowestMs, [hash, leadMs]) =>
        Math.min(lowestMs, commits.watermarkOf(inputs, hash).watermarkMs - leadMs),
      commits.watermarkOf(inputs).watermarkMs,
    )
  }

  hashOf(topic: string): string {
    let hash = this.#hashes.get(topic)
    if (hash !== undefined) return hash
    if (this.#hashes.size === CACHED_HASHES_MAX) this.#hashes.clear()
    this.#hashes.set(topic, (hash = topicHash(topic)))
    this.addOutputs([hash])
    return hash
  }
}

/** The event time of the records that one attempt sends. */
export class OutputTime implements OutputStamper {
  readonly groupWatermarkMs: number
  readonly timeMs: number
  readonly watermarkMs: number
  readonly #stage: StageOutput

  /** @param taskWatermarkMs the watermark of the task's own output, which may have fallen since the group's commits were read */
  constructor(stage: StageOutput, taskWatermarkMs: number, timeMs: number, watermarkMs: number) {
    this.groupWatermarkMs = Math.min(stage.groupWatermarkMs, taskWatermarkMs)
    this.timeMs = timeMs
    this.watermarkMs = watermarkMs
    this.#stage = stage
  }

  stamp(encoded: OutputRecord): OutputRecord {
    const { topic, bytes } = encoded
    const { key, value, partition, timestamp: ownMs } = encoded.record
    const { timeMs: writerTimeMs, watermarkMs, groupWatermarkMs } = this
    const { group, settings } = this.#stage
    if (writerTimeMs === -Infinity) return encoded
    let { headers } = encoded.record
    if (settings.timeHeader) {
      const timeMs = Number(ownMs ?? writerTimeMs)
      const text = formatTimeHeader({
        timeMs,
        writerTimeMs,
        watermarkMs,
        groupWatermarkMs: groupWatermarkMs + this.#stage.leadMsOf(topic),
        topicHash: this.#stage.hashOf(topic),
        group,
      })
      const header = { key: TIME_HEADER, value: text }
      // The headers of an encoded record are always an array.
      headers = headers === undefined ? [header] : [...(headers as []), header]
    }
    const timestamp =
      ownMs ?? (settings.timestamps === 'event-time' && writerTimeMs >= 0 ? writerTimeMs : undefined)
    return { topic, record: { key, value, headers, partition, timestamp }, bytes: bytes + HEADER_BYTES }
  }
}
