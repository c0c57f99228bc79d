/** Plays a plan of `--outbox`, and compares the topics with the committed rows. */
import { Admin, type ClientEvent } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { EventKind, type SimNode } from '@millrace/sim'
import { Relay } from '../../../packages/postgres/src/relay/relay.ts'
import { setTrueTime } from '../cluster/cluster-target.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { requireServing, runScripted } from '../scripted/scripted-cluster.ts'
import { drawOutboxPlan, type OutboxPlan, type Step } from './outbox-plan.ts'
import { MISSING_PARTITION, SimulatedDatabase, TOPICS } from './simulated-database.ts'

const CALL_MS = 60_000
const FAULT_MS_MAX = 40_000
/** Longer than the timeouts of a request, a transaction and a session together. */
const DRAIN_MS = 240_000
const SETTLE_MS = 2000

export async function runOutboxSeed(seed: number) {
  const plan = drawOutboxPlan(seed)
  let handledCount = 0
  const script = (cluster: SimCluster): void => {
    const run = new OutboxRun(cluster, plan)
    for (const step of plan.steps) {
      cluster.world.runFor(step.afterMs)
      run.play(step)
    }
    handledCount = run.finish()
  }
  const shape = { controllers: 1, brokers: plan.brokers }
  await runScripted({ id: 'outbox', title: 'outbox', shape, script }, seed)
  return { violations: new Map<string, string>(), handledCount }
}

class OutboxRun {
  readonly #cluster: SimCluster
  readonly #plan: OutboxPlan
  readonly #database: SimulatedDatabase
  readonly #reader: SimNode
  readonly #machines: readonly SimNode[]
  readonly #relays = new Map<SimNode, Relay>()
  /** Called once, when a relay has stored a whole batch, and is about to commit it. */
  #onRowsStored: ((relay: SimNode) => void) | null = null

  constructor(cluster: SimCluster, plan: OutboxPlan) {
    const { world, bootstrap } = cluster
    this.#cluster = cluster
    this.#plan = plan
    this.#reader = this.#addMachine('reader')
    this.#reader.start(() => {})
    const topics = TOPICS.map((name) => ({ name, partitions: 2, replicationFactor: plan.brokers }))
    world.perform(
      this.#reader,
      async (env) => {
        await using admin = new Admin({ env, bootstrap })
        await admin.createTopics(topics)
      },
      CALL_MS,
    )
    this.#database = new SimulatedDatabase(world, plan.hasBadRows)
    this.#machines = Array.from({ length: plan.relays }, (_, i) => this.#addMachine(`relay${i}`))
    for (const machine of this.#machines) this.#startRelay(machine)
  }

  play({ fault, victim, durationMs }: Step): void {
    const { world, brokers } = this.#cluster
    const database = this.#database
    const relay = this.#machines[victim % this.#machines.length]!
    const broker = brokers[victim % brokers.length]!
    const crash = (machine: SimNode): void => this.#crash(machine, durationMs)
    const freeze = (machine: SimNode): void => this.#freeze(machine, durationMs)
    switch (fault) {
      case 'crash':
        return crash(relay)
      case 'crash-before-delete':
        return void database.traps.set('delete', crash)
      case 'freeze':
        return freeze(relay)
      case 'freeze-before-delete':
        return void database.traps.set('delete', freeze)
      case 'freeze-after-read':
        return void database.traps.set('read', freeze)
      case 'deploy':
        return this.#deploy(relay)
      case 'cut-off':
        return this.#cutOff(relay, durationMs)
      case 'lose-commit-response':
        // By then the commit has reached the coordinator, which has yet to flush it.
        this.#onRowsStored = (machine) =>
          this.#after(0.5, () => this.#cutOff(machine, Math.max(durationMs, 3000)))
        return
      case 'reset-connections':
        return brokers.forEach(({ plan }) => world.network.reset(relay.name, plan.name))
      case 'database-errors':
      case 'database-hangs':
        database.fault = {
          kind: fault === 'database-errors' ? 'errors' : 'hangs',
          untilMs: world.nowMs + durationMs,
        }
        return
      case 'restart-identity':
        this.#drain()
        database.restartIdentity()
        database.isWriting = true
        return crash(relay)
      case 'restart-broker':
        broker.kill()
        world.runFor(Math.min(durationMs, 5000))
        broker.start()
        return requireServing(this.#cluster)
      case 'freeze-broker':
        broker.machine.pause()
        world.runFor(durationMs)
        return broker.machine.resume()
    }
  }

  /** @returns the number of committed rows */
  finish(): number {
    const { world, checks } = this.#cluster
    const { committed, deadLetters } = this.#database
    world.runFor(10_000)
    this.#drain()
    // A relay that was frozen or cut off must do no harm when it returns.
    world.runFor(2 * FAULT_MS_MAX + SETTLE_MS)
    const records = this.#readTopics()
    const bad = committed.filter(({ partition }) => partition === MISSING_PARTITION)
    const ids = (rows: readonly { readonly id: string }[]): string => rows.map(({ id }) => id).join()
    if (ids(deadLetters).split(',').sort().join() !== ids(bad).split(',').sort().join())
      checks.violate(
        'only-bad-rows-die',
        `the bad rows are ${ids(bad)}, and the dead letters ${ids(deadLetters)}`,
      )
    const streamOf = ({ topic, key }): string => `${topic} ${Buffer.from(key).toString()}`
    const expected = Map.groupBy(
      committed.filter((row) => !bad.includes(row)),
      streamOf,
    )
    const found = Map.groupBy(records, streamOf)
    for (const stream of new Set([...expected.keys(), ...found.keys()])) {
      const [wanted, got] = [ids(expected.get(stream) ?? []), ids(found.get(stream) ?? [])]
      if (wanted !== got) checks.violate('committed-rows-once', `${stream} has ${got} instead of ${wanted}`)
    }
    return committed.length
  }

  #drain(): void {
    const { world, checks } = this.#cluster
    const database = this.#database
    const untilMs = world.nowMs + DRAIN_MS
    database.isWriting = false
    while (!database.isDrained && world.nowMs < untilMs) world.runFor(500)
    if (!database.isDrained) checks.violate('outbox-drains', `${database.rows.length} rows stay in the table`)
  }

  #readTopics() {
    const { world, bootstrap } = this.#cluster
    return world.perform(
      this.#reader,
      async (env) => {
        await using consumer = new Consumer({ env, bootstrap })
        const messages = await Array.fromAsync(consumer.read([...TOPICS], { from: 'earliest', until: 'end' }))
        return messages.map(({ topic, key, value }) => ({ topic, key, id: String(value) }))
      },
      CALL_MS,
    )
  }

  #startRelay(machine: SimNode): void {
    const { bootstrap, checks } = this.#cluster
    const { batchSize, hasBadRows, apiTimeoutMs } = this.#plan
    const onFailure = hasBadRows ? 'dead-letter' : 'retry'
    let storedCount = 0
    const onEvent = (event: ClientEvent): void => {
      if (event.name === 'request' && event.api === 'EndTxn') storedCount = 0
      if (event.name !== 'produce') return
      storedCount += event.recordCount
      // The checkpoint is one more record.
      if (storedCount === 1 || storedCount !== this.#database.lastReadCount + 1) return
      this.#onRowsStored?.(machine)
      this.#onRowsStored = null
    }
    machine.start(async (env) => {
      const relay = new Relay('shop', this.#database.connect(machine), {
        env,
        bootstrap,
        batchSize,
        onFailure,
        apiTimeoutMs,
        onEvent,
      })
      this.#relays.set(machine, relay)
      await relay.done.catch((error: unknown) =>
        checks.violate('keeps-running', `${machine.name} stops: ${String(error)}`),
      )
    })
  }

  #deploy(machine: SimNode): void {
    const relay = this.#relays.get(machine)
    if (relay === undefined) return
    const { startCount } = machine
    const isSame = (): boolean => machine.isAlive && machine.startCount === startCount
    machine.run(
      () => void relay.close().then(() => this.#after(0, () => isSame() && this.#crash(machine, 1000))),
    )
  }

  #crash(machine: SimNode, downMs: number): void {
    this.#relays.delete(machine)
    machine.kill()
    this.#after(downMs, () => machine.restart())
  }

  #freeze(machine: SimNode, durationMs: number): void {
    machine.pause()
    this.#after(durationMs, () => machine.resume())
  }

  #cutOff({ name }: SimNode, durationMs: number): void {
    const { network } = this.#cluster.world
    for (const { plan } of this.#cluster.brokers) {
      network.cut(plan.name, name)
      network.cut(name, plan.name)
      this.#after(durationMs, () => (network.heal(name, plan.name), network.heal(plan.name, name)))
    }
  }

  #addMachine(name: string): SimNode {
    const machine = this.#cluster.world.addNode(name)
    setTrueTime(this.#cluster.world, machine)
    return machine
  }

  #after(delayMs: number, act: () => unknown): void {
    this.#cluster.world.scheduler.schedule(delayMs, EventKind.task, null, () => void act())
  }
}
