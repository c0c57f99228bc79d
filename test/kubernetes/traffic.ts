/** The application of the test: a writer for each partition and a group of two, with default timeouts. The checker sees it all. */
import assert from 'node:assert/strict'
import {
  HistoryChecker,
  type HistoryLine,
  HistoryReader,
  HistoryRecorder,
  VerdictCode,
  verdictOf,
} from '@millrace/checker'
import { Admin, type ClientOptions, partitionName, type TopicPartition } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { finalRead } from '../../scripts/chaos-run/final-read.ts'
import { NativeWriter } from '../../scripts/chaos-run/native-writer.ts'
import { Progress } from '../../scripts/chaos-run/progress.ts'
import { eventually } from '../rig/eventually.ts'

export type Login = Pick<ClientOptions, 'tls' | 'sasl'> & { readonly bootstrap: string }

interface Tally {
  acknowledged: number
  /** Records that the group got a second time. */
  repeated: number
  /** The longest time between two acknowledgements of one partition. */
  pauseMs: number
  readonly errors: string[]
}

export const ORDERS = { name: 'orders', partitions: 6 }
export const GROUP = 'billing'
const PLACES = Array.from({ length: ORDERS.partitions }, (_, partition) => ({
  topic: ORDERS.name,
  partition,
  key: `${ORDERS.name}-${partition}`,
}))
const BURST_PAUSE_MS = 100

export class Traffic {
  readonly #login: Login
  readonly #checker = new HistoryChecker()
  readonly #history = new HistoryReader((line) => this.#onLine(line))
  readonly #recorder = new HistoryRecorder(
    () => Math.round(performance.now()),
    (text) => this.#history.push(text),
  )
  readonly #progress = new Progress()
  readonly #leaving = new AbortController()
  readonly #writers: readonly NativeWriter[]
  /** By key: the offset after the last record that the group has read. */
  readonly #readEnds = new Map<string, number>()
  readonly #acknowledgedAtMs = new Map<HistoryLine['proc'], number>()
  #writing: Promise<void>[] = []
  #reading: Promise<void>[] = []
  #tally = emptyTally()

  constructor(login: Login) {
    this.#login = login
    const producer = { ...login, deliveryTimeoutMs: undefined }
    const shared = {
      bootstrap: login.bootstrap,
      recorder: this.#recorder,
      progress: this.#progress,
      producer,
    }
    this.#writers = PLACES.map(
      (place) => new NativeWriter({ ...shared, place, idempotent: true, pauseMs: BURST_PAUSE_MS }),
    )
  }

  start(): void {
    const onError = (error: unknown): void => void this.#tally.errors.push(String(error))
    this.#writing = this.#writers.map((writer) => writer.run().catch(onError))
    this.#reading = ['member-1', 'member-2'].map((name) => this.#read(name).catch(onError))
  }

  /** Waits until the group has read a new record of each partition. @returns what has happened since the last call */
  async takeTally(): Promise<Tally> {
    await this.#groupReads(1)
    const tally = this.#tally
    this.#tally = emptyTally()
    return tally
  }

  /** Stops the clients, and reads everything again. @returns the checker's verdict. @throws unless it is clean */
  async verdict(): Promise<string> {
    for (const writer of this.#writers) writer.stop()
    await Promise.all(this.#writing)
    await this.#groupReads(0)
    this.#leaving.abort()
    await Promise.all(this.#reading)
    for (const place of PLACES)
      await finalRead({
        ...this.#login,
        place,
        recorder: this.#recorder,
        endOffsetMin: this.#progress.endOffsetOf(place.key),
      })
    const { code, text } = verdictOf(this.#checker.finish())
    assert.equal(code, VerdictCode.ok, text)
    assert.deepEqual(this.#tally.errors, [])
    await using admin = new Admin(this.#login)
    const committed = await admin.listGroupOffsets(GROUP)
    assert.deepEqual(new Map(committed.map((each) => [partitionName(each), each.offset])), this.#readEnds)
    return text
  }

  /** @param more records of each partition beyond those that are acknowledged now */
  async #groupReads(more: number): Promise<void> {
    const goals = PLACES.map(({ key }) => ({ key, end: this.#progress.endOffsetOf(key) + more }))
    await eventually(() => {
      for (const { key, end } of goals) {
        const read = this.#readEnds.get(key) ?? 0
        assert.ok(
          read >= end,
          [`the group has read ${read} of ${end} records of ${key}`, ...this.#tally.errors].join('\n'),
        )
      }
    })
  }

  async #read(proc: string): Promise<void> {
    await using consumer = new Consumer({ ...this.#login, group: GROUP })
    this.#recorder.record({ proc, f: 'subscribe', type: 'ok', mops: [['a', [ORDERS.name]]] })
    const onAssigned = (partitions: readonly TopicPartition[]): void =>
      this.#recorder.record({
        proc,
        f: 'poll',
        type: 'ok',
        mops: [],
        reb: partitions.map(partitionName),
      })
    for await (const message of consumer.subscribe(ORDERS.name, {
      signal: this.#leaving.signal,
      onAssigned,
    })) {
      const { offset, value } = message
      const key = partitionName(message)
      this.#recorder.record({
        proc,
        f: 'poll',
        type: 'ok',
        mops: [['p', { [key]: [[offset, Number(String(value))]] }]],
      })
      // The checker follows each member, but a record could also be skipped between two of them.
      const next = this.#readEnds.get(key) ?? 0
      if (offset > next) this.#tally.errors.push(`the group skipped from ${next} to ${offset} in ${key}`)
      if (offset < next) this.#tally.repeated += 1
      else this.#readEnds.set(key, offset + 1)
    }
  }

  #onLine(line: HistoryLine): void {
    this.#checker.add(line)
    const { proc, f, type, t, err } = line
    if (err !== undefined) this.#tally.errors.push(`${proc}: ${err}`)
    if (f !== 'send' || type !== 'ok') return
    this.#tally.acknowledged += 1
    this.#tally.pauseMs = Math.max(this.#tally.pauseMs, t - (this.#acknowledgedAtMs.get(proc) ?? t))
    this.#acknowledgedAtMs.set(proc, t)
  }
}

function emptyTally(): Tally {
  return { acknowledged: 0, repeated: 0, pauseMs: 0, errors: [] }
}
