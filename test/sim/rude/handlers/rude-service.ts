/** One process with a `run` or `runBatches`. Its handler fails, hangs, computes, ignores its signal or dies. */
import { type Env, type Rng, seededRng } from '@millrace/base'
import type { TopicPartition } from '@millrace/client'
import {
  type BatchAttempt,
  type BreakerOptions,
  Consumer,
  type Message,
  Run,
} from '@millrace/consumer-client'
import { codeOf } from '../judge.ts'
import { HANG_LIMIT_MS, pick, protocolOfLife, SESSION_MS } from '../plan.ts'
import { quietLog } from '../rude-member.ts'
import { sleep, slotMachine, type Stage, within } from '../stage.ts'
import { askedDelaysMs, OUTAGE_MAX_MS } from './brake-plan.ts'
import { type Database, Throttled } from './database.ts'
import { type Call, type Fate, type HandlerJudge, Worker } from './handler-judge.ts'
import {
  type HandlerLife,
  type HandlerPlan,
  orderKeyOf,
  PATIENT_DRAIN_MS,
  versionOf,
} from './handler-plan.ts'
import type { SourceTopics } from './source-topics.ts'
import { type WatchedEnv, watchedEnv } from './watched-env.ts'

/** What all services of a run share. The group has the topic's name. */
export interface Scene {
  readonly plan: HandlerPlan
  readonly stage: Stage
  readonly judge: HandlerJudge
  readonly topic: string
  readonly sources: SourceTopics
  readonly database: Database
  /** Kills the slot's process. */
  readonly kill: (slot: number) => void
}

type RawMessage = Message<Buffer | null, Buffer | null>

class Refused extends Error {}

const SLOW_MS = 500
/** A run leaves an attempt behind this long after `timeoutMs`. */
const GRACE_MS = 1000
/** A closed client lets the rate limit of two metadata refreshes run out, 100 ms each. */
const LAST_REFRESH_MS = 210
/** Connections need a moment to close. */
const AFTER_CLOSE_MS = 5000

export class RudeService {
  readonly worker: Worker
  readonly run: Run
  /** Set by the director, which lives on another machine. */
  isAskedToStop = false
  /** Its run and its consumer are closed. */
  hasEnded = false
  readonly #scene: Scene
  readonly #env: Env
  readonly #watched: WatchedEnv
  readonly #life: HandlerLife
  readonly #rng: Rng
  readonly #consumer: Consumer
  readonly #abort = new AbortController()
  #isClosing = false
  #isDone = false
  /** A run that has ended sets no timers, so it never leaves its last hanging attempts behind. */
  #mayHoldPlace = false

  constructor(scene: Scene, env: Env, life: HandlerLife, name: string) {
    const { plan, stage, topic } = scene
    this.#scene = scene
    this.#env = env
    this.#watched = watchedEnv(env)
    this.#life = life
    this.#rng = seededRng(life.seed).fork(name)
    this.worker = new Worker(name, life, () => env.clock.monoMs())
    this.#consumer = new Consumer({
      bootstrap: stage.bootstrap,
      env: this.#watched.env,
      clientId: name,
      log: { ...quietLog(() => {}), warn: (_fields: object, text: string) => this.#onWarning(text) },
      group: topic,
      groupInstanceId: life.isStatic ? slotMachine(life.slot) : undefined,
      ...protocolOfLife(plan, life).options({
        assignors: [plan.assignor],
        sessionTimeoutMs: SESSION_MS,
        heartbeatIntervalMs: 500,
      }),
      commitIntervalMs: life.commitIntervalMs,
      prefetchBytes: life.prefetchBytes,
      maxPollIntervalMs: plan.hangs ? HANG_LIMIT_MS : undefined,
      // A process that starts amid an outage has never reached a broker, and would give up.
      noBrokerTimeoutMs: plan.faults.length > 0 ? 3_600_000 : undefined,
    })
    this.run = this.#start()
    void this.#watchEnd()
    void this.#watchDirector()
  }

  /** Whether it has finished all that was written, by its own account. */
  get isIdle(): boolean {
    const { running, waiting, lag, member } = this.run.status()
    return running === 0 && waiting === 0 && lag === 0 && member?.joined === true
  }

  #start(): Run {
    const { plan, sources, judge } = this.#scene
    const { order, concurrency, aheadMax, timeoutMs, drainMs, batchSize, batchWaitMs } = this.#life
    const { name } = this.worker
    const own = (partitions: readonly TopicPartition[]): number[] =>
      partitions.flatMap((place) => sources.numberOf(place) ?? [])
    const orderOf = (message: RawMessage): string | null => {
      this.#inFunction('order')
      return orderKeyOf(plan, 'function', this.#fateOf(message).number)
    }
    const when = (error: unknown): boolean => {
      this.#inFunction('when')
      return !(error instanceof Refused)
    }
    const { attempts, backoffMs, onFailure, brake } = plan
    const { delaysMs, readsExtraTopic } = versionOf(plan, this.#life)
    const names = readsExtraTopic ? [sources.main, sources.extra] : [sources.main]
    const topics = protocolOfLife(plan, this.#life).subscription(names)
    const isThrottled = brake !== null && brake.throttledOneIn !== null
    const options = {
      order: order === 'function' ? orderOf : order,
      concurrency,
      aheadMax,
      timeoutMs,
      drainMs,
      retry: { attempts, backoffMs, delaysMs, when, afterMs: isThrottled ? this.#afterMs : undefined },
      rateLimit: brake?.rateLimit,
      breaker: this.#breaker(),
      onFailure,
      signal: this.#abort.signal,
      onAssigned: (partitions: readonly TopicPartition[]) => {
        for (const partition of own(partitions)) judge.onAssigned(name, partition)
        for (const partition of own(partitions)) judge.onTenure(this.worker, partition)
        this.#inFunction('callback')
      },
      onRevoked: (partitions: readonly TopicPartition[]) => {
        for (const partition of own(partitions)) judge.onGone(name, partition, 'revoked')
        this.#inFunction('callback')
      },
      onLost: (partitions: readonly TopicPartition[]) => {
        judge.mishaps += 1
        for (const partition of own(partitions)) judge.onGone(name, partition, 'lost')
        this.#inFunction('callback')
      },
    }
    if (batchSize === null)
      return this.#consumer.run(topics, (message, attempt) => this.#handle([message], attempt), options)
    const batches = { ...options, batchSize, batchWaitMs }
    return this.#consumer.runBatches(topics, (messages, attempt) => this.#handle(messages, attempt), batches)
  }

  readonly #afterMs = (error: unknown): number | undefined => {
    if (!(error instanceof Throttled)) return undefined
    this.#scene.judge.brake.onDelayAsked(this.worker, error.delayMs)
    return error.delayMs
  }

  #breaker(): BreakerOptions | false {
    const { brake } = this.#scene.plan
    if (brake === null || brake.breaker === null) return false
    const { failures, probeMaxMs } = brake
    if (brake.breaker === 'probes') return { failures, probeMaxMs, outageMaxMs: OUTAGE_MAX_MS }
    return { failures, probeMaxMs, check: () => this.#check() }
  }

  /** The answer takes a while, so it may be out of date. */
  async #check(): Promise<boolean> {
    const { plan, database } = this.#scene
    const isUp = database.outage === null
    await sleep(this.#env, this.#rng.below(this.#life.workMsMax + 1))
    if (isUp || plan.brake!.checkFailure === 'false') return isUp
    if (plan.brake!.checkFailure === 'hangs') await new Promise(() => {})
    throw new Error('the database is down')
  }

  #fateOf(message: RawMessage): Fate {
    const { judge, sources } = this.#scene
    const { offset, value } = message
    return judge.fateOf({ partition: sources.numberOf(message)!, offset, value: String(value).trimEnd() })
  }

  /** Returns or throws at once if it has no reason to wait, as a handler that is not async does. */
  #handle(messages: readonly RawMessage[], attempt: BatchAttempt): Promise<void> | void {
    const { judge, kill, stage } = this.#scene
    const { slot, meddles, workMsMax } = this.#life
    const fates = messages.map((message) => this.#fateOf(message))
    if (this.#isDone) judge.violate('H3', `${this.worker.name} began an attempt after its run had ended`)
    const call = judge.onBegin(this.worker, fates, attempt.number)
    this.#inFunction('handler')
    if (meddles && this.#rng.below(200) === 0) stage.compute(slotMachine(slot), 500)
    const isFirstOf = (temper: Fate['temper']): boolean =>
      fates.some((fate) => fate.temper === temper && fate.attempts === 1)
    if (!judge.isMended && fates.some(({ temper }) => temper === 'killer'))
      return sleep(this.#env, this.#rng.below(workMsMax + 1)).then(() => new Promise(() => kill(slot)))
    const longMs = isFirstOf('hanging') ? HANG_LIMIT_MS + 5000 : isFirstOf('slow') ? SLOW_MS : 0
    if (longMs + workMsMax === 0) return this.#end(call, attempt, false)
    const heedsSignal = this.#rng.below(2) === 0
    if (!heedsSignal && isFirstOf('hanging') && this.#life.timeoutMs !== undefined)
      return this.#hang(call, attempt, this.#life.timeoutMs)
    return new Promise<boolean>((resolve) => {
      this.#env.timers.after(longMs + this.#rng.below(workMsMax + 1), () => resolve(false))
      if (heedsSignal) attempt.signal.addEventListener('abort', () => resolve(true))
    }).then((isAborted) => this.#end(call, attempt, isAborted))
  }

  /** Never settles. The run's timers are set after these, so the judge knows first that the attempt is left behind. */
  #hang(call: Call, { signal }: BatchAttempt, timeoutMs: number): Promise<void> {
    const { timers } = this.#env
    const onLeft = (): void => {
      const isInterrupted = codeOf(signal.reason) === 'PARTITION_LOST'
      this.#scene.judge.onEnd(call, isInterrupted ? 'interrupted' : 'failed')
      this.#mayHoldPlace ||= this.#isDone
    }
    timers.after(timeoutMs, () => timers.after(GRACE_MS, onLeft))
    return new Promise(() => {})
  }

  #end(call: Call, { signal }: BatchAttempt, isAborted: boolean): void {
    const { judge, database, plan } = this.#scene
    const isInterrupted = signal.aborted && codeOf(signal.reason) === 'PARTITION_LOST'
    if (database.outage !== null) {
      judge.onEnd(call, isInterrupted ? 'interrupted' : 'failed', database.outage)
      throw new Error('the database is down')
    }
    for (const fate of call.fates) {
      const delayMs = askedDelaysMs(plan.seed, plan.brake, fate.number)[fate.throttles]
      if (delayMs === undefined) continue
      fate.throttles += 1
      judge.onEnd(call, isInterrupted ? 'interrupted' : 'throttled')
      throw new Throttled(delayMs)
    }
    const bad = judge.isMended ? undefined : call.fates.find(isFailing)
    if (bad === undefined && !isAborted) return judge.onEnd(call, 'handled')
    if (bad !== undefined) bad.failures += 1
    const isRefused = bad?.temper === 'refused'
    judge.onEnd(call, isInterrupted ? 'interrupted' : isRefused ? 'refused' : 'failed')
    throw isRefused ? new Refused() : isAborted ? signal.reason : new Error('the handler fails')
  }

  #onWarning(text: string): void {
    const { judge } = this.#scene
    if (!text.includes('after drainMs')) return
    if (this.#life.drainMs === PATIENT_DRAIN_MS && judge.isStrict)
      judge.violate('C6', `a handover of ${this.worker.name} stalled: ${text}`)
    judge.excuse(this.worker)
  }

  /** The run has called one of the application's functions. */
  #inFunction(which: HandlerLife['stop']): void {
    if (this.isAskedToStop && this.#life.stop === which) this.#close()
    if (this.#life.meddles && this.#rng.below(which === 'callback' ? 2 : 30) === 0) this.#meddle()
  }

  #meddle(): void {
    const call = pick(this.#rng, ['pause', 'blink', 'resume', 'status'] as const)
    if (call === 'status') return this.#checkStatus()
    if (call !== 'resume') this.run.pause()
    if (call === 'pause') this.#env.timers.after(this.#rng.below(400), () => this.run.resume())
    else this.run.resume()
  }

  #checkStatus(): void {
    for (const [name, count] of Object.entries(this.run.status()))
      if (typeof count === 'number' && !(Number.isInteger(count) && count >= 0))
        this.#scene.judge.violate('C9', `${this.worker.name} was given ${count} as ${name}`)
  }

  #close(): void {
    const { stop, meddles } = this.#life
    this.#isClosing = true
    // A pause that nobody ends must not hold up the close.
    if (meddles && this.#rng.below(3) === 0) this.run.pause()
    if (stop === 'signal') this.#abort.abort()
    else if (stop === 'consumer') void this.#consumer.close()
    else void this.run.close()
    if (stop === 'twice') void this.run.close()
  }

  async #watchDirector(): Promise<void> {
    const { meddles, stop } = this.#life
    while (!this.isAskedToStop && !this.#isDone) {
      if (meddles && this.#rng.below(3) === 0) this.#meddle()
      await sleep(this.#env, 100)
    }
    if (['callback', 'handler', 'when', 'order'].includes(stop)) await sleep(this.#env, 1000)
    this.#close()
  }

  async #watchEnd(): Promise<void> {
    const { judge } = this.#scene
    const { name } = this.worker
    try {
      await this.run.done
      if (!this.#isClosing) judge.violate('C7', `the run of ${name} ended by itself`)
    } catch (error) {
      const isDue = this.#scene.plan.onFailure === 'stop' && codeOf(error) === 'HANDLER_FAILED'
      if (!isDue || !this.worker.isExcused) judge.violate('C7', `the run of ${name} threw ${String(error)}`)
    }
    this.#isDone = true
    if (this.#life.meddles) this.#meddle()
    await this.#consumer.close()
    judge.onEnded(name)
    const { timers, connections } = this.#watched
    await sleep(this.#env, LAST_REFRESH_MS)
    if (timers.size > 0)
      judge.violate('H3', `${name} is closed, and has timers of ${[...timers.values()].join()} ms`)
    if (!(await within(this.#env, AFTER_CLOSE_MS, () => connections.size === 0)))
      judge.violate('H3', `${name} is closed, and has ${connections.size} connections`)
    if (this.worker.runningCount === 0 && !this.#mayHoldPlace) this.checkRest()
    this.hasEnded = true
  }

  checkRest(): void {
    if (!Run.isAtRest(this.run))
      this.#scene.judge.violate('H3', `${this.worker.name} has nothing to do, and still holds jobs or keys`)
  }
}

function isFailing({ temper, failures, number }: Fate): boolean {
  return temper === 'poison' || temper === 'refused' || (temper === 'flaky' && failures <= number % 3)
}
