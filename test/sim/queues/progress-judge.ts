/** Judges what one share-partition must remember across failovers: acknowledgements and its start offset. */
import { AcknowledgeType, ErrorCode } from '@millrace/protocol'
import { acknowledgementsByOffset, describe, type LockRules, type Violate } from './lock-judge.ts'
import type { Acknowledgement, Delivery, Description, Reset, SharePartitionHistory } from './share-history.ts'

export interface ProgressRules extends LockRules {
  readonly offsetReset: 'earliest' | 'latest'
  /** The values that an ordinary consumer reads at the end, by offset, at the group's isolation level. */
  readonly log: ReadonlyMap<number, string>
  /** Offsets that compaction may have removed on some replica. Those that the log has are among them. */
  mayBeCompacted(offset: number): boolean
}

const COMPLETING: readonly number[] = [AcknowledgeType.ACCEPT, AcknowledgeType.REJECT]

export class ProgressJudge {
  readonly #history: SharePartitionHistory
  readonly #rules: ProgressRules
  readonly #violate: Violate
  readonly #resets: readonly Reset[]
  readonly #acknowledgements: ReadonlyMap<number, readonly Acknowledgement[]>
  readonly #deliveries: ReadonlyMap<number, readonly Delivery[]>

  constructor(history: SharePartitionHistory, rules: ProgressRules, violate: Violate) {
    this.#history = history
    this.#rules = rules
    this.#violate = violate
    this.#resets = [...history.resets]
    this.#acknowledgements = acknowledgementsByOffset(history)
    this.#deliveries = Map.groupBy(history.deliveries, ({ offset }) => offset)
  }

  judge(): void {
    const { deliveries, descriptions } = this.#history
    for (const delivery of deliveries) this.#judgeValue(delivery)
    this.judgeOrderBefore(Infinity)
    for (const [index, description] of descriptions.entries()) {
      const isNew = description.startOffset !== descriptions[index - 1]?.startOffset
      if (isNew || index === descriptions.length - 1) this.#judgePassed(description)
    }
  }

  /** The checks that need no log, for the responses that arrived before this time. */
  judgeOrderBefore(endMs: number): void {
    const { deliveries, descriptions } = this.#history
    for (const delivery of deliveries) if (delivery.fetch.receivedMs < endMs) this.#judgeRedelivery(delivery)
    for (const [index, description] of descriptions.entries())
      if (description.receivedMs < endMs) this.#judgeRise(descriptions.slice(0, index), description)
  }

  #judgeValue(delivery: Delivery): void {
    const { offset, value } = delivery
    const { log, deletedBefore } = this.#rules
    const stored = log.get(offset) ?? null
    const mayBeGone = offset < deletedBefore || this.#rules.mayBeCompacted(offset)
    if (value === stored || (mayBeGone && (value === null || stored === null))) return
    this.#violate('same-records', `${describe(delivery)} as ${value}, but a consumer reads ${stored}`)
  }

  #judgeRedelivery(delivery: Delivery): void {
    const { offset, fetch } = delivery
    for (const { types, errorCode, sentMs, receivedMs, session } of this.#acknowledgements.get(offset) ??
      []) {
      if (errorCode !== ErrorCode.NONE || receivedMs >= fetch.sentMs) continue
      if (!COMPLETING.includes(types.get(offset)!) || this.#mayBeRewound(offset, sentMs, fetch.receivedMs))
        continue
      const confirmed = `${session.broker} has confirmed its acknowledgement at ${receivedMs.toFixed(1)} ms`
      this.#violate('acknowledged-stays', `${describe(delivery)}, but ${confirmed}`)
    }
    const passed = this.#history.descriptions.findLast(({ receivedMs }) => receivedMs < fetch.sentMs)
    if (passed === undefined || passed.startOffset <= offset) return
    // A leader learns of a reset only some time later, so it may still deliver what the reset has skipped.
    if (this.#resets.some(({ sentMs, startOffset }) => sentMs < passed.receivedMs && startOffset > offset))
      return
    if (!this.#mayBeRewound(offset, passed.sentMs, fetch.receivedMs))
      this.#violate('start-rises', `${describe(delivery)}, but the start offset was ${passed.startOffset}`)
  }

  #judgeRise(earlier: readonly Description[], { startOffset, sentMs, receivedMs }: Description): void {
    const higher = earlier.findLast((each) => each.receivedMs < sentMs && each.startOffset > startOffset)
    if (higher === undefined || this.#mayBeRewound(startOffset, higher.sentMs, receivedMs)) return
    const times = `${higher.receivedMs.toFixed(1)} and ${receivedMs.toFixed(1)} ms`
    this.#violate(
      'start-rises',
      `the start offset is ${higher.startOffset} and then ${startOffset}, at ${times}`,
    )
  }

  /** Whether a reset to this offset or a lower one may have taken effect in this time. */
  #mayBeRewound(offset: number, fromMs: number, toMs: number): boolean {
    return this.#resets.some(
      (each) => each.startOffset <= offset && each.sentMs <= toMs && each.receivedMs >= fromMs,
    )
  }

  /** Every record below the start offset was completed since the last reset, or was never the group's to deliver. */
  #judgePassed({ startOffset, sentMs, receivedMs }: Description): void {
    const { log, deletedBefore } = this.#rules
    const reset = this.#resets.findLast((each) => each.receivedMs < sentMs)
    const sinceMs = reset?.sentMs ?? 0
    const possible = this.#resets.filter((each) => each.sentMs <= receivedMs && each.receivedMs >= sinceMs)
    const firstOffset = Math.max(
      deletedBefore,
      reset?.startOffset ?? this.#initialOffset(),
      ...possible.map((each) => each.startOffset),
    )
    for (const [offset, value] of log) {
      if (offset < firstOffset || offset >= startOffset || this.#rules.mayBeCompacted(offset)) continue
      if (this.#mayBeComplete(offset, sinceMs, receivedMs)) continue
      const last = this.#deliveries.get(offset)?.findLast(({ fetch }) => fetch.sentMs < receivedMs)
      this.#violate(
        'start-skips-nothing',
        `the start offset is ${startOffset} at ${receivedMs.toFixed(1)} ms, but nobody has completed ${value} at ${offset}; ` +
          (last === undefined ? 'it was never delivered' : `last, ${describe(last)}`),
      )
    }
  }

  /** With `latest`, the group began no later than at any offset that a client saw before the first reset. */
  #initialOffset(): number {
    if (this.#rules.offsetReset === 'earliest') return 0
    const { deliveries, descriptions } = this.#history
    const endMs = this.#resets[0]?.sentMs ?? Infinity
    return [
      ...deliveries.flatMap(({ offset, fetch }) => (fetch.receivedMs < endMs ? offset : [])),
      ...descriptions.flatMap((each) =>
        each.receivedMs < endMs && each.startOffset >= 0 ? each.startOffset : [],
      ),
    ].reduce((a, b) => Math.min(a, b), Infinity)
  }

  #mayBeComplete(offset: number, sinceMs: number, untilMs: number): boolean {
    const { deliveryLimit, handlesDeliveryLimit } = this.#rules
    const types = (this.#acknowledgements.get(offset) ?? [])
      .filter(({ sentMs, receivedMs }) => sentMs <= untilMs && receivedMs >= sinceMs)
      // A reset also fails the acknowledgements that were stored just before it.
      .filter(({ errorCode }) => errorCode !== ErrorCode.INVALID_RECORD_STATE || this.#resets.length > 0)
      .map((acknowledgement) => acknowledgement.types.get(offset)!)
    if (types.some((type) => COMPLETING.includes(type))) return true
    if (handlesDeliveryLimit && !types.includes(AcknowledgeType.RELEASE)) return false
    // Each fetch whose response was lost may have been one more delivery.
    const lost = this.#history.fetches.filter(
      (each) => each.sentMs <= untilMs && each.receivedMs === Infinity,
    )
    const counts = (this.#deliveries.get(offset) ?? [])
      .filter(({ fetch }) => fetch.sentMs <= untilMs && fetch.receivedMs >= sinceMs)
      .map(({ deliveryCount }) => deliveryCount)
    return Math.max(0, ...counts) + lost.length >= deliveryLimit
  }
}
