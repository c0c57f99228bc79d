/**
 * A share group's control topic, which holds the pauses of its topics and its workers' delivery reports. It is created by the first
 * write. docs/internals/record-layouts.md has the layout.
 */
import { messageOf, queueControlTopic } from '@millrace/base'
import { BrokerError, ClosedError, delay } from '@millrace/client'
import type { Cluster } from '@millrace/client'
import { DeliveryHistory, REPORT_KINDS } from '@millrace/member'
import type { DeliveryReport } from '@millrace/member'
import { ErrorCode } from '@millrace/protocol'
import type { Reader, ReadOptions } from '@millrace/reader'
import { CopyWriter } from '../failures/copy-writer.ts'
import type { RecordCopy } from '../failures/copy-writer.ts'
import { createFailureTopics } from '../failures/create-topics.ts'
import type { FailureTopic } from '../failures/create-topics.ts'
import type { DeadLetterHost, StoredRecord } from '../failures/dead-letter-operation.ts'

export interface QueueControlOptions {
  readonly cluster: Cluster
  readonly group: string
  /** Opens a reader that keeps retrying through outages. */
  readonly read: (topic: string, options: ReadOptions) => Reader<Buffer | null, Buffer | null>
  /** Creates the topic if necessary, and keeps retrying through outages. */
  readonly write: (topic: FailureTopic, record: RecordCopy, signal: AbortSignal) => Promise<void>
  readonly onPausesChanged: () => void
}

export type OwnReport = Omit<DeliveryReport, 'worker' | 'at'>

const PAUSED_PREFIX = 'paused/'
/** All reports have this key, so compaction removes them when they are old enough. */
const REPORTS_KEY = 'deliveries'
const REPORTS_KEPT_MS = 3 * 24 * 3_600_000
const REPORTS_PER_RECORD_MAX = 2000
/** Running workers notice the topic at their next heartbeat, which is 5 s away by default. */
const DISCOVERY_MS = 6000
const RESTART_MS = 1000
const WORKER_ID_BYTES = 9
/** A starting worker waits this long to learn of pauses. Most queues have none, and must not depend on this one partition. */
const CATCH_UP_MS = 15_000

/** A worker's view of the control topic. */
export class QueueControl {
  readonly history = new DeliveryHistory()
  readonly #options: QueueControlOptions
  readonly #topic: FailureTopic
  readonly #closing = new AbortController()
  readonly #writes = new Set<Promise<void>>()
  #workerId: string | null = null
  #paused = new Set<string>()
  #batch: { readonly reports: DeliveryReport[]; readonly written: Promise<void> } | null = null
  #following: { readonly topicId: string; readonly stop: AbortController; caughtUp: Promise<void> } | null =
    null

  constructor(options: QueueControlOptions) {
    this.#options = options
    this.#topic = controlTopicOf(options.group)
  }

  isPaused(topic: string): boolean {
    return this.#paused.has(topic)
  }

  /** Follows the topic that the cached metadata shows. Resolves when the records that it had at that time are applied. */
  sync(): Promise<void> {
    const topicId = this.#options.cluster.metadata.topic(this.#topic.name)?.topicId
    if (topicId === this.#following?.topicId || this.#closing.signal.aborted)
      return this.#following?.caughtUp ?? Promise.resolve()
    this.#following?.stop.abort()
    this.#following = null
    const { cluster, group } = this.#options
    if (this.#paused.size > 0) {
      const text = `the topic ${this.#topic.name} was deleted, which ends the pause of ${[...this.#paused].join(', ')}`
      cluster.warnings.warn(`work:control:deleted:${group}`, text)
    }
    if (topicId === undefined) return Promise.resolve(this.#setPaused(new Set()))
    const [stop, caughtUp] = [new AbortController(), Promise.withResolvers<void>()]
    const timer = cluster.env.timers.after(CATCH_UP_MS, () => {
      const text = `a worker of group ${group} can't read ${this.#topic.name} yet, so it takes jobs even if its queue is paused`
      cluster.warnings.warn(`work:control:late:${group}`, text)
      caughtUp.resolve()
    })
    void caughtUp.promise.then(() => cluster.env.timers.cancel(timer))
    this.#following = { topicId, stop, caughtUp: caughtUp.promise }
    void this.#follow(stop.signal, caughtUp.resolve)
    return caughtUp.promise
  }

  /** Applies the report here at once. Resolves when other workers can read it, or after a warning if they never will. */
  report(given: OwnReport): Promise<void> {
    const { clock, entropy } = this.#options.cluster.env
    this.#workerId ??= Buffer.from(entropy.bytes(WORKER_ID_BYTES)).toString('base64url')
    const report = { ...given, worker: this.#workerId, at: Math.floor(clock.wallMs()) }
    this.history.add(report)
    if (this.#batch === null || this.#batch.reports.length >= REPORTS_PER_RECORD_MAX) {
      const reports: DeliveryReport[] = []
      const written: Promise<void> = this.#write(reports).finally(() => this.#writes.delete(written))
      this.#writes.add(written)
      this.#batch = { reports, written }
    }
    this.#batch.reports.push(report)
    return this.#batch.written
  }

  async flush(): Promise<void> {
    await Promise.all(this.#writes)
  }

  close(): void {
    this.#closing.abort()
    this.#following?.stop.abort()
  }

  async #write(reports: readonly DeliveryReport[]): Promise<void> {
    const { cluster, group, write } = this.#options
    const { signal } = this.#closing
    // The locks of a session end together, and share one record.
    await Promise.resolve()
    if (this.#batch?.reports === reports) this.#batch = null
    try {
      await write(this.#topic, toRecord(REPORTS_KEY, JSON.stringify(reports)), signal)
    } catch (error) {
      if (signal.aborted) return
      const text = `the workers of group ${group} can't tell each other which jobs were running at a crash, so they may not find a poison job: ${messageOf(error)}`
      cluster.warnings.warn(`work:control:${group}`, text, { error })
    }
  }

  async #follow(signal: AbortSignal, onCaughtUp: () => void): Promise<void> {
    const { cluster, group, read } = this.#options
    const { name } = this.#topic
    const options = { partitions: [0], missingTopic: 'wait', signal } as const
    while (!signal.aborted) {
      try {
        // A pause that has ended must not take effect while the old records are read.
        const paused = new Set<string>()
        let offset = -1
        for await (const record of read(name, { ...options, from: 'earliest', until: 'end' })) {
          applyRecord(record, paused, this.history)
          offset = record.offset
        }
        if (!signal.aborted) this.#setPaused(paused)
        onCaughtUp()
        const from = offset < 0 ? 'earliest' : { offset: offset + 1 }
        for await (const record of read(name, { ...options, from }))
          if (applyRecord(record, paused, this.history)) this.#setPaused(paused)
      } catch (error) {
        // A closing consumer opens no more readers.
        if (signal.aborted || error instanceof ClosedError) break
        const text = `a worker of group ${group} can't read ${name}, so it may miss a pause, and keeps trying: ${messageOf(error)}`
        cluster.warnings.warn(`work:control:read:${group}`, text, { error })
      }
      onCaughtUp()
      // The wait rejects only when the signal aborts, which ends the loop.
      await delay(cluster.env.timers, RESTART_MS, signal).catch(() => undefined)
    }
    onCaughtUp()
  }

  #setPaused(paused: Set<string>): void {
    this.#paused = paused
    this.#options.onPausesChanged()
  }
}

/** Pauses or resumes a topic for all workers of the group. If that creates the control topic, it waits until they have found it. */
export async function setQueuePaused(
  host: DeadLetterHost,
  group: string,
  topic: string,
  isPaused: boolean,
  signal: AbortSignal,
): Promise<void> {
  const control = controlTopicOf(group)
  const isNew = !(await hasTopic(host.cluster, control.name, signal))
  if (isNew && !isPaused) return
  const writer = new CopyWriter(host.cluster, host.options)
  try {
    if (isNew) await createFailureTopics(writer.admin, [topic], [control], { signal })
    await writer.write(control.name, toRecord(PAUSED_PREFIX + topic, String(isPaused)), { signal })
  } finally {
    await writer.close()
  }
  if (isNew) await delay(host.cluster.env.timers, DISCOVERY_MS, signal)
}

export async function isQueuePaused(
  host: DeadLetterHost,
  group: string,
  topic: string,
  signal: AbortSignal,
): Promise<boolean> {
  const name = queueControlTopic(group)
  if (!(await hasTopic(host.cluster, name, signal))) return false
  const paused = new Set<string>()
  const options = { partitions: [0], from: 'earliest', until: 'end', tracing: false, signal } as const
  await using reader = host.read(name, options, { offsetReset: 'earliest', minBytes: 1 })
  for await (const record of reader) applyRecord(record, paused, null)
  signal.throwIfAborted()
  return paused.has(topic)
}

/** @throws BrokerError if the topic is hidden from this client */
async function hasTopic(cluster: Cluster, name: string, signal: AbortSignal): Promise<boolean> {
  await cluster.retrying(`look up topic ${name}`, cluster.scope({ signal }), () => cluster.refresh([name]))
  const errorCode = cluster.metadata.topicError(name)
  if (errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED)
    throw new BrokerError(
      errorCode,
      `topic ${name}`,
      null,
      cluster.needs('read,write,create', { topic: name }),
    )
  return cluster.metadata.topic(name) !== undefined
}

function controlTopicOf(group: string): FailureTopic {
  const configs = {
    'cleanup.policy': 'compact',
    'min.compaction.lag.ms': String(REPORTS_KEPT_MS),
    'segment.ms': String(REPORTS_KEPT_MS),
  }
  return { name: queueControlTopic(group), delayMs: 0, partitions: 1, configs }
}

function toRecord(key: string, value: string): RecordCopy {
  return { key: Buffer.from(key), value: Buffer.from(value), headers: [], partition: 0 }
}

/** Ignores what it doesn't understand, which a newer release may have written. @returns whether the record is about a pause */
function applyRecord(record: StoredRecord, paused: Set<string>, history: DeliveryHistory | null): boolean {
  const [key, value] = [String(record.key), String(record.value)]
  if (key === REPORTS_KEY && history !== null) for (const report of parseReports(value)) history.add(report)
  if (!key.startsWith(PAUSED_PREFIX)) return false
  if (value === 'true') paused.add(key.slice(PAUSED_PREFIX.length))
  else paused.delete(key.slice(PAUSED_PREFIX.length))
  return true
}

function parseReports(text: string): DeliveryReport[] {
  let parsed: unknown
  try {
    parsed = JSON.parse(text)
  } catch {
    // No worker has written this record.
    return []
  }
  const isReport = (each: Partial<DeliveryReport> | null): each is DeliveryReport =>
    REPORT_KINDS.includes(each?.kind as never) &&
    typeof each?.record === 'string' &&
    typeof each.worker === 'string' &&
    [each.deliveryCount, each.failures, each.at].every(Number.isSafeInteger)
  return Array.isArray(parsed) ? parsed.filter(isReport) : []
}
