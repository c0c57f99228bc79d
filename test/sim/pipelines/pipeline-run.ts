/** Plays a seed of `--pipelines`: the runs work under faults until every window has closed, and fresh groups may then replay the input. */
import { type Env, messageOf } from '@millrace/base'
import { Admin, type ClientOptions } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { EventKind, type SimNode } from '@millrace/sim'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { quietLog } from '../rude/rude-member.ts'
import { sleep, within } from '../rude/stage.ts'
import { runScripted } from '../scripted/scripted-cluster.ts'
import { MemberSlot } from '../state/member-slot.ts'
import { strike } from '../state/state-faults.ts'
import { type Disturbance, IDLE_MS, recoveryMsOf, SLOW_CLOCK_PROOF_MS } from './delays.ts'
import {
  DAY_MS,
  DELAY_MS,
  drawInput,
  GROWTH_MS,
  INPUT_MS,
  INPUT_START_MS,
  type InputRecord,
  mayReplayCountMore,
} from './pipeline-input.ts'
import { type Evidence, judge, judgeReplay } from './pipeline-judge.ts'
import { PipelineMember } from './pipeline-member.ts'
import { drawPipelinePlan, type PipelinePlan } from './pipeline-plan.ts'
import { ResultWatch, writtenTopicsOf } from './result-watch.ts'
import { TypedTopics } from './typed-topics.ts'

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
/** Idle partitions follow the clock again only after it was compared with the broker's. */
const CLOCK_JUMP_RECOVERY_MS = 5000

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
  const shape = {
    controllers: 1,
    brokers: 1,
    isCombined: true,
    timeoutFactor: 3,
    flushPolicy: 'os' as const,
    usesRegistry: plan.keys !== 'string',
  }
  await runScripted({ id: 'pipelines', title: 'pipelines equal a plain computation', shape, script }, seed)
  return verdict!
}

class PipelineDirector {
  readonly #plan: PipelinePlan
  readonly #cluster: SimCluster
  readonly #env: Env
  readonly #client: ClientOptions
  readonly #admin: Admin
  readonly #consumer: Consumer
  readonly #input: readonly InputRecord[]
  /** The members of each run. */
  readonly #slots: MemberSlot[][]
  readonly #violations = new Map<string, string>()
  /** The members that the last deploy has reached have its version. */
  readonly #changed = new Set<MemberSlot>()
  readonly #disturbances: Disturbance[] = []
  #importMs = -Infinity
  #newestTimestampMs = -Infinity
  #slowClockMs = 0
  #hasKeyAdvice = false
  #prefix: '' | 'replay-' = ''

  constructor(plan: PipelinePlan, cluster: SimCluster, env: Env) {
    const { world, bootstrap } = cluster
    const client = { bootstrap, env, log: quietLog(() => {}) }
    this.#plan = plan
    this.#cluster = cluster
    this.#env = env
    this.#admin = new Admin(client)
    this.#consumer = new Consumer(client)
    this.#client = client
    this.#input = drawInput(plan)
    this.#slots = plan.runs.map((run) =>
      Array.from({ length: run.members }, (_, member) => {
        const onStopped = (error: unknown): void =>
          this.#violate('keeps-running', `${run.group}: ${messageOf(error)}`)
        const node = world.addNode(`${run.group}-${member}`)
        const slot: MemberSlot = new MemberSlot(
          world,
          node,
          null,
          (own, start) =>
            new PipelineMember({
              plan,
              run,
              prefix: this.#prefix,
              isChanged: this.#changed.has(slot),
              packsRecords: { packed: true, unpacked: false, both: (member + start) % 2 === 0 }[plan.format],
              env: own,
              bootstrap,
              onStopped,
              onKeyAdvice: () => this.#onKeyAdvice(),
            }),
        )
        slot.holds++
        this.#outside(() => slot.supervise())
        return slot
      }),
    )
  }

  async play(): Promise<PipelineVerdict> {
    const { arrival, sources, tables, workerClock, hasLongWindows, hasReplay, flaw } = this.#plan
    const startMs = INPUT_START_MS + (arrival === 'live' ? -LEAD_MS.live : 3 * DAY_MS)
    this.#advanceAllClocks(startMs - this.#env.clock.wallMs())
    if (workerClock !== null) this.#slots[workerClock.run]![0]!.node.clock.jumpWall(workerClock.aheadMs)
    await this.#createTopics([...sources, ...tables])
    if (arrival === 'history') await this.#write()
    const watch = await this.#watchOutputs()
    await Promise.all([
      this.#startRuns().then(() => Promise.all([this.#injectFaults(), this.#deploy()])),
      arrival === 'history' ? null : sleep(this.#env, LEAD_MS[arrival]).then(() => this.#write()),
      flaw === 'delay' ? this.#restartBeforeDelayedInput() : null,
    ])
    if (hasLongWindows) {
      await sleep(this.#env, JUDGE_INTERVAL_MS)
      await this.#disturb(CLOCK_JUMP_RECOVERY_MS, () => this.#advanceAllClocks(5 * DAY_MS))
    }
    const first = await this.#finish(watch)
    if (hasReplay && !this.#isDecided) {
      this.#prefix = 'replay-'
      const replayWatch = await this.#watchOutputs()
      await this.#startRuns()
      const [replay] = await Promise.all([this.#finish(replayWatch), this.#noteUnprovenSlowClock()])
      const finding = judgeReplay(this.#plan, first, replay)
      if (finding !== null && !mayReplayCountMore(this.#plan, this.#input)) this.#violate(...finding)
    }
    await Promise.all([this.#consumer.close(), this.#admin.close()])
    return { violations: this.#violations, handledCount: this.#input.length }
  }

  /** Nothing more is promised, so the runs end. */
  #onKeyAdvice(): void {
    this.#hasKeyAdvice = true
    for (const slot of this.#slots.flat()) slot.holds++
  }

  get #isDecided(): boolean {
    return this.#hasKeyAdvice || this.#violations.size > 0
  }

  #violate(invariant: string, text: string): void {
    if (!this.#isDecided)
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

  /** No result is due while `act` works, or in the time after it. */
  async #disturb(recoveryMs: number, act: () => unknown): Promise<void> {
    const { clock } = this.#env
    const startMs = clock.wallMs()
    await act()
    this.#disturbances.push({ startMs, endMs: clock.wallMs() + recoveryMs })
  }

  async #watchOutputs(): Promise<ResultWatch> {
    await this.#createTopics(writtenTopicsOf(this.#plan).map((name) => this.#prefix + name))
    return new ResultWatch({
      plan: this.#plan,
      prefix: this.#prefix,
      env: this.#env,
      admin: this.#admin,
      consumer: this.#consumer,
    })
  }

  async #startRuns(): Promise<void> {
    const { runs } = this.#plan
    for (const [at, { output }] of runs.entries()) {
      for (const slot of this.#slots[at]!) slot.holds--
      if (runs.findIndex((run) => run.output === output) < at) await sleep(this.#env, SECOND_WRITER_LEAD_MS)
    }
    // A replay is a backfill too.
    this.#disturbances.push({
      startMs: -Infinity,
      endMs: this.#env.clock.wallMs() + (this.#prefix === '' ? 0 : IDLE_MS),
    })
  }

  /**
   * A worker compares a record's timestamp with its clock when it reaches that record, which may be seconds after the replay has begun.
   * So this waits until the run has handled its input, but no longer than the allowance for a backfill.
   */
  async #noteUnprovenSlowClock(): Promise<void> {
    const { workerClock } = this.#plan
    if (workerClock === null || workerClock.aheadMs > 0) return
    const slots = this.#slots[workerClock.run]!
    await within(this.#env, IDLE_MS, () => slots.every(({ member }) => member?.run?.status().lag === 0))
    const provingMs = this.#env.clock.wallMs() + workerClock.aheadMs + SLOW_CLOCK_PROOF_MS
    if (this.#newestTimestampMs <= provingMs) this.#slowClockMs = -workerClock.aheadMs
  }

  async #write(): Promise<void> {
    const { clock } = this.#env
    const { arrival, timeFrom, partitions } = this.#plan
    const topics = new TypedTopics(this.#plan, '')
    let { grownSource } = this.#plan
    let producer = new Producer(this.#client)
    const sent: Promise<unknown>[] = []
    for (const { topic, key, id, timeMs, sendMs, aheadMs } of this.#input) {
      if (sendMs > clock.wallMs()) await sleep(this.#env, sendMs - clock.wallMs())
      if (grownSource !== null && sendMs >= GROWTH_MS) {
        const grown = [{ name: grownSource, totalPartitions: partitions + 2 }]
        await this.#disturb(0, () =>
          Promise.all([producer.close(), this.#admin.createPartitions(grown, { force: true })]),
        )
        // Only a new producer uses the new partitions at once.
        producer = new Producer(this.#client)
        grownSource = null
      }
      const value = id === null ? null : { id, time: timeMs }
      const timestamp = timeFrom === 'timestamp' ? timeMs : clock.wallMs() + aheadMs
      this.#newestTimestampMs = Math.max(this.#newestTimestampMs, timestamp)
      sent.push(producer.send(topics.get(topic), { key: topics.keyOf(key), value, timestamp }))
    }
    await Promise.all(sent)
    await producer.close()
    if (arrival === 'live') return
    this.#importMs = clock.wallMs()
    // A record from before the idle watermark holds the watermark for the idle timeout.
    this.#disturbances.push({ startMs: -Infinity, endMs: this.#importMs + IDLE_MS })
  }

  /** Replaces one member after another. */
  async #deploy(): Promise<void> {
    await sleep(this.#env, LEAD_MS.live)
    for (const [at, { run, pauseBeforeMs, intervalMs }] of this.#plan.deploys.entries()) {
      await sleep(this.#env, pauseBeforeMs)
      await this.#disturb(recoveryMsOf('restart'), async () => {
        for (const slot of this.#slots[run]!) {
          if (at % 2 === 0) this.#changed.add(slot)
          else this.#changed.delete(slot)
          await this.#stop([slot])
          slot.holds--
          await sleep(this.#env, intervalMs)
        }
      })
    }
  }

  async #injectFaults(): Promise<void> {
    const { arrival } = this.#plan
    await sleep(this.#env, LEAD_MS[arrival] + (arrival === 'live' ? 0 : FIRST_COMMIT_MS))
    for (const fault of this.#plan.faults) {
      let heal: () => void
      await sleep(this.#env, fault.pauseBeforeMs)
      await this.#disturb(recoveryMsOf(fault.kind), async () => {
        this.#outside(() => (heal = strike(this.#cluster, this.#slots[fault.run]!, fault)))
        await sleep(this.#env, fault.durationMs)
        this.#outside(() => heal())
      })
    }
  }

  /** The new members must know which windows the idle timeout has closed. */
  async #restartBeforeDelayedInput(): Promise<void> {
    await sleep(this.#env, INPUT_MS / 2 + DELAY_MS)
    await this.#disturb(recoveryMsOf('restart'), () => this.#stop(this.#slots.flat()))
    for (const slot of this.#slots.flat()) slot.holds--
  }

  async #stop(slots: readonly MemberSlot[]): Promise<void> {
    for (const slot of slots) slot.holds++
    if (!(await within(this.#env, PATIENCE_MS, () => slots.every(({ isEmpty }) => isEmpty))))
      this.#violate('liveness', 'a close never settles')
  }

  /** Waits for the right results, stops the runs, and judges what they have written. */
  async #finish(watch: ResultWatch): Promise<Evidence> {
    const read = async (): Promise<Evidence> => ({
      ...(await watch.read()),
      disturbances: this.#disturbances,
      importMs: this.#importMs,
      slowClockMs: this.#slowClockMs,
    })
    for (let waitedMs = 0; waitedMs < PATIENCE_MS && !this.#isDecided; waitedMs += JUDGE_INTERVAL_MS) {
      await sleep(this.#env, JUDGE_INTERVAL_MS)
      const finding = judge(this.#plan, this.#input, await read())
      // With flawed input, a result can look wrong until a late record has been reported.
      const mayResolve =
        finding?.[0] === 'all-accounted-for' || this.#input.some(({ mayBeReported }) => mayBeReported)
      if (finding === null || !mayResolve) break
    }
    const watermarks = this.#slots.flat().map(({ member }) => member?.run?.status().watermark)
    await this.#stop(this.#slots.flat())
    const evidence = await read()
    await watch.close()
    const finding = judge(this.#plan, this.#input, evidence)
    if (finding?.[0] === 'all-accounted-for')
      this.#violate(finding[0], `${finding[1]}, with the watermarks ${JSON.stringify(watermarks)}`)
    else if (finding !== null) this.#violate(...finding)
    return evidence
  }
}
