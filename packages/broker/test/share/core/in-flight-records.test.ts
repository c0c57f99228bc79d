// @module-tag volume
import assert from 'node:assert/strict'
import { AcknowledgeType, DeliveryState, ErrorCode } from '@millrace/protocol'
import { describe, expect, it } from 'vitest'
import { randomBytes } from '../../../../../test/rig/random-bytes.ts'
import { runs } from '../../../../../test/rig/volume.ts'
import { parseAcknowledgements } from '../../../src/share/core/acknowledgements.ts'
import { Acquisition, type AcquisitionLimits } from '../../../src/share/core/acquisition.ts'
import { InFlightRecords } from '../../../src/share/core/in-flight-records.ts'

const { ACCEPT, RELEASE, REJECT, RENEW } = AcknowledgeType
const BATCH = 4
const LOCK_MS = 30
const LOCKS_MAX = 24

interface ModelRecord {
  isComplete: boolean
  /** The stored state of a record that waits for its dead letter. */
  archiving?: number | undefined
  count: number
  firstDeliverySize: number
  lock: { member: string; untilMs: number; size: { count: number } } | null
}

/** The same rules with one object for each offset. The member `own` handles the delivery limit itself. */
class Model {
  readonly records: ModelRecord[] = []
  start = 0
  discarded = 0
  logStart = 0
  hasDeadLetterTopic = false
  readonly limit: number

  constructor(limit: number) {
    this.limit = limit
  }

  at(offset: number): ModelRecord {
    while (this.records.length <= offset)
      this.records.push({ isComplete: false, count: 0, firstDeliverySize: 0, lock: null })
    return this.records[offset]!
  }

  get policy() {
    return { deliveryCountLimit: this.limit, deadLetterTopic: this.hasDeadLetterTopic ? 'named' : 'none' }
  }

  get locked(): ModelRecord[] {
    return this.records.filter(({ lock }) => lock !== null)
  }

  acquire(
    member: string,
    untilMs: number,
    maxRecords: number,
    isRecordLimit: boolean,
    end: number,
  ): string[] {
    const taken: string[] = []
    const size = { count: 0 }
    const softMax = Math.min(maxRecords, LOCKS_MAX - this.locked.length)
    let hardMax = isRecordLimit ? softMax : Infinity
    let isNarrowed = false
    for (let offset = 0; offset < end; offset++) {
      if (taken.length >= hardMax || (offset % BATCH === 0 && taken.length >= softMax)) break
      const record = this.at(offset)
      if (record.isComplete || record.lock !== null || record.archiving) continue
      const halvings = record.count + 1 - Math.max(2, Math.ceil(this.limit / 2))
      const isLast = halvings > 0 && record.count >= this.limit - 1
      if (taken.length > 0 && (isLast || halvings > 0 !== isNarrowed)) break
      if (taken.length === 0 && halvings > 0) {
        isNarrowed = true
        hardMax = Math.min(hardMax, isLast ? 1 : Math.max(1, record.firstDeliverySize >> halvings))
      }
      record.count = Math.min(record.count + 1, this.limit)
      record.lock = { member, untilMs, size }
      size.count++
      taken.push(`${offset}x${record.count}`)
    }
    return taken
  }

  complete(record: ModelRecord): void {
    Object.assign(record, { isComplete: true, lock: null, count: 0, archiving: undefined })
    while (this.records[this.start]?.isComplete === true) this.start++
  }

  release(record: ModelRecord): void {
    const { member, size } = record.lock!
    record.firstDeliverySize ||= size.count
    record.lock = null
    if (record.count < this.limit || member === 'own') return
    this.fail(record, DeliveryState.ARCHIVING_AT_LIMIT)
  }

  fail(record: ModelRecord, archiving: number): void {
    if (this.hasDeadLetterTopic) return void Object.assign(record, { lock: null, archiving })
    this.discarded++
    this.complete(record)
  }

  /** @returns whether the acknowledgement applied */
  acknowledge(member: string, first: number, types: readonly number[], untilMs: number): boolean {
    const live = types
      .map((type, at) => ({ type, offset: first + at }))
      .filter(({ offset }) => offset >= Math.max(this.start, this.logStart))
    if (live.some(({ offset }) => this.at(offset).lock?.member !== member)) return false
    for (const { type, offset } of live) {
      const record = this.at(offset)
      if (type === REJECT) this.fail(record, DeliveryState.ARCHIVING)
      else if (type === RENEW) record.lock!.untilMs = untilMs
      else if (type === RELEASE) this.release(record)
      else this.complete(record)
    }
    return true
  }

  stored(): string[] {
    return this.records.flatMap(({ isComplete, count, lock, archiving = 0 }, offset) => {
      const storedCount = count - Number(lock !== null)
      if (offset < this.start || (!isComplete && storedCount === 0)) return []
      return `${offset} ${isComplete ? 2 : archiving} ${storedCount}`
    })
  }
}

function offsetsOf<R extends { firstOffset: number; lastOffset: number }>(
  ranges: readonly R[],
  format: (offset: number, range: R) => string,
): string[] {
  return ranges.flatMap((range) =>
    Array.from({ length: range.lastOffset + 1 - range.firstOffset }, (_, at) =>
      format(range.firstOffset + at, range),
    ),
  )
}

function newAcquisition(
  records: InFlightRecords,
  memberId: string,
  expiresAtMs: number,
  limits: Partial<AcquisitionLimits>,
) {
  const defaults = {
    maxRecords: 100,
    isRecordLimit: false,
    batchSize: 100,
    deliveryCountLimit: 5,
    recordLocksMax: LOCKS_MAX,
  }
  return new Acquisition(
    {
      memberId,
      client: { principal: 'User:a', clientId: memberId },
      expiresAtMs,
      handlesDeliveryLimit: memberId === 'own',
      recordCount: 0,
    },
    { ...defaults, lockedCount: records.acquiredCount, ...limits },
  )
}

function emptyRecords(): InFlightRecords {
  return InFlightRecords.fromStored({ startOffset: 0, stateBatches: [], discardedCount: 0 }, Infinity)
}

/** Applies the same random events to both. */
class Comparison {
  readonly records = emptyRecords()
  readonly model: Model
  nowMs = 0
  end = 2 * BATCH
  readonly #bytes: Buffer
  #used = 0

  constructor(seed: number, steps: number) {
    this.#bytes = randomBytes(seed, 16 * steps)
    this.model = new Model(2 + this.below(6))
    this.model.hasDeadLetterTopic = seed % 2 === 0
  }

  below(limit: number): number {
    return this.#bytes[this.#used++]! % limit
  }

  step(): void {
    const { records, model } = this
    const member = ['a', 'b', 'own'][this.below(3)]!
    const roll = this.below(42)
    const [before, version] = [records.toStored(), records.version]
    if (roll < 12) this.#acquire(member)
    else if (roll < 30) this.#acknowledge(member)
    else if (roll < 33) this.end += BATCH * (1 + this.below(3))
    else if (roll < 36) {
      this.nowMs += this.below(LOCK_MS)
      if (this.nowMs >= records.nextExpiryMs) records.expireLocks(this.nowMs, model.policy)
      for (const record of model.locked) if (record.lock!.untilMs <= this.nowMs) model.release(record)
    } else if (roll < 37) {
      records.releaseMember(member, model.policy)
      for (const record of model.locked) if (record.lock!.member === member) model.release(record)
    } else if (roll < 39) this.#delete(roll === 37)
    else this.#archive(roll === 39 && this.below(4) === 0)
    // An acquisition need not be stored, although it lowers the stored count of a record that is at the limit.
    if (roll >= 12 && records.version === version) assert.deepEqual(records.toStored(), before)
  }

  check(): void {
    const { records, model } = this
    const stored = records.toStored()
    const states = offsetsOf(
      stored.stateBatches,
      (offset, one) => `${offset} ${one.deliveryState} ${one.deliveryCount}`,
    )
    assert.deepEqual(
      [stored.startOffset, stored.discardedCount, states],
      [model.start, model.discarded, model.stored()],
    )
    assert.equal(records.acquiredCount, model.locked.length)
    const archivingCount = model.records.filter(({ archiving }) => archiving).length
    assert.ok(records.archivingRangeCount >= Math.sign(archivingCount))
    assert.ok(records.archivingRangeCount <= archivingCount)
    assert.ok(records.acquiredCount < LOCKS_MAX + BATCH)
    const unfinished = model.records
      .slice(0, records.endOffset)
      .filter(({ isComplete }) => !isComplete).length
    assert.ok(records.rangeCount <= 2 * unfinished + (records.endOffset > model.records.length ? 2 : 0))
    assert.deepEqual(InFlightRecords.fromStored(stored, Infinity).toStored(), stored)
  }

  #acquire(member: string): void {
    const { records, model, end } = this
    const [maxRecords, isRecordLimit, untilMs] = [this.below(12), this.below(2) === 0, this.nowMs + LOCK_MS]
    const limits = { maxRecords, isRecordLimit, batchSize: this.below(9), deliveryCountLimit: model.limit }
    const acquisition = newAcquisition(records, member, untilMs, limits)
    for (let base = 0; base < end && acquisition.wantedCount > 0; base += BATCH)
      records.acquire(acquisition, base, base + BATCH)
    const taken = offsetsOf(acquisition.ranges, (offset, { deliveryCount }) => `${offset}x${deliveryCount}`)
    assert.deepEqual(taken, model.acquire(member, untilMs, maxRecords, isRecordLimit, end))
  }

  #acknowledge(memberId: string): void {
    const { records, model } = this
    const held = model.records.flatMap(({ lock }, offset) => (lock?.member === memberId ? offset : []))
    const firstOffset = Math.max(
      0,
      (held[this.below(held.length + 1)] ?? model.start) - Number(this.below(8) === 0),
    )
    const types = Array.from({ length: 1 + this.below(3) }, () => this.below(RENEW + 1))
    const batch = { firstOffset, lastOffset: firstOffset + types.length - 1, acknowledgeTypes: types }
    const parsed = parseAcknowledgements([batch], true)
    assert.ok(Array.isArray(parsed))
    const isValid = records.checkAcknowledgements(memberId, parsed) === null
    if (isValid) records.acknowledge(parsed, model.policy, this.nowMs + LOCK_MS)
    assert.equal(isValid, model.acknowledge(memberId, firstOffset, types, this.nowMs + LOCK_MS))
  }

  #archive(isDiscarded: boolean): void {
    const { records, model } = this
    if (isDiscarded) {
      const waiting = model.records.filter(({ archiving }) => archiving)
      assert.equal(records.discardArchiving(), waiting.length)
      model.discarded += waiting.length
      return waiting.forEach((record) => model.complete(record))
    }
    for (const { firstOffset, endOffset, deliveryCount, isRejected } of records.firstArchiving(
      1 + this.below(4),
    )) {
      records.archive(firstOffset, endOffset)
      for (const record of model.records.slice(firstOffset, endOffset)) {
        assert.deepEqual(
          [record.count, record.archiving === DeliveryState.ARCHIVING],
          [deliveryCount, isRejected],
        )
        model.complete(record)
      }
    }
  }

  #delete(isLogStart: boolean): void {
    const { records, model } = this
    const first = isLogStart ? 0 : model.start + this.below(10)
    const end = Math.min(this.end, Math.max(first, model.start) + this.below(5))
    if (isLogStart) records.onLogStart(end)
    else records.archiveAvailable(first, end)
    if (isLogStart) model.logStart = Math.max(model.logStart, end)
    for (let offset = first; offset < end; offset++)
      if (!model.at(offset).archiving && (isLogStart || model.at(offset).lock === null))
        model.complete(model.at(offset))
  }
}

describe('in-flight records', () => {
  it('behave like a model that has one object for each offset', () => {
    for (let seed = 1; seed <= runs(1000, 15); seed++) {
      const comparison = new Comparison(seed, 300)
      for (let step = 0; step < 300; step++) {
        comparison.step()
        comparison.check()
      }
    }
  })

  it('stay small behind one slow record, however the others end', () => {
    const records = emptyRecords()
    for (let offset = 0; offset < 1000; offset++) {
      records.acquire(newAcquisition(records, 'a', 1, {}), offset, offset + 1)
      const run = { firstOffset: offset, endOffset: offset + 1, type: offset % 2 === 0 ? ACCEPT : REJECT }
      if (offset > 0) records.acknowledge([run], { deliveryCountLimit: 5, deadLetterTopic: 'none' }, 0)
    }
    expect(records.toStored()).toEqual({
      startOffset: 0,
      stateBatches: [{ firstOffset: 1, lastOffset: 999, deliveryState: 2, deliveryCount: 0 }],
      discardedCount: 500,
    })
    expect(
      records.checkAcknowledgements('a', [{ firstOffset: 1, endOffset: 2, type: ACCEPT }]),
    ).toMatchObject({
      errorCode: ErrorCode.INVALID_RECORD_STATE,
    })
  })

  it('exceed the lock limit for a huge batch only up to a bound', () => {
    const records = emptyRecords()
    records.acquire(newAcquisition(records, 'a', 1, {}), 0, 100_000)
    expect(records.acquiredCount).toBe(5000)
  })

  it.each([
    [12, { startOffset: 10, stateBatches: [{ firstOffset: 11, lastOffset: 11 }] }],
    [11, { startOffset: 10, stateBatches: [] }],
    [7, { startOffset: 7, stateBatches: [] }],
  ])(
    'forget what was stored about the offsets from %i on, if the log has lost them',
    (endOffset, expected) => {
      const stateBatches = [{ firstOffset: 11, lastOffset: 15, deliveryState: 2, deliveryCount: 0 }]
      const records = InFlightRecords.fromStored(
        { startOffset: 10, stateBatches, discardedCount: 0 },
        endOffset,
      )
      expect(records.toStored()).toMatchObject(expected)
    },
  )
})
