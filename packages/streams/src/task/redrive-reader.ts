/**
 * Hands redriven late records to the stream tasks that have reported them. The group does not subscribe to their topic, so members
 * of any release agree on the assignment, and one that can't take the records leaves them alone.
 *
 * Invariant: each new task gets all its records again, and its state tells which it has taken. So no offset needs a commit.
 */
import { messageOf } from '@millrace/base'
import { delay, partitionName } from '@millrace/client'
import type { TopicListing, TopicPartition } from '@millrace/client'
import { lateRedriveTopic } from '@millrace/handlers'
import type { OutcomeSinkHost } from '@millrace/handlers'
import type { Message } from '@millrace/reader'
import { findRedriveStep, readRedriven } from '../steps/redriven-record.ts'
import type { RedrivenRecord } from '../steps/redriven-record.ts'
import type { Stage } from '../steps/stage.ts'
import type { StreamTask } from './stream-task.ts'

const POLL_MS = 5000
/** A poll lists all topics. So only every tenth takes place, unless a task has reported a record within the last ten minutes. */
const QUIET_POLLS = 10
const QUIET_AFTER_POLLS = 120
const TASK_POLL_MS = 100

export class RedriveReader {
  readonly #host: OutcomeSinkHost
  readonly #stages: readonly Stage[]
  readonly #runningTasks: () => StreamTask[]
  readonly #signal: AbortSignal
  /** The offset up to which each task has got its records, by topic id and partition. */
  readonly #offsets = new WeakMap<StreamTask, Map<string, number>>()

  constructor(
    host: OutcomeSinkHost,
    stages: readonly Stage[],
    runningTasks: () => StreamTask[],
    signal: AbortSignal,
  ) {
    this.#host = host
    this.#stages = stages
    this.#runningTasks = runningTasks
    this.#signal = signal
  }

  start(): void {
    if (!this.#stages.some(takesRedrives)) return
    this.#watch().catch((error: unknown) => {
      if (!this.#signal.aborted) this.#host.stop(error as Error)
    })
  }

  async #watch(): Promise<never> {
    const { cluster, group, topics } = this.#host
    const signal = this.#signal
    let reported = { lateCount: 0, atCount: -Infinity }
    for (let count = 0; ; count++) {
      await delay(cluster.env.timers, POLL_MS, signal)
      const tasks = this.#runningTasks().filter(({ stage }) => takesRedrives(stage))
      const lateCount = tasks.reduce((sum, { account }) => sum + account.committed!.lateCount, 0)
      if (lateCount !== reported.lateCount) reported = { lateCount, atCount: count }
      const isQuiet = count - reported.atCount > QUIET_AFTER_POLLS
      if (tasks.length === 0 || (isQuiet && count % QUIET_POLLS > 0)) continue
      try {
        // A lookup by name would make a broker with ACLs log a denial.
        const listed = await topics.admin.listTopics({ signal })
        const found = listed.find(({ name }) => name === lateRedriveTopic(group))
        if (found !== undefined) await this.#readTopic(found, tasks)
        cluster.warnings.clear(`state:redrive:${group}`)
      } catch (error) {
        // The records stay in their topic, and the run's other results don't depend on them.
        signal.throwIfAborted()
        const text = `group ${group} can't read its redriven late records, and keeps trying: ${messageOf(error)}`
        cluster.warnings.warn(`state:redrive:${group}`, text, { error })
      }
    }
  }

  async #readTopic(
    { name: topic, topicId, partitions }: TopicListing,
    tasks: readonly StreamTask[],
  ): Promise<void> {
    const all = Array.from({ length: partitions }, (_, partition) => ({ topic, partition }))
    for (const [partition, endOffset] of (await this.#fetchEndOffsets(all)).entries()) {
      const place = `${topicId}/${partition}`
      const offsetOf = (task: StreamTask): number => this.#offsets.get(task)?.get(place) ?? 0
      const behind = tasks.filter((task) => offsetOf(task) < endOffset)
      if (behind.length === 0) continue
      await this.#waitForTables(behind)
      const offset = Math.min(...behind.map(offsetOf))
      await using reader = this.#host.read(topic, {
        partitions: [partition],
        from: offset === 0 ? 'earliest' : { offset },
        until: { offset: endOffset },
        signal: this.#signal,
      })
      for await (const batch of reader.batches()) {
        for (const message of batch) this.#handOver(message, behind)
        await this.#waitUntil(behind, ({ redriven }) => redriven.length === 0)
      }
      for (const task of behind)
        this.#offsets.set(task, new Map(this.#offsets.get(task)).set(place, endOffset))
    }
  }

  /** A row that was written before the redrive must reach the store before the record does. */
  async #waitForTables(tasks: readonly StreamTask[]): Promise<void> {
    const tablesOf = ({ stage, partitions }: StreamTask) =>
      partitions.flatMap(({ index, feed }) => (stage.inputs[index]!.isTable ? feed : []))
    const feeds = tasks.flatMap(tablesOf)
    const ends = await this.#fetchEndOffsets(feeds)
    await this.#waitUntil(tasks, (task) =>
      tablesOf(task).every(
        (feed) => Math.min(feed.unfinishedOffset, feed.cursor.position) >= ends[feeds.indexOf(feed)]!,
      ),
    )
  }

  #handOver(message: Message<Buffer | null, Buffer | null>, tasks: readonly StreamTask[]): void {
    const { cluster, group } = this.#host
    const record = readRedriven(message)
    const hasStep = record !== null && this.#stages.some((stage) => findRedriveStep(stage, record.step))
    if (hasStep) return void tasks.find((task) => isOwner(task, record))?.redriven.push(record)
    const problem =
      record === null
        ? 'no redrive has written it'
        : `its pipeline has no joinTable or map named ${record.step}`
    const text = `group ${group} leaves out the record at offset ${message.offset} of ${partitionName(message)}, because ${problem}`
    cluster.warnings.warn(`state:redrive:${group}:${record?.step}`, text)
  }

  async #fetchEndOffsets(partitions: readonly TopicPartition[]): Promise<number[]> {
    const queries = partitions.map(({ topic, partition }) => ({ topic, partition, at: 'latest' as const }))
    const options = { signal: this.#signal, isolationLevel: 'read_committed' } as const
    return (await this.#host.topics.admin.listOffsets(queries, options)).map(({ offset }) => offset)
  }

  async #waitUntil(tasks: readonly StreamTask[], isDone: (task: StreamTask) => boolean): Promise<void> {
    while (!tasks.every((task) => task.isClosed || isDone(task)))
      await delay(this.#host.cluster.env.timers, TASK_POLL_MS, this.#signal)
  }
}

function takesRedrives({ stores }: Stage): boolean {
  return stores.some(({ step }) => step.onRedriven !== undefined)
}

function isOwner({ stage, partition }: StreamTask, record: RedrivenRecord): boolean {
  return partition === record.partition && findRedriveStep(stage, record.step) !== undefined
}
