/** Drives a transaction coordinator in virtual time, with a log that passes through the real codec. */
import type { Offset } from '@millrace/base'
import {
  decodeTransactionRecord,
  encodeTransactionRecord,
  ErrorCode,
  errorCodesIn,
  errorInfo,
} from '@millrace/protocol'
import type { TransactionRecord } from '@millrace/protocol'
import { expect } from 'vitest'
import { DEFAULT_OWNER, holdingsIn } from '../../src/memory-limit.ts'
import type {
  MarkersToWrite,
  TransactionEffect,
  TransactionEvent,
  TransactionNotice,
} from '../../src/transactions/message.ts'
import { transactionCoordinatorArea } from '../../src/transactions/transaction-config.ts'
import { TransactionCoordinator } from '../../src/transactions/transaction-coordinator.ts'
import {
  createEmptyState,
  type Producer,
  STATUS_NAMES,
  type TransactionState,
} from '../../src/transactions/transaction-state.ts'

export const ID = 'id'
export const TIMEOUT_MS = 60_000
export const NEW: Producer = { producerId: -1, producerEpoch: -1 }

export interface Answer extends Producer {
  /** The name of the first error; null until the request is answered. */
  error: string | null
  response: object
}

const TOPICS = {
  byName: (name: string) =>
    ['a', 'b', '__consumer_offsets', '__transaction_state'].includes(name)
      ? { name, partitions: { length: 1000 } }
      : undefined,
}

const INTERNAL_TOPICS = { has: (name: string) => name.startsWith('__'), offsetsTopic: '__consumer_offsets' }

export class TransactionDriver {
  readonly log: { offset: Offset; record: TransactionRecord }[] = []
  /** Markers that were released and are not yet written. */
  markers: MarkersToWrite[] = []
  readonly notices: TransactionNotice[] = []
  core!: TransactionCoordinator
  monoMs = 0
  wallMs = 1_700_000_000_000
  /** How far the settled time is behind `wallMs`. */
  unsettledMs = 0
  highWatermark = 0
  commitsAtOnce = true
  writesMarkersAtOnce = true
  hasProducerIds = true
  /** False leaves it to the test to send `producer-id`. Request ids count from 0. */
  givesIdsAtOnce = true
  connectionId = 1
  fill = 0
  /** The size of the shard's budget, which the core's state adds to `fill`. */
  budgetBytes = Infinity
  /** The sender of the next requests. */
  principal = DEFAULT_OWNER
  /** The owners that have asked for the eviction of their own ids. */
  readonly displacing = new Set<string>()
  appendFailure: { errorCode: number; isRefused: boolean } | null = null
  readonly counts = { appends: 0, timerEffects: 0, timerEvents: 0 }
  #nextProducerId = 100
  #nextRequestId = 0
  #timerAtMonoMs: number | null = null
  #uncommitted: Extract<TransactionEffect, { committedOffset: Offset }>[] = []
  readonly #open = new Map<number, { api: string; answer: Answer }>()

  /** @param state the state of `ID` in the log at the start, as changes to a fresh one of producer 1 */
  constructor(state?: Partial<TransactionState>) {
    const producer = { producerId: 1, producerEpoch: 0, previousProducerId: -1, lastProducerEpoch: -1 }
    if (state !== undefined)
      this.#store({
        transactionalId: ID,
        value: { ...createEmptyState(producer, TIMEOUT_MS, this.wallMs), ...state },
      })
    this.highWatermark = this.log.length
    this.load()
  }

  get state(): TransactionState | undefined {
    return this.core.store.get(ID)?.state
  }

  /** Such as `Ongoing 100/3`. */
  get summary(): string {
    const { state } = this
    return state === undefined
      ? 'unknown'
      : `${STATUS_NAMES[state.transactionStatus]} ${state.producerId}/${state.producerEpoch}`
  }

  /** A new leader takes over. Its log ends at `endOffset`. */
  failOver(endOffset = this.log.length): void {
    this.step({ kind: 'resign' })
    this.log.length = endOffset
    this.load()
  }

  load(isLast = true): void {
    for (const { answer } of this.#open.values()) answer.error = 'NOT_COORDINATOR'
    this.#open.clear()
    this.#uncommitted = []
    this.markers = []
    this.#timerAtMonoMs = null
    const config = transactionCoordinatorArea.defaults
    this.core = new TransactionCoordinator({
      config,
      topics: TOPICS as never,
      internalTopics: INTERNAL_TOPICS,
      budget: {
        fill: (addedBytes) => this.fill + (this.core.bytes + addedBytes) / this.budgetBytes,
        holdings: (owner) => holdingsIn(this.core.usage, owner),
        onRejected: () => {},
        displaceOwnIds: (owner) => void this.displacing.add(owner),
      },
    })
    this.step({ kind: 'loaded', records: this.log, isLast })
  }

  commit(endOffset = this.log.length): void {
    this.highWatermark = endOffset
    this.#settle()
  }

  writeMarkers(): void {
    for (const { transactionalId } of this.markers.splice(0))
      this.step({ kind: 'markers-written', transactionalId })
  }

  advance(ms: number): void {
    const endMs = this.monoMs + ms
    const moveTo = (monoMs: number): void => {
      this.wallMs += Math.max(0, monoMs - this.monoMs)
      this.monoMs = Math.max(this.monoMs, monoMs)
    }
    while (this.#timerAtMonoMs !== null && this.#timerAtMonoMs <= endMs) {
      moveTo(this.#timerAtMonoMs)
      this.#timerAtMonoMs = null
      this.counts.timerEvents++
      this.step({ kind: 'timer' })
    }
    moveTo(endMs)
  }

  init(
    producer = NEW,
    { version = 5, transactionalId = ID, transactionTimeoutMs = TIMEOUT_MS } = {},
  ): Answer {
    return this.ask('InitProducerId', version, {
      ...identity(producer),
      transactionalId,
      transactionTimeoutMs,
    })
  }

  add(
    producer: Producer,
    topics: Record<string, number[]> = { a: [0] },
    { version = 5, verifyOnly = false, transactionalId = ID } = {},
  ): Answer {
    const named = Object.entries(topics).map(([name, partitions]) => ({ name, partitions }))
    const transactions = [{ ...identity(producer), transactionalId, verifyOnly, topics: named }]
    return this.ask('AddPartitionsToTxn', version, {
      transactions: version >= 4 ? transactions : [],
      v3AndBelowTransactionalId: transactionalId,
      v3AndBelowProducerId: producer.producerId,
      v3AndBelowProducerEpoch: producer.producerEpoch,
      v3AndBelowTopics: version >= 4 ? [] : named,
    })
  }

  end(producer: Producer, committed: boolean, version = 5, transactionalId = ID): Answer {
    return this.ask('EndTxn', version, { ...identity(producer), transactionalId, committed })
  }

  ask(api: string, version: number, body: object): Answer {
    const requestId = this.#nextRequestId++
    const answer: Answer = { error: null, response: {}, ...NEW }
    this.#open.set(requestId, { api, answer })
    const offsetsPartition = { topic: '__consumer_offsets', partitionIds: [7] }
    const request = { api, version, body } as never
    this.step({
      kind: 'request',
      requestId,
      request,
      requester: { connectionId: this.connectionId, principal: this.principal },
      offsetsPartition,
    })
    return answer
  }

  step(event: TransactionEvent): void {
    this.#run(event)
    this.#settle()
  }

  #run(event: TransactionEvent): void {
    for (const effect of this.core.step(
      { monoMs: this.monoMs, wallMs: this.wallMs, settledMs: this.wallMs - this.unsettledMs },
      event,
    )) {
      if (effect.kind === 'append') this.#append(effect.records)
      else if (effect.kind === 'reload') this.load()
      else if (effect.kind === 'timer') {
        this.counts.timerEffects++
        this.#timerAtMonoMs = effect.atMonoMs
      } else if (effect.kind !== 'append-marker') this.#uncommitted.push(effect)
    }
  }

  #append(records: readonly TransactionRecord[]): void {
    if (this.appendFailure !== null)
      return this.#run({ kind: 'append-failed', ...this.appendFailure } as never)
    this.counts.appends++
    for (const record of records) this.#store(record)
    this.#run({ kind: 'appended', endOffset: this.log.length as Offset })
  }

  #store(record: TransactionRecord): void {
    const { key, value } = encodeTransactionRecord(record)
    this.log.push({
      offset: this.log.length as Offset,
      record: decodeTransactionRecord(key, value) as TransactionRecord,
    })
  }

  #settle(): void {
    if (this.commitsAtOnce) this.highWatermark = this.log.length
    const due = this.#uncommitted.filter(({ committedOffset }) => committedOffset <= this.highWatermark)
    this.#uncommitted = this.#uncommitted.filter(
      ({ committedOffset }) => committedOffset > this.highWatermark,
    )
    for (const effect of due) {
      if (effect.kind === 'respond') this.#respond(effect.requestId, effect.response)
      else if (effect.work === 'notify') this.notices.push(effect.notice)
      else if (effect.work === 'write-markers') this.markers.push(effect.markers)
      else if (this.givesIdsAtOnce)
        this.step({
          kind: 'producer-id',
          requestId: effect.requestId,
          producerId: this.hasProducerIds ? this.#nextProducerId++ : null,
        })
    }
    if (this.writesMarkersAtOnce) this.writeMarkers()
  }

  #respond(requestId: number, response: object): void {
    const open = this.#open.get(requestId)
    expect(open, 'a request is answered once').toBeDefined()
    this.#open.delete(requestId)
    const errorCode = errorCodesIn(open!.api as never, response as never).find(
      (code) => code !== ErrorCode.NONE,
    )
    Object.assign(open!.answer, identity({ ...NEW, ...response }), {
      response,
      error: errorInfo(errorCode ?? 0).name,
    })
  }
}

export function identity({ producerId, producerEpoch }: Producer): Producer {
  return { producerId, producerEpoch }
}

/** Such as `100/3` for an answer with an id and an epoch; otherwise the error's name, or `waits`. */
export function told({ error, producerId, producerEpoch }: Answer): string {
  return error === 'NONE' && producerId >= 0 ? `${producerId}/${producerEpoch}` : (error ?? 'waits')
}
