/**
 * Members that only send heartbeats, each on its own connection over Kafka's wire. Like Java's consumer, a member waits
 * as long as the broker says, sends only what has changed, and confirms a new assignment at once.
 */
import { randomUUID } from 'node:crypto'
import { setMaxListeners } from 'node:events'
import { setTimeout as delay } from 'node:timers/promises'
import { ErrorCode, type RequestInputOf } from '@millrace/protocol'
import { RawConnection } from '../../rig/raw-connection.ts'
import { until } from './until.ts'

type Heartbeat = RequestInputOf<'ConsumerGroupHeartbeat'>
type Changes = Partial<Heartbeat>

interface LightMember {
  epoch: number
  owned: ReadonlySet<string>
  /** Whether the broker has heard of `owned`. */
  isConfirmed: boolean
}

export class LightGroup implements AsyncDisposable {
  heartbeats = 0
  /** How often a member got a partition. */
  grants = 0
  slowestAnswerMs = 0
  /** Whether a member got INVALID_REGULAR_EXPRESSION. Any other error fails the run. */
  isRefused = false
  readonly #port: number
  readonly #groupId = randomUUID()
  readonly #members: LightMember[] = []
  readonly #owned = new Set<string>()
  readonly #running: Promise<void>[] = []
  readonly #ending = new AbortController()
  #failure: Error | null = null

  private constructor(port: number) {
    this.#port = port
    setMaxListeners(0, this.#ending.signal)
  }

  /** Waits until the coordinator of a new group has loaded. @param port the port of a cluster's only broker */
  static async open(port: number): Promise<LightGroup> {
    const group = new LightGroup(port)
    const groupIds = [group.#groupId]
    using connection = await RawConnection.open(port, 'kafka')
    await until('the coordinator has loaded', async () => {
      await connection.request('FindCoordinator', 4, { coordinatorKeys: groupIds })
      const { groups } = await connection.request('ConsumerGroupDescribe', 0, { groupIds })
      return groups[0]!.errorCode === ErrorCode.GROUP_ID_NOT_FOUND
    })
    return group
  }

  join(subscription: Changes, afterMs = 0): void {
    const member: LightMember = { epoch: 0, owned: new Set(), isConfirmed: false }
    this.#members.push(member)
    const running = this.#run(member, subscription, afterMs).catch((cause: unknown) => {
      this.#failure ??= new Error('a member failed', { cause })
    })
    this.#running.push(running)
  }

  /** Waits for a refusal, or until all members are in one epoch and have confirmed `share` partitions each. */
  settled(share: number): Promise<void> {
    return until(`${this.#members.length} members have settled`, () => {
      if (this.#failure !== null) throw this.#failure
      const isSettled = ({ epoch, owned, isConfirmed }: LightMember): boolean =>
        isConfirmed && owned.size === share && epoch === this.#members[0]!.epoch
      return this.isRefused || this.#members.every(isSettled)
    })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#ending.abort()
    await Promise.all(this.#running)
    if (this.#failure !== null) throw this.#failure
  }

  async #run(member: LightMember, subscription: Changes, afterMs: number): Promise<void> {
    await delay(afterMs)
    using connection = await RawConnection.open(this.#port, 'kafka')
    const ids = { groupId: this.#groupId, memberId: randomUUID() }
    let changes: Changes = { rebalanceTimeoutMs: 300_000, topicPartitions: [], ...subscription }
    while (!this.#ending.signal.aborted) {
      const sentMs = performance.now()
      const answer = await connection.request('ConsumerGroupHeartbeat', 1, {
        ...changes,
        ...ids,
        memberEpoch: member.epoch,
      })
      this.slowestAnswerMs = Math.max(this.slowestAnswerMs, performance.now() - sentMs)
      this.heartbeats++
      this.isRefused ||= answer.errorCode === ErrorCode.INVALID_REGULAR_EXPRESSION
      if (this.isRefused) break
      if (answer.errorCode !== ErrorCode.NONE)
        throw new Error(`error ${answer.errorCode}: ${answer.errorMessage}`)
      member.epoch = answer.memberEpoch
      member.isConfirmed =
        answer.assignment === null || !this.#take(member, answer.assignment.topicPartitions)
      changes = member.isConfirmed ? {} : answer.assignment!
      if (member.isConfirmed) await this.#rest(answer.heartbeatIntervalMs)
    }
    this.#take(member, [])
    await connection.request('ConsumerGroupHeartbeat', 1, { ...ids, memberEpoch: -1 })
  }

  /** @returns whether the member's partitions have changed */
  #take(member: LightMember, topics: NonNullable<Heartbeat['topicPartitions']>): boolean {
    const owned = new Set(
      topics.flatMap(({ topicId, partitions }) => partitions.map((one) => `${topicId} ${one}`)),
    )
    const lost = [...member.owned].filter((partition) => !owned.has(partition))
    const gained = [...owned].filter((partition) => !member.owned.has(partition))
    for (const partition of lost) this.#owned.delete(partition)
    for (const partition of gained) {
      if (this.#owned.has(partition)) throw new Error(`partition ${partition} has two owners`)
      this.#owned.add(partition)
    }
    this.grants += gained.length
    member.owned = owned
    return lost.length + gained.length > 0
  }

  async #rest(durationMs: number): Promise<void> {
    const { signal } = this.#ending
    try {
      await delay(durationMs, undefined, { signal })
    } catch (error) {
      if (!signal.aborted) throw error
    }
  }
}
