/** Writes rising numbers to one partition with three replicas until it is stopped, and lets the checker judge the result. */
import { setTimeout as delay } from 'node:timers/promises'
import { HistoryChecker, HistoryReader, HistoryRecorder, type Verdict, verdictOf } from '@millrace/checker'
import { Admin } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import { finalRead } from '../../scripts/chaos-run/final-read.ts'
import { PATIENT_CLIENT } from './patient-settings.ts'
import { WAIT_MS } from './time-limits.ts'

export interface StreamVerdict extends Verdict {
  /** The errors of sends that failed. */
  readonly failed: readonly string[]
}

interface Waiter {
  readonly goal: number
  resolve(): void
}

const PAUSE_MS = 5
const SLOW_PAUSE_MS = 100

export class RecordStream implements AsyncDisposable {
  readonly #bootstrap: string
  readonly #topic: string
  readonly #key: string
  readonly #producer: Producer
  readonly #checker = new HistoryChecker()
  readonly #reader = new HistoryReader((line) => this.#checker.add(line))
  readonly #recorder = new HistoryRecorder(
    () => performance.now(),
    (text) => this.#reader.push(text),
  )
  readonly #failed: string[] = []
  readonly #running: Promise<void>
  #waiters: Waiter[] = []
  #acknowledged = 0
  #acknowledgedAtMs = performance.now()
  #longestGapMs = 0
  #isRunning = true
  #pauseMs = PAUSE_MS

  private constructor(bootstrap: string, topic: string) {
    this.#bootstrap = bootstrap
    this.#topic = topic
    this.#key = `${topic}-0`
    this.#producer = new Producer({ bootstrap, ...PATIENT_CLIENT, lingerMs: 0, deliveryTimeoutMs: WAIT_MS })
    this.#running = this.#run()
  }

  /** Creates the topic and begins to write. */
  static async open(bootstrap: string, topic: string): Promise<RecordStream> {
    await using admin = new Admin({ bootstrap, ...PATIENT_CLIENT })
    const configs = { 'min.insync.replicas': '2' }
    await admin.createTopics([{ name: topic, partitions: 1, replicationFactor: 3, configs }])
    return new RecordStream(bootstrap, topic)
  }

  get acknowledged(): number {
    return this.#acknowledged
  }

  /** Resolves when so many more records are acknowledged. */
  nextAcknowledged(count: number): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>()
    this.#waiters.push({ goal: this.#acknowledged + count, resolve })
    return promise
  }

  /** Writes few records meanwhile, which leaves the CPU to a node that starts. */
  async slowDuring(work: Promise<void>): Promise<void> {
    this.#pauseMs = SLOW_PAUSE_MS
    await work.finally(() => (this.#pauseMs = PAUSE_MS))
  }

  /** Longest time between two acknowledgements since the last call. */
  takeLongestGapMs(): number {
    const longestMs = Math.max(this.#longestGapMs, performance.now() - this.#acknowledgedAtMs)
    this.#longestGapMs = 0
    return longestMs
  }

  /** Stops writing, and reads everything with a fresh client. */
  async verdict(): Promise<StreamVerdict> {
    this.#isRunning = false
    await this.#running
    const place = { topic: this.#topic, partition: 0, key: this.#key }
    await finalRead({
      bootstrap: this.#bootstrap,
      place,
      recorder: this.#recorder,
      endOffsetMin: this.#acknowledged,
    })
    this.#reader.end()
    return { ...verdictOf(this.#checker.finish()), failed: this.#failed }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isRunning = false
    await this.#producer.close()
    await this.#running
  }

  /** Several in flight, so that a retry could reorder them. */
  async #run(): Promise<void> {
    const sent: Promise<void>[] = []
    while (this.#isRunning) {
      sent.push(this.#send(sent.length))
      await delay(this.#pauseMs)
    }
    await Promise.all(sent)
  }

  async #send(value: number): Promise<void> {
    const record = (type: 'invoke' | 'ok' | 'info', offset: number | null): void =>
      this.#recorder.record({ proc: 'writer', f: 'send', type, mops: [['s', this.#key, offset, value]] })
    record('invoke', null)
    try {
      const { offset } = await this.#producer.send(this.#topic, { value: String(value) })
      record('ok', offset)
      this.#onAcknowledged()
    } catch (error) {
      record('info', null)
      this.#failed.push(String(error))
    }
  }

  #onAcknowledged(): void {
    this.#acknowledged += 1
    const nowMs = performance.now()
    this.#longestGapMs = Math.max(this.#longestGapMs, nowMs - this.#acknowledgedAtMs)
    this.#acknowledgedAtMs = nowMs
    for (const { goal, resolve } of this.#waiters) if (goal <= this.#acknowledged) resolve()
    this.#waiters = this.#waiters.filter(({ goal }) => goal > this.#acknowledged)
  }
}
