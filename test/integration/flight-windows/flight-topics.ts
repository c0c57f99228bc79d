/** The jobs' topics in a cluster: sends the flights little by little, and reads progress and results. */
import assert from 'node:assert/strict'
import { Admin } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { PATIENT_CLIENT } from '../../rig/patient-settings.ts'
import { arrivals, departures, type Job, JOBS, lineOf, loadReports } from './jobs.ts'

const PARTITIONS = [0, 1, 2]
/** Later than the end of every flight's window. */
const END_MS = Date.UTC(2001, 5)

export class FlightTopics implements AsyncDisposable {
  readonly reports = loadReports()
  readonly admin: Admin
  readonly #producer: Producer
  readonly #consumer: Consumer
  #sent = 0

  constructor(bootstrap: string) {
    this.admin = new Admin({ bootstrap, ...PATIENT_CLIENT })
    this.#producer = new Producer({ bootstrap, ...PATIENT_CLIENT })
    this.#consumer = new Consumer({ bootstrap, ...PATIENT_CLIENT })
  }

  async create(names: readonly string[] = [departures.name, arrivals.name, ...JOBS]): Promise<void> {
    const configs = { 'retention.ms': '-1' }
    await this.admin.createTopics(names.map((name) => ({ name, partitions: PARTITIONS.length, configs })))
  }

  async send(count: number): Promise<void> {
    const next = this.reports.slice(this.#sent, (this.#sent += count))
    assert.equal(next.length, count, 'the flights are used up')
    await Promise.all(
      next.flatMap((value) => [
        this.#producer.send(departures, { key: value.origin, value, timestamp: value.timeMs }),
        this.#producer.send(arrivals, { key: value.destination, value, timestamp: value.timeMs }),
      ]),
    )
  }

  /** Sends the other flights, and then a record to each partition that closes their windows. Its own stay open. */
  async sendRest(): Promise<void> {
    await this.send(this.reports.length - this.#sent)
    for (const input of [departures, arrivals]) {
      for (const partition of PARTITIONS) {
        const key = `end of ${input.name} ${partition}`
        const value = { ...this.reports[0]!, origin: key, destination: key, timeMs: END_MS }
        await this.#producer.send(input, { key, value, partition, timestamp: END_MS })
      }
    }
    this.#sent += PARTITIONS.length
  }

  /** The departures that the job has not committed yet. */
  async lag(job: Job): Promise<number> {
    const offsets = await this.admin.listGroupOffsets(job)
    return offsets.reduce(
      (lag, { topic, offset }) => lag - (topic === departures.name ? offset : 0),
      this.#sent,
    )
  }

  /** @returns a text for each of the worker's transactions that have written results of the job, and are not ending */
  async openTransactions(job: Job, worker: string): Promise<string[]> {
    const open = await this.admin.findOpenTransactions(
      PARTITIONS.map((partition) => ({ topic: job, partition })),
    )
    return open
      .filter(({ owner }) => owner?.state === 'Ongoing' && owner.transactionalId.includes(worker))
      .map(({ partition, transactionStartOffset }) => `${partition}@${transactionStartOffset}`)
  }

  /** @returns a line for each committed record */
  async results(topic: string): Promise<string[]> {
    const records = this.#consumer.read(topic, { from: 'earliest', until: 'end' })
    return await Array.fromAsync(records, ({ key, value }) => lineOf(String(key), JSON.parse(String(value))))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.allSettled([this.admin.close(), this.#producer.close(), this.#consumer.close()])
  }
}

/** Fails with the first few lines that are missing, and those that are wrong or repeated. */
export function assertSameLines(what: string, actual: readonly string[], expected: readonly string[]): void {
  const missing = new Set(expected)
  const surplus = actual.filter((line) => !missing.delete(line))
  if (missing.size === 0 && surplus.length === 0) return
  const some = (lines: readonly string[]): string =>
    [lines.length, ...lines.toSorted().slice(0, 5)].join('\n  ')
  assert.fail(
    `${what}, ${expected.length} results\nmissing: ${some([...missing])}\nwrong or repeated: ${some(surplus)}`,
  )
}
