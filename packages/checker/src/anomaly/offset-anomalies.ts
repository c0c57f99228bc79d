/**
 * Checks the offsets that transactions commit, which the workload only ever raises. A lookup must not return an offset
 * of an aborted transaction. It must return at least the offset of each transaction that was known to be committed when
 * the lookup began.
 */
import type { OffsetSlot } from '../history/group-offsets.ts'
import type { History, Operation } from '../history/history.ts'
import { type Commitment, mayBeApplied } from '../order/commitment.ts'
import type { AnomalyList } from './anomaly-list.ts'
import { evidenceOf } from './anomaly.ts'

interface Committed {
  readonly offset: number
  readonly transaction: Operation
  readonly knownAt: number
}

export function findOffsetAnomalies(history: History, commitment: Commitment, anomalies: AnomalyList): void {
  for (const slot of history.offsets.transactional()) {
    findUncommitted(slot, anomalies)
    findLost(slot, commitment, anomalies)
  }
}

function findUncommitted(slot: OffsetSlot<Operation>, anomalies: AnomalyList): void {
  const { group, key, transactions } = slot
  const explained = new Set(slot.plainOffsets)
  for (const { offset, evidence } of slot.lookups) {
    if (offset === null || explained.has(offset)) continue
    explained.add(offset)
    const senders = [...(transactions.get(offset) ?? [])]
    if (senders.some(mayBeApplied)) continue
    const reason = senders.length === 0 ? 'nobody sent it' : 'its transaction was aborted'
    anomalies.add('aborted-offset', {}, () => ({
      key,
      message: `group ${group} has the offset ${offset}, but ${reason}`,
      operations: [...evidenceOf(senders[0] ?? null), evidence],
    }))
  }
}

function findLost(slot: OffsetSlot<Operation>, commitment: Commitment, anomalies: AnomalyList): void {
  const { group, key } = slot
  const commits: Committed[] = [...slot.transactions]
    .flatMap(([offset, senders]) =>
      [...senders].map((transaction) => ({ offset, transaction, knownAt: commitment.knownAt(transaction) })),
    )
    .filter(({ knownAt }) => knownAt < Infinity)
    .toSorted((a, b) => a.knownAt - b.knownAt)
  let next = 0
  let highest: Committed | null = null
  for (const { offset, begunAt, evidence } of slot.lookups.toSorted((a, b) => a.begunAt - b.begunAt)) {
    for (; next < commits.length && commits[next]!.knownAt < begunAt; next += 1)
      if (highest === null || commits[next]!.offset > highest.offset) highest = commits[next]!
    if (highest === null || (offset ?? -1) >= highest.offset) continue
    const lost = highest
    anomalies.add('records-without-offsets', {}, () => ({
      key,
      message: `a committed transaction had set group ${group} to ${lost.offset}, but a lookup found ${offset ?? 'no offset'}`,
      operations: [...evidenceOf(lost.transaction), evidence],
    }))
  }
}
