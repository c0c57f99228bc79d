/** Bills a year of usage with two workers. Each is killed while the broker confirms that it has uncommitted writes. */
import assert from 'node:assert/strict'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { Admin } from '@millrace/client'
import { Consumer, json, string, topic } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { PATIENT_CLIENT } from '../../rig/patient-settings.ts'
import { assertSameLines } from '../flight-windows/flight-topics.ts'
import { untilPassing, WorkerProcess } from '../flight-windows/worker-process.ts'
import { DAYS, PRICES, queryInvoices } from './usage-year.ts'

const GROUP = 'invoicing'
const PARTITIONS = [0, 1, 2]
const MONTH = new Intl.DateTimeFormat('sv', { timeZone: 'Europe/Berlin', year: 'numeric', month: '2-digit' })

const jsonTopic = (name: string) => topic(name, { key: string(), value: json() })

class Billing {
  readonly #admin: Admin
  readonly #producer: Producer
  readonly #workers: readonly WorkerProcess[]
  #sentDays = 0

  constructor(admin: Admin, producer: Producer, workers: readonly WorkerProcess[]) {
    this.#admin = admin
    this.#producer = producer
    this.#workers = workers
  }

  async sendUntil(endDay: number): Promise<void> {
    const records = DAYS.slice(this.#sentDays, endDay).flat()
    this.#sentDays = Math.max(this.#sentDays, endDay)
    await this.#producer.sendMany(jsonTopic('usage'), records)
  }

  /** Waits until each worker reads some of the usage. */
  async shared(): Promise<void> {
    await untilPassing(this.#workers, async () => {
      const [{ state, members }] = await this.#admin.describeGroups([GROUP])
      const busy = members.filter(({ partitions }) => partitions.some((each) => each.topic === 'usage'))
      assert(state === 'Stable' && busy.length === this.#workers.length, 'the group is not shared yet')
    })
  }

  /** Sends day after day, and runs the worker in short steps, until it is caught with an open transaction. */
  async killInTransaction(worker: WorkerProcess): Promise<void> {
    const check = async (): Promise<void> => {
      worker.pause()
      const askedAtMs = performance.now()
      const isCaughtUp = await this.#isCaughtUp()
      const requestMs = performance.now() - askedAtMs
      if (await this.#hasOpenTransaction(worker)) {
        // The request to commit may have been on its way.
        await delay(50)
        if (await this.#hasOpenTransaction(worker)) return
      }
      if (isCaughtUp) await this.sendUntil(this.#sentDays + 1)
      worker.resume()
      // A step takes about one round trip, so it is shorter than a transaction on any machine.
      await delay(requestMs)
      assert.fail(`${worker.name} has no open transaction on day ${this.#sentDays}`)
    }
    await untilPassing(this.#workers, check, 0)
    await worker.end('SIGKILL')
  }

  async #isCaughtUp(): Promise<boolean> {
    const offsets = (await this.#admin.listGroupOffsets(GROUP)).filter((each) => each.topic === 'usage')
    return (
      offsets.reduce((sum, { offset }) => sum + offset, 0) === DAYS.slice(0, this.#sentDays).flat().length
    )
  }

  async #hasOpenTransaction({ name }: WorkerProcess): Promise<boolean> {
    const written = ['_state', '_by-customer'].flatMap((suffix) =>
      PARTITIONS.map((partition) => ({ topic: `store.${GROUP}.${suffix}`, partition })),
    )
    const open = await this.#admin.findOpenTransactions(written)
    return open.some(({ owner }) => owner?.state === 'Ongoing' && owner.transactionalId.includes(name))
  }
}

/** The invoices must equal those of the SQL query, and no record may be reported as late. */
export async function billWithCrashes(bootstrap: string): Promise<void> {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'millrace-billing-'))
  await using admin = new Admin({ bootstrap, ...PATIENT_CLIENT })
  await using producer = new Producer({ bootstrap, ...PATIENT_CLIENT })
  await using consumer = new Consumer({ bootstrap, ...PATIENT_CLIENT })
  const program = join(import.meta.dirname, 'billing-worker.ts')
  await using first = new WorkerProcess('first', bootstrap, directory.path, undefined, program)
  await using second = new WorkerProcess('second', bootstrap, directory.path, undefined, program)
  const billing = new Billing(admin, producer, [first, second])
  const read = (name: string) => Array.fromAsync(consumer.read(name, { from: 'earliest', until: 'end' }))
  const expected = queryInvoices()
  const invoiced = (months: number): Promise<void> =>
    untilPassing(
      [first, second],
      async () => {
        const { length } = await read('invoices')
        assert(
          length >= (expected.length / 12) * months,
          `${length} invoices are too few for ${months} months`,
        )
      },
      250,
    )

  await admin.createTopics(
    ['usage', 'prices', 'invoices'].map((name) => ({ name, partitions: PARTITIONS.length })),
  )
  await producer.sendMany(jsonTopic('prices'), PRICES)
  await billing.sendUntil(40)
  first.start()
  await invoiced(1)

  await billing.sendUntil(100)
  await billing.killInTransaction(first)
  first.start()
  second.start()
  await billing.sendUntil(160)
  await billing.shared()
  await invoiced(5)

  await billing.sendUntil(220)
  await billing.killInTransaction(second)
  second.loseDisk()
  // The other worker goes on, and must not close a month without the usage of this one's partitions.
  await billing.sendUntil(DAYS.length)
  second.start()
  await invoiced(12)

  for (const worker of [first, second]) assert.equal(await worker.end('SIGTERM'), 0, worker.log)
  const lines = (await read('invoices')).map(({ key, value }) => {
    const { start, value: charge } = JSON.parse(String(value))
    return [String(key), MONTH.format(start), charge.units, charge.cents].join(' ')
  })
  assert.equal(expected.length, 84)
  assertSameLines('invoices', lines, expected)
  assert.deepEqual(
    (await read(`store.${GROUP}._late`)).map(({ value }) => String(value)),
    [],
  )
}
