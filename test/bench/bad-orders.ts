/**
 * Three worker processes bill 100,000 orders by key, of which one key has a tenth. Some orders hang, fail for ever or kill
 * their worker. The database is away for a minute, and workers are restarted cleanly 50 times.
 *
 *   node --conditions=source test/bench/bad-orders.ts [--systems millrace,kafka]
 *
 * Exit code: 0 if no order is lost, none is repeated unless its worker was killed, and exactly the bad ones are dead letters.
 * Waits count before the outage and the kills.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'
import { Admin } from '@millrace/client'
import { Consumer, json, string, topic } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { build } from 'rolldown'
import { NEWEST_KAFKA } from '../rig/java.ts'
import { startBroker } from '../kafka-versions/broker-under-test.ts'
import { scriptArguments } from '../rig/script-arguments.ts'
import type { Order } from './bad-orders-worker.ts'
import { check } from './verdict.ts'

const [ORDERS, CALM_END, OUTAGE_END] = [100_000, 50_000, 80_000]
const TIMEOUT_MS = 1000
const PHASE_MS = 60_000
const QUIET_MS_MAX = 120_000
const VERSIONS = new Map<string, 'millrace' | typeof NEWEST_KAFKA>([
  ['millrace', 'millrace'],
  ['kafka', NEWEST_KAFKA],
])
const orders = topic('orders', { key: string(), value: json<Order>() })

const { values: flags } = scriptArguments(import.meta.filename, {
  options: { systems: { type: 'string', default: 'millrace,kafka' } },
})
const program = join(import.meta.dirname, '../../.cache/bad-orders-worker.mjs')
const outageFile = `${program}.${process.pid}.outage`
await build({
  input: join(import.meta.dirname, 'bad-orders-worker.ts'),
  platform: 'node',
  resolve: { conditionNames: ['source', 'node', 'import'] },
  output: { file: program, codeSplitting: false },
})

function temperOf(number: number): Order['temper'] {
  if (number === 85_003 || number === 92_007) return 'kills'
  if (number % 5000 === 1001) return 'hangs'
  return number % 2500 === 502 ? 'fails' : 'good'
}

const keyOf = (number: number): string => (number % 10 === 0 ? 'busy' : `customer-${number % 9973}`)
const BAD = Array.from({ length: ORDERS }, (_, number) => number).filter((each) => temperOf(each) !== 'good')
const BAD_KEYS = new Set(BAD.map(keyOf))

interface Worker {
  readonly child: ChildProcess
  readonly ready: Promise<unknown>
  readonly closed: Promise<unknown>
}

class Trial {
  readonly #bootstrap: string
  readonly #workers: Worker[] = []
  /** The processes that have handled each order. */
  readonly #handledBy = new Map<number, ChildProcess[]>()
  readonly #letters = new Set<number>()
  readonly #errors: string[] = []
  readonly #counts = { restarts: 0, kills: 0, waitMs: 0, handoverMs: 0 }
  #isOver = false

  constructor(bootstrap: string) {
    this.#bootstrap = bootstrap
  }

  /** Prints its lines. @returns whether the result is right */
  async run(system: string): Promise<boolean> {
    const bootstrap = this.#bootstrap
    await using admin = new Admin({ bootstrap })
    await using producer = new Producer({ bootstrap })
    await using reader = new Consumer({ bootstrap })
    await admin.createTopics([{ name: 'orders', partitions: 6 }])
    await Promise.all([0, 1, 2].map((slot) => this.#start(slot).ready))
    const watching = this.#watchLetters(reader)
    await Promise.all([this.#write(producer, 0, CALM_END), this.#restart(20, true)])
    await this.#catchUp(CALM_END)
    writeFileSync(outageFile, '')
    const outage = delay(PHASE_MS).then(() => rmSync(outageFile))
    await Promise.all([this.#write(producer, CALM_END, OUTAGE_END), this.#restart(15, false), outage])
    await Promise.all([this.#write(producer, OUTAGE_END, ORDERS), this.#restart(15, false)])
    await this.#catchUp(ORDERS)
    this.#isOver = true
    for (const { child } of this.#workers) child.kill('SIGTERM')
    await Promise.all([...this.#workers.map(({ closed }) => closed), reader.close(), watching])
    return this.#report(system)
  }

  #report(system: string): boolean {
    const { restarts, kills, waitMs, handoverMs } = this.#counts
    const good = [...this.#letters].filter((number) => temperOf(number) === 'good')
    const lost = ORDERS - new Set([...this.#handledBy.keys(), ...this.#letters]).size
    const earlier = [...this.#handledBy.values()].flatMap((children) => children.slice(0, -1))
    const repeated = earlier.filter(({ signalCode }) => signalCode !== 'SIGKILL').length
    console.log(
      `${system}: ${ORDERS} orders, ${restarts} clean restarts, ${kills} kills: ${lost} lost, ${repeated} repeated without a kill ` +
        `(${earlier.length - repeated} after one), ${this.#letters.size - good.length} of ${BAD.length} bad and ${good.length} good ones in dead letters`,
    )
    console.log(
      `  longest wait of a healthy key: ${waitMs} ms; timeoutMs ${TIMEOUT_MS}, longest handover ${Math.round(handoverMs)} ms`,
    )
    for (const error of this.#errors) console.log(`  a worker ${error}`)
    return lost + repeated + good.length + this.#errors.length === 0
  }

  async #watchLetters(reader: Consumer): Promise<void> {
    for await (const { value } of reader.read({ ...orders, name: 'dlq.billing' }, { from: 'earliest' }))
      this.#letters.add(value.number)
  }

  async #write(producer: Producer, from: number, end: number): Promise<void> {
    const startMs = performance.now()
    for (let number = from; number < end; await delay(20)) {
      const dueEnd = Math.min(end, from + ((end - from) * (performance.now() - startMs)) / PHASE_MS)
      const records = []
      for (; number < dueEnd; number++)
        records.push({ key: keyOf(number), value: { number, temper: temperOf(number) } })
      await producer.sendMany(orders, records)
    }
  }

  /** A handover lasts from the signal until the new process has partitions. */
  async #restart(count: number, isMeasured: boolean): Promise<void> {
    for (let done = 0; done < count; done++) {
      const [startMs, pause] = [performance.now(), delay(PHASE_MS / count)]
      const slot = this.#counts.restarts++ % this.#workers.length
      const { child, ready, closed } = this.#workers[slot]!
      await ready
      child.kill('SIGTERM')
      await closed
      await this.#workers[slot]!.ready
      if (isMeasured) this.#counts.handoverMs = Math.max(this.#counts.handoverMs, performance.now() - startMs)
      await pause
    }
  }

  /** A backlog is no loss: what counts as lost has not come although nothing else has for a long time. */
  async #catchUp(end: number): Promise<void> {
    const finished = (): number => this.#handledBy.size + this.#letters.size
    for (let [count, sinceMs] = [-1, 0]; finished() < end; await delay(100)) {
      if (finished() !== count) [count, sinceMs] = [finished(), performance.now()]
      else if (performance.now() - sinceMs > QUIET_MS_MAX) return
    }
  }

  /** Starts the slot's process, and again whenever it ends. */
  #start(slot: number): Worker {
    const child = spawn(process.execPath, [program, this.#bootstrap, outageFile, String(TIMEOUT_MS)])
    let stderr = ''
    child.stderr.on('data', (text: Buffer) => (stderr += text.toString()))
    const lines = createInterface(child.stdout).on('line', (line) => this.#onLine(child, line))
    const closed = once(child, 'close').then(() => {
      if (child.signalCode === 'SIGKILL') this.#counts.kills++
      else if ((child.exitCode ?? 0) !== 0)
        this.#errors.push(`ended with ${child.exitCode}: ${stderr.slice(-500)}`)
      return this.#isOver || void this.#start(slot)
    })
    return (this.#workers[slot] = { child, closed, ready: Promise.race([once(lines, 'line'), closed]) })
  }

  #onLine(child: ChildProcess, line: string): void {
    if (line === 'ready') return
    const [number, waitedMs] = line.split(' ').map(Number) as [number, number]
    this.#handledBy.set(number, [...(this.#handledBy.get(number) ?? []), child])
    if (number < CALM_END && !BAD_KEYS.has(keyOf(number)))
      this.#counts.waitMs = Math.max(this.#counts.waitMs, waitedMs)
  }
}

for (const system of flags.systems.split(',')) {
  const version = VERSIONS.get(system)
  if (version === undefined) throw new Error(`--systems takes millrace and kafka, not ${system}`)
  await using broker = await startBroker(version)
  check(await new Trial(broker.bootstrap).run(system), `${system} gave a wrong result`)
}
