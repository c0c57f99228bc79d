/** Runs one scenario from the first start to the last check. */
import { EventKind, simulate, Violation, type World } from '@millrace/sim'
import { type LoadedPlans, loadPlans, SimCluster } from '../cluster/sim-cluster.ts'
import { clusterTarget, markLosses, settleMachines } from '../cluster/cluster-target.ts'
import { rackOf } from '../cluster/node-plan.ts'
import { Nemesis } from '../fault/nemesis.ts'
import { probeFetches } from '../invariant/fetch-probe.ts'
import { FollowerReads } from '../invariant/follower-reads.ts'
import { isKept } from '../invariant/lost-records.ts'
import { checkMajorityWrites } from '../invariant/majority-writes.ts'
import { GroupWatch } from '../groups/group-watch.ts'
import { QueueRun } from '../queues/queue-run.ts'
import { SchemaRun } from '../schemas/schema-run.ts'
import { neededAcls } from '../security/needed-acls.ts'
import { SecurityRun } from '../security/security-run.ts'
import { loadRestoredPlans, TieringRun } from '../tiering/tiering-run.ts'
import { TransactionRun } from '../transactions/transaction-run.ts'
import { GroupHistory } from '../workload/group-history.ts'
import { GroupMembers } from '../workload/group-members.ts'
import { History } from '../workload/history.ts'
import { type Operation, RETENTION_KEY } from '../workload/operation.ts'
import { SimClient } from '../workload/sim-client.ts'
import { SimMember } from '../workload/sim-member.ts'
import {
  adminNames,
  consumerNames,
  dataTopic,
  memberNames,
  producerNames,
  READER,
} from '../workload/names.ts'
import { chart } from './chart.ts'
import { requireProcessed } from './group-checks.ts'
import {
  checkDropped,
  checkEnd,
  checkProducers,
  checkRemade,
  checkReplicas,
  checkUnread,
} from './end-checks.ts'
import { awaitRest, chooseCore, requireLiveness } from './liveness.ts'
import { checkMemberships } from './membership-checks.ts'
import type { Scenario } from './scenario.ts'

export interface RunOptions {
  /** Record the events for a chart. */
  readonly recording?: boolean
  /** Capture stack traces for errors. Default false. */
  readonly stackTraces?: boolean
}

export interface RunResult {
  readonly hash: string
  readonly events: number
  readonly virtualMs: number
  /** Faults that took effect, by kind. */
  readonly faults: Readonly<Record<string, number>>
  readonly outcomes: Readonly<Record<string, number>>
  /** What the coordinators did; only for runs with the consumer protocol. */
  readonly groups: Readonly<Record<string, number>> | undefined
  readonly elections: number
  /** False if most of its records were exempt from the main check, or the run ended before it. Null if it has no records. */
  readonly isChecked: boolean | null
  readonly violation: ViolationReport | null
  /** The last log lines; empty unless the run failed. */
  readonly log: string
  /** Empty unless the run was recorded. */
  readonly chart: string
}

interface ViolationReport {
  readonly message: string
  /** Name of the invariant, or else the kind of the violation. */
  readonly invariant: string
  readonly step: number
  readonly atMs: number
}

/** The largest drift of a clock, as a fraction of the elapsed time. */
const DRIFT_MAX = 0.05
const PROBED_RECORDS = 20
const RUN_MS_MAX = 3_600_000
const RECORDED_LINES_MAX = 1_000_000

export async function runScenario(scenario: Scenario, options: RunOptions = {}): Promise<RunResult> {
  const plans = await loadPlans(scenario.config)
  const restoredPlans = await loadRestoredPlans(scenario)
  let world: World | null = null
  let run: Run | TieringRun | null = null
  let violation: Violation | null = null
  try {
    await simulate(worldOptions(scenario, options), (created) => {
      world = created
      run =
        scenario.config.tiering === undefined
          ? new Run(created, scenario, plans)
          : new TieringRun(created, scenario, [plans, ...restoredPlans])
      run.toTheEnd()
    })
  } catch (error) {
    if (!(error instanceof Violation)) throw error
    violation = error
  }
  return result(world!, run!, violation)
}

function worldOptions({ seed, config }: Scenario, { recording = false, stackTraces = false }: RunOptions) {
  const { latencyMs, jitterMs, syncMs, syncStallMs, shortOneIn } = config
  return {
    seed,
    recording,
    stackTraces,
    ...(recording ? { logLinesMax: RECORDED_LINES_MAX } : {}),
    network: { latencyMs, jitterMs },
    disk: { latencyMsMax: syncMs, stallOneIn: 100, stallMsMax: syncStallMs, shortOneIn },
  }
}

class Run {
  readonly cluster: SimCluster
  readonly history: History
  readonly nemesis: Nemesis
  /** Null if all group members are classic. */
  readonly watch: GroupWatch | null
  transactions: TransactionRun | null = null
  security: SecurityRun | null = null
  schemas: SchemaRun | null = null
  queues: QueueRun | null = null
  followerReads: FollowerReads | null = null
  #hasTriedMajority = false
  readonly #world: World
  readonly #scenario: Scenario
  readonly #clients = new Map<string, SimClient>()
  readonly #members: GroupMembers
  readonly #groups: GroupHistory
  readonly #consumers = new Map<string, SimMember>()

  constructor(world: World, scenario: Scenario, plans: LoadedPlans) {
    this.#world = world
    this.#scenario = scenario
    this.cluster = new SimCluster(world, plans)
    this.nemesis = new Nemesis(world.scheduler, clusterTarget(this.cluster))
    const { checks, bootstrap } = this.cluster
    this.history = new History({
      facts: checks.facts,
      nowMs: () => world.nowMs,
      violate: (invariant, details) => checks.violate(invariant, details),
      isKept: (topic, partition) => isKept(this.cluster, { topic, partition }),
      retentionMs: (topic) => this.#retentionMs(topic),
    })
    const { load, chaosMs, racks, protocols } = scenario.config
    const rackAt = (position: number): string | undefined =>
      racks === undefined ? undefined : rackOf(position, racks)
    this.watch = protocols === undefined ? null : new GroupWatch(this.cluster, protocols)
    const access = { bootstrap, hasLogin: scenario.config.security !== undefined }
    this.#members = new GroupMembers({
      world,
      ...access,
      count: load.producers === 0 ? 0 : (load.groupMembers ?? 0),
      topics: Array.from({ length: load.dataTopics }, (_, i) => dataTopic(i)),
      chaosMs,
      protocols,
      rng: world.rng('group'),
      isKept: (topic, partition) => isKept(this.cluster, { topic, partition }),
      violate: (invariant, details) => checks.violate(invariant, details),
    })
    this.#groups = new GroupHistory({
      violate: (invariant, details) => checks.violate(invariant, details),
      isKept: (topic, partition) => isKept(this.cluster, { topic, partition }),
    })
    const { flushPolicy, restartFlushPolicy = flushPolicy } = scenario.config
    const canForget = (): boolean =>
      flushPolicy !== 'commit' ||
      restartFlushPolicy !== 'commit' ||
      (load.flushPolicies === true && !this.#groups.areCommitsKept())
    for (const name of consumerNames(load)) {
      const machine = world.addNode(name)
      this.#consumers.set(
        name,
        new SimMember({
          machine,
          ...access,
          history: this.#groups,
          canForget,
          rack: rackAt(this.#consumers.size),
          protocols,
          claims: this.watch?.claims,
        }),
      )
    }
    for (const name of [...adminNames(load), ...producerNames(load), READER]) {
      const machine = world.addNode(name)
      const { batchBytesMax } = load
      this.#clients.set(
        name,
        new SimClient({
          machine,
          ...access,
          history: this.history,
          batchBytesMax,
          rack: rackAt(this.#clients.size),
        }),
      )
    }
  }

  get clusters(): readonly SimCluster[] {
    return [this.cluster]
  }

  get isChecked(): boolean | null {
    return (this.transactions ?? this.queues ?? this.schemas ?? this.history).isChecked
  }

  get faults(): RunResult['faults'] {
    return Object.fromEntries(this.nemesis.counts)
  }

  get outcomes(): RunResult['outcomes'] {
    return {
      ...(this.transactions?.outcomes ?? this.queues?.outcomes ?? this.history.outcomes),
      ...this.security?.outcomes,
      ...this.schemas?.outcomes,
      ...(this.#hasTriedMajority && { 'writes beside a faulty replica': 1 }),
      ...(this.followerReads && { 'reads from followers': this.followerReads.count }),
    }
  }

  toTheEnd(): void {
    const { config, operations, faults } = this.#scenario
    using followerReads = config.racks === undefined ? null : new FollowerReads(this.cluster)
    this.followerReads = followerReads
    using watch = this.watch?.start()
    using transactions = this.#startTransactions()
    using queues = this.#startQueues()
    this.cluster.start()
    this.#secure()
    this.#startSchemas()
    for (const client of this.#clients.values()) client.start()
    for (const operation of operations) {
      this.#world.scheduler.schedule(operation.atMs, EventKind.task, null, () => this.#perform(operation))
    }
    markLosses(this.cluster, faults)
    this.nemesis.schedule(faults.map((fault) => ({ ...fault, atMs: fault.atMs + this.#world.nowMs })))
    this.#members.start()
    this.#world.runFor(config.chaosMs)
    this.nemesis.stop()
    this.security?.administrator.stop()
    transactions?.stopWriting()
    queues?.stopWriting()
    this.schemas?.stop()
    settleMachines(this.cluster, config.shortOneIn)
    this.#heal()
    const reader = this.#clients.get(READER)!
    requireLiveness(this.cluster, this.history, reader)
    transactions?.check()
    queues?.check()
    this.security?.check()
    this.schemas?.check()
    requireProcessed(this.cluster, this.history, this.#members)
    checkMemberships({
      cluster: this.cluster,
      history: this.history,
      groups: this.#groups,
      members: [...this.#consumers.values()],
      client: reader,
      watch: this.watch,
    })
    watch?.checkStates()
    checkEnd(this.cluster, this.history, reader)
    checkRemade(this.cluster, this.history, reader)
    checkDropped(this.cluster, this.history)
    checkReplicas(this.cluster, this.history)
    if (config.grayFault !== undefined && (this.security ?? this.schemas ?? transactions ?? queues) === null)
      this.#hasTriedMajority = checkMajorityWrites(this.cluster, reader, config.grayFault)
    if (this.#hasTriedMajority) awaitRest(this.cluster, this.history)
    const leader = this.cluster.brokers.find(
      ({ running, isDiskTouched }) => running !== null && !isDiskTouched,
    )
    if (config.shards !== undefined && this.security === null && leader !== undefined)
      probeFetches(this.cluster, { replicas: [leader], isDone: (records) => records === PROBED_RECORDS })
    checkUnread(this.cluster, this.history, reader)
    checkProducers(this.cluster)
  }

  #startTransactions(): TransactionRun | null {
    const { config } = this.#scenario
    if (config.transactions === undefined) return null
    this.transactions = new TransactionRun({
      cluster: this.cluster,
      config,
      load: config.transactions,
      nemesis: this.nemesis,
      awaitRest: () => awaitRest(this.cluster, this.history),
    })
    return this.transactions
  }

  #startQueues(): QueueRun | null {
    const { config } = this.#scenario
    if (config.queues === undefined) return null
    this.queues = new QueueRun({
      cluster: this.cluster,
      config,
      load: config.queues,
      nemesis: this.nemesis,
    })
    return this.queues
  }

  #startSchemas(): void {
    const { config } = this.#scenario
    if (config.schemas === undefined) return
    this.schemas = new SchemaRun({
      cluster: this.cluster,
      load: config.schemas,
      awaitRest: () => awaitRest(this.cluster, this.history),
    })
  }

  /** Takes the first seconds of the run. The times of operations and faults count from its end. */
  #secure(): void {
    const { security, load, faults, grayFault } = this.#scenario.config
    if (security === undefined) return
    const users = [...this.#clients.keys(), ...this.#consumers.keys(), ...memberNames(load.groupMembers ?? 0)]
    this.security = new SecurityRun(this.cluster, security)
    this.security.setUp(neededAcls(this.#scenario), users)
    this.security.start(faults.kinds.length === 0 && grayFault === undefined)
  }

  #perform(operation: Operation): void {
    switch (operation.kind) {
      case 'join':
      case 'leave':
      case 'crash':
        return this.#consumers.get(operation.client)!.perform(operation)
      default:
        return this.#clients.get(operation.client)!.perform(operation)
    }
  }

  #heal(): void {
    const rng = this.#world.rng('core')
    const order = this.cluster.nodes.map(({ id }) => ({ id, rank: rng.fork(`rank/${id}`).u32() }))
    order.sort((a, b) => a.rank - b.rank)
    const ids = order.map(({ id }) => id)
    // A pending change of voters may make any node necessary, and so may transactions, schemas and queues.
    const all =
      this.#scenario.config.load.voterChanges ||
      (this.transactions ?? this.schemas ?? this.queues) !== null ||
      rng.below(2) === 0
    const core = chooseCore(this.cluster, ids, all)
    for (const node of this.cluster.nodes) {
      // After a disk failure, partitions stay offline until the process restarts.
      if (!core.has(node.id) || node.isDiskTouched) node.kill()
      if (core.has(node.id)) node.start()
    }
  }

  /** How long records must stay, allowing for the drift and jumps of the brokers' clocks. */
  #retentionMs(topic: string): number {
    const retentionMs = this.cluster.checks.facts.smallestConfig(topic, RETENTION_KEY, Infinity)
    const isForever = retentionMs < 0
    if (isForever || retentionMs > RUN_MS_MAX) return Infinity
    return Math.max(0, retentionMs - this.#scenario.config.chaosMs * DRIFT_MAX - this.cluster.clockAheadMsMax)
  }
}

function result(world: World, run: Run | TieringRun | null, violation: Violation | null): RunResult {
  const clusters = run?.clusters ?? []
  return {
    hash: world.trace.hash,
    events: world.scheduler.steps,
    virtualMs: world.nowMs,
    faults: run?.faults ?? {},
    outcomes: run?.outcomes ?? {},
    groups: run instanceof Run ? run.watch?.counts : undefined,
    elections: clusters.reduce((sum, { checks }) => sum + checks.quorum.elections, 0),
    // No fault of a run with object storage exempts a record.
    isChecked: violation === null && (!(run instanceof Run) || run.isChecked),
    violation: violation === null ? null : report(violation, world),
    log: violation === null ? '' : world.logText(),
    chart: world.trace.isRecording ? chartOf(world, clusters) : '',
  }
}

function chartOf(world: World, clusters: readonly SimCluster[]): string {
  const nodes = clusters.flatMap((cluster) => cluster.nodes.map(({ plan }) => plan.name))
  return chart(nodes, world.trace.lines, world.log.lines())
}

function report(violation: Violation, world: World): ViolationReport {
  const [, invariant = violation.kind] = /\[([a-z-]+)\]/.exec(violation.message) ?? []
  return { message: violation.message, invariant, step: world.scheduler.steps, atMs: violation.atMs }
}
