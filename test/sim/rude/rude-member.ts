/** One life of an application that uses a group reader as people do: at any moment, from anywhere, twice. */
import { type Env, type Rng, seededRng } from '@millrace/base'
import { Admin, type TopicPartition } from '@millrace/client'
import { Consumer, type GroupReader, type Message, type MessageBatch } from '@millrace/consumer-client'
import { codeOf, type Judge, nameOf, type Place } from './judge.ts'
import { HANG_LIMIT_MS, type Life, pick, protocolOfLife, type RudePlan, SESSION_MS } from './plan.ts'
import { sleep, slotMachine, type Stage } from './stage.ts'

/** What all applications of a run share. The group has the topic's name. */
export interface Run {
  readonly plan: RudePlan
  readonly stage: Stage
  readonly judge: Judge
  readonly topic: string
}

type Raw = Buffer | null
type Item = Message<Raw, Raw> | MessageBatch<Raw, Raw>

class HandlerError extends Error {}

export class RudeMember {
  readonly reader: GroupReader<Raw, Raw>
  readonly #run: Run
  readonly #env: Env
  readonly #life: Life
  readonly #name: string
  readonly #rng: Rng
  readonly #consumer: Consumer
  readonly #admin: Admin
  readonly #abort = new AbortController()
  readonly #loops: Promise<unknown>
  /**
   * Partitions in which one of several loops has abandoned a message. Commits can't pass it, so later messages may
   * repeat.
   */
  readonly #gaps = new Set<number>()
  #seeks = 0
  #wasAssigned = false
  #isStopping = false
  #closesInCallback = false
  #isMeddling: boolean

  constructor(run: Run, env: Env, life: Life, name: string) {
    const { plan, stage, topic, judge } = run
    this.#run = run
    this.#env = env
    this.#life = life
    this.#name = name
    this.#rng = seededRng(life.seed)
    this.#isMeddling = life.meddles
    const client = { bootstrap: stage.bootstrap, env, clientId: name, log: quietLog(() => {}) }
    this.#admin = new Admin(client)
    const protocol = protocolOfLife(plan, life)
    this.#consumer = new Consumer({
      ...client,
      group: topic,
      groupInstanceId: life.isStatic ? slotMachine(life.slot) : undefined,
      ...protocol.options({
        assignors: [plan.assignor],
        sessionTimeoutMs: SESSION_MS,
        heartbeatIntervalMs: 500,
      }),
      maxPollIntervalMs: plan.hangs ? HANG_LIMIT_MS : undefined,
      // A process that starts amid an outage has never reached a broker, and would give up.
      noBrokerTimeoutMs: plan.faults.length > 0 ? 3_600_000 : undefined,
    })
    const ways = { commit: plan.commit, unfinished: plan.unfinished }
    this.reader = this.#consumer.subscribe(protocol.subscription([topic]), {
      ...ways,
      signal: this.#abort.signal,
      onAssigned: (partitions) => {
        this.#wasAssigned = true
        for (const { partition } of partitions) this.#gaps.delete(partition)
        for (const { partition } of partitions) judge.onAssigned(name, partition)
        return this.#inCallback()
      },
      onRevoked: async (partitions) => {
        await this.#inCallback()
        for (const { partition } of partitions) judge.onGone(name, partition, 'revoked')
      },
      onLost: (partitions) => {
        for (const { partition } of partitions) judge.onGone(name, partition, 'lost')
        return this.#inCallback()
      },
    })
    this.#loops = Promise.all(Array.from({ length: life.loops }, () => this.#loopUntilClosed()))
    void this.#meddleFromTimers()
  }

  /** Stops in an orderly way, then makes some calls on the closed reader. */
  async stop(): Promise<void> {
    const { stop, meddles } = this.#life
    if (stop === 'callback') {
      this.#closesInCallback = true
      await sleep(this.#env, 1000)
    }
    this.#isStopping = true
    if (stop === 'signal') this.#abort.abort()
    else if (stop === 'consumer') await this.#settle('consumer.close()', this.#consumer.close())
    else if (stop === 'twice') await Promise.all([this.#close(), this.#close()])
    else await this.#close()
    await this.#run.judge.call(`the loops of ${this.#name}`, this.#loops)
    await this.#close()
    if (meddles) await this.#meddle()
    this.#isMeddling = false
    await this.#settle('consumer.close()', this.#consumer.close())
    await this.#admin.close()
    this.#run.judge.onEnded(this.#name)
  }

  #close(): Promise<void> {
    this.#isStopping = true
    return this.#settle('close()', this.reader.close())
  }

  async #loopUntilClosed(): Promise<void> {
    const { judge } = this.#run
    for (;;) {
      try {
        if ((await this.#loop()) === 'ended') break
      } catch (error) {
        if (error instanceof HandlerError) continue
        // A consumer that was closed before its loop began may say so.
        if (this.#isStopping && codeOf(error) === 'CLOSED') return
        return judge.violate(judge.isStrict ? 'C2' : 'C7', `a loop of ${this.#name} threw ${String(error)}`)
      }
    }
    if (!this.#isStopping) judge.violate('C7', `a loop of ${this.#name} ended by itself`)
  }

  async #loop(): Promise<'ended' | 'left'> {
    const { judge, plan } = this.#run
    const { byBatches, leaves, meddles } = this.#life
    const items: AsyncIterable<Item> = byBatches ? this.reader.batches() : this.reader
    for await (const item of items) {
      const taken: Place[] = []
      const seeksBefore = this.#seeks
      for (const message of 'endOffset' in item ? item : [item]) {
        const place = placeOf(message)
        if (taken.push(place) === 1) judge.onDelivered(this.#name, place)
        const isLeaving = leaves && this.#rng.below(25) === 0
        // The `commit()` of a meddler could cover the message that its handler has dropped.
        const isDropped = isLeaving && plan.unfinished === 'again' && !meddles
        if (!isDropped) {
          judge.onHandled(this.#name, place)
          if (this.#seeks > seeksBefore || this.#gaps.has(place.partition)) judge.allowRepeat(place)
          await this.#work(byBatches)
        }
        if (!isLeaving) continue
        for (const left of taken) judge.allowRepeat(left)
        if (this.#life.loops > 1) {
          this.#gaps.add(place.partition)
          judge.allowRepeatsFrom(place.partition, place.offset)
        }
        if (this.#rng.below(2) === 0) throw new HandlerError()
        return 'left'
      }
      if (plan.commit === 'manual' && taken.length > 0) await this.#commit(item, taken.at(-1)!)
    }
    return 'ended'
  }

  /** Well within the five seconds that `close()` gives, unless the plan has handlers that hang. */
  async #work(isInBatch: boolean): Promise<void> {
    const { plan, stage } = this.#run
    const { workMsMax, slot, meddles } = this.#life
    if (plan.hangs && meddles && this.#rng.below(150) === 0) await sleep(this.#env, HANG_LIMIT_MS + 5000)
    if (meddles && this.#rng.below(200) === 0) stage.compute(slotMachine(slot), 500)
    if (workMsMax > 0) await sleep(this.#env, this.#rng.below(isInBatch ? 5 : workMsMax))
  }

  async #commit(item: Item, last: Place): Promise<void> {
    const { judge, plan, topic } = this.#run
    const what = `commit of ${nameOf(last)} by ${this.#name}`
    try {
      await judge.call(what, this.reader.commit(item))
    } catch (error) {
      const code = codeOf(error)
      const isDue = code === 'PARTITION_LOST' ? !judge.keepsPartitions : code === 'TIMEOUT' && !judge.isStrict
      if (!isDue) judge.violate('C3', `${what} was rejected: ${String(error)}`)
      return
    }
    const isExact = judge.keepsPartitions && !plan.seeks && this.#life.loops === 1
    if (!isExact || this.#rng.below(4) !== 0) return
    const stored = (await this.#admin.listGroupOffsets(topic)).find((one) => one.partition === last.partition)
    if ((stored?.offset ?? -1) <= last.offset)
      judge.violate('C3', `${what} resolved, and the group has ${stored?.offset ?? 'nothing'}`)
  }

  async #inCallback(): Promise<void> {
    if (this.#closesInCallback) await this.#close()
    if (this.#isMeddling) await this.#meddle()
  }

  async #meddleFromTimers(): Promise<void> {
    while (this.#isMeddling) {
      void this.#meddle()
      await sleep(this.#env, this.#rng.below(600))
    }
  }

  /** One call, for any partition of the topic, owned or not. */
  async #meddle(): Promise<void> {
    const { plan, topic, judge } = this.#run
    const place = { topic, partition: this.#rng.below(plan.partitions) }
    const call = pick(this.#rng, [
      'pause',
      'pause-all',
      'seek',
      'numbers',
      'commit',
      'connect',
      'wait',
    ] as const)
    try {
      if (call === 'commit')
        await this.#settle('commit()', this.reader.commit(), ['PARTITION_LOST', 'TIMEOUT'])
      else if (call === 'connect') await this.#settle('connect()', this.reader.connect(), ['CLOSED'])
      else if (call === 'numbers') this.#checkNumbers(place)
      else if (call === 'seek') this.#maybeSeek(place)
      else if (call === 'wait') await sleep(this.#env, this.#rng.below(300))
      else {
        const some = call === 'pause' ? [place] : undefined
        this.reader.pause(some)
        await sleep(this.#env, this.#rng.below(400))
        this.reader.resume(some)
      }
    } catch (error) {
      judge.violate('C6', `${call} of ${this.#name} threw ${String(error)}`)
    }
  }

  #maybeSeek(place: TopicPartition): void {
    const { plan, judge } = this.#run
    // A seek before the first assignment is kept for later, when others may have gone on.
    if (!plan.seeks || !this.#wasAssigned) return
    this.#seeks += 1
    this.reader.seek(place, { offset: judge.planSeek(place.partition, this.#rng.below(4)) })
  }

  #checkNumbers(place: TopicPartition): void {
    for (const number of [this.reader.lag(), this.reader.lag(place), this.reader.position(place)])
      if (number !== null && !(Number.isInteger(number) && number >= 0))
        this.#run.judge.violate('C9', `${this.#name} was given ${number} as a lag or position`)
  }

  /** @param codes the errors that the call may reject with */
  async #settle(call: string, promise: Promise<void>, codes: readonly unknown[] = []): Promise<void> {
    const { judge } = this.#run
    try {
      await judge.call(`${call} of ${this.#name}`, promise)
    } catch (error) {
      if (!codes.includes(codeOf(error)))
        judge.violate(call === 'commit()' ? 'C3' : 'C6', `${call} of ${this.#name} threw ${String(error)}`)
    }
  }
}

export function placeOf({ partition, offset, value }: Message<Raw, Raw>): Place {
  return { partition, offset, value: String(value) }
}

/** A logger with pino's methods that prints nothing. */
export function quietLog(onWarning: () => void) {
  return { trace() {}, debug() {}, info() {}, warn: onWarning, error: onWarning, fatal: onWarning }
}
