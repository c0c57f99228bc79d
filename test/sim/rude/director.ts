/**
 * Plays a plan on a stage: writes records, changes the topic, starts and stops the applications, and injects the
 * faults. At the end, one well-behaved member must get every partition and all remaining records.
 */
import type { Env } from '@millrace/base'
import { Admin, MillraceError } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import { Bystander } from './bystander.ts'
import { Judge, nameOf } from './judge.ts'
import { KafkajsMember } from './kafkajs/kafkajs-member.ts'
import { HANG_LIMIT_MS, type Life, protocolOfLife, type RudePlan, SESSION_MS, SLOTS } from './plan.ts'
import { quietLog, RudeMember, type Run } from './rude-member.ts'
import { sleep, slotMachine, type Stage, within } from './stage.ts'

const POLITE: Life = {
  slot: 0,
  pauseBeforeMs: 0,
  durationMs: 0,
  stop: 'reader',
  isStatic: false,
  loops: 1,
  byBatches: false,
  workMsMax: 0,
  meddles: false,
  leaves: false,
  seed: 0,
}
const WRITE_EVERY_MS = 150
/** How stale `lag()` may be, plus a margin. */
const LAG_AGE_MS = 8000
/** A new partition is noticed within ten seconds; a rebalance follows. */
const OWNER_MS = SESSION_MS + 15_000

/** @param env the `Env` of a machine that no fault cuts off. @returns the judge with its verdict */
export async function playRudePlan(plan: RudePlan, stage: Stage, env: Env): Promise<Judge> {
  const director = new Director(plan, stage, env)
  try {
    return await director.play()
  } finally {
    await director.close()
  }
}

class Director {
  readonly #run: Run
  readonly #env: Env
  readonly #admin: Admin
  readonly #producer: Producer
  #partitions: number
  #written = 0
  #busySlots = SLOTS
  #isStriking = true

  constructor(plan: RudePlan, stage: Stage, env: Env) {
    const startMs = env.clock.monoMs()
    const judge = new Judge(plan, () => env.clock.monoMs() - startMs)
    this.#run = { plan, stage, judge, topic: `rude-${plan.seed}` }
    this.#env = env
    const client = { bootstrap: stage.bootstrap, env, log: quietLog(() => {}) }
    this.#admin = new Admin(client)
    this.#producer = new Producer(client)
    this.#partitions = plan.partitions
  }

  async play(): Promise<Judge> {
    const { stage, judge, plan } = this.#run
    await this.#createTopic()
    const bystander = new Bystander(this.#run, this.#env)
    await bystander.reader.connect()
    const impossible =
      plan.seed % 8 === 0 && plan.faults.length === 0 ? bystander.checkImpossibleName() : null
    for (let slot = 0; slot < SLOTS; slot++) stage.run(slotMachine(slot), (env) => void this.#live(slot, env))
    await Promise.all([this.#writeAndChange(), this.#strike(bystander), impossible])
    if (await within(this.#env, stage.patienceMs, () => this.#busySlots === 0)) await this.#finish()
    else judge.violate('C6', `never settled: ${judge.openCalls.join('; ')}`)
    await bystander.checkAndClose()
    if (!(await within(this.#env, stage.patienceMs, () => judge.openCalls.length === 0)))
      judge.violate('C6', `never settled: ${judge.openCalls.join('; ')}`)
    return judge
  }

  async close(): Promise<void> {
    await this.#producer.close()
    await this.#admin.close()
  }

  #newMember(env: Env, life: Life, name: string): RudeMember | KafkajsMember {
    const { plan } = this.#run
    const isKafkajs = plan.isKafkajs === true && protocolOfLife(plan, life).isClassic
    return new (isKafkajs ? KafkajsMember : RudeMember)(this.#run, env, life, name)
  }

  async #live(slot: number, env: Env): Promise<void> {
    for (const [index, life] of this.#run.plan.lives.entries()) {
      if (life.slot !== slot) continue
      await sleep(env, life.pauseBeforeMs)
      const member = this.#newMember(env, life, `life${index}`)
      await sleep(env, life.durationMs)
      await member.stop()
    }
    this.#busySlots -= 1
  }

  /** The only writer, so that no record is on its way while the topic changes. */
  async #writeAndChange(): Promise<void> {
    const { plan } = this.#run
    const { clock } = this.#env
    const startMs = clock.monoMs()
    // A member that never stops must not keep the writer going.
    const plannedMs = plan.lives.reduce((sum, life) => sum + life.pauseBeforeMs + life.durationMs, 0)
    let isChanged = false
    const isWanted = () => this.#isStriking || (this.#busySlots > 0 && clock.monoMs() < startMs + plannedMs)
    while (!isChanged || isWanted()) {
      await this.#write(1 + (this.#written % 3))
      await sleep(this.#env, WRITE_EVERY_MS)
      // If a fault interrupted an admin call, the judge could not know which topic exists.
      if (isChanged || this.#isStriking || clock.monoMs() < startMs + plan.changeAtMs) continue
      await this.#changeTopic()
      await this.#write(40)
      isChanged = true
    }
  }

  /** @param count records for each partition */
  async #write(count: number): Promise<void> {
    const { judge, topic, plan } = this.#run
    const send = async (partition: number): Promise<void> => {
      const value = `${judge.generation}/${this.#written++}`
      try {
        const { offset } = await this.#producer.send(topic, { key: value, value, partition })
        judge.acknowledged.push({ partition, offset, value })
      } catch (error) {
        // A record that was not acknowledged may or may not be stored; the judge accepts both.
        if (!(error instanceof MillraceError) || (plan.faults.length === 0 && plan.topicChange === 'none'))
          throw error
      }
    }
    await Promise.all(Array.from({ length: count * this.#partitions }, (_, i) => send(i % this.#partitions)))
  }

  async #createTopic(): Promise<void> {
    const { topic: name, stage } = this.#run
    const { replicationFactor } = stage
    await this.#admin.createTopics([{ name, partitions: this.#partitions, replicationFactor }])
    await stage.awaitTopic?.(name, true)
  }

  async #changeTopic(): Promise<void> {
    const { plan, topic, judge, stage } = this.#run
    if (plan.topicChange === 'grow') {
      this.#partitions += 2
      await this.#admin.createPartitions([{ name: topic, totalPartitions: this.#partitions }], {
        force: true,
      })
    } else if (plan.topicChange === 'recreate') {
      judge.generation += 1
      judge.acknowledged = []
      await this.#admin.deleteTopics([topic])
      await stage.awaitTopic?.(topic, false)
      await sleep(this.#env, plan.seed % 2 === 0 ? 200 : 3000)
      await this.#createTopic()
    }
  }

  async #strike(bystander: Bystander): Promise<void> {
    const { plan, stage, judge } = this.#run
    for (const fault of plan.faults) {
      await sleep(this.#env, fault.pauseBeforeMs)
      const heal = stage.strike(fault)
      await sleep(this.#env, fault.durationMs)
      if (fault.kind === 'outage') {
        if (bystander.warnings === 0) judge.violate('C8', `no warning in an outage of ${fault.durationMs} ms`)
        const lag = bystander.reader.lag()
        if (lag !== null) judge.violate('C9', `lag() is ${lag} after ${fault.durationMs} ms without a broker`)
      }
      heal()
    }
    if (plan.faults.length > 0) await sleep(this.#env, 5000)
    this.#isStriking = false
  }

  async #finish(): Promise<void> {
    const { judge, plan, stage } = this.#run
    const member = this.#newMember(this.#env, POLITE, 'the last member')
    let isWhole = await this.#checkOwners()
    if (isWhole && plan.topicChange === 'grow') {
      // Grow it again, now that no join or stop can trigger the discovery of the new partitions.
      await this.#changeTopic()
      await this.#write(1)
      isWhole = await this.#checkOwners()
    }
    if (isWhole && !(await within(this.#env, stage.patienceMs, () => judge.unhandled.length === 0)))
      judge.violate('C1', `${judge.unhandled.length} were skipped, first ${nameOf(judge.unhandled[0]!)}`)
    else if (isWhole && plan.faults.length === 0 && member instanceof RudeMember)
      await this.#checkPausedLag(member)
    void judge.call('the stop of the last member', member.stop())
  }

  /** @returns whether every partition got an owner in time */
  async #checkOwners(): Promise<boolean> {
    const { judge, plan } = this.#run
    const all = Array.from({ length: this.#partitions }, (_, partition) => partition)
    const orphans = () => all.filter((partition) => judge.ownersOf(partition).size === 0)
    const ownerMs = OWNER_MS + (plan.hangs ? HANG_LIMIT_MS : 0) + (plan.faults.length > 0 ? 60_000 : 0)
    if (await within(this.#env, ownerMs, () => orphans().length === 0)) return true
    judge.violate('C5', `partitions ${orphans().join()} have no owner after ${ownerMs} ms`)
    return false
  }

  async #checkPausedLag({ reader }: RudeMember): Promise<void> {
    // Repeats that the programs asked for may still be coming.
    await within(this.#env, LAG_AGE_MS, () => reader.lag() === 0)
    reader.pause()
    await this.#write(2)
    const expected = 2 * this.#partitions
    if (!(await within(this.#env, LAG_AGE_MS, () => reader.lag() === expected)))
      this.#run.judge.violate('C9', `lag() is ${reader.lag()} while paused, and ${expected} messages wait`)
  }
}
