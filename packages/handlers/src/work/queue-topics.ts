/** The topics that a worker reads: those of its queue, and the retry topic of each. */
import { jobRetryTopic, queueControlTopic } from '@millrace/base'
import type { ShareTopics } from '@millrace/reader'
import type { QueueControl } from './queue-control.ts'

export class QueueTopics implements ShareTopics {
  subscribed: readonly string[]
  watched: readonly string[] = []
  readonly #group: string
  readonly #sources: readonly string[]
  readonly #isPrioritized: boolean
  readonly #control: QueueControl
  readonly #sourcesByRetryTopic = new Map<string, string>()

  /** @param sources from the highest priority to the lowest, if they have any */
  constructor(group: string, sources: readonly string[], isPrioritized: boolean, control: QueueControl) {
    this.subscribed = this.#sources = sources
    this.#group = group
    this.#isPrioritized = isPrioritized
    this.#control = control
  }

  /** Adds the topics that workers create at first need. @param others further topics to watch */
  addOwnTopics(others: readonly string[]): void {
    for (const source of this.#sources)
      this.#sourcesByRetryTopic.set(jobRetryTopic(this.#group, source), source)
    this.subscribed = [...this.#sources, ...this.#sourcesByRetryTopic.keys()]
    this.watched = [queueControlTopic(this.#group), ...others]
  }

  /** The topic to which the jobs of a subscribed topic were sent. */
  sourceOf(topic: string): string {
    return this.#sourcesByRetryTopic.get(topic) ?? topic
  }

  isRequired(topic: string): boolean {
    return !this.#sourcesByRetryTopic.has(topic)
  }

  levelOf(topic: string): number {
    return this.#isPrioritized ? this.#sources.indexOf(this.sourceOf(topic)) : 0
  }

  isPaused(topic: string): boolean {
    return this.#control.isPaused(this.sourceOf(topic))
  }
}
