/** Runs NEXMark's queries with two workers. Each is killed twice, while events flow and it has uncommitted writes. */
import assert from 'node:assert/strict'
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { Admin } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { PATIENT_CLIENT } from '../../rig/patient-settings.ts'
import { assertSameLines } from '../flight-windows/flight-topics.ts'
import { untilPassing, WorkerProcess } from '../flight-windows/worker-process.ts'
import { events, generateEvents } from './events.ts'
import type { NexmarkEvent } from './events.ts'
import { queryEvents, SQL } from './oracle.ts'

const GROUP = 'nexmark'
const PARTITIONS = [0, 1, 2]
const KILLS = 4
const EVENTS_PER_KILL = 3000
/** Only a slow machine needs more than the events between the kills. */
const EVENTS = generateEvents(100_000)

class Auctions {
  sentCount = 0
  readonly #admin: Admin
  readonly #producer: Producer
  readonly #workers: readonly WorkerProcess[]

  constructor(admin: Admin, producer: Producer, workers: readonly WorkerProcess[]) {
    this.#admin = admin
    this.#producer = producer
    this.#workers = workers
  }

  async send(count: number): Promise<void> {
    const values = EVENTS.slice(this.sentCount, (this.sentCount += count))
    await this.#sendInTurn(values)
  }

  /** Ends all windows and auctions, with persons who sell nothing. */
  async end(): Promise<void> {
    const dateTime = EVENTS[this.sentCount]!.dateTime + 3_600_000
    await this.#sendInTurn(
      PARTITIONS.map((id) => ({ kind: 'person', id, name: 'late', city: '', state: '', dateTime })),
    )
  }

  /** Waits until the group has committed this many events. */
  async handled(count: number): Promise<void> {
    await this.#whileSending(async () => {
      const offsets = (await this.#admin.listGroupOffsets(GROUP)).filter(({ topic }) => topic === events.name)
      assert(offsets.reduce((sum, { offset }) => sum + offset, 0) >= count, 'the workers are behind')
    }, 100)
  }

  /** Runs the worker in short steps, until it is caught with an open transaction. */
  async killInTransaction(worker: WorkerProcess): Promise<void> {
    await this.#whileSending(async () => {
      worker.pause()
      if (await this.#hasOpenTransaction(worker)) {
        // The request to commit may have been on its way.
        await delay(50)
        if (await this.#hasOpenTransaction(worker)) return
      }
      worker.resume()
      assert.fail(`${worker.name} has no open transaction`)
    }, 10)
    await worker.end('SIGKILL')
  }

  /** The events never pause, because event time would then follow the clock, and the next ones would be late. */
  #whileSending(check: () => Promise<void>, intervalMs: number): Promise<void> {
    return untilPassing(this.#workers, () => this.send(PARTITIONS.length).then(check), intervalMs)
  }

  async #sendInTurn(values: readonly NexmarkEvent[]): Promise<void> {
    await this.#producer.sendMany(
      events,
      values.map((value, at) => ({ value, partition: at % PARTITIONS.length })),
    )
  }

  async #hasOpenTransaction({ name }: WorkerProcess): Promise<boolean> {
    const state = PARTITIONS.map((partition) => ({ topic: `store.${GROUP}._state`, partition }))
    const open = await this.#admin.findOpenTransactions(state)
    return open.some(({ owner }) => owner?.state === 'Ongoing' && owner.transactionalId.includes(name))
  }
}

/** Each query's topic must hold the rows of its SQL, and no record may be reported as late. */
export async function queryWithCrashes(bootstrap: string): Promise<void> {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'millrace-nexmark-'))
  await using admin = new Admin({ bootstrap, ...PATIENT_CLIENT })
  await using producer = new Producer({ bootstrap, ...PATIENT_CLIENT })
  await using consumer = new Consumer({ bootstrap, ...PATIENT_CLIENT })
  const program = join(import.meta.dirname, 'nexmark-worker.ts')
  await using first = new WorkerProcess('first', bootstrap, directory.path, undefined, program)
  await using second = new WorkerProcess('second', bootstrap, directory.path, undefined, program)
  const workers = [first, second]
  const auctions = new Auctions(admin, producer, workers)
  const read = (name: string): Promise<string[]> =>
    Array.fromAsync(consumer.read(name, { from: 'earliest', until: 'end' }), ({ value }) => String(value))

  await admin.createTopics(
    [events.name, ...Object.keys(SQL)].map((name) => ({ name, partitions: PARTITIONS.length })),
  )
  for (const worker of workers) worker.start()
  for (let kill = 0; kill < KILLS; kill++) {
    const worker = workers[kill % workers.length]!
    await auctions.send(EVENTS_PER_KILL / 2)
    await auctions.handled(auctions.sentCount)
    await auctions.send(EVENTS_PER_KILL / 2)
    await auctions.killInTransaction(worker)
    if (kill >= workers.length) worker.loseDisk()
    worker.start()
  }
  await auctions.end()

  const expected = queryEvents(EVENTS.slice(0, auctions.sentCount))
  const late = `store.${GROUP}._late`
  for (const [name, rows] of expected) {
    assert(rows.length >= 10, `${name} has too few rows to prove anything`)
    const isComplete = async (): Promise<void> =>
      assert((await read(name)).length >= rows.length || (await read(late)).length > 0, `${name} lacks rows`)
    await untilPassing(workers, isComplete, 250)
  }
  for (const worker of workers) assert.equal(await worker.end('SIGTERM'), 0, worker.log)
  assert.deepEqual(await read(late), [])
  for (const [name, rows] of expected) assertSameLines(name, numbered(await read(name)), numbered(rows))
}

/** Tells equal rows apart, because a query may have a row twice. */
function numbered(rows: readonly string[]): string[] {
  return [...Map.groupBy(rows, (row) => row).values()].flatMap((same) =>
    same.map((row, at) => `${row} ${at + 1}`),
  )
}
