/**
 * Plays a plan of `--defaults`. It checks that with default settings and any one fault, a user gets the right result, or an error
 * that names the remedy.
 *
 * Invariant: a fault begins only when the cluster is healthy, and every application has caught up.
 */
import { EventKind, simulate } from '@millrace/sim'
import { separate } from '../scripted/scripted-cluster.ts'
import { Application } from './application.ts'
import { DefaultCluster, loadDefaultPlans } from './default-cluster.ts'
import { type Absence, DAY_MS, type DefaultsPlan, drawDefaultsPlan, type Fault } from './defaults-plan.ts'
import { Ledger } from './ledger.ts'
import { Operator, RETENTION_MS } from './operator.ts'
import { readers } from './readers.ts'
import { BareMember, worker } from './workers.ts'
import { Writer } from './writer.ts'

const LOOK_MS = 1000
/** Longer than a member's session, a request's timeout and the time for a follower to leave the ISR, each with retries. */
const WAIT_MS = 100_000
/** The log cleaner looks for work every 15 s. */
const CLEANER_MS = 16_000
/** A segment that was written while a clock was ahead may stay for two such periods, but not until that clock's date. */
const EXPIRY_MS = RETENTION_MS + 2 * DAY_MS

export async function runDefaultsSeed(seed: number) {
  const plan = drawDefaultsPlan(seed)
  const plans = await loadDefaultPlans(plan.size)
  const handledCount = await simulate({ seed }, (world) => {
    const ledger = new Ledger(world)
    new DefaultsRun(new DefaultCluster(world, plans), ledger).play(plan)
    return ledger.records.length
  })
  return { violations: new Map<string, string>(), handledCount }
}

class DefaultsRun {
  readonly #cluster: DefaultCluster
  readonly #ledger: Ledger
  readonly #writer: Writer
  readonly #operator: Operator
  readonly #bareMember: BareMember
  readonly #readers: readonly Application[]
  /** Our worker, and then the bare member. */
  readonly #workers: readonly Application[]
  readonly #applications: readonly Application[]

  constructor(cluster: DefaultCluster, ledger: Ledger) {
    this.#cluster = cluster
    this.#ledger = ledger
    this.#writer = new Writer(cluster, ledger)
    this.#operator = new Operator(cluster, ledger)
    this.#bareMember = new BareMember(cluster, ledger)
    this.#readers = readers(ledger).map((program) => new Application(cluster, program))
    this.#workers = [worker(cluster, ledger), this.#bareMember].map(
      (program) => new Application(cluster, program),
    )
    this.#applications = [...this.#readers, ...this.#workers]
  }

  /** @throws Violation */
  play(plan: DefaultsPlan): void {
    const ledger = this.#ledger
    this.#start(plan)
    for (const step of plan.steps) {
      this.#verify()
      ledger.context = `in or after ${JSON.stringify(step)}`
      if ('days' in step) this.#playAbsence(step)
      else this.#playFault(step)
    }
    this.#verify()
    ledger.context = 'at the end'
    this.#expireEverything()
  }

  /** The applications start as soon as their topics exist, even if some brokers are still missing. */
  #start({ lateBrokers, lateMs }: DefaultsPlan): void {
    const { world, nodes, brokers } = this.#cluster
    const late = brokers.slice(brokers.length - lateBrokers)
    this.#cluster.start(nodes.filter((node) => !late.includes(node)))
    world.runUntil(() => brokers.some(({ running }) => running !== null), WAIT_MS, 'the start')
    world.scheduler.schedule(lateMs, EventKind.task, null, () => late.forEach((node) => node.start()))
    this.#writer.createTopics()
    this.#awaitWrites()
    for (const application of this.#applications) application.start()
    world.runUntil(() => this.#bareMember.hasStarted, WAIT_MS, 'the first share fetch')
    world.runUntil(() => nodes.every(({ running }) => running !== null), WAIT_MS, 'the start')
    const { optionsInUse } = this.#cluster
    if (optionsInUse.length > 0)
      this.#ledger.violate('no-option', `the nodes have ${optionsInUse.join(', ')}`)
  }

  #playFault(fault: Fault): void {
    const { world } = this.#cluster
    this.#writer.writeRound()
    world.runFor(fault.afterMs)
    const heal = this.#strike(fault)
    this.#writer.sendToNewTopic()
    this.#writer.writeRound()
    world.runFor(fault.durationMs)
    if (fault.kind !== 'power-cut-all') this.#awaitWrites()
    this.#cluster.checkRetention()
    heal()
  }

  /** @returns a function that ends the fault */
  #strike({ kind, victim, jumpMs }: Fault): () => void {
    const { world, nodes } = this.#cluster
    const node = nodes[victim % nodes.length]!
    const { machine } = node
    const application = this.#applications[victim % this.#applications.length]!
    const cut = (name: string, others: readonly { readonly name: string }[]): (() => void) => {
      separate(
        this.#cluster,
        name,
        others.map((other) => other.name).filter((other) => other !== name),
      )
      return () => world.network.healAll()
    }
    switch (kind) {
      case 'lose-disk':
        node.wipe()
        return () => node.start()
      case 'kill':
        node.kill()
        return () => node.start()
      case 'power-cut':
        node.powerCut('random')
        return () => node.start()
      case 'power-cut-all':
        for (const each of nodes) each.powerCut('random')
        return () => nodes.forEach((each) => each.start())
      case 'pause':
        machine.pause()
        return () => machine.resume()
      case 'cut-off-from-nodes':
        return cut(
          machine.name,
          nodes.map(({ plan }) => plan),
        )
      case 'cut-off-from-all':
        return cut(machine.name, world.nodes)
      case 'fill-disk':
        machine.disk.setCapacity(machine.disk.usedBytes())
        return () => machine.disk.setCapacity(null)
      case 'jump-clock':
        machine.clock.jumpWall(jumpMs)
        return () => machine.clock.jumpWall(-jumpMs)
      case 'kill-application':
      case 'pause-application':
        application.stop(kind === 'kill-application' ? 'kill' : 'pause')
        return () => application.start()
      case 'cut-off-application':
        return cut(application.machine.name, world.nodes)
    }
  }

  #playAbsence({ kind, manner, daysBefore, days, outlastsOffsets }: Absence): void {
    const cluster = this.#cluster
    const absent = {
      'stop-readers': this.#readers,
      'stop-workers': this.#workers,
      'pause-queue': this.#workers.slice(0, 1),
    }[kind]
    const present = this.#applications.filter((application) => !absent.includes(application))
    if (daysBefore > 0) {
      cluster.fastForward(daysBefore * DAY_MS)
      this.#verify()
    }
    if (kind === 'pause-queue') this.#operator.setQueuePaused(true)
    else for (const application of absent) application.stop(manner)
    for (const count of days) {
      this.#writer.writeRound()
      // A tombstone's retention begins with its first compaction.
      if (kind === 'stop-readers') cluster.world.runFor(CLEANER_MS)
      this.#catchUp(present)
      cluster.fastForward(count * DAY_MS)
      this.#operator.verifyRecords()
    }
    if (kind === 'stop-readers' && outlastsOffsets) this.#expireOffsets()
    cluster.world.runFor(CLEANER_MS)
    cluster.checkRetention()
    if (kind === 'pause-queue') this.#operator.setQueuePaused(false)
    else for (const application of absent) application.start()
  }

  #expireOffsets(): void {
    const cluster = this.#cluster
    // The retention begins when the members' sessions have ended.
    cluster.world.runFor(WAIT_MS)
    this.#ledger.haveTombstonesExpired = true
    cluster.fastForward(31 * DAY_MS)
    cluster.settleTime()
    this.#await('cluster-heals', () => (cluster.isHealthy ? null : 'a node or a replica has not caught up'))
    for (const { program } of this.#readers)
      this.#await('offsets-expire', () => this.#operator.findOffsets(program.name))
  }

  /** Waits until the last fault has left no trace, and checks everything. */
  #verify(): void {
    const cluster = this.#cluster
    const findFault = (): string | null =>
      cluster.isHealthy ? null : 'a node or a replica has not caught up'
    this.#await('cluster-heals', findFault)
    this.#writer.writeRound()
    this.#catchUp(this.#applications)
    this.#ledger.haveTombstonesExpired = false
    this.#await('topics-are-safe', () => this.#operator.findUnsafeTopic())
    // Replicas may have been added meanwhile.
    this.#await('cluster-heals', findFault)
    cluster.checkRetention()
    this.#operator.verifyRecords()
  }

  /** Once every job has run and nothing is written any more, nothing may hold retention back. */
  #expireEverything(): void {
    const cluster = this.#cluster
    const lastDueAt = Math.max(...this.#ledger.jobs.map(({ dueAt }) => dueAt))
    cluster.fastForward(Math.max(0, lastDueAt - cluster.nowAt))
    this.#catchUp(this.#applications)
    // The last acknowledgements must reach the coordinators.
    cluster.world.runFor(LOOK_MS)
    cluster.fastForward(EXPIRY_MS)
    cluster.fastForward(EXPIRY_MS)
    this.#await('retention-deletes', () => {
      const kept = this.#operator.findStoredRecord()
      if (kept !== null) cluster.checkRetention()
      return kept && `${kept} is still stored`
    })
    // The applications have missed nothing, so they must go on in the empty logs.
    this.#writer.writeRound()
    this.#catchUp(this.#applications)
  }

  #catchUp(applications: readonly Application[]): void {
    this.#awaitWrites()
    for (const application of applications) {
      const { program } = application
      this.#await(program.invariant, () => {
        if (application.failure !== null) {
          this.#operator.applyRemedy(program, application.failure)
          application.start()
        }
        if (this.#workers.includes(application) && program.findBacklog() !== null)
          this.#operator.collectDeadLetters()
        const backlog = program.findBacklog()
        return backlog && `${program.name} has not finished ${backlog}`
      })
      program.verify?.()
    }
  }

  #awaitWrites(): void {
    const { pending } = this.#writer
    this.#await('writes-work', () => (pending.length === 0 ? null : `${pending[0]} has no response`))
  }

  /** @param findProblem must return null in time, or else what it returns is a violation */
  #await(invariant: string, findProblem: () => string | null): void {
    const { world } = this.#cluster
    const endMs = world.nowMs + WAIT_MS
    for (let problem = findProblem(); problem !== null; problem = findProblem()) {
      if (world.nowMs >= endMs) throw this.#ledger.violate(invariant, problem)
      world.runFor(LOOK_MS)
    }
  }
}
