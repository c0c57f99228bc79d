/** One life of a kafkajs program: it is slow, throws, pauses, seeks, commits by hand, and stops and runs again at any moment. */
import { type Env, type Rng, seededRng } from '@millrace/base'
import { Admin } from '@millrace/client'
import { createConsumer } from '../../../../packages/kafkajs/src/consumer/consumer.ts'
import { KafkaContext } from '../../../../packages/kafkajs/src/context.ts'
import type {
  Consumer,
  EachBatchPayload,
  EachMessagePayload,
} from '../../../../packages/kafkajs/src/index.ts'
import { nameOf, type Place } from '../judge.ts'
import { HANG_LIMIT_MS, type Life, pick, SESSION_MS } from '../plan.ts'
import { quietLog, type Run } from '../rude-member.ts'
import { sleep } from '../stage.ts'

/**
 * How an `eachBatch` deals with a stop or a rebalance. `resolves` and `leaves` return early, and only the first calls
 * `resolveOffset`. `finishes` hears of it, and does its whole batch all the same.
 */
const BATCH_STYLES = ['resolves', 'leaves', 'finishes'] as const

export class KafkajsMember {
  readonly #run: Run
  readonly #env: Env
  readonly #life: Life
  readonly #name: string
  readonly #rng: Rng
  readonly #style: (typeof BATCH_STYLES)[number]
  readonly #consumer: Consumer
  readonly #admin: Admin
  /** The partitions of the last `GROUP_JOIN`, until a rebalance, a stop or a crash. */
  readonly #owned = new Set<number>()
  readonly #living: Promise<void>
  #seeks = 0
  #needsRun = true
  #hasThrown = false
  #isStopping = false

  constructor(run: Run, env: Env, life: Life, name: string) {
    this.#run = run
    this.#env = env
    this.#life = life
    this.#name = name
    this.#rng = seededRng(life.seed)
    this.#style = pick(this.#rng, BATCH_STYLES)
    this.#admin = new Admin({ bootstrap: run.stage.bootstrap, env, log: quietLog(() => {}) })
    // The log line comes when a crash begins. The event comes only after the member has left.
    const context = contextOf(run, env, (line) => line.startsWith('Crash:') && this.#giveUp())
    this.#consumer = createConsumer(context, {
      groupId: run.topic,
      sessionTimeout: SESSION_MS,
      heartbeatInterval: 500,
      rebalanceTimeout: run.plan.hangs ? HANG_LIMIT_MS : undefined,
      allowAutoTopicCreation: false,
      retry: { retries: life.leaves ? 1 : 5 },
    })
    this.#listen()
    this.#living = this.#live()
  }

  async stop(): Promise<void> {
    this.#isStopping = true
    const { stop } = this.#life
    if (stop === 'reader') await this.#end('stop')
    await Promise.all([this.#end('disconnect'), stop === 'twice' ? this.#end('disconnect') : null])
    await this.#run.judge.call(`the start of ${this.#name}`, this.#living)
    await this.#end('disconnect')
    await this.#admin.close()
  }

  #listen(): void {
    const { judge, topic } = this.#run
    const { on, events } = this.#consumer
    on(events.GROUP_JOIN, ({ payload }) => {
      this.#giveUp()
      for (const partition of this.#needsRun || this.#isStopping
        ? []
        : (payload.memberAssignment[topic] ?? [])) {
        this.#owned.add(partition)
        judge.onAssigned(this.#name, partition)
      }
    })
    on(events.REBALANCING, () => this.#giveUp())
    on(events.CRASH, ({ payload: { error, restart } }) => {
      if (judge.keepsPartitions && !this.#hasThrown)
        judge.violate('C7', `${this.#name} crashed: ${String(error)}`)
      if (!restart) this.#needsRun = true
    })
    on(events.END_BATCH_PROCESS, ({ payload: { offsetLag } }) => {
      if (!/^\d+$/.test(offsetLag)) judge.violate('C9', `${this.#name} was given ${offsetLag} as a lag`)
    })
  }

  #giveUp(): void {
    for (const partition of this.#owned) this.#run.judge.onGone(this.#name, partition, 'revoked')
    this.#owned.clear()
  }

  async #end(call: 'stop' | 'disconnect'): Promise<void> {
    const { judge } = this.#run
    this.#giveUp()
    await judge
      .call(`${call}() of ${this.#name}`, this.#consumer[call]())
      .catch((error: unknown) => judge.violate('C6', `${call}() of ${this.#name} threw ${String(error)}`))
  }

  async #live(): Promise<void> {
    while (!this.#isStopping) {
      if (this.#needsRun) await this.#start()
      else if (this.#life.meddles) await this.#meddle()
      await sleep(this.#env, this.#rng.below(600))
    }
  }

  async #start(): Promise<void> {
    const { judge, plan, topic } = this.#run
    const consumer = this.#consumer
    try {
      await consumer.connect()
      await consumer.subscribe({ topic, fromBeginning: true })
      if (this.#isStopping) return
      this.#needsRun = false
      await consumer.run({
        autoCommit: plan.commit === 'processed',
        autoCommitThreshold: pick(this.#rng, [null, 1, 5]),
        eachBatchAutoResolve: this.#style !== 'resolves' || plan.unfinished === 'done',
        partitionsConsumedConcurrently: this.#life.loops,
        ...(this.#life.byBatches ? { eachBatch: this.#eachBatch } : { eachMessage: this.#eachMessage }),
      })
    } catch (error) {
      // Without a broker or without the topic, the program tries again.
      if (judge.keepsPartitions && !this.#isStopping)
        judge.violate('C7', `the start of ${this.#name} threw ${String(error)}`)
    }
  }

  readonly #eachMessage = async ({ partition, message, pause }: EachMessagePayload): Promise<void> => {
    const place = { partition, offset: Number(message.offset), value: String(message.value) }
    this.#run.judge.onDelivered(this.#name, place)
    this.#maybeThrow()
    if (this.#life.meddles && this.#rng.below(30) === 0) void this.#resumeLater(pause())
    await this.#handle(place, this.#life.workMsMax, this.#seeks)
    await this.#maybeCommit(place)
  }

  readonly #eachBatch = async (payload: EachBatchPayload): Promise<void> => {
    // A handler that takes `resolveOffset` is expected to call it.
    const { batch, isRunning, heartbeat } = payload
    const { judge } = this.#run
    const seeks = this.#seeks
    const taken: Place[] = []
    const isWanted = async (): Promise<boolean> =>
      isRunning() &&
      (await heartbeat().then(
        () => true,
        () => false,
      ))
    try {
      for (const { offset, value } of batch.messages) {
        const place = { partition: batch.partition, offset: Number(offset), value: String(value) }
        if (taken.length === 0) judge.onDelivered(this.#name, place)
        if (taken.length === 0 || this.#style === 'resolves') this.#maybeThrow()
        taken.push(place)
        await this.#handle(place, Math.min(this.#life.workMsMax, 40), seeks)
        if (this.#style === 'resolves') payload.resolveOffset(offset)
        if ((await isWanted()) || this.#style === 'finishes') continue
        if (this.#style === 'leaves' && taken.length < batch.messages.length)
          for (const left of taken) judge.allowRepeat(left)
        return
      }
    } finally {
      if (taken.length > 0) await this.#maybeCommit(taken.at(-1)!)
    }
  }

  async #resumeLater(resume: () => void): Promise<void> {
    await sleep(this.#env, this.#rng.below(400))
    resume()
  }

  /** After a TypeError, the consumer does not restart by itself. */
  #maybeThrow(): void {
    if (!this.#life.leaves || this.#rng.below(20) !== 0) return
    this.#hasThrown = true
    throw this.#rng.below(5) === 0 ? new TypeError('a mistake') : new Error('no stock')
  }

  /** @param seeks how many seeks the program had made when its handler was called */
  async #handle(place: Place, workMsMax: number, seeks: number): Promise<void> {
    const { judge, plan } = this.#run
    judge.onHandled(this.#name, place)
    if (this.#seeks > seeks) judge.allowRepeat(place)
    if (plan.hangs && this.#life.meddles && this.#rng.below(150) === 0)
      await sleep(this.#env, HANG_LIMIT_MS + 5000)
    if (workMsMax > 0) await sleep(this.#env, this.#rng.below(workMsMax))
  }

  async #maybeCommit(last: Place): Promise<void> {
    const { judge, plan, topic } = this.#run
    if (plan.commit !== 'manual') return
    const { partition, offset } = last
    const what = `commit of ${nameOf(last)} by ${this.#name}`
    try {
      await judge.call(what, this.#consumer.commitOffsets([{ topic, partition, offset: String(offset + 1) }]))
    } catch (error) {
      if (judge.keepsPartitions) judge.violate('C3', `${what} was rejected: ${String(error)}`)
      return
    }
    if (!judge.keepsPartitions || this.#rng.below(8) !== 0) return
    const stored = (await this.#admin.listGroupOffsets(topic)).find((one) => one.partition === partition)
    if (stored?.offset !== offset + 1)
      judge.violate('C3', `${what} resolved, and the group has ${stored?.offset ?? 'nothing'}`)
  }

  async #meddle(): Promise<void> {
    const { judge, plan, topic } = this.#run
    const consumer = this.#consumer
    const partition = this.#rng.below(plan.partitions)
    // Without a session, these calls throw as in kafkajs. A seek in a rebalance is kept, while the old owner may go on.
    if (!this.#owned.has(partition)) return
    const roll = this.#rng.below(16)
    if (roll === 0) {
      this.#needsRun = true
      await this.#end(pick(this.#rng, ['stop', 'disconnect'] as const))
    } else if (roll < 8) {
      const selections = [roll < 3 ? { topic } : { topic, partitions: [partition] }]
      consumer.pause(selections)
      await sleep(this.#env, this.#rng.below(400))
      if (consumer.paused().length > 0) consumer.resume(selections)
    } else if (roll < 11 && plan.seeks) {
      this.#seeks += 1
      consumer.seek({ topic, partition, offset: String(judge.planSeek(partition, this.#rng.below(4))) })
    }
  }
}

/** `new Kafka` has no option for an `Env`, and this is all that it wraps. */
function contextOf({ stage }: Run, env: Env, onLine: (line: string) => unknown): KafkaContext {
  class MachineContext extends KafkaContext {
    override get env(): Env {
      return env
    }
    override clientOptions(...own: Parameters<KafkaContext['clientOptions']>) {
      return { ...super.clientOptions(...own), env }
    }
  }
  const logCreator = () => (entry: { log: { message: string } }) => void onLine(entry.log.message)
  return new MachineContext({ brokers: stage.bootstrap.split(','), logCreator })
}
