/** Three workers charge 100,000 orders. Each is restarted under load: first by SIGTERM, and then by `kill -9`. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, vi } from 'vitest'
import { type Deployment, WAIT } from './deployment.ts'
import { type Entry, Ledger } from './ledger.ts'
import { Program } from './program.ts'

const NAME = 'billing'
const ORDERS = 100_000
const KEYS = 1000
const WORKERS = 3
/** One wave of orders is sent for each restart. */
const WAVE_ORDERS = Math.ceil(ORDERS / (2 * WORKERS))
/** A worker is stopped when it has ended this many attempts of the wave, which is a fifth of its share. */
const STOP_AFTER_ATTEMPTS = 1000

/** For conditions that take a request. */
const SLOW_WAIT = { ...WAIT, interval: 100 }

const isUndecodable = (id: number): boolean => id % 4001 === 1000
const alwaysThrows = (id: number): boolean => id % 4001 === 3000
const isPoison = (id: number): boolean => isUndecodable(id) || alwaysThrows(id)
const range = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, at) => from + at)

/** 5 of 101 orders fail, and one of those fails twice. 101 is prime, so the failures reach every key. */
function valueOf(id: number): string {
  if (isUndecodable(id)) return `{"id":${id},`
  return JSON.stringify({ id, failures: alwaysThrows(id) ? 1000 : ([2, 1, 1, 1, 1][id % 101] ?? 0) })
}

class Workers implements AsyncDisposable {
  /** The numbers of the workers that were killed. */
  readonly killed = new Set<number>()
  readonly ledger: Ledger
  sentCount = 0
  readonly #deployment: Deployment
  readonly #folder = mkdtempSync(join(tmpdir(), 'millrace-handlers-'))
  readonly #path = join(this.#folder, 'ledger')
  readonly #programs: Program[] = []

  constructor(deployment: Deployment) {
    this.#deployment = deployment
    this.ledger = new Ledger(this.#path)
    for (let count = 0; count < WORKERS; count++) this.#start()
  }

  /** Replaces each worker in the middle of a wave, and waits until all orders are committed. */
  async restartAll(signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    for (const worker of this.#living) {
      await vi.waitFor(async () => expect(await this.#shares()).toEqual(this.#evenShares), SLOW_WAIT)
      const before = this.ledger.read().length
      const attempts = (): Entry[] =>
        this.ledger
          .read()
          .slice(before)
          .filter((entry) => entry.worker === worker)
      await Promise.all([
        this.#sendWave(),
        vi
          .waitUntil(() => attempts().length >= STOP_AFTER_ATTEMPTS, WAIT)
          .then(() => this.#replace(worker, signal)),
      ])
    }
    await vi.waitFor(
      async () => expect(await this.#deployment.committed(NAME)).toBe(this.sentCount),
      SLOW_WAIT,
    )
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#programs.map((program) => program.stop('SIGKILL')))
    this.ledger[Symbol.dispose]()
    rmSync(this.#folder, { recursive: true })
  }

  #start(): void {
    const args = [this.#deployment.bootstrap, NAME, this.#path, String(this.#programs.length)]
    this.#programs.push(new Program('billing-worker.ts', args))
  }

  async #replace(worker: number, signal: 'SIGTERM' | 'SIGKILL'): Promise<void> {
    const ending = await this.#programs[worker]!.stop(signal)
    expect(ending).toMatchObject(signal === 'SIGTERM' ? { code: 0 } : { signal })
    if (signal === 'SIGKILL') this.killed.add(worker)
    this.#start()
  }

  async #sendWave(): Promise<void> {
    const ids = range(this.sentCount, Math.min(ORDERS, this.sentCount + WAVE_ORDERS))
    this.sentCount += ids.length
    const records = ids.map((id) => ({ key: `customer-${id % KEYS}`, value: valueOf(id) }))
    await this.#deployment.producer.sendMany(NAME, records)
  }

  /** How many partitions of the orders each member has. A killed worker stays a member until its session ends. */
  async #shares(): Promise<Map<string, number>> {
    const [{ members }] = await this.#deployment.admin.describeGroups([NAME])
    return new Map(
      members.map(({ clientId, partitions }) => [
        clientId,
        partitions.filter(({ topic }) => topic === NAME).length,
      ]),
    )
  }

  get #living(): number[] {
    return range(this.#programs.length - WORKERS, this.#programs.length)
  }

  get #evenShares(): Map<string, number> {
    return new Map(this.#living.map((worker) => [`worker-${worker}`, 2]))
  }
}

/** Compares the ledger and the dead letters with the orders that were sent. */
async function audit(deployment: Deployment, { ledger, killed, sentCount }: Workers) {
  const charges = ledger.read().filter(({ isCharged }) => isCharged)
  const chargedBy = new Map<number, number>()
  const lastOfKey = new Map<string, number>()
  const faults = { outOfOrder: 0, repeatsWithoutKill: 0 }
  for (const { worker, ownership, order } of charges) {
    // Without a kill, a key's order also holds from one owner to the next.
    const key = killed.size === 0 ? `${order % KEYS}` : `${order % KEYS} ${worker} ${ownership}`
    if (order <= (lastOfKey.get(key) ?? -1)) faults.outOfOrder++
    lastOfKey.set(key, order)
    if (chargedBy.has(order) && !killed.has(chargedBy.get(order)!)) faults.repeatsWithoutKill++
    chargedBy.set(order, worker)
  }
  const letters = await deployment.copies(`dlq.${NAME}`)
  const poison = range(0, sentCount).filter(isPoison)
  const counts = {
    orders: sentCount,
    charged: chargedBy.size,
    failedAttempts: ledger.read().length - charges.length,
    poison: poison.length,
    deadLetters: letters.length,
    lost: range(0, sentCount).filter((id) => !isPoison(id) && !chargedBy.has(id)).length,
    repeats: charges.length - chargedBy.size,
    ...faults,
  }
  console.log(`${deployment.name}, after ${killed.size} kills: ${JSON.stringify(counts)}`)
  expect(counts).toMatchObject({ lost: 0, outOfOrder: 0, repeatsWithoutKill: 0 })
  expect(new Set(letters.map(({ value, failure }) => `${String(value)} ${failure!.exception}`))).toEqual(
    new Set(poison.map((id) => `${valueOf(id)} ${isUndecodable(id) ? 'SerdeError' : 'Error'}`)),
  )
  return counts
}

export function restarts(current: () => Deployment): void {
  it('restarts lose no order, keep the order of each key, and repeat only what a killed worker did', async () => {
    const deployment = current()
    await deployment.create(NAME, [], { partitions: 2 * WORKERS })
    await using workers = new Workers(deployment)

    await workers.restartAll('SIGTERM')
    const clean = await audit(deployment, workers)
    expect(clean).toMatchObject({ repeats: 0, deadLetters: clean.poison })

    await workers.restartAll('SIGKILL')
    const killed = await audit(deployment, workers)
    expect(killed.orders).toBe(ORDERS)
    expect(killed.failedAttempts).toBeGreaterThan(ORDERS * 0.05)
    expect(killed.repeats, 'the kills have hit workers with uncommitted orders').toBeGreaterThan(0)
  })
}
