/**
 * The acquiring part of one ShareFetch request. It asks the shards of the session's partitions one after another, each with what is
 * left of the request's limits. If that brings nothing, it waits until a share-partition wakes it. A waiting fetch holds no locks.
 *
 * Must not know: acknowledgements, whether an owner is another thread.
 * Invariant: each wake-up is followed by an acquisition or a pass, so that the next waiting session gets its turn.
 */
import type { Clock } from '@millrace/base'
import type { Permissions, Requester } from '@millrace/net'
import type { Deadlines } from '@millrace/partition'
import { ErrorCode, topicAction } from '@millrace/protocol'
import type { UnsentRecords } from '../unsent-records.ts'
import { NOT_LEADER } from './core/share-partition.ts'
import { type AcquireResult, type FetchLimits, shareError, type ShareOwner } from './share-calls.ts'
import type { ShareRouter } from './share-router.ts'
import type { SessionPartition, ShareSession } from './share-session.ts'
import type { ShareSessions } from './share-sessions.ts'

export interface ShareFetchDependencies {
  readonly clock: Pick<Clock, 'monoMs'>
  readonly deadlines: Deadlines
  readonly permissions: Pick<Permissions, 'authorizerFor' | 'hasAuthorizer'>
  readonly unsentRecords: UnsentRecords
  readonly router: ShareRouter
  readonly sessions: ShareSessions
  isDraining(): boolean
}

export interface ShareFetchOptions extends FetchLimits {
  readonly requester: Requester
  readonly maxWaitMs: number
  readonly minBytes: number
}

export type FetchOutcome = Extract<AcquireResult, { kind: 'acquired' | 'failed' }>

/**
 * A fetch waits this long for a share-partition's request to the coordinator, even if its own wait is shorter. The response counts
 * only for a fetch that began before the request, so shorter fetches would never get records from a slow coordinator.
 */
const COORDINATOR_WAIT_MS = 5000
/** Counts as unsent while another shard reads, so that many concurrent fetches can't exceed the budget together. */
const RESERVED_BYTES = 256 * 1024
/** While a fetch waits for its `minBytes`, it measures the available records this often. */
const MIN_BYTES_POLL_MS = 25

/** Locks keep their client's id, so a longer one counts as none. */
const CLIENT_ID_LENGTH_MAX = 255

export class DelayedShareFetch {
  /** The records count as unsent until the caller removes them. */
  readonly outcomes = new Map<SessionPartition, FetchOutcome>()
  readonly #dependencies: ShareFetchDependencies
  readonly #session: ShareSession
  readonly #options: ShareFetchOptions
  readonly #principal: string
  readonly #id: number
  readonly #startMs: number
  readonly #woken = new Set<SessionPartition>()
  /** The partitions that wait for the coordinator. */
  readonly #pending = new Set<SessionPartition>()
  #recordCount = 0
  #bytes = 0
  #hasNewError = false
  #isStopped: boolean
  #endWait: (() => void) | null = null

  /** Stops the session's previous fetch. */
  constructor(session: ShareSession, options: ShareFetchOptions, dependencies: ShareFetchDependencies) {
    this.#dependencies = dependencies
    this.#session = session
    this.#options = options
    this.#principal = options.requester.principal
    this.#id = session.fetchCount++
    this.#startMs = dependencies.clock.monoMs()
    this.#isStopped = dependencies.isDraining()
    session.fetch?.stop()
    session.fetch = this
  }

  async run(): Promise<void> {
    const session = this.#session
    const listed = [...session.partitions.values()]
    // Each fetch starts at another partition, so that a busy one can't starve the others.
    const first = this.#id % listed.length
    const all = [...listed.slice(first), ...listed.slice(0, first)]
    let partitions = all
    try {
      do {
        if (this.#options.minBytes > 1) {
          await this.#awaitMinBytes(all)
          partitions = all
        }
        await this.#acquireFrom(this.#authorize(partitions))
        while (this.#woken.size === 0 && this.#waitMs() > 0) await this.#sleep(this.#waitMs())
        partitions = [...this.#woken]
      } while (partitions.length > 0 && this.#waitMs() > 0)
    } finally {
      this.#isStopped = true
      this.#sortOutcomes(all)
      if (session.fetch === this) session.fetch = null
      for (const partition of this.#woken)
        if (session.fetch?.onWoken(partition) !== true) this.#dependencies.sessions.pass(session, [partition])
    }
  }

  onWoken(partition: SessionPartition): boolean {
    if (this.#isStopped) return false
    this.#woken.add(partition)
    this.#endWait?.()
    return true
  }

  /** Ends the fetch with what it has acquired so far. */
  stop(): void {
    this.#isStopped = true
    this.#endWait?.()
  }

  /** The outcomes have arrived shard by shard, and the response must not show that. */
  #sortOutcomes(all: readonly SessionPartition[]): void {
    if (this.outcomes.size < 2) return
    for (const partition of all) {
      const outcome = this.outcomes.get(partition)
      if (this.outcomes.delete(partition)) this.outcomes.set(partition, outcome!)
    }
  }

  /** How much longer the fetch may wait; not positive if it must respond. */
  #waitMs(): number {
    const { maxWaitMs, maxRecords } = this.#options
    const hasOnlyErrors = this.outcomes.size >= this.#session.partitions.size
    if (this.#isStopped || this.#recordCount > 0 || this.#hasNewError || hasOnlyErrors) return 0
    const ownWaitMs = maxRecords > 0 ? maxWaitMs : 0
    const waitMs = this.#pending.size > 0 ? Math.max(ownWaitMs, COORDINATOR_WAIT_MS) : ownWaitMs
    return Math.ceil(this.#startMs + waitMs - this.#dependencies.clock.monoMs())
  }

  #sleep(durationMs: number): Promise<void> {
    const { deadlines } = this.#dependencies
    return new Promise((resolve) => {
      const end = (): void => {
        this.#endWait = null
        deadlines.cancel(deadline)
        resolve()
      }
      const deadline = deadlines.after(durationMs, end)
      this.#endWait = end
    })
  }

  #awaitMemory(): Promise<void> {
    return new Promise((resolve) => {
      const wait = this.#dependencies.unsentRecords.whenMemoryAvailable(this.#principal, () => {
        this.#endWait = null
        resolve()
      })
      this.#endWait = () => void (this.#isStopped && wait.complete())
    })
  }

  async #awaitMinBytes(all: readonly SessionPartition[]): Promise<void> {
    const { router, sessions } = this.#dependencies
    const { identity: session } = this.#session
    const minBytes = Math.min(this.#options.minBytes, this.#options.maxBytes)
    while (this.#waitMs() > 0) {
      const sizes = await router.toAll(all, (owner, partitions) =>
        owner?.availableBytes({ session, partitions }),
      )
      if (sizes.reduce((sum: number, bytes) => sum + (bytes ?? Infinity), 0) >= minBytes) return
      if (this.#woken.size > 0) sessions.pass(this.#session, [...this.#woken])
      this.#woken.clear()
      this.#pending.clear()
      if (this.#waitMs() > 0) await this.#sleep(Math.min(this.#waitMs(), MIN_BYTES_POLL_MS))
    }
  }

  /** The request does not list the session's partitions, and the ACLs may have changed during a wait. */
  #authorize(partitions: SessionPartition[]): SessionPartition[] {
    const { permissions, sessions } = this.#dependencies
    if (!permissions.hasAuthorizer) return partitions
    const permit = permissions.authorizerFor(this.#options.requester)
    if (!permit.allows({ operation: 'Read', type: 'group', name: this.#session.identity.groupId }))
      this.stop()
    return partitions.filter((partition) => {
      const errorCode = permit.errorFor(topicAction('Read', partition))
      if (errorCode === ErrorCode.NONE) return true
      if (this.#woken.delete(partition)) sessions.pass(this.#session, [partition])
      this.#onResult(partition, { kind: 'failed', error: shareError(errorCode) })
      return false
    })
  }

  async #acquireFrom(partitions: SessionPartition[]): Promise<void> {
    const { router, unsentRecords } = this.#dependencies
    const isMemoryFull = (): boolean => !unsentRecords.hasRoom(this.#principal)
    if (isMemoryFull() && !this.#isStopped) {
      await this.#awaitMemory()
      if (isMemoryFull()) this.stop()
    }
    let left = partitions
    while (left.length > 0 && !this.#isStopped) {
      left = await router.toFirst(left, async (owner, owned, others) => {
        await this.#acquireOn(owner, owned)
        return others
      })
      if (this.#recordCount >= this.#options.maxRecords) left = left.filter(({ wasAsked }) => !wasAsked)
    }
  }

  async #acquireOn(owner: ShareOwner | undefined, partitions: readonly SessionPartition[]): Promise<void> {
    const { unsentRecords } = this.#dependencies
    const { maxRecords, maxBytes, maxWaitMs, batchSize, isRecordLimit, handlesDeliveryLimit } = this.#options
    for (const partition of partitions) this.#woken.delete(partition)
    const { principal, clientId } = this.#options.requester
    const call = {
      session: this.#session.identity,
      client: {
        principal,
        clientId: clientId !== null && clientId.length <= CLIENT_ID_LENGTH_MAX ? clientId : '',
      },
      partitions,
      fetchId: this.#id,
      mayWait: maxWaitMs > 0 && this.#recordCount === 0 && this.#waitMs() > 0,
      maxRecords: maxRecords - this.#recordCount,
      maxBytes: Math.min(maxBytes - this.#bytes, unsentRecords.responseBytesMax(this.#principal)),
      atLeastOneBatch: this.#bytes === 0,
      batchSize,
      isRecordLimit,
      handlesDeliveryLimit,
    }
    let results = owner?.acquire(call)
    if (results instanceof Promise) {
      unsentRecords.add(this.#principal, RESERVED_BYTES)
      results = await results
      unsentRecords.remove(this.#principal, RESERVED_BYTES)
    }
    for (const [at, partition] of partitions.entries()) {
      partition.wasAsked = true
      this.#onResult(partition, results?.[at] ?? { kind: 'failed', error: NOT_LEADER })
    }
  }

  #onResult(partition: SessionPartition, result: AcquireResult): void {
    const errorCode = result.kind === 'failed' ? result.error.errorCode : ErrorCode.NONE
    // A lasting error does not end the wait, or the client would fetch its other partitions in a busy loop.
    this.#hasNewError ||= errorCode !== ErrorCode.NONE && errorCode !== partition.errorCode
    partition.errorCode = errorCode
    if (result.kind === 'pending') this.#pending.add(partition)
    else this.#pending.delete(partition)
    if (result.kind === 'acquired' || result.kind === 'failed') this.outcomes.set(partition, result)
    else this.outcomes.delete(partition)
    if (result.kind !== 'acquired') return
    for (const { firstOffset, lastOffset } of result.ranges) this.#recordCount += lastOffset + 1 - firstOffset
    this.#bytes += result.records.length
    this.#dependencies.unsentRecords.add(this.#principal, result.records.length)
  }
}
