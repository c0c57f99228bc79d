/** The part of a run that is about security: it sets the users up, runs the administrator and the probes, and checks at rest. */
import { pbkdf2Sync } from 'node:crypto'
import type { Env, Rng } from '@millrace/base'
import { EventKind, type SimNode } from '@millrace/sim'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { FOUNDER, GUESTS, ROOT, type SecurityLoad, STRANGER } from './accounts.ts'
import { Administrator } from './administrator.ts'
import { BrokerProbe } from './broker-probe.ts'
import type { AclInput } from './needed-acls.ts'
import type { RightsHistory } from './rights-history.ts'
import { mayUse } from './vault-acls.ts'

const LIMIT_MS = 120_000
const EARLY_MS = 3000
const EARLY_DOWN_MS = 300
const PROBE_EVERY_MS = 200
const PROBED_USERS = [...GUESTS, FOUNDER, STRANGER]

export class SecurityRun {
  readonly history: RightsHistory
  readonly machine: SimNode
  readonly administrator: Administrator
  readonly probes: readonly BrokerProbe[]
  readonly #cluster: SimCluster
  readonly #load: SecurityLoad
  readonly #rng: Rng
  readonly #env: Env
  #isProbing = false

  constructor(cluster: SimCluster, load: SecurityLoad) {
    const { world, checks, brokers } = cluster
    const history = checks.rights!
    const rng = world.rng('security')
    this.history = history
    this.#cluster = cluster
    this.#load = load
    this.#rng = rng
    this.machine = world.addNode('security')
    this.machine.start(() => {})
    const env = { ...world.perform(this.machine, (own) => own, LIMIT_MS), saltPassword: saltingOnce() }
    this.#env = env
    this.administrator = this.#perform(
      () => new Administrator({ env, cluster, history, rng: rng.fork('changes') }),
    )
    this.probes = brokers.map(
      (broker) => new BrokerProbe({ env, cluster, broker, history, rng: rng.fork(`wire/${broker.id}`) }),
    )
  }

  get outcomes(): Record<string, number> {
    const sum = (name: 'allowed' | 'refused'): number =>
      this.probes.reduce((total, { counts }) => total + counts[name], 0)
    return { changes: this.administrator.acknowledged, allowed: sum('allowed'), refused: sum('refused') }
  }

  /** Returns when every broker has these ACLs, and a user for each client. @throws Violation */
  setUp(acls: readonly AclInput[], clients: readonly string[]): void {
    const { world, nodes } = this.#cluster
    const endMs = world.nowMs + EARLY_MS + EARLY_DOWN_MS
    for (let kill = 0; kill < this.#load.earlyKills; kill++) {
      const draw = this.#rng.fork(`kill/${kill}`)
      const node = nodes[draw.below(nodes.length)]!
      const atMs = draw.below(EARLY_MS)
      world.scheduler.schedule(atMs, EventKind.fault, null, () => node.kill())
      world.scheduler.schedule(atMs + EARLY_DOWN_MS, EventKind.fault, null, () => node.start())
    }
    this.#perform(() => this.administrator.setUp(acls, clients))
    if (this.#load.earlyKills > 0) world.runFor(Math.max(0, endMs - world.nowMs))
    world.runUntil(() => nodes.every(({ running }) => running !== null), LIMIT_MS, 'the start')
    // A broker that does not know the administrator yet would refuse the login.
    this.#perform(async () => {
      for (const probe of this.probes) {
        const knowsRoot = (): boolean =>
          this.history.at(this.history.floorOf(probe.broker.id)).users.has(ROOT)
        await this.#until(probe, async () => (await probe.witness()) && knowsRoot())
      }
    })
    this.#catchUp()
  }

  /** @param isCalm there will be no faults */
  start(isCalm: boolean): void {
    const { world } = this.#cluster
    this.#isProbing = true
    this.machine.run(() => {
      void this.administrator.keepChanging(this.#load, isCalm)
      for (const probe of this.probes) void this.#keepProbing(probe)
    })
    // Right after a commit, brokers still have the old ACLs, and only the controller can refuse.
    this.history.onVersion = () =>
      void world.scheduler.schedule(0, EventKind.task, null, () =>
        this.machine.run(() => this.#tryLostRights()),
      )
  }

  /** At rest, every broker must have the newest version and obey it. @throws Violation */
  check(): void {
    this.#isProbing = false
    this.#catchUp()
    this.#perform(async () => {
      for (const probe of this.probes) {
        for (const user of PROBED_USERS) {
          for (const use of ['read', 'write'] as const) await this.#until(probe, () => probe.use(user, use))
        }
        await this.#until(probe, () => probe.inspect())
      }
    })
  }

  /** Waits until every running broker shows that it has all changes so far. */
  #catchUp(): void {
    // Without a broker, nothing can be changed or asked.
    if (this.probes.every(({ broker }) => broker.running === null)) return
    this.#perform(async () => {
      const version = await this.administrator.stamp()
      for (const probe of this.probes)
        await this.#until(
          probe,
          async () => (await probe.witness()) && this.history.floorOf(probe.broker.id) >= version,
        )
    })
  }

  async #keepProbing(probe: BrokerProbe): Promise<void> {
    const rng = this.#rng.fork(`probe/${probe.broker.id}`)
    while (this.#isProbing) {
      const user =
        rng.below(3) === 0 ? PROBED_USERS[rng.below(PROBED_USERS.length)]! : GUESTS[rng.below(GUESTS.length)]!
      const use = rng.below(2) === 0 ? 'read' : 'write'
      const kind = rng.below(40)
      if (rng.below(10) === 0) probe.hangUp(user)
      if (kind < 8) await probe.witness()
      if (kind === 0) await probe.skipLogin(use)
      else if (kind === 1 && user !== FOUNDER) await probe.poseAsNode(user)
      else await probe.use(user, kind === 2 ? 'alter-configs' : use)
      await this.#pause(rng.below(2 * PROBE_EVERY_MS))
    }
  }

  #tryLostRights(): void {
    if (!this.#isProbing) return
    const { newest } = this.history
    const may = (version: number, user: string): boolean =>
      mayUse(this.history.at(version), user, 'alter-configs')
    for (const user of GUESTS.filter((guest) => may(newest - 1, guest) && !may(newest, guest)))
      for (const probe of this.probes) void probe.use(user, 'alter-configs')
  }

  /** Gives up if the broker is down. */
  async #until(probe: BrokerProbe, attempt: () => Promise<boolean>): Promise<void> {
    while (probe.broker.running !== null && !(await attempt())) await this.#pause(PROBE_EVERY_MS)
  }

  #perform<T>(task: () => T | Promise<T>): T {
    return this.#cluster.world.perform(this.machine, task, LIMIT_MS)
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => void this.#env.timers.after(ms, resolve))
  }
}

/** The probes log in thousands of times with a few passwords, and each hash takes milliseconds. */
function saltingOnce(): Env['saltPassword'] {
  const known = new Map<string, Buffer>()
  return async ({ hash, password }, salt, iterations) => {
    const key = JSON.stringify([hash, password, salt.toString('hex'), iterations])
    if (!known.has(key))
      known.set(key, pbkdf2Sync(password, salt, iterations, hash === 'sha256' ? 32 : 64, hash))
    return known.get(key)!
  }
}
