/** Reads what the runs have written, and notes when each result became visible. */
import { changelogTopicOf, type Env } from '@millrace/base'
import type { Admin } from '@millrace/client'
import type { Consumer } from '@millrace/consumer-client'
import { isWritten, stepsOf } from './flow.ts'
import type { Evidence } from './pipeline-judge.ts'
import type { PipelinePlan } from './pipeline-plan.ts'
import type { Report, Result } from './row.ts'
import type { Value } from './step-logic.ts'
import { TypedTopics } from './typed-topics.ts'

interface WatchOptions {
  readonly plan: PipelinePlan
  readonly prefix: string
  readonly env: Env
  readonly admin: Admin
  readonly consumer: Consumer
}

interface Position {
  readonly topic: string
  readonly partition: number
  readonly offset: number
}

export function writtenTopicsOf({ runs }: PipelinePlan): string[] {
  const steps = runs.flatMap(({ flow, ends }) => stepsOf(flow, ...ends))
  return [
    ...new Set([...runs.map(({ output }) => output), ...steps.filter(isWritten).map(({ name }) => name)]),
  ]
}

export class ResultWatch {
  readonly close: () => Promise<unknown>
  readonly #options: WatchOptions
  readonly #topics: TypedTopics
  readonly #seenMs = new Map<string, number>()

  constructor(options: WatchOptions) {
    const { plan, prefix, env, consumer } = options
    this.#options = options
    this.#topics = new TypedTopics(plan, prefix)
    const reader = consumer.read(
      writtenTopicsOf(plan).map((name) => prefix + name),
      { from: 'earliest' },
    )
    const following = (async () => {
      for await (const message of reader) this.#seenMs.set(nameOf(message), env.clock.wallMs())
    })()
    this.close = () => Promise.all([reader.close(), following])
  }

  async read(): Promise<Pick<Evidence, 'results' | 'reports'>> {
    return { results: await this.#readResults(), reports: await this.#readReports() }
  }

  async #readResults(): Promise<Evidence['results']> {
    const { plan, prefix, env, consumer } = this.#options
    // A transform writes null as JSON, and a pipeline keeps that.
    const hasOnlyPipelines = plan.runs.every(({ method }) => method === 'pipeline')
    const results = new Map(writtenTopicsOf(plan).map((name) => [name, [] as Result[]]))
    await using reader = consumer.read(
      [...results.keys()].map((name) => this.#topics.get(name)),
      { from: 'earliest', until: 'end' },
    )
    for await (const message of reader) {
      const isJsonNull = hasOnlyPipelines && message.value === null && message.raw.value !== null
      results.get(message.topic.slice(prefix.length))!.push({
        key: this.#topics.textOf(message.key),
        value: isJsonNull ? { id: 'not a tombstone' } : message.value,
        timeMs: Number.parseInt(message.header('millrace.time') ?? '', 10),
        seenMs: this.#seenMs.get(nameOf(message)) ?? env.clock.wallMs(),
      })
    }
    return results
  }

  async #readReports(): Promise<Evidence['reports']> {
    const { plan, prefix, admin, consumer } = this.#options
    const groups = new Map(plan.runs.map(({ group }) => [changelogTopicOf(prefix + group, '_late'), group]))
    const reports = new Map(plan.runs.map(({ group }) => [group, [] as Report[]]))
    const topics = (await admin.listTopics()).map(({ name }) => name).filter((name) => groups.has(name))
    if (topics.length === 0) return reports
    await using reader = consumer.read(topics, { from: 'earliest', until: 'end' })
    for await (const message of reader) {
      const { step, reason } = JSON.parse(message.header('millrace.late')!) as Report
      reports.get(groups.get(message.topic)!)!.push({
        step,
        reason,
        // The key has the serde of the step's input, and each serde keeps its text.
        key: /k\d/.exec(String(message.key))?.[0] ?? '',
        value: JSON.parse(String(message.value)) as Value,
        timeMs: Number.parseInt(message.header('millrace.time') ?? '', 10),
      })
    }
    return reports
  }
}

function nameOf({ topic, partition, offset }: Position): string {
  return `${topic} ${partition} ${offset}`
}
