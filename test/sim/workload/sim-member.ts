/** An application that consumes as a member of a group, on a machine of its own: it dies, leaves and comes back. */
import type { Env } from '@millrace/base'
import { MillraceError, partitionName, type TopicPartition } from '@millrace/client'
import { Consumer, type GroupReader } from '@millrace/consumer-client'
import type { SimNode } from '@millrace/sim'
import type { OwnerClaims } from '../groups/owner-claims.ts'
import { protocolOf, type ProtocolPlan } from '../groups/protocol-plan.ts'
import { loginOf } from '../security/accounts.ts'
import type { GroupHistory } from './group-history.ts'
import type { MemberOperation } from './operation.ts'

export interface SimMemberOptions {
  readonly machine: SimNode
  readonly bootstrap: string
  readonly rack?: string | undefined
  /** Logs in as the user with the name of its machine. */
  readonly hasLogin?: boolean
  /** Absent if all group members are classic. */
  readonly protocols?: ProtocolPlan | undefined
  readonly claims?: OwnerClaims | undefined
  readonly history: GroupHistory
  /**
   * A power cut may lose acknowledged records, including those with the ids of static members. Such a member is then
   * fenced by its own former id, and its application starts over.
   */
  readonly canForget: () => boolean
}

type Join = Extract<MemberOperation, { readonly kind: 'join' }>
type Reader = GroupReader<Buffer | null, Buffer | null>
type Message = Reader extends AsyncIterable<infer T> ? T : never

/** The shortest session that brokers accept. */
export const SESSION_MS = 6000
export const REBALANCE_MS = 10_000
const HEARTBEAT_MS = 500
const COMMIT_MS = 1000
const REQUEST_TIMEOUT_MS = 10_000
/** Longer than any outage. */
const NO_BROKER_MS = 3_600_000

export class SimMember {
  readonly machine: SimNode
  readonly #options: SimMemberOptions
  /** Its latest `join` operation. */
  #join: Join | null = null
  #consumer: Consumer | null = null
  #reader: Reader | null = null
  #isToldToLeave = false
  /** The offset behind the last message that it processed of each partition, since it was given that partition. */
  readonly #processedEnds = new Map<string, number>()

  constructor(options: SimMemberOptions) {
    this.machine = options.machine
    this.#options = options
  }

  /** Null if it has never joined a group. */
  get membership(): Pick<Join, 'group' | 'topics' | 'commitEvery'> | null {
    return this.#join
  }

  /** The partitions that it reads now. */
  get partitions(): readonly TopicPartition[] {
    return this.machine.isAlive ? (this.#reader?.partitions ?? []) : []
  }

  /** How far it has processed a partition that it holds; 0 when it has not. */
  processedEnd(place: TopicPartition): number {
    const name = partitionName(place)
    return this.partitions.some((held) => partitionName(held) === name)
      ? (this.#processedEnds.get(name) ?? 0)
      : 0
  }

  perform(operation: MemberOperation): void {
    switch (operation.kind) {
      case 'join':
        this.#join = operation
        return this.start()
      case 'leave':
        return this.leave()
      case 'crash':
        return this.machine.kill()
    }
  }

  /** Does nothing if it is running, or has never joined a group. */
  start(): void {
    const join = this.#join
    if (join === null || this.machine.isAlive) return
    // The new process has none of the old one's partitions.
    this.#reader = null
    this.#isToldToLeave = false
    this.machine.start((env) => this.#untilDone(env, join))
  }

  /** Starts it again once it has left as it was told. A process that has ended by itself stays down. */
  returnIfLeft(): void {
    if (this.#isToldToLeave) this.start()
  }

  /** Leaves the group; then the process ends. */
  leave(): void {
    this.#isToldToLeave = true
    if (this.machine.isAlive) this.machine.run(() => void this.#consumer?.close())
  }

  async #untilDone(env: Env, join: Join): Promise<void> {
    for (;;) {
      try {
        return await this.#run(env, join)
      } catch (error) {
        const isForgotten = error instanceof MillraceError && error.code === 'FENCED_INSTANCE_ID'
        if (!isForgotten || !this.#options.canForget()) throw error
        await this.#consumer?.close()
      }
    }
  }

  async #run(env: Env, { group, topics, assignor, instanceId, commitEvery, workMs }: Join): Promise<void> {
    const { history, protocols, claims, machine } = this.#options
    const protocol = protocolOf(protocols, machine.name, machine.startCount - 1)
    const consumer = new Consumer({
      bootstrap: this.#options.bootstrap,
      clientId: this.machine.name,
      rack: this.#options.rack,
      ...(this.#options.hasLogin && { sasl: loginOf(this.machine.name) }),
      env,
      requestTimeoutMs: REQUEST_TIMEOUT_MS,
      noBrokerTimeoutMs: NO_BROKER_MS,
      group,
      // The workload deletes records that nobody has read.
      offsetReset: 'earliest',
      groupInstanceId: instanceId ?? undefined,
      maxPollIntervalMs: REBALANCE_MS,
      commitIntervalMs: COMMIT_MS,
      ...protocol.options({
        assignors: [assignor],
        sessionTimeoutMs: SESSION_MS,
        heartbeatIntervalMs: HEARTBEAT_MS,
      }),
    })
    /** The offset that each newly assigned partition must at least start at, until its first message arrives. */
    const expected = new Map<string, number>()
    const release = (partitions: readonly TopicPartition[]): void => claims?.release(machine, partitions)
    const reader: Reader = consumer.subscribe(protocol.subscription(topics), {
      commit: commitEvery === 0 ? 'processed' : 'manual',
      ...(claims && { onRevoked: release, onLost: release }),
      onAssigned: (partitions) => {
        claims?.claim(machine, group, reader.status().memberId, partitions)
        for (const partition of partitions) {
          expected.set(partitionName(partition), history.committed(group, partition))
          this.#processedEnds.delete(partitionName(partition))
        }
      },
    })
    this.#consumer = consumer
    this.#reader = reader
    let count = 0
    for await (const message of reader) {
      const name = partitionName(message)
      history.checkCommitted(group, message, message.offset, expected.get(name) ?? 0)
      expected.delete(name)
      if (workMs > 0) await new Promise<void>((resolve) => void env.timers.after(workMs, resolve))
      history.process(group, { ...placeOf(message), value: message.value?.toString('utf8') ?? '' })
      this.#processedEnds.set(name, message.offset + 1)
      count += 1
      if (commitEvery > 0 && count % commitEvery === 0) await this.#commit(reader, group, message)
    }
    await consumer.close()
    env.timers.after(0, () => this.machine.kill())
  }

  /** The commit may fail because the partition has a new owner, which then gets the message again. */
  async #commit(reader: Reader, group: string, message: Message): Promise<void> {
    try {
      await reader.commit(message)
    } catch (error) {
      if (!(error instanceof MillraceError)) throw error
      return
    }
    this.#options.history.acknowledgeCommit(group, message, message.offset + 1)
  }
}

function placeOf({ topic, partition, offset }: Message) {
  return { topic, partition, offset }
}
