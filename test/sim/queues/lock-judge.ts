/**
 * Judges the acquisition locks and delivery counts of one share-partition. Locks live only in the leader's memory, so these
 * invariants compare deliveries of one load, and hold even if disks have lost records.
 */
import { AcknowledgeType, ErrorCode } from '@millrace/protocol'
import { LOCKS_MAX } from './queue-plan.ts'
import type { Acknowledgement, Delivery, Fetch, SharePartitionHistory } from './share-history.ts'

export type Violate = (invariant: string, details: string) => void

export interface LockRules {
  readonly deliveryLimit: number
  readonly handlesDeliveryLimit: boolean
  /** Records below this offset may have been deleted, which ends their locks. */
  readonly deletedBefore: number
}

/** The member certainly had the record's lock from its arrival until `untilMs`, unless the leader dropped all locks. */
interface Hold extends Delivery {
  readonly untilMs: number
  /** The first acknowledgement that gives up the record, if the lock certainly lasted until its response. */
  readonly timely: Acknowledgement | undefined
}

/** A broker's clock may be up to 5 % fast. */
const CLOCK_RATE_MAX = 1.051

export function judgeLocks(history: SharePartitionHistory, rules: LockRules, violate: Violate): void {
  const acknowledgements = acknowledgementsByOffset(history)
  const holds = history.deliveries
    .filter(({ offset }) => offset >= rules.deletedBefore)
    .map((delivery) => holdOf(history, delivery, acknowledgements.get(delivery.offset) ?? []))
  for (const ofOffset of Map.groupBy(holds, ({ offset }) => offset).values())
    for (const [index, later] of ofOffset.entries())
      for (const earlier of ofOffset.slice(0, index))
        if (isOneLoad(history, earlier.fetch, later.fetch)) judgePair(earlier, later, rules, violate)
  for (const delivery of history.deliveries) {
    if (delivery.deliveryCount > rules.deliveryLimit && !rules.handlesDeliveryLimit)
      violate('delivery-limit', `${describe(delivery)}, and the limit is ${rules.deliveryLimit}`)
  }
  judgeLockCount(history, holds, violate)
  judgeRejections(history, holds, violate)
}

export function acknowledgementsByOffset(history: SharePartitionHistory): Map<number, Acknowledgement[]> {
  const byOffset = new Map<number, Acknowledgement[]>()
  for (const acknowledgement of history.acknowledgements)
    for (const offset of acknowledgement.types.keys())
      byOffset.set(offset, [...(byOffset.get(offset) ?? []), acknowledgement])
  return byOffset
}

export function describe({
  offset,
  deliveryCount,
  fetch: { session, sentMs, receivedMs },
}: Delivery): string {
  const time = `${sentMs.toFixed(1)}–${receivedMs.toFixed(1)} ms`
  return `${session.memberId} gets offset ${offset} with count ${deliveryCount} from ${session.broker} at ${time}`
}

function holdOf(history: SharePartitionHistory, delivery: Delivery, all: readonly Acknowledgement[]): Hold {
  const { fetch, offset } = delivery
  const { session } = fetch
  const lockMs = delivery.lockMs / CLOCK_RATE_MAX
  const forgetting = history.forgettings.find(
    (each) => each.session === session && each.sentMs > fetch.sentMs,
  )
  const sessionEndMs = Math.min(session.aliveMs, forgetting?.sentMs ?? Infinity)
  let expiryMs = fetch.sentMs + lockMs
  for (const acknowledgement of all) {
    const { sentMs, receivedMs, types, errorCode } = acknowledgement
    // A fetch applies its own acknowledgements before it acquires.
    const isEarlier =
      receivedMs <= fetch.sentMs || (sentMs === fetch.sentMs && receivedMs === fetch.receivedMs)
    if (acknowledgement.session.memberId !== session.memberId || isEarlier) continue
    const isTimely = sentMs >= fetch.receivedMs && receivedMs < Math.min(expiryMs, sessionEndMs)
    if (types.get(offset) !== AcknowledgeType.RENEW) {
      const untilMs = Math.min(expiryMs, sessionEndMs, sentMs)
      return { ...delivery, untilMs, timely: isTimely ? acknowledgement : undefined }
    }
    if (isTimely && errorCode === ErrorCode.NONE) expiryMs = sentMs + lockMs
  }
  return { ...delivery, untilMs: Math.min(expiryMs, sessionEndMs), timely: undefined }
}

/** Whether one broker has served both fetches, without loading the share-partition in between. */
function isOneLoad({ loads }: SharePartitionHistory, one: Fetch, other: Fetch): boolean {
  const [fromMs, toMs] = [Math.min(one.sentMs, other.sentMs), Math.max(one.receivedMs, other.receivedMs)]
  const { broker } = one.session
  // Nothing can have been acquired before a broker's first load.
  const reloads = loads.filter((load) => load.broker === broker).slice(1)
  return broker === other.session.broker && !reloads.some(({ atMs }) => atMs >= fromMs && atMs <= toMs)
}

function judgePair(earlier: Hold, later: Hold, rules: LockRules, violate: Violate): void {
  const both = `${describe(earlier)}, and ${describe(later)}`
  // If the later response is the earlier acquisition, its lock had ended when the other one arrived.
  const isOrdered = earlier.fetch.receivedMs < later.fetch.sentMs
  if (earlier.untilMs > later.fetch.receivedMs && (isOrdered || later.untilMs > earlier.fetch.receivedMs))
    violate('one-holder', `${both}, but the first lock lasts until ${earlier.untilMs.toFixed(1)} ms`)
  if (rules.handlesDeliveryLimit && later.deliveryCount >= rules.deliveryLimit) return
  if (
    later.deliveryCount === earlier.deliveryCount ||
    (isOrdered && later.deliveryCount < earlier.deliveryCount)
  )
    violate('delivery-limit', `a delivery is not counted: ${both}`)
}

function judgeLockCount(history: SharePartitionHistory, holds: readonly Hold[], violate: Violate): void {
  const records = holds.filter(({ value }) => value !== null)
  for (const fetch of new Set(records.map((hold) => hold.fetch))) {
    const atMs = fetch.receivedMs
    const isHeld = (hold: Hold): boolean =>
      hold.fetch === fetch ||
      (hold.fetch.receivedMs < fetch.sentMs && hold.untilMs > atMs && isOneLoad(history, hold.fetch, fetch))
    const { length } = records.filter(isHeld)
    if (length > LOCKS_MAX + history.batchOffsetsMax)
      violate('lock-limit', `members hold ${length} records at ${atMs.toFixed(1)} ms`)
  }
}

/** A member that has all of its locks is never told otherwise. A later delivery shows that the leader had not dropped them. */
function judgeRejections(history: SharePartitionHistory, holds: readonly Hold[], violate: Violate): void {
  for (const [acknowledgement, held] of Map.groupBy(holds, ({ timely }) => timely)) {
    if (acknowledgement?.errorCode !== ErrorCode.INVALID_RECORD_STATE) continue
    const { types, receivedMs } = acknowledgement
    const next = history.deliveries.find(({ fetch }) => fetch.sentMs > receivedMs)
    if (next === undefined || new Set(held.map(({ offset }) => offset)).size < types.size) continue
    if (held.every(({ fetch }) => isOneLoad(history, fetch, next.fetch)))
      violate('lock-lasts', `${describe(held[0]!)}, and has lost the lock at ${receivedMs.toFixed(1)} ms`)
  }
}
