/** Plays a seed of `--state`: members work while the faults strike, and then have to finish. The judges read the topics. */
import { type Env, messageOf } from '@millrace/base'
import { Producer } from '@millrace/producer-client'
import { EventKind } from '@millrace/sim'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { codeOf } from '../rude/judge.ts'
import { quietLog } from '../rude/rude-member.ts'
import { sleep, slotMachine, within } from '../rude/stage.ts'
import { runScripted } from '../scripted/scripted-cluster.ts'
import { judgeKeyed } from './keyed-judge.ts'
import { MemberSlot } from './member-slot.ts'
import { strike } from './state-faults.ts'
import { StateFolder } from './state-folder.ts'
import { InputWriter } from './state-input.ts'
import { GROUP, type MessagePlace, type Outputs, StateMember } from './state-member.ts'
import { StateOperator } from './state-operator.ts'
import { drawStatePlan, type StateFault, type StatePlan } from './state-plan.ts'
import { type Evidence, Verdict } from './state-verdict.ts'
import { type Span, type StoredInput, timedInput } from './timed-input.ts'
import { judgeAggregate, judgeJoin } from './window-judge.ts'

const RUN_MS_MAX = 1_800_000
const PATIENCE_MS = 90_000
const LOOK_MS = 3000
const COMPACT_EVERY_MS = 2000

/** @throws Violation when the cluster breaks an invariant, or the run never ends */
export async function runStateSeed(seed: number): Promise<Verdict> {
  const plan = drawStatePlan(seed)
  const { brokers, protocols } = plan
  let verdict: Verdict | undefined
  const script = (cluster: SimCluster): void => {
    const node = cluster.world.addNode('director')
    node.start(() => {})
    verdict = cluster.world.perform(node, (env) => new StateDirector(plan, cluster, env).play(), RUN_MS_MAX)
  }
  const shape = { controllers: 1, brokers, protocols, cleanerMs: 700 }
  await runScripted({ id: 'state', title: 'state equals a plain computation', shape, script }, seed)
  return verdict!
}

class StateDirector {
  readonly #plan: StatePlan
  readonly #cluster: SimCluster
  readonly #env: Env
  readonly #operator: StateOperator
  readonly #producer: Producer
  readonly #writer: InputWriter
  readonly #slots: MemberSlot[]
  readonly #verdict = new Verdict()
  readonly #outages: Span[] = []
  #outputs = outputsOf(1)
  #isStriking = true
  #hasGrown = false
  #mismatchCount = 0
  /** The healthy messages that a run has put aside, because its members were killed too often. */
  readonly #blamed: MessagePlace[] = []
  /** Empty until the input is complete. */
  #stored: readonly StoredInput[] = []

  constructor(plan: StatePlan, cluster: SimCluster, env: Env) {
    const { world, bootstrap } = cluster
    this.#plan = plan
    this.#cluster = cluster
    this.#env = env
    this.#operator = new StateOperator(plan, env, bootstrap)
    const transactionalId = plan.hasAborts ? 'writer' : undefined
    this.#producer = new Producer({ bootstrap, env, log: quietLog(() => {}), transactionalId })
    this.#writer = new InputWriter(plan, env, this.#producer)
    const shared = new StateFolder(world.rng('files'))
    this.#slots = Array.from({ length: plan.members }, (_, slot) => {
      const machine = slotMachine(slot)
      const folder = { none: null, own: new StateFolder(world.rng(`files/${slot}`)), shared }[plan.files]
      const onStopped = (error: unknown): void => this.#onStopped(machine, error)
      const onBlamed = (message: MessagePlace): void => void this.#blamed.push(message)
      const options = { plan, bootstrap, machine, onStopped, onBlamed }
      return new MemberSlot(
        world,
        world.addNode(machine),
        folder,
        (own, start) => new StateMember({ ...options, env: own, start, outputs: this.#outputs }),
      )
    })
  }

  async play(): Promise<Verdict> {
    const { idleMs, grows } = this.#plan
    await this.#operator.createInputs()
    await this.#operator.createOutputs(this.#outputs)
    for (const slot of this.#slots) this.#outside(() => slot.supervise())
    await Promise.all([this.#writer.writeWhile(() => this.#isStriking), this.#trouble(), this.#compact()])
    if (idleMs === null) await this.#writer.writeSentinels()
    await this.#producer.close()
    this.#stored = await this.#operator.readInput()
    this.#verdict.handledCount = this.#stored.length
    await this.#awaitResults()
    if (grows && this.#goesOn) await this.#grow()
    await this.#closeMembers()
    // The close must not have added anything.
    if (!this.#hasGrown && this.#goesOn) this.#accept(await this.#judge())
    this.#verdict.isChecked &&= this.#blamedInput !== null
    await this.#operator.close()
    return this.#verdict
  }

  get #goesOn(): boolean {
    return this.#verdict.violations.size === 0 && this.#blamedInput !== null
  }

  /** Null if nothing can be checked: the blame stops the run, or it is on a sentinel or on a repartitioned copy. */
  get #blamedInput(): StoredInput[] | null {
    if (this.#blamed.length > 0 && this.#plan.onFailure === 'stop') return null
    const found = this.#blamed.flatMap(({ topic, partition, offset }) =>
      this.#stored.filter(
        (each) => each.topic === topic && each.partition === partition && each.offset === offset,
      ),
    )
    return found.length === this.#blamed.length ? found : null
  }

  #onStopped(machine: string, error: unknown): void {
    // A member that starts after one of two inputs has grown rejects them.
    if (codeOf(error) === 'PARTITIONS_DIFFER' && this.#hasGrown && this.#plan.inputs.length > 1) return
    const isMismatch = codeOf(error) === 'STATE_MISMATCH'
    if (isMismatch && this.#hasGrown) this.#mismatchCount++
    else if (this.#blamed.length === 0 || this.#plan.onFailure !== 'stop')
      this.#verdict.violate(
        isMismatch ? 'state-restored' : 'keeps-running',
        `${machine}: ${messageOf(error)}`,
      )
  }

  #outside(act: () => void): void {
    this.#cluster.world.scheduler.schedule(0, EventKind.fault, null, act)
  }

  /* ------------------------------------------------ faults */

  async #trouble(): Promise<void> {
    await Promise.all(this.#plan.faults.map((faults) => this.#strike(faults)))
    if (this.#plan.hasReset) {
      await sleep(this.#env, LOOK_MS)
      await this.#closeMembers()
      await this.#operator.reset()
      this.#blamed.length = 0
      this.#outputs = outputsOf(2)
      await this.#operator.createOutputs(this.#outputs)
      for (const slot of this.#slots) slot.holds--
      await sleep(this.#env, LOOK_MS)
      // Now the new topics are about as long as the files say.
      await this.#strike([{ kind: 'restart', member: 0, broker: 0, pauseBeforeMs: 0, durationMs: 1500 }])
    }
    this.#isStriking = false
  }

  async #strike(faults: readonly StateFault[]): Promise<void> {
    const { clock } = this.#env
    for (const fault of faults) {
      let heal: () => void
      await sleep(this.#env, fault.pauseBeforeMs)
      const lowMs = clock.wallMs()
      this.#outside(() => (heal = strike(this.#cluster, this.#slots, fault)))
      await sleep(this.#env, fault.durationMs + 1)
      this.#outside(() => heal())
      if (fault.kind === 'outage') this.#outages.push({ lowMs, highMs: clock.wallMs() })
    }
  }

  async #compact(): Promise<void> {
    while (this.#plan.isCompacted && this.#isStriking) {
      await sleep(this.#env, COMPACT_EVERY_MS)
      await this.#operator.compact()
    }
  }

  async #closeMembers(): Promise<void> {
    for (const slot of this.#slots) slot.holds++
    if (!(await within(this.#env, PATIENCE_MS, () => this.#slots.every(({ isEmpty }) => isEmpty))))
      this.#verdict.violate('liveness', 'a close never settles')
  }

  /* ------------------------------------------------ the end */

  async #awaitResults(): Promise<void> {
    const endMs = this.#env.clock.monoMs() + PATIENCE_MS
    while (this.#goesOn) {
      await sleep(this.#env, LOOK_MS)
      const isLast = this.#env.clock.monoMs() >= endMs
      const statuses = this.#slots.map(({ member }) => member?.run.status())
      const isIdle = statuses.every(
        (status) => status?.keyedState!.restoring.length === 0 && status.lag === 0,
      )
      if (!isIdle && !isLast) continue
      const verdict = await this.#judge()
      if (!this.#goesOn) return
      const lateCount = statuses.reduce((sum, status) => sum + (status?.keyedState!.late ?? 0), 0)
      if (!isIdle) verdict.miss('liveness', `the members never come to rest: ${JSON.stringify(statuses)}`)
      if (lateCount !== verdict.lateCount && this.#blamed.length === 0)
        verdict.miss('same-windows', `the members count ${lateCount} late records, not ${verdict.lateCount}`)
      // The topics are not read at one instant, so only the verdict on a complete output counts.
      if (verdict.missing === null || isLast) return this.#accept(verdict)
    }
  }

  async #judge(): Promise<Verdict> {
    const { app } = this.#plan
    const output = await this.#operator.readOutput(this.#outputs)
    const blamed = this.#blamedInput ?? []
    const blamedIds = new Set(blamed.map(({ id }) => id))
    const input = timedInput(this.#plan, this.#stored, this.#writer.deliveries, this.#outages, blamedIds)
    const evidence = withoutKeysOf(blamed, app, { ...output, input })
    const verdict = new Verdict()
    verdict.isChecked = 2 * evidence.input.length >= input.length
    if (app.kind === 'keyed') judgeKeyed(app, evidence, verdict)
    else if (app.kind === 'join') judgeJoin(app, evidence, verdict)
    else judgeAggregate(app, evidence, verdict)
    return verdict
  }

  #accept({ violations, missing, isChecked }: Verdict): void {
    this.#verdict.isChecked = isChecked
    for (const [invariant, text] of violations) this.#verdict.violate(invariant, text)
    if (missing !== null && violations.size === 0) this.#verdict.violate(...missing)
  }

  /** A record that is written after partitions were added may have the key of another partition. Only a run with `by` may count it. */
  async #grow(): Promise<void> {
    const { admin } = this.#operator
    const name = this.#plan.inputs.at(-1)!
    this.#hasGrown = true
    await admin.createPartitions([{ name, totalPartitions: this.#plan.partitions + 1 }], { force: true })
    await sleep(this.#env, 100)
    const env = this.#env
    await using producer = new Producer({ bootstrap: this.#cluster.bootstrap, env, log: quietLog(() => {}) })
    const value = JSON.stringify({ id: -1, time: 0, group: 'moved', action: 'note', flaw: null })
    const { offset } = await producer.send(name, { key: 'moved', value, partition: 0 })
    const hasStopped = await within(env, 4 * LOOK_MS, () => this.#mismatchCount > 0)
    const { app } = this.#plan
    if (app.kind === 'aggregate' && app.hasBy) {
      if (hasStopped) this.#verdict.violate('grown-input', 'a run with by stops after partitions were added')
      return
    }
    if (!hasStopped) this.#verdict.violate('grown-input', 'no run stops after partitions were added')
    const offsets = await admin.listGroupOffsets(GROUP)
    if (offsets.some((each) => each.topic === name && each.partition === 0 && each.offset > offset))
      this.#verdict.violate('grown-input', 'a run commits a record after partitions were added')
  }
}

/** The results of a key depend on whether its blamed message has counted. */
function withoutKeysOf(blamed: readonly StoredInput[], app: StatePlan['app'], evidence: Evidence): Evidence {
  const { input, results, lateIds, deadIds } = evidence
  const keyOf = ({ key, group }: StoredInput): string => (app.kind === 'aggregate' && app.hasBy ? group : key)
  const keys = new Set(blamed.map(keyOf))
  const ids = new Set(input.filter((record) => keys.has(keyOf(record))).map(({ id }) => id))
  return {
    ...evidence,
    input: input.filter(({ id }) => !ids.has(id)),
    results: results.filter(({ key }) => !keys.has(key)),
    lateIds: lateIds.filter((id) => !ids.has(id)),
    deadIds: deadIds?.filter((id) => !ids.has(id)) ?? null,
  }
}

function outputsOf(generation: number): Outputs {
  return { results: `results-${generation}`, late: `late-${generation}`, dead: `dead-${generation}` }
}
