/**
 * Plays a plan of handlers on a stage: writes records, changes the topic, redrives, injects the faults, and restarts the
 * services that die. At the end, one well-behaved service must finish every message, including the dead letters.
 */
import type { Env } from '@millrace/base'
import { Admin, MillraceError, onClientEvent } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { codeOf, type ConsumerPromise, nameOf } from '../judge.ts'
import { SLOTS } from '../plan.ts'
import { quietLog } from '../rude-member.ts'
import { sleep, slotMachine, type Stage, within } from '../stage.ts'
import { Database } from './database.ts'
import { maybeLeaveForeignNote } from './foreign-note.ts'
import { type Fate, HandlerJudge, type Worker } from './handler-judge.ts'
import { type HandlerLife, type HandlerPlan, keyOf } from './handler-plan.ts'
import { RudeService, type Scene } from './rude-service.ts'
import { EXTRA_FROM, EXTRA_PARTITIONS, SourceTopics } from './source-topics.ts'

const POLITE: HandlerLife = {
  slot: 0,
  pauseBeforeMs: 0,
  durationMs: 0,
  stop: 'run',
  isStatic: false,
  isCanary: false,
  order: 'key',
  concurrency: 16,
  batchSize: null,
  batchWaitMs: 0,
  aheadMax: 10_000,
  prefetchBytes: undefined,
  timeoutMs: undefined,
  drainMs: 10_000,
  commitIntervalMs: 1000,
  workMsMax: 2,
  meddles: false,
  seed: 0,
}
const WRITE_EVERY_MS = 300
const RECORDS_MAX = 700
const RESTART_MS = 300
/** Within this time, a member finds a retry topic and passes on the records that it does not know. */
const PASS_ON_MS = 50_000

/** One process of a slot. `service` is null until its machine has started it. */
interface Process {
  service: RudeService | null
  isDead: boolean
}

/** @param env the `Env` of a machine that no fault cuts off. @returns the judge with its verdict */
export async function playHandlerPlan(plan: HandlerPlan, stage: Stage, env: Env): Promise<HandlerJudge> {
  const director = new HandlerDirector(plan, stage, env)
  try {
    return await director.play()
  } finally {
    await director.close()
  }
}

class HandlerDirector {
  readonly #scene: Scene
  readonly #env: Env
  readonly #admin: Admin
  readonly #producer: Producer
  readonly #redriver: Consumer
  readonly #processes = new Map<number, Process>()
  readonly #workers = new Map<string, Worker>()
  readonly #stopListening: (() => void)[]
  /** The service that must finish everything. */
  #last: HandlerLife
  #partitions: number
  #written = 0
  #started = 0
  #busySlots = SLOTS
  #isStriking = true

  constructor(plan: HandlerPlan, stage: Stage, env: Env) {
    const startMs = env.clock.monoMs()
    const judge = new HandlerJudge(plan, () => env.clock.monoMs() - startMs)
    const topic = `handlers-${plan.seed}`
    const sources = new SourceTopics(topic)
    this.#last = lastLifeOf(plan)
    this.#scene = {
      plan,
      stage,
      judge,
      topic,
      sources,
      database: new Database(),
      kill: (slot) => this.#kill(slot),
    }
    this.#env = env
    const client = { bootstrap: stage.bootstrap, env, log: quietLog(() => {}) }
    this.#admin = new Admin(client)
    this.#producer = new Producer(client)
    this.#redriver = new Consumer({ ...client, group: topic })
    this.#partitions = plan.partitions
    this.#stopListening = [
      onClientEvent('commit', ({ client: { clientId }, offsets }) => {
        const worker = this.#workers.get(clientId)
        for (const place of offsets) {
          const partition = sources.numberOf(place)
          if (worker && partition !== null) judge.onCommitted(worker, partition, place.offset)
        }
      }),
      onClientEvent('dead-letter', (event) => {
        const partition = sources.numberOf(event)
        if (partition !== null) judge.onDeadLetter(partition, event.offset)
      }),
      onClientEvent('handler-error', (event) => {
        const { client, offset, error, next } = event
        const [worker, partition] = [this.#workers.get(client.clientId), sources.numberOf(event)]
        if (worker === undefined) return
        if (partition === null || (partition >= EXTRA_FROM && !worker.life.isCanary))
          judge.violate(
            'H7',
            `${worker.name} chose ${next} for offset ${offset} of ${event.topic}: ${String(error)}`,
          )
        else if (codeOf(error) === 'HANDLER_CRASHED') judge.onBlamed(worker, partition, offset)
        else judge.onVerdict(worker, partition, offset, next)
      }),
    ]
  }

  async play(): Promise<HandlerJudge> {
    await this.#createTopic()
    if (this.#hasExtraTopic) await this.#createTopic(this.#scene.sources.extra, EXTRA_PARTITIONS)
    await maybeLeaveForeignNote(this.#admin, this.#scene)
    const slots = Array.from({ length: SLOTS }, (_, slot) => this.#live(slot))
    const troubles = [this.#strike(), this.#failDatabase()]
    await Promise.all([...slots, this.#writeAndChange(), ...troubles, this.#redriveNowAndThen()])
    if (this.#scene.judge.violations.size === 0) await this.#finish()
    return this.#scene.judge
  }

  async close(): Promise<void> {
    for (const stop of this.#stopListening) stop()
    await this.#redriver.close()
    await this.#producer.close()
    await this.#admin.close()
  }

  get #hasExtraTopic(): boolean {
    return this.#scene.plan.canary?.readsExtraTopic === true
  }

  /** The partitions of the source topics, in the judge's numbers. */
  get #allPartitions(): number[] {
    const extra = Array.from({ length: this.#hasExtraTopic ? EXTRA_PARTITIONS : 0 }, (_, i) => EXTRA_FROM + i)
    return [...Array.from({ length: this.#partitions }, (_, i) => i), ...extra]
  }

  /* ------------------------------------------------ services */

  async #live(slot: number): Promise<void> {
    const { clock } = this.#env
    for (const life of this.#scene.plan.lives) {
      if (life.slot !== slot) continue
      await sleep(this.#env, life.pauseBeforeMs)
      const endMs = clock.monoMs() + life.durationMs
      this.#start(life)
      await this.#supervise(life, life.durationMs, () => clock.monoMs() >= endMs)
      if (!(await this.#stop(slot))) break
    }
    this.#busySlots -= 1
  }

  #start(life: HandlerLife): void {
    const { stage, topic } = this.#scene
    const name = `${topic}.${this.#started++}`
    const process: Process = { service: null, isDead: false }
    this.#processes.set(life.slot, process)
    stage.run(slotMachine(life.slot), (env) => {
      process.service = new RudeService(this.#scene, env, life, name)
      this.#workers.set(name, process.service.worker)
    })
  }

  /** Restarts the slot's service whenever it dies or stops. @returns the service, if `holds` came true for it in time */
  async #supervise(
    life: HandlerLife,
    limitMs: number,
    holds: (service: RudeService) => boolean,
  ): Promise<RudeService | null> {
    const endMs = this.#env.clock.monoMs() + limitMs
    while (this.#env.clock.monoMs() < endMs) {
      await sleep(this.#env, 100)
      const { service, isDead } = this.#processes.get(life.slot)!
      if (isDead || service?.hasEnded === true) {
        await sleep(this.#env, RESTART_MS)
        this.#start(life)
      } else if (service !== null && (await this.#ask(life.slot, () => holds(service)))) return service
    }
    return null
  }

  /** Calls into a service on its own machine. @returns false if the process does not answer soon */
  async #ask(slot: number, question: () => boolean): Promise<boolean> {
    let answer = false
    this.#scene.stage.run(slotMachine(slot), () => (answer = question()))
    await sleep(this.#env, 1)
    return answer
  }

  /** @returns whether the process has ended in time */
  async #stop(slot: number): Promise<boolean> {
    const { stage, judge } = this.#scene
    const process = this.#processes.get(slot)!
    const hasEnded = await within(this.#env, stage.patienceMs, () => {
      if (process.service !== null) process.service.isAskedToStop = true
      return process.isDead || process.service?.hasEnded === true
    })
    if (!hasEnded) judge.violate('C6', `the close of ${process.service?.worker.name} never settled`)
    return hasEnded
  }

  #kill(slot: number): void {
    const { stage, judge } = this.#scene
    stage.kill(slotMachine(slot), () => {
      const process = this.#processes.get(slot)
      if (process === undefined) return
      process.isDead = true
      for (const partition of this.#allPartitions)
        judge.ownersOf(partition).delete(process.service?.worker.name ?? '')
    })
  }

  /* ------------------------------------------------ records and faults */

  /** The only writer, so that no record is on its way while the topic changes. */
  async #writeAndChange(): Promise<void> {
    const { clock } = this.#env
    const changeAtMs = clock.monoMs() + this.#scene.plan.changeAtMs
    let isChanged = false
    for (let round = 0; !isChanged || this.#busySlots > 0; round++) {
      if (this.#written < RECORDS_MAX) await this.#write(round % 16 === 0 ? 20 : 1 + (round % 2))
      await sleep(this.#env, WRITE_EVERY_MS)
      // If a fault interrupted an admin call, the judge could not know which topic exists.
      if (isChanged || this.#isStriking || clock.monoMs() < changeAtMs) continue
      await this.#changeTopic()
      await this.#write(20)
      isChanged = true
    }
  }

  /** @param count records for each partition */
  async #write(count: number): Promise<void> {
    const { judge, sources, plan } = this.#scene
    const send = async (partition: number): Promise<void> => {
      const number = this.#written++
      const value = `${judge.generation}/${number}`
      try {
        const { topic, partition: index } = sources.placeOf(partition)
        const record = { key: keyOf(plan, number), value: value.padEnd(plan.valueBytes), partition: index }
        const { offset } = await this.#producer.send(topic, record)
        judge.onAcknowledged({ partition, offset, value })
      } catch (error) {
        // A record that was not acknowledged may or may not be stored; the judge accepts both.
        if (!(error instanceof MillraceError) || (plan.faults.length === 0 && plan.topicChange === 'none'))
          throw error
      }
    }
    await Promise.all(Array.from({ length: count }, () => this.#allPartitions.map(send)).flat())
  }

  async #createTopic(name = this.#scene.topic, partitions = this.#partitions): Promise<void> {
    const { stage } = this.#scene
    const { replicationFactor } = stage
    await this.#admin.createTopics([{ name, partitions, replicationFactor }])
    await stage.awaitTopic?.(name, true)
  }

  async #changeTopic(): Promise<void> {
    const { plan, topic, judge, stage } = this.#scene
    if (plan.topicChange === 'grow') {
      this.#partitions += 2
      await this.#admin.createPartitions([{ name: topic, totalPartitions: this.#partitions }], {
        force: true,
      })
    } else if (plan.topicChange === 'recreate') {
      judge.isRecreating = true
      judge.onTopicDeleted()
      await this.#admin.deleteTopics([topic])
      await stage.awaitTopic?.(topic, false)
      await sleep(this.#env, plan.seed % 2 === 0 ? 200 : 3000)
      await this.#createTopic()
      judge.isRecreating = false
    }
  }

  async #strike(): Promise<void> {
    const { plan, stage, judge } = this.#scene
    for (const fault of plan.faults) {
      await sleep(this.#env, fault.pauseBeforeMs)
      if (fault.kind === 'kill') {
        judge.mishaps += 1
        this.#kill(fault.target % SLOTS)
        continue
      }
      const heal = stage.strike(fault)
      await sleep(this.#env, fault.durationMs)
      heal()
    }
    if (plan.faults.length > 0) await sleep(this.#env, 5000)
    this.#isStriking = false
  }

  async #failDatabase(): Promise<void> {
    const { plan, database } = this.#scene
    for (const { pauseBeforeMs, durationMs } of plan.brake?.outages ?? []) {
      await sleep(this.#env, pauseBeforeMs)
      database.goDown()
      await sleep(this.#env, durationMs)
      database.comeBack()
    }
  }

  async #redriveNowAndThen(): Promise<void> {
    const { plan, judge } = this.#scene
    if (!plan.redrives || plan.onFailure !== 'dead-letter') return
    for (let round = 0; round < 4 && this.#busySlots > 0; round++) {
      await sleep(this.#env, 3000)
      if (!judge.unfinished.some(({ isGivenUp }) => isGivenUp)) continue
      judge.hasRedriven = true
      await this.#redriver.redrive({ timeoutMs: 30_000 }).catch((error: unknown) => {
        // During a fault it may time out. The last redrive must then send the remaining letters.
        if (plan.faults.length === 0 || !(error instanceof MillraceError)) throw error
      })
    }
  }

  /* ------------------------------------------------ the end */

  async #finish(): Promise<void> {
    const { judge, plan } = this.#scene
    // Killers and poison stay as they are if the run can put them aside.
    judge.isMended = plan.onFailure === 'stop'
    this.#start(this.#last)
    if (this.#hasExtraTopic && !(await this.#deployAgain())) return
    let service = await this.#awaitRest('were never finished', isOpen)
    if (service !== null && plan.brake !== null && plan.brake.breaker !== null)
      service = await this.#checkOutage(plan.brake.lastOutageMs)
    judge.isMended = true
    if (service !== null && plan.onFailure === 'dead-letter') {
      judge.hasRedriven = true
      await this.#redriver.redrive()
      service = await this.#awaitRest('have no dead letter', () => true)
    }
    if (service !== null) await this.#checkPause(service)
    if ((await this.#stop(POLITE.slot)) && service !== null) await this.#checkCommits()
  }

  /**
   * The old version must finish its own topic, and keep the retries of the canary's topic. Then the new version comes back
   * for those. @returns whether it has started
   */
  async #deployAgain(): Promise<boolean> {
    const { judge } = this.#scene
    const isMissing = (fate: Fate): boolean => fate.partition < EXTRA_FROM && isOpen(fate)
    const isDone = (): boolean => !judge.unfinished.some(isMissing)
    if ((await this.#superviseLast('were never finished', isMissing, isDone)) === null) return false
    if (judge.unfinished.some((fate) => fate.isPutAside && isOpen(fate)))
      await this.#supervise(this.#last, PASS_ON_MS, () => false)
    if (!(await this.#stop(POLITE.slot))) return false
    this.#last = { ...this.#last, isCanary: true }
    this.#start(this.#last)
    return true
  }

  /** The same run must go on after an outage. A fresh one would hide a stall. */
  async #checkOutage(durationMs: number): Promise<RudeService | null> {
    const { database } = this.#scene
    database.goDown()
    await this.#write(10)
    await this.#supervise(this.#last, durationMs, () => false)
    database.comeBack()
    return await this.#awaitRest('were not finished after an outage', isOpen)
  }

  /** Waits until the last service is idle, and no unfinished message is `isMissing`. */
  #awaitRest(complaint: string, isMissing: (fate: Fate) => boolean): Promise<RudeService | null> {
    const { judge } = this.#scene
    const isAtRest = (service: RudeService): boolean => {
      const hasAll = this.#allPartitions.every((partition) => judge.ownersOf(partition).size > 0)
      return hasAll && service.isIdle && !judge.unfinished.some(isMissing)
    }
    return this.#superviseLast(complaint, isMissing, (each) => {
      if (!isAtRest(each)) return false
      each.checkRest()
      return true
    })
  }

  /** Supervises the last service until `holds`, or reports the messages that are missing. */
  async #superviseLast(
    complaint: string,
    isMissing: (fate: Fate) => boolean,
    holds: (service: RudeService) => boolean,
  ): Promise<RudeService | null> {
    const { judge, stage, plan } = this.#scene
    let missing = judge.unfinished.filter(isMissing)
    // A brake may slow the run down for longer than the judge's patience, but must not stop it.
    for (let isMoving = true; isMoving;) {
      const service = await this.#supervise(this.#last, stage.patienceMs, holds)
      if (service !== null) return service
      const before = missing.length
      missing = judge.unfinished.filter(isMissing)
      isMoving = plan.brake !== null && missing.length < before
    }
    if (missing.length === 0) judge.violate('C5', 'the last service never came to rest with all partitions')
    else
      judge.violate(
        promiseFor(plan, missing),
        `${missing.length} messages ${complaint}, first ${nameOf(missing[0]!)}`,
      )
    return null
  }

  /** A paused run begins nothing, and catches up after the resume. */
  async #checkPause({ run }: RudeService): Promise<void> {
    const { judge, stage } = this.#scene
    const known = judge.acknowledged.length
    stage.run(slotMachine(POLITE.slot), () => run.pause())
    await this.#write(2)
    await sleep(this.#env, 1000)
    const begun = judge.acknowledged.slice(known).find((place) => judge.fateOf(place).attempts > 0)
    if (begun !== undefined) judge.violate('H4', `${nameOf(begun)} was begun during a pause`)
    stage.run(slotMachine(POLITE.slot), () => run.resume())
    await this.#awaitRest('were not handled after a resume', isOpen)
  }

  /** After the last close, the group has stored that everything is finished. */
  async #checkCommits(): Promise<void> {
    const { judge, topic, sources } = this.#scene
    const stored = await this.#admin.listGroupOffsets(topic)
    const uncommitted = judge.acknowledged.find(
      ({ partition, offset }) =>
        (stored.find((one) => sources.numberOf(one) === partition)?.offset ?? 0) <= offset,
    )
    if (uncommitted !== undefined) judge.violate('C3', `the last close did not commit ${nameOf(uncommitted)}`)
  }
}

/** With a brake, the last service has the limits of a drawn one, because small limits make a stall more likely. */
function lastLifeOf({ brake, lives }: HandlerPlan): HandlerLife {
  if (brake === null) return POLITE
  const { order, concurrency, batchSize, aheadMax, prefetchBytes } = lives.at(-1)!
  return { ...POLITE, order, concurrency, batchSize, aheadMax, prefetchBytes }
}

function isOpen({ isGivenUp }: Fate): boolean {
  return !isGivenUp
}

/** The promise that is broken if these messages are never finished. */
function promiseFor({ canary, brake }: HandlerPlan, missing: readonly Fate[]): ConsumerPromise {
  if (missing.some(({ isGivenUp }) => isGivenUp)) return 'H1'
  if (canary !== null && missing.every(({ isPutAside }) => isPutAside)) return 'H6'
  return brake === null ? 'H1' : 'H11'
}
