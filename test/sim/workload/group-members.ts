/**
 * Members of one consumer group that reads all data topics, each on its own machine. They are killed and restarted
 * often, so that partitions change owners and committed offsets are used. A new owner must not start below an
 * acknowledged commit.
 *
 * Owns: the processed values and the acknowledged commits. Must not know: how the cluster works, what has to be
 * processed.
 */
import { Consumer } from '@millrace/consumer-client'
import type { Env, Rng } from '@millrace/base'
import { EventKind, type SimNode, type World } from '@millrace/sim'
import { type MemberProtocol, protocolOf, type ProtocolPlan } from '../groups/protocol-plan.ts'
import { isOfFaults, loginOf } from '../security/accounts.ts'
import { memberNames, READERS_GROUP } from './names.ts'

export interface GroupMembersOptions {
  readonly world: World
  readonly bootstrap: string
  /** Each member logs in as the user with the name of its machine. */
  readonly hasLogin?: boolean
  /** Absent if all group members are classic. */
  readonly protocols?: ProtocolPlan | undefined
  readonly count: number
  readonly topics: readonly string[]
  /** No member is killed after this time. */
  readonly chaosMs: number
  readonly rng: Rng
  /** False if faults may have lost acknowledged records of this partition. */
  isKept(topic: string, partition: number): boolean
  violate(invariant: string, details: string): void
}

/** It has two partitions here. */
const GROUPS_TOPIC = '__consumer_offsets'
/** The shortest session that Kafka accepts. */
const SESSION_TIMEOUT_MS = 6000
const HEARTBEAT_INTERVAL_MS = 500
const KILLS_PER_MEMBER = 4
const ABSENCE_MS_MAX = 8000
/** Wait before a member starts over after an error. */
const PAUSE_MS = 500

export class GroupMembers {
  /** Every value that was processed at least once. */
  readonly processed = new Set<string>()
  /** The highest acknowledged commit, by partition. */
  readonly #committed = new Map<string, number>()
  readonly #options: GroupMembersOptions
  readonly #machines: readonly SimNode[]

  constructor(options: GroupMembersOptions) {
    this.#options = options
    this.#machines = memberNames(options.count).map((name) => options.world.addNode(name))
  }

  get count(): number {
    return this.#machines.length
  }

  start(): void {
    const { world, chaosMs, rng } = this.#options
    for (const [index, machine] of this.#machines.entries()) {
      machine.start((env) => void this.#work(env, machine))
      for (let i = 0; i < KILLS_PER_MEMBER; i += 1) {
        const draw = rng.fork(`kill/${index}/${i}`)
        const atMs = draw.below(chaosMs)
        const backMs = Math.min(chaosMs, atMs + draw.fork('back').below(ABSENCE_MS_MAX))
        world.scheduler.schedule(atMs, EventKind.task, null, () => machine.kill())
        world.scheduler.schedule(backMs, EventKind.task, null, () => machine.restart())
      }
    }
  }

  async #read(consumer: Consumer, protocol: MemberProtocol): Promise<void> {
    /** Each partition's committed offset when this member got it. */
    const starts = new Map<string, number>()
    const reader = consumer.subscribe(protocol.subscription(this.#options.topics), {
      commit: 'manual',
      onAssigned: (partitions) => {
        for (const place of partitions) starts.set(nameOf(place), this.#committed.get(nameOf(place)) ?? 0)
      },
    })
    for await (const message of reader) {
      const { topic, partition, offset, value } = message
      const name = nameOf(message)
      const start = starts.get(name) ?? 0
      if (offset < start && this.#isKept(topic, partition)) {
        const details = `${name} was committed up to ${start}, and its next owner began at ${offset}`
        this.#options.violate('group-forgets', details)
      }
      this.processed.add(value?.toString('utf8') ?? '')
      try {
        await reader.commit(message)
        this.#committed.set(name, Math.max(this.#committed.get(name) ?? 0, offset + 1))
      } catch (error) {
        // The partition has a new owner, or the coordinator is gone. The message will be delivered again.
        if (!isOfFaults(error)) throw error
      }
    }
  }

  #isKept(topic: string, partition: number): boolean {
    const { isKept } = this.#options
    return isKept(topic, partition) && isKept(GROUPS_TOPIC, 0) && isKept(GROUPS_TOPIC, 1)
  }

  /** Kills all members for good. */
  stop(): void {
    for (const machine of this.#machines) machine.kill()
  }

  async #work(env: Env, { name: clientId, startCount: lives }: SimNode): Promise<never> {
    const protocol = protocolOf(this.#options.protocols, clientId, lives - 1)
    for (;;) {
      await using consumer = new Consumer({
        env,
        clientId,
        bootstrap: this.#options.bootstrap,
        group: READERS_GROUP,
        // The workload deletes records that nobody has read.
        offsetReset: 'earliest',
        ...(this.#options.hasLogin && { sasl: loginOf(clientId) }),
        ...protocol.options({
          sessionTimeoutMs: SESSION_TIMEOUT_MS,
          heartbeatIntervalMs: HEARTBEAT_INTERVAL_MS,
        }),
      })
      try {
        await this.#read(consumer, protocol)
      } catch (error) {
        // The consumer gave up during an outage, or its partition was deleted. Start over, as an application would.
        if (!isOfFaults(error)) throw error
      }
      await new Promise<void>((resolve) => void env.timers.after(PAUSE_MS, resolve))
    }
  }
}

function nameOf({ topic, partition }: { readonly topic: string; readonly partition: number }): string {
  return `${topic}-${partition}`
}
