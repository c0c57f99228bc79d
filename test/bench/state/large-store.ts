/** The part `store` of state.ts: the memory and the restarts of a transform with millions of keys. */
import assert from 'node:assert/strict'
import { mkdtempDisposableSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Admin } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { Samples, short } from '../samples.ts'
import { Application, committedOffsets, totalOf } from './application.ts'
import { checkGrowth } from '../verdict.ts'

/** One key in 256 ends with it. The worker writes the counts of these keys. */
const SAMPLED_SUFFIX = '00'
/** The updates that wait for a worker at its start. Under load, the backlog is topped up to five times as many. */
const UPDATES = 20_000

interface StorePlan {
  readonly bootstrap: string
  readonly partitions: number
  readonly commitIntervalMs: number
  readonly keyCounts: readonly number[]
  /** How long the worker is under load before it is killed. */
  readonly loadSeconds: number
}

/** Maps each 32-bit number to another one, without collisions (the last step of MurmurHash3). */
function scatter(number: number): number {
  const first = Math.imul(number ^ (number >>> 16), 0x85ebca6b)
  const second = Math.imul(first ^ (first >>> 13), 0xc2b2ae35)
  return (second ^ (second >>> 16)) >>> 0
}

/** The input of one store. It has each key once, and then keys at random. Its group has the topic's name. */
class Payments {
  readonly name: string
  readonly #keys: number
  readonly #admin: Admin
  readonly #producer: Producer
  /** The records sent for each sampled key. */
  readonly #counts = new Map<string, number>()
  #sent = 0

  constructor(keys: number, admin: Admin, producer: Producer) {
    this.name = `payments-${keys}`
    this.#keys = keys
    this.#admin = admin
    this.#producer = producer
  }

  async send(count: number): Promise<void> {
    await this.#producer.sendMany(this.name, this.#records(count))
  }

  async lag(): Promise<number> {
    return this.#sent - totalOf(await committedOffsets(this.#admin, this.name, this.name))
  }

  /** The counts of each sampled key must be 1, 2, 3 and so on, up to the number of its records. */
  async check(bootstrap: string): Promise<void> {
    await using consumer = new Consumer({ bootstrap })
    const counts = new Map<string, number>()
    for await (const { key, value } of consumer.read(`${this.name}-counts`, {
      from: 'earliest',
      until: 'end',
    })) {
      const count = (counts.get(String(key)) ?? 0) + 1
      assert.equal(Number(String(value)), count, `${String(key)} has a wrong count`)
      counts.set(String(key), count)
    }
    assert.deepEqual(counts, this.#counts)
  }

  *#records(count: number) {
    for (const end = this.#sent + count; this.#sent < end; this.#sent++) {
      const account = this.#sent < this.#keys ? this.#sent : scatter(this.#sent) % this.#keys
      const key = `account-${scatter(account).toString(16).padStart(8, '0')}`
      if (key.endsWith(SAMPLED_SUFFIX)) this.#counts.set(key, (this.#counts.get(key) ?? 0) + 1)
      yield { key, value: String(this.#sent % 10_000) }
    }
  }
}

async function measure(keys: number, plan: StorePlan): Promise<Record<string, number>> {
  const { bootstrap, partitions, commitIntervalMs } = plan
  await using running = new AsyncDisposableStack()
  const folder = running.use(mkdtempDisposableSync(join(tmpdir(), 'millrace-bench-')))
  const stateDirectory = join(folder.path, 'state')
  const admin = running.use(new Admin({ bootstrap }))
  const payments = new Payments(keys, admin, running.use(new Producer({ bootstrap })))
  const { name } = payments
  await admin.createTopics([name, `${name}-counts`].map((each) => ({ name: each, partitions })))

  const settings = {
    bootstrap,
    name,
    partitions,
    commitIntervalMs,
    stateDirectory,
    sampledSuffix: SAMPLED_SUFFIX,
  }
  const command = [process.execPath, join(import.meta.dirname, 'store-worker.mjs'), JSON.stringify(settings)]
  const startAfter = async (records: number) => {
    await payments.send(records)
    const worker = running.use(new Application(command))
    const { sinceStartMs, sinceAssignedMs } = await worker.report('handling')
    return { worker, startSeconds: sinceStartMs / 1000, restoreSeconds: sinceAssignedMs! / 1000 }
  }
  const finish = async (worker: Application) => {
    await worker.until(async () => (await payments.lag()) === 0)
    const figures = { seconds: worker.sinceStartMs / 1000, peakMb: worker.usage.peakMb }
    assert.equal((await worker.stop())['keys'], keys, 'the store has a wrong number of keys')
    return figures
  }

  const filled = await finish((await startAfter(keys)).worker)
  const afterStop = await startAfter(UPDATES)
  await finish(afterStop.worker)

  rmSync(stateDirectory, { recursive: true, force: true })
  const restored = await startAfter(UPDATES)
  const restoredMb = restored.worker.usage.peakMb

  const killMs = performance.now() + 1000 * plan.loadSeconds
  await restored.worker.until(async () => {
    await payments.send(Math.max(0, 5 * UPDATES - (await payments.lag())))
    return performance.now() >= killMs
  })
  await restored.worker.kill()
  assert((await payments.lag()) > 0, 'the worker was idle when it was killed')
  const afterKill = await startAfter(UPDATES)
  await finish(afterKill.worker)
  await payments.check(bootstrap)
  return {
    'fill keys/s': keys / filled.seconds,
    'fill RSS MB': filled.peakMb,
    'restore s': restored.restoreSeconds,
    'restore RSS MB': restoredMb,
    'start after stop s': afterStop.startSeconds,
    'start after kill -9 s': afterKill.startSeconds,
  }
}

function checkRestores(samples: Samples, keyCounts: readonly number[]): void {
  for (const [index, keys] of keyCounts.entries()) {
    const row = `${keys} keys`
    const fewer = keyCounts[index - 1]
    if (fewer === undefined) continue
    const growth = samples.median(row, 'restore s') / samples.median(`${fewer} keys`, 'restore s')
    console.log(`  restore s, ${row} ÷ ${fewer} keys: ${short(growth)}×`)
    checkGrowth('the restore time', growth, keys / fewer)
  }
}

export async function measureLargeStores(plan: StorePlan): Promise<void> {
  const keyCounts = [...new Set(plan.keyCounts)].toSorted((a, b) => a - b)
  const samples = new Samples()
  for (const keys of keyCounts) samples.add(`${keys} keys`, await measure(keys, plan))
  samples.print(
    [
      "Large store: keys of 16 B in scattered order, JSON values of about 24 B; a static member with the transform's defaults; RSS is the peak",
      'restore: without a disk, from the assignment until it has handled a message of each partition',
      `start: with its disk, from the spawn until the same point; the kill comes after ${plan.loadSeconds} s with a backlog of random updates`,
      'Checked: the number of keys at each stop, and every count of one key in 256',
    ].join('\n'),
  )
  checkRestores(samples, keyCounts)
}
