/** One broker's hands: carries out what its replica wants, on a disk and a network that belong to a `World`. */
import { NO_OFFSET, type NodeId, offset as toOffset } from '@millrace/base'
import {
  type AckWait,
  type FetchResult,
  type FetchedRecords,
  type FetchReply,
  type FlushReport,
  type FollowerFetch,
  PartitionReplica,
  type ReplicationConfig,
  type ReplicationEffect,
  type ReplicationEvent,
} from '../../src/index.ts'
import type { AlterPartition, Version } from './controller.ts'
import { Disk, type Entry } from './disk.ts'

export interface Wait extends AckWait {
  readonly value: number
}

export interface World {
  readonly nowMs: number
  readonly config: ReplicationConfig
  readonly fetchRecordsMax: number
  after(delayMs: number, run: () => void): void
  /** Later, in the order of the calls of a node. */
  write(id: NodeId, done: () => void): void
  carryFetch(fetch: FollowerFetch, leaderId: NodeId): void
  carryFlushReport(report: FlushReport, leaderId: NodeId): void
  carryReply(from: NodeId, to: NodeId, fetchId: number, answer: FetchResult): void
  /** Answered at most once, maybe with null. */
  carryAlterPartition(
    request: AlterPartition,
    answer: (event: ReplicationEvent) => void,
    requestId: number,
  ): void
  /** A leadership that was refused is told to the controller. */
  reportIncomplete(id: NodeId, leaderEpoch: number): void
  /** It has heard from no controller for long. */
  isSessionOver(id: NodeId): boolean
  /** Before the effect is carried out. */
  observe(driver: Driver, effect: ReplicationEffect): void
  /** After each step. */
  stepped(driver: Driver): void
}

/** In place of a value: the wait is for the log's start. */
export const DELETION = -1
/** So large that a slow disk soon reaches the limit of what a follower leaves unflushed. */
export const ENTRY_BYTES = 512 * 1024

export class Driver {
  readonly id: NodeId
  readonly disk = new Disk()
  replica: PartitionReplica | null = null
  brokerEpoch = -1
  version: Version | null = null
  /** Identifies the current process. Work that an earlier one began never completes. */
  #process = 0
  /** Identifies the current replica. A process may have several, one after another. */
  #generation = 0
  /** Nothing may be appended before it is on disk, and only the replica that cuts knows of it. */
  isTruncating = false
  #reopensAfterTruncation = false
  /** What a follower fetches can't be written, until it has begun anew. */
  isFull = false
  readonly #queue: ReplicationEvent[] = []
  #isStepping = false
  /** It leaves when everything else is done, unless it was cancelled. */
  #unsent: (ReplicationEffect & { readonly kind: 'fetch' }) | null = null
  readonly #world: World

  constructor(id: NodeId, world: World) {
    this.id = id
    this.#world = world
  }

  get isRunning(): boolean {
    return this.replica !== null
  }

  /** The partition is opened once the own registration is seen. */
  start(brokerEpoch: number, version: Version): void {
    this.#process += 1
    this.brokerEpoch = brokerEpoch
    this.version = version
    this.#open()
    this.step({ kind: 'metadata', partition: version.partition })
  }

  kill(): void {
    this.#end()
    this.disk.kill()
  }

  cutPower(survivors: (unflushed: number) => number): void {
    this.#end()
    this.disk.cutPower(survivors)
  }

  /** Everything is on disk when it ends. */
  shutDown(): void {
    this.checkpoint()
    this.disk.markTruncating()()
    this.#end()
  }

  /** Its shard died, and another takes the replica over in the same process of the broker. */
  resume(): void {
    this.kill()
    this.#open(true)
    this.step({ kind: 'metadata', partition: this.version!.partition })
  }

  learn(version: Version): void {
    const isReconfigured = version.minInsyncReplicas !== this.version?.minInsyncReplicas
    this.version = version
    if (this.replica === null) return
    const config = this.#config
    this.step({ kind: 'metadata', partition: version.partition, ...(isReconfigured && { config }) })
    if (isReconfigured) this.step({ kind: 'config', config })
    // Its files are gone with it; given back, the partition begins anew.
    if (!version.partition.replicas.includes(this.id)) {
      this.#end()
      this.disk.wipe()
      this.#open()
    }
  }

  /** Appends as a leader would. @returns why not, or null */
  produce(values: readonly number[], batchRecords = 1): string | null {
    const { replica, disk } = this
    if (replica === null) return 'down'
    const refusal = replica.checkAppend(-1)
    if (refusal !== null) return refusal
    const epoch = replica.leaderEpoch
    const waits: Wait[] = []
    values.forEach((value, index) => {
      disk.append([{ epoch, value, isFirst: index % batchRecords === 0 }])
      const isLast = (index + 1) % batchRecords === 0 || index === values.length - 1
      if (isLast) waits.push({ endOffset: toOffset(disk.endOffset), value })
    })
    this.step({ kind: 'appended', leaderEpoch: epoch, endOffset: toOffset(disk.endOffset), waits })
    return null
  }

  onFetch(fetch: FollowerFetch): void {
    this.step({ kind: 'fetch', fetch })
  }

  onFlushReport(report: FlushReport): void {
    this.step({ kind: 'flush-report', report })
  }

  damage(at: number): void {
    const offset = this.disk.batchOffset(at)
    this.disk.damagedFrom = offset
    this.step({ kind: 'damaged', offset: toOffset(offset) })
  }

  deleteRecords(offset: number): void {
    const logStartOffset = toOffset(offset)
    const waits = [{ endOffset: logStartOffset, value: DELETION }]
    const makeDurable = this.disk.advanceStart(offset)
    this.step({ kind: 'log-start-advanced', logStartOffset, waits })
    this.#write(makeDurable, { kind: 'log-start-flushed', logStartOffset })
  }

  checkpoint(): void {
    if (this.replica === null) return
    this.disk.highWatermark = this.replica.highWatermark
    this.disk.owedEndOffset = this.replica.owedEndOffset
  }

  /** What an effect leads to while it is carried out waits for its turn. */
  step(event: ReplicationEvent): void {
    if (this.replica === null) return
    this.#queue.push(event)
    if (this.#isStepping) return
    this.#isStepping = true
    while (this.#queue.length > 0) {
      for (const effect of this.replica.step(this.#world.nowMs, this.#queue.shift()!)) {
        this.#world.observe(this, effect)
        this.#carryOut(effect)
      }
    }
    this.#isStepping = false
    if (this.#unsent !== null) this.#fetch(this.#unsent)
    this.#unsent = null
    this.#world.stepped(this)
  }

  #end(): void {
    this.#process += 1
    this.isTruncating = false
    this.#reopensAfterTruncation = false
    this.isFull = false
    this.replica = null
  }

  /** The replica begins anew with its log, which stays open. */
  #reopen(): void {
    this.#reopensAfterTruncation = this.isTruncating
    if (this.isTruncating) return
    this.isFull = false
    this.step({ kind: 'stop' })
    this.checkpoint()
    this.#open(true)
    this.step({ kind: 'metadata', partition: this.version!.partition })
  }

  #open(resumesEpochs = false): void {
    this.#generation += 1
    this.replica = new PartitionReplica({
      id: this.id,
      brokerEpoch: this.brokerEpoch,
      log: this.disk.recover(),
      config: this.#config,
      firstFetchId: this.#generation * 1_000_000,
      resumesEpochs,
      brokers: {
        brokerEpoch: (id) => this.version?.brokers.get(id)?.epoch ?? null,
        eligibleEpoch: (id) => {
          const known = this.version?.brokers.get(id)
          return known === undefined || known.isFenced || known.isStopping ? null : known.epoch
        },
        isOwnSessionExpired: () => this.#world.isSessionOver(this.id),
      },
    })
  }

  get #config(): ReplicationConfig {
    return { ...this.#world.config, minInsyncReplicas: this.version!.minInsyncReplicas }
  }

  #carryOut(effect: ReplicationEffect): void {
    const { disk } = this
    switch (effect.kind) {
      case 'assign-epoch-start':
        return disk.assignEpoch(effect.leaderEpoch)
      case 'flush': {
        const { generation } = effect
        const endOffset = toOffset(disk.endOffset)
        return this.#write(disk.beginFlush(), { kind: 'flushed', generation, endOffset }, true)
      }
      case 'append-fetched':
        return this.#appendFetched(effect.records.data as readonly Entry[])
      // These logs have no producers.
      case 'adopt-producers':
        return
      case 'truncate':
        return this.#truncate(effect)
      case 'restart-log':
        disk.restart(effect.offset)
        return this.#cut(effect.generation)
      case 'advance-log-start':
        // Else the records in which it lies could not be written.
        if (effect.offset > disk.endOffset) return
        return this.#write(disk.advanceStart(effect.offset), {
          kind: 'log-start-flushed',
          logStartOffset: effect.offset,
        })
      case 'fetch':
        this.#unsent = effect
        return
      case 'report-flush':
        return this.#world.carryFlushReport(effect.fetch, effect.leaderId)
      case 'cancel-fetch':
        this.#unsent = null
        return
      case 'respond-fetch':
        return this.#world.carryReply(this.id, effect.replicaId, effect.fetchId, this.#answer(effect.reply))
      case 'alter-partition':
        return this.#alterPartition(effect)
      case 'refuse-leadership':
        return this.#world.reportIncomplete(this.id, effect.leaderEpoch)
      case 'role':
      case 'fault':
      case 'high-watermark':
      case 'release':
      case 'fail':
    }
  }

  #truncate({ reason, offset, generation }: ReplicationEffect & { readonly kind: 'truncate' }): void {
    const { disk } = this
    if (reason === 'damage') this.checkpoint()
    const hasNoRecord = reason !== 'damage' && offset >= disk.endOffset && disk.isDurable
    disk.truncate(offset)
    if (!hasNoRecord) return this.#cut(generation)
    // Epochs only, of which nothing has to be durable.
    this.step(this.#truncated(generation))
  }

  /** The core counts on what could not be written, so it begins anew with what is there. */
  #appendFetched(entries: readonly Entry[]): void {
    if (!this.isFull) return this.disk.append(entries)
    this.step({ kind: 'stop' })
    const process = this.#process
    this.#world.after(50, () => {
      if (process === this.#process) this.#reopen()
    })
  }

  #cut(generation: number): void {
    this.isTruncating = true
    const makeDurable = this.disk.markTruncating()
    const process = this.#process
    this.#world.write(this.id, () => {
      if (process !== this.#process) return
      makeDurable()
      this.isTruncating = false
      if (this.#reopensAfterTruncation) this.#reopen()
      else this.step(this.#truncated(generation))
    })
  }

  #truncated(generation: number): ReplicationEvent {
    const logStartOffset = toOffset(this.disk.startOffset)
    const logEndOffset = toOffset(this.disk.endOffset)
    return { kind: 'truncated', generation, logStartOffset, logEndOffset }
  }

  /** @param isOfReplica nobody else in this process hears of it */
  #write(makeDurable: () => void, event: ReplicationEvent, isOfReplica = false): void {
    const process = this.#process
    const generation = this.#generation
    this.#world.write(this.id, () => {
      if (process !== this.#process) return
      makeDurable()
      if (!isOfReplica || generation === this.#generation) this.step(event)
    })
  }

  #fetch({ fetch, leaderId }: ReplicationEffect & { readonly kind: 'fetch' }): void {
    const process = this.#process
    this.#world.carryFetch(fetch, leaderId)
    this.#world.after(400, () => {
      if (process === this.#process) this.step({ kind: 'fetch-answer', fetchId: fetch.fetchId, answer: null })
    })
  }

  #answer(reply: FetchReply): FetchResult {
    if (reply.kind !== 'records') return reply
    const { offset, highWatermark, logStartOffset, hasComparedDeleted } = reply
    const { disk } = this
    const baseOffset = disk.batchOffset(offset)
    const enough = baseOffset + this.#world.fetchRecordsMax
    const data: Entry[] = []
    for (let at = baseOffset; at < reply.endOffset; at += 1) {
      // Whole batches, and one at least.
      if (at >= enough && disk.at(at)!.isFirst) break
      data.push(disk.at(at)!)
    }
    const records = data.length === 0 ? null : fetched(baseOffset, data)
    return { kind: 'records', records, highWatermark, logStartOffset, hasComparedDeleted }
  }

  #alterPartition(effect: ReplicationEffect & { readonly kind: 'alter-partition' }): void {
    const process = this.#process
    const { requestId, ...request } = effect
    this.#world.carryAlterPartition(
      { brokerId: this.id, ...request },
      (event) => {
        if (process === this.#process) this.step(event)
      },
      requestId,
    )
  }
}

function fetched(baseOffset: number, data: readonly Entry[]): FetchedRecords {
  const epochs: { epoch: FetchedRecords['epochs'][number]['epoch']; startOffset: typeof NO_OFFSET }[] = []
  data.forEach(({ epoch }, index) => {
    if (epochs.at(-1)?.epoch === epoch) return
    epochs.push({
      epoch: epoch as (typeof epochs)[number]['epoch'],
      startOffset: toOffset(baseOffset + index),
    })
  })
  const endOffset = toOffset(baseOffset + data.length)
  return { data, sizeBytes: data.length * ENTRY_BYTES, baseOffset: toOffset(baseOffset), endOffset, epochs }
}
