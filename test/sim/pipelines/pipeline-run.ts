/** Plays a seed of `--pipelines`: the runs work under faults until every window has closed, and fresh groups may then replay the input. */
import { changelogTopicOf, type Env, messageOf } from '@millrace/base'
import { Admin } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { EventKind, type SimNode } from '@millrace/sim'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { quietLog } from '../rude/rude-member.ts'
import { sleep, within } from '../rude/stage.ts'
import { runScripted } from '../scripted/scripted-cluster.ts'
import { MemberSlot } from '../state/member-slot.ts'
import { strike } from '../state/state-faults.ts'
import {
  DAY_MS,
  DELAY_MS,
  drawInput,
  INPUT_MS,
  INPUT_START_MS,
  type InputRecord,
  mayReplayCountMore,
} from './pipeline-input.ts'
import { type Evidence, judge, judgeReplay } from './pipeline-judge.ts'
import { PipelineMember } from './pipeline-member.ts'
import { drawPipelinePlan, type PipelinePlan } from './pipeline-plan.ts'
import { idOf, type Value } from './step-logic.ts'

interface PipelineVerdict {
  readonly violations: Map<string, string>
  readonly handledCount: number
}

const RUN_MS_MAX = 1_800_000
const PATIENCE_MS = 200_000
const JUDGE_INTERVAL_MS = 5000
/** How long the runs have been up when the input begins. */
const LEAD_MS = { live: 5000, history: 0, backfill: 25_000 }
/** A reader can't wait for a second writer that has never committed, so it starts this much later. */
const SECOND_WRITER_LEAD_MS = 8000
/** Faults wait this long after old input appears. Until a writer has committed, it is unknown, or still claims an idle watermark. */
const FIRST_COMMIT_MS = 3000

/** @throws Violation when the cluster breaks an invariant, or the run never ends */
export async function runPipelineSeed(seed: number): Promise<PipelineVerdict> {
  const plan = drawPipelinePlan(seed)
  let verdict: PipelineVerdict | undefined
  const script = (cluster: SimCluster): void => {
    const node = cluster.world.addNode('director')
    node.start(() => {})
    verdict = cluster.world.perform(
      node,
      (env) => new PipelineDirector(plan, cluster, env).play(),
      RUN_MS_MAX,
    )
  }
  // The cluster is not under test here, so it is as cheap to simulate as possible.
  const shape = { controllers: 1, brokers: 1, isCombined: true, timeoutFactor: 3, flushPolicy: 'os' as const }
  await runScripted({ id: 'pipelines', title: 'pipelines equal a plain computation', shape, script }, seed)
  return verdict!
}

class PipelineDirector {
  readonly #plan: PipelinePlan
  readonly #cluster: SimCluster
  readonly #env: Env
  readonly #admin: Admin
  readonly #consumer: Consumer
  readonly #producer: Producer
  readonly #input: readonly InputRecord[]
  /** The members of each run. */
  readonly #slots: MemberSlot[][]
  readonly #violations = new Map<string, string>()
  #prefix: '' | 'replay-' = ''

  constructor(plan: PipelinePlan, cluster: SimCluster, env: Env) {
    const { world, bootstrap } = cluster
    const client = { bootstrap, env, log: quietLog(() => {}) }
    this.#plan = plan
    this.#cluster = cluster
    this.#env = env
    this.#admin = new Admin(client)
    this.#consumer = new Consumer(client)
    this.#producer = new Producer(client)
    this.#input = drawInput(plan)
    this.#slots = plan.runs.map((run) =>
      Array.from({ length: run.members }, (_, member) => {
        const onStopped = (error: unknown): void =>
          this.#violate('keeps-running', `${run.group}: ${messageOf(error)}`)
        const node = world.addNode(`${run.group}-${member}`)
        const slot = new MemberSlot(
          world,
          node,
          null,
          (own) => new PipelineMember({ plan, run, prefix: this.#prefix, env: own, bootstrap, onStopped }),
        )
        slot.holds++
        this.#outside(() => slot.supervise())
        return slot
      }),
    )
  }

  async play(): Promise<PipelineVerdict> {
    const { arrival, sources, tables, workerClock, hasCalendar, hasReplay, flaw } = this.#plan
    const startMs = INPUT_START_MS + (arrival === 'live' ? -LEAD_MS.live : 3 * DAY_MS)
    this.#advanceAllClocks(startMs - this.#env.clock.wallMs())
    if (workerClock !== null) this.#slots[workerClock.run]![0]!.node.clock.jumpWall(workerClock.aheadMs)
    await this.#createTopics([...sources, ...tables])
    if (arrival === 'history') await this.#write()
    await Promise.all([
      this.#startRuns().then(() => this.#injectFaults()),
      arrival === 'history' ? null : sleep(this.#env, LEAD_MS[arrival]).then(() => this.#write()),
      flaw === 'delay' ? this.#restartBeforeDelayedInput() : null,
    ])
    if (hasCalendar) {
      await sleep(this.#env, JUDGE_INTERVAL_MS)
      this.#advanceAllClocks(5 * DAY_MS)
    }
    const first = await this.#finish()
    if (hasReplay && this.#violations.size === 0) {
      this.#prefix = 'replay-'
      await this.#startRuns()
      const finding = judgeReplay(first, await this.#finish())
      if (finding !== null && !mayReplayCountMore(this.#plan, this.#input)) this.#violate(...finding)
    }
    await Promise.all([this.#producer.close(), this.#consumer.close(), this.#admin.close()])
    return { violations: this.#violations, handledCount: this.#input.length }
  }

  #violate(invariant: string, text: string): void {
    if (this.#violations.size === 0)
      this.#violations.set(invariant, this.#prefix === '' ? text : `in the replay, ${text}`)
  }

  #outside(act: () => void): void {
    this.#cluster.world.scheduler.schedule(0, EventKind.fault, null, act)
  }

  #advanceAllClocks(deltaMs: number): void {
    const { world, nodes } = this.#cluster
    const others: SimNode[] = ['director', ...nodes.map(({ plan }) => plan.name)].map((name) =>
      world.node(name),
    )
    for (const { clock } of [...others, ...this.#slots.flat().map(({ node }) => node)])
      clock.jumpWall(deltaMs)
  }

  async #createTopics(names: readonly string[]): Promise<void> {
    const { partitions } = this.#plan
    const configs = { 'retention.ms': '-1', 'message.timestamp.after.max.ms': String(1000 * DAY_MS) }
    await this.#admin.createTopics([...new Set(names)].map((name) => ({ name, partitions, configs })))
  }

  async #startRuns(): Promise<void> {
    const { runs } = this.#plan
    await this.#createTopics(runs.map(({ output }) => this.#prefix + output))
    for (const [at, { output }] of runs.entries()) {
      for (const slot of this.#slots[at]!) slot.holds--
      if (runs.findIndex((run) => run.output === output) < at) await sleep(this.#env, SECOND_WRITER_LEAD_MS)
    }
  }

  async #write(): Promise<void> {
    const { clock } = this.#env
    const sent: Promise<unknown>[] = []
    for (const { topic, key, id, timeMs, sendMs, aheadMs } of this.#input) {
      if (sendMs > clock.wallMs()) await sleep(this.#env, sendMs - clock.wallMs())
      const value = id === null ? null : JSON.stringify({ id, time: timeMs })
      const timestamp = this.#plan.timeFrom === 'timestamp' ? timeMs : clock.wallMs() + aheadMs
      sent.push(this.#producer.send(topic, { key, value, timestamp }))
    }
    await Promise.all(sent)
  }

  async #injectFaults(): Promise<void> {
    const { arrival } = this.#plan
    await sleep(this.#env, LEAD_MS[arrival] + (arrival === 'live' ? 0 : FIRST_COMMIT_MS))
    for (const fault of this.#plan.faults) {
      let heal: () => void
      await sleep(this.#env, fault.pauseBeforeMs)
      this.#outside(() => (heal = strike(this.#cluster, this.#slots[fault.run]!, fault)))
      await sleep(this.#env, fault.durationMs)
      this.#outside(() => heal())
    }
  }

  /** The new members must know which windows the idle timeout has closed. */
  async #restartBeforeDelayedInput(): Promise<void> {
    await sleep(this.#env, INPUT_MS / 2 + DELAY_MS)
    await this.#stopRuns()
    for (const slot of this.#slots.flat()) slot.holds--
  }

  async #stopRuns(): Promise<void> {
    const slots = this.#slots.flat()
    for (const slot of slots) slot.holds++
    if (!(await within(this.#env, PATIENCE_MS, () => slots.every(({ isEmpty }) => isEmpty))))
      this.#violate('liveness', 'a close never settles')
  }

  /** Waits for the right results, stops the runs, and judges what they have written. */
  async #finish(): Promise<Evidence> {
    for (
      let waitedMs = 0;
      waitedMs < PATIENCE_MS && this.#violations.size === 0;
      waitedMs += JUDGE_INTERVAL_MS
    ) {
      await sleep(this.#env, JUDGE_INTERVAL_MS)
      const finding = judge(this.#plan, this.#input, await this.#read())
      // With flawed input, a result can look wrong until a late record has been reported.
      const mayResolve =
        finding?.[0] === 'all-accounted-for' || this.#input.some(({ mayBeReported }) => mayBeReported)
      if (finding === null || !mayResolve) break
    }
    const watermarks = this.#slots.flat().map(({ member }) => member?.run.status().watermark)
    await this.#stopRuns()
    const evidence = await this.#read()
    const finding = judge(this.#plan, this.#input, evidence)
    if (finding?.[0] === 'all-accounted-for')
      this.#violate(finding[0], `${finding[1]}, with the watermarks ${JSON.stringify(watermarks)}`)
    else if (finding !== null) this.#violate(...finding)
    return evidence
  }

  async #read(): Promise<Evidence> {
    const { runs } = this.#plan
    const outputs = new Map(runs.map(({ output }) => [this.#prefix + output, output]))
    const groups = new Map(runs.map(({ group }) => [changelogTopicOf(this.#prefix + group, '_late'), group]))
    const evidence: Evidence = {
      results: new Map(runs.map(({ output }) => [output, []])),
      reports: new Map(runs.map(({ group }) => [group, []])),
    }
    const topics = (await this.#admin.listTopics())
      .map(({ name }) => name)
      .filter((name) => outputs.has(name) || groups.has(name))
    await using reader = this.#consumer.read(topics, { from: 'beginning', until: 'end' })
    for await (const message of reader) {
      const value = JSON.parse(String(message.value)) as Value
      const group = groups.get(message.topic)
      if (group === undefined) {
        const timeMs = Number.parseInt(message.header('millrace.time') ?? '', 10)
        evidence.results.get(outputs.get(message.topic)!)!.push({ key: String(message.key), value, timeMs })
      } else
        evidence.reports
          .get(group)!
          .push({ ...JSON.parse(message.header('millrace.late')!), id: idOf(value) })
    }
    return evidence
  }
}
