/**
 * Judges runs of misbehaving handlers by the calls that the handlers got, and by the commits that the clients report.
 * These promises come on top of those in `../judge.ts`:
 *
 *   H1 a commit passes only messages that were handled, skipped on request or copied
 *   H2 attempts of one order key never overlap in a member, and never pass an unfinished message of that key
 *   H3 at rest a run holds no keys, and after its close no timers or connections
 *   H4 a run keeps its limits: concurrency, batchSize, aheadMax, attempts, a pause
 *   H5 only a message that kills the process is blamed for it
 *   H6 after a rollback, the members that remain finish every retry
 *   H7 an old member never fails the retry of a topic that it does not know
 *   H8, H9 and H10 are in `brake-judge.ts`
 *   H11 a run with a brake goes on after an outage, and its bad messages still reach `onFailure`
 *
 * Whether a copy exists shows at the end: then every dead letter is redriven, and every message must be handled.
 * Must not know: the simulator, or the inside of the consumer.
 */
import { Judge, nameOf, type Place } from '../judge.ts'
import { BrakeJudge } from './brake-judge.ts'
import {
  type HandlerLife,
  type HandlerPlan,
  orderKeyOf,
  type Temper,
  temperOf,
  versionOf,
} from './handler-plan.ts'

export interface Fate extends Place {
  readonly generation: number
  /** Counts the records that were written. */
  readonly number: number
  readonly temper: Temper
  attempts: number
  /** How often it made an attempt fail. */
  failures: number
  /** How often it was given an error that asks for a delay. */
  throttles: number
  isHandled: boolean
  /** Its attempts in place are used up, so it may come again from a retry topic, out of order. */
  isPutAside: boolean
  /** It has reached `onFailure`. */
  isGivenUp: boolean
  mayRepeat: boolean
}

/** One process, as the judge sees it. */
export class Worker {
  readonly name: string
  readonly life: HandlerLife
  /** The clock of its machine. */
  readonly nowMs: () => number
  runningCount = 0
  /** It has stopped at a failure or run out of `drainMs`, so what it has finished may come again. */
  isExcused = false
  /** The order keys of its running attempts. */
  readonly busyKeys = new Set<string>()
  /** By partition, for the latest ownership. */
  readonly tenures = new Map<number, Tenure>()
  /** The single messages that have failed, by `partition/offset`, until the run says what follows. */
  readonly failedCalls = new Map<string, Call>()

  constructor(name: string, life: HandlerLife, nowMs: () => number) {
    this.nowMs = nowMs
    this.name = name
    this.life = life
  }
}

interface Tenure {
  /** The topic's generation; null if the topic was being recreated when the ownership began. */
  readonly generation: number | null
  readonly begun: Set<Fate>
  /** The highest begun offset of each order key. */
  readonly lastOffsets: Map<string, number>
}

export interface Call {
  readonly worker: Worker
  readonly fates: readonly Fate[]
  readonly number: number
  readonly keys: ReadonlySet<string>
}

/** `interrupted`: it threw after its partition was given up. `throttled`: its error asks for a delay. */
export type Result = 'handled' | 'failed' | 'refused' | 'throttled' | 'interrupted'

export class HandlerJudge extends Judge {
  readonly brake: BrakeJudge
  /** From now on no message fails. */
  isMended = false
  isRecreating = false
  hasRedriven = false
  /** How often a member was killed from outside or lost partitions. The crash guard takes either for a crash. */
  mishaps = 0
  readonly #plan: HandlerPlan
  readonly #fates = new Map<string, Fate>()
  /** The acknowledged records of the present topic that are neither handled nor put aside. */
  readonly #open = new Set<Fate>()
  /** The records that go straight to the dead-letter topic, until their letters are acknowledged. */
  readonly #uncopied = new Set<Fate>()

  constructor(plan: HandlerPlan, nowMs: () => number) {
    super({ ...plan, hangs: plan.hangs || plan.killers.length > 0 }, nowMs)
    this.#plan = plan
    this.brake = new BrakeJudge(plan.brake, this)
  }

  override get handledCount(): number {
    return [...this.#fates.values()].filter(({ isHandled }) => isHandled).length
  }

  /** The acknowledged records that are not handled. */
  get unfinished(): Fate[] {
    return this.acknowledged.map((place) => this.fateOf(place)).filter(({ isHandled }) => !isHandled)
  }

  fateOf(place: Place): Fate {
    let fate = this.#fates.get(place.value)
    if (fate !== undefined) return fate
    const [generation, number] = place.value.split('/').map(Number) as [number, number]
    const flags = { isHandled: false, isPutAside: false, isGivenUp: false, mayRepeat: false }
    const temper = temperOf(this.#plan, number)
    fate = { ...place, generation, number, temper, attempts: 0, failures: 0, throttles: 0, ...flags }
    this.#fates.set(place.value, fate)
    return fate
  }

  onAcknowledged(place: Place): void {
    this.acknowledged.push(place)
    const fate = this.fateOf(place)
    if (!fate.isHandled && !fate.isPutAside) this.#open.add(fate)
  }

  onTopicDeleted(): void {
    this.generation += 1
    this.acknowledged = []
    this.#open.clear()
    this.#uncopied.clear()
  }

  onTenure(worker: Worker, partition: number): void {
    const generation = this.isRecreating ? null : this.generation
    worker.tenures.set(partition, { generation, begun: new Set(), lastOffsets: new Map() })
  }

  onBegin(worker: Worker, fates: readonly Fate[], number: number): Call {
    const { name, life } = worker
    if (++worker.runningCount > life.concurrency)
      this.violate('H4', `${name} runs ${worker.runningCount} attempts at once`)
    if (fates.length === 0 || fates.length > (life.batchSize ?? 1))
      this.violate('H4', `${name} got a batch of ${fates.length}`)
    const keys = new Set<string>()
    for (const [index, fate] of fates.entries()) {
      fate.attempts += 1
      if (worker.isExcused) fate.mayRepeat = true
      this.#checkRepeat(worker, fate, number)
      if (fate.isPutAside || fate.generation !== this.generation) continue
      const key = this.#checkOrder(worker, fate, fates.slice(0, index))
      if (key !== null) keys.add(key)
    }
    for (const key of keys) worker.busyKeys.add(key)
    const call = { worker, fates, number, keys }
    this.brake.onBegin(call)
    return call
  }

  /** @param outage the outage of the database that made it fail, if any */
  onEnd(call: Call, result: Result, outage: number | null = null): void {
    const { worker, fates, keys } = call
    worker.runningCount -= 1
    for (const key of keys) worker.busyKeys.delete(key)
    if (result === 'handled') {
      for (const fate of fates) fate.isHandled = true
      for (const fate of fates) this.#open.delete(fate)
      for (const fate of fates) this.#uncopied.delete(fate)
    } else if (result !== 'interrupted' && fates.length === 1) this.#onFailed(call, result, outage)
  }

  /** The run says what follows a failed attempt. */
  onVerdict(worker: Worker, partition: number, offset: number, next: string): void {
    const call = worker.failedCalls.get(`${partition}/${offset}`)
    worker.failedCalls.delete(`${partition}/${offset}`)
    if (call === undefined || next === 'retry') return
    const fate = call.fates[0]!
    this.brake.onPutAside(worker, fate, next)
    if (call.number < (next === 'delay' ? this.#plan.attempts : this.#lastNumberOf(call)))
      this.violate('H4', `${worker.name} chose ${next} for ${nameOf(fate)} after attempt ${call.number}`)
    if (next === 'delay') this.#putAside(fate)
    else this.#giveUp(worker, fate)
  }

  /** The run says that this message has killed the process. */
  onBlamed(worker: Worker, partition: number, offset: number): void {
    const fates = [...this.#fates.values()].filter((f) => f.partition === partition && f.offset === offset)
    if (this.mishaps < 2 && !fates.some(({ temper }) => temper === 'killer'))
      this.violate('H5', `${worker.name} blames offset ${offset} of partition ${partition} for crashes`)
    for (const fate of fates) this.#giveUp(worker, fate)
  }

  onDeadLetter(partition: number, offset: number): void {
    for (const fate of this.#uncopied)
      if (fate.partition === partition && fate.offset === offset) this.#uncopied.delete(fate)
  }

  onCommitted(worker: Worker, partition: number, offset: number): void {
    if (worker.tenures.get(partition)?.generation !== this.generation) return
    for (const fate of [...this.#open, ...this.#uncopied])
      if (fate.partition === partition && fate.offset < offset)
        return this.violate('H1', `${worker.name} committed ${offset}, and ${nameOf(fate)} is not finished`)
  }

  excuse(worker: Worker): void {
    worker.isExcused = true
    for (const fate of this.#fates.values()) if (fate.attempts > 0) fate.mayRepeat = true
  }

  #onFailed(call: Call, result: Result, outage: number | null): void {
    const { attempts, canary, brake } = this.#plan
    const { worker, number } = call
    const fate = call.fates[0]!
    if (result === 'throttled') this.brake.onThrottled(fate, number)
    else this.brake.onFailed(fate, number, outage)
    // A breaker excuses some failures, and a deploy changes the count. The number then only says what may follow.
    const isOpen = result === 'throttled' || canary !== null || (brake !== null && brake.breaker !== null)
    if (result === 'refused') this.#giveUp(worker, fate)
    else if (isOpen) worker.failedCalls.set(`${fate.partition}/${fate.offset}`, call)
    else if (number >= this.#lastNumberOf(call)) this.#giveUp(worker, fate)
    else if (number >= attempts) this.#putAside(fate)
  }

  /** The number of the first attempt after which the worker may give up the message. */
  #lastNumberOf({ worker, number }: Call): number {
    const { attempts, onFailure } = this.#plan
    const { delaysMs } = versionOf(this.#plan, worker.life)
    const isAdopted = delaysMs.length === 0 && onFailure !== 'dead-letter' && number > attempts
    return attempts + (isAdopted ? attempts : delaysMs.length)
  }

  /** The highest number of any attempt. A run that has adopted a retry topic gives its messages all attempts again. */
  get #numberMax(): number {
    const { attempts, delaysMs, canary, onFailure } = this.#plan
    const counts = [delaysMs.length, (canary?.delaysMs ?? delaysMs).length]
    const adopts = Math.min(...counts) === 0 && onFailure !== 'dead-letter'
    return attempts + Math.max(...counts) * (adopts ? attempts : 1)
  }

  #giveUp(worker: Worker, fate: Fate): void {
    if (this.#plan.onFailure === 'stop') return this.excuse(worker)
    const isDirect = this.#open.has(fate) || this.#uncopied.has(fate)
    fate.isGivenUp = true
    this.#putAside(fate)
    if (isDirect && this.#plan.onFailure === 'dead-letter') this.#uncopied.add(fate)
  }

  #putAside(fate: Fate): void {
    fate.isPutAside = true
    this.#uncopied.delete(fate)
    this.#open.delete(fate)
  }

  #checkRepeat({ name }: Worker, fate: Fate, number: number): void {
    const { attempts } = this.#plan
    if (number > this.#numberMax) this.violate('H4', `${nameOf(fate)} got attempt ${number}`)
    if (!this.isStrict || fate.mayRepeat || fate.generation !== this.generation) return
    const isBack = !this.hasRedriven && (fate.isGivenUp || (fate.isPutAside && number <= attempts))
    if (fate.isHandled || isBack) this.violate('C2', `${name} got ${nameOf(fate)} again`)
  }

  /** @param before the earlier messages of its batch. @returns its order key, with its partition */
  #checkOrder(worker: Worker, fate: Fate, before: readonly Fate[]): string | null {
    const { name, life, tenures, busyKeys } = worker
    const { partition, offset } = fate
    const tenure = tenures.get(partition)
    if (!this.ownersOf(partition).has(name) || tenure === undefined) {
      this.violate('C4', `${name} got ${nameOf(fate)} and is not its owner`)
      return null
    }
    const key = orderKeyOf(this.#plan, life.order, fate.number)
    for (const other of this.#open) {
      if (other.partition !== partition || other.offset >= offset) continue
      if (offset - other.offset >= life.aheadMax)
        this.violate('H4', `${name} began ${nameOf(fate)}, more than aheadMax after ${nameOf(other)}`)
      if (key !== null && key === orderKeyOf(this.#plan, life.order, other.number) && !before.includes(other))
        this.violate('H2', `${name} began ${nameOf(fate)} before ${nameOf(other)} was finished`)
    }
    if (key === null) return null
    const busyKey = `${fate.generation}/${partition}/${key}`
    if (busyKeys.has(busyKey)) this.violate('H2', `${name} began ${nameOf(fate)} while its key was busy`)
    if (tenure.begun.has(fate)) return busyKey
    if (offset <= (tenure.lastOffsets.get(busyKey) ?? -1))
      this.violate('H2', `${name} began ${nameOf(fate)} after a later message of its key`)
    tenure.begun.add(fate)
    tenure.lastOffsets.set(busyKey, offset)
    return busyKey
  }
}
