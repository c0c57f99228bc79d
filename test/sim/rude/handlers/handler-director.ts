/**
 * Plays a plan of handlers on a stage: writes records, changes the topic, redrives, injects the faults, and restarts the
 * services that die. At the end, one well-behaved service must finish every message, including the dead letters.
 */
import type { Env } from '@millrace/base'
import { Admin, MillraceError, onClientEvent } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { codeOf, nameOf } from '../judge.ts'
import { SLOTS } from '../plan.ts'
import { quietLog } from '../rude-member.ts'
import { sleep, slotMachine, type Stage, within } from '../stage.ts'
import { maybeLeaveForeignNote } from './foreign-note.ts'
import { type Fate, HandlerJudge, type Worker } from './handler-judge.ts'
import { type HandlerLife, type HandlerPlan, keyOf } from './handler-plan.ts'
import { RudeService, type Scene } from './rude-service.ts'

const POLITE: HandlerLife = {
  slot: 0,
  pauseBeforeMs: 0,
  durationMs: 0,
  stop: 'run',
  isStatic: false,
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
  #partitions: number
  #written = 0
  #started = 0
  #busySlots = SLOTS
  #isStriking = true

  constructor(plan: HandlerPlan, stage: Stage, env: Env) {
    const startMs = env.clock.monoMs()
    const judge = new HandlerJudge(plan, () => env.clock.monoMs() - startMs)
    const topic = `handlers-${plan.seed}`
    this.#scene = { plan, stage, judge, topic, kill: (slot) => this.#kill(slot) }
    this.#env = env
    const client = { bootstrap: stage.bootstrap, env, log: quietLog(() => {}) }
    this.#admin = new Admin(client)
    this.#producer = new Producer(client)
    this.#redriver = new Consumer({ ...client, group: topic })
    this.#partitions = plan.partitions
    this.#stopListening = [
      onClientEvent('commit', ({ client: { clientId }, offsets }) => {
        const worker = this.#workers.get(clientId)
        for (const place of offsets)
          if (worker && place.topic === topic) judge.onCommitted(worker, place.partition, place.offset)
      }),
      onClientEvent('dead-letter', ({ group, partition, offset }) => {
        if (group === topic) judge.onDeadLetter(partition, offset)
      }),
      onClientEvent('handler-error', ({ client: { clientId }, partition, offset, error }) => {
        const worker = this.#workers.get(clientId)
        if (worker && codeOf(error) === 'HANDLER_CRASHED') judge.onBlamed(worker, partition, offset)
      }),
    ]
  }

  async play(): Promise<HandlerJudge> {
    await this.#createTopic()
    await maybeLeaveForeignNote(this.#admin, this.#scene)
    const slots = Array.from({ length: SLOTS }, (_, slot) => this.#live(slot))
    await Promise.all([...slots, this.#writeAndChange(), this.#strike(), this.#redriveNowAndThen()])
    if (this.#scene.judge.violations.size === 0) await this.#finish()
    return this.#scene.judge
  }

  async close(): Promise<void> {
    for (const stop of this.#stopListening) stop()
    await this.#redriver.close()
    await this.#producer.close()
    await this.#admin.close()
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
      for (let partition = 0; partition < this.#partitions; partition++)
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
    const { judge, topic, plan } = this.#scene
    const send = async (partition: number): Promise<void> => {
      const number = this.#written++
      const value = `${judge.generation}/${number}`
      try {
        const record = { key: keyOf(plan, number), value: value.padEnd(plan.valueBytes), partition }
        const { offset } = await this.#producer.send(topic, record)
        judge.onAcknowledged({ partition, offset, value })
      } catch (error) {
        // A record that was not acknowledged may or may not be stored; the judge accepts both.
        if (!(error instanceof MillraceError) || (plan.faults.length === 0 && plan.topicChange === 'none'))
          throw error
      }
    }
    await Promise.all(Array.from({ length: count * this.#partitions }, (_, i) => send(i % this.#partitions)))
  }

  async #createTopic(): Promise<void> {
    const { topic: name, stage } = this.#scene
    const { replicationFactor } = stage
    await this.#admin.createTopics([{ name, partitions: this.#partitions, replicationFactor }])
    await stage.awaitTopic?.(name, true)
  }

  async #changeTopic(): Promise<void> {
    const { plan, topic, judge, stage } = this.#scene
    if (plan.topicChange === 'grow') {
      this.#partitions += 2
      await this.#admin.createPartitions([{ name: topic, totalPartitions: this.#partitions }])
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
    this.#start(POLITE)
    let service = await this.#awaitRest('were never finished', ({ isGivenUp }) => !isGivenUp)
    judge.isMended = true
    if (service !== null && plan.onFailure === 'dead-letter') {
      judge.hasRedriven = true
      await this.#redriver.redrive()
      service = await this.#awaitRest('have no dead letter', () => true)
    }
    if (service !== null) await this.#checkPause(service)
    if ((await this.#stop(POLITE.slot)) && service !== null) await this.#checkCommits()
  }

  /** Waits until the last service is idle, and no unfinished message is `isMissing`. */
  async #awaitRest(complaint: string, isMissing: (fate: Fate) => boolean): Promise<RudeService | null> {
    const { judge, stage } = this.#scene
    const isAtRest = (service: RudeService): boolean => {
      const hasAll = Array.from({ length: this.#partitions }).every((_, i) => judge.ownersOf(i).size > 0)
      return hasAll && service.isIdle && !judge.unfinished.some(isMissing)
    }
    const service = await this.#supervise(POLITE, stage.patienceMs, (each) => {
      if (!isAtRest(each)) return false
      each.checkRest()
      return true
    })
    if (service !== null) return service
    const missing = judge.unfinished.filter(isMissing)
    if (missing.length === 0) judge.violate('C5', 'the last service never came to rest with all partitions')
    else judge.violate('H1', `${missing.length} messages ${complaint}, first ${nameOf(missing[0]!)}`)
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
    await this.#awaitRest('were not handled after a resume', ({ isGivenUp }) => !isGivenUp)
  }

  /** After the last close, the group has stored that everything is finished. */
  async #checkCommits(): Promise<void> {
    const { judge, topic } = this.#scene
    const stored = (await this.#admin.listGroupOffsets(topic)).filter((place) => place.topic === topic)
    const uncommitted = judge.acknowledged.find(
      ({ partition, offset }) => (stored.find((one) => one.partition === partition)?.offset ?? 0) <= offset,
    )
    if (uncommitted !== undefined) judge.violate('C3', `the last close did not commit ${nameOf(uncommitted)}`)
  }
}
