/**
 * What recovery does about damage in a log, as a table.
 *
 * Must not know: files, offsets. Invariant: data that is known to have been flushed is never truncated.
 */
import { assert } from '@millrace/base'

export type DamageKind =
  /** The first segment begins after the log start offset. */
  | 'missing-start'
  /** A segment begins after the end of the previous one. Compaction leaves no gaps. */
  | 'gap'
  /** A segment begins before the end of the previous one. */
  | 'overlap'
  /** The log ends inside an unflushed batch, and no intact batch follows. Most crashes leave this. */
  | 'partial-write'
  /** Any other batch with a wrong length, checksum, offset or leader epoch. */
  | 'bad-batch'
  | 'read-error'
  /** The log ends below its recovery point. */
  | 'missing-end'
  | 'interrupted-repair'

export interface DamageFacts {
  readonly kind: DamageKind
  /** The damaged part is known to have been durable, so no crash can have torn it. */
  readonly wasFlushed: boolean
  /** Other replicas can repair the log. */
  readonly hasPeers: boolean
  /** See `RepairPolicy.keepsTornTail`. */
  readonly keepsTornTail: boolean
  /** The leader epoch checkpoint can be trusted, so it can validate the batches that other replicas send. */
  readonly hasEpochChecksum: boolean
  /** `millrace log repair` has begun to rewrite the log, and only that command may finish. */
  readonly isInRepair: boolean
}

/**
 * - `truncate`: the log ends before the damage. Intact batches after it are set aside.
 * - `wait-for-peers`: like `corrupt`, but the log is truncated later if no other replica has the records.
 * - `corrupt`: no file changes, and the log takes no appends until it is repaired.
 */
export type Verdict = 'truncate' | 'wait-for-peers' | 'corrupt'

/** The first row that matches the facts decides. If none does, the verdict is `wait-for-peers`. */
const ROWS: readonly (readonly [Partial<DamageFacts>, Verdict | 'impossible'])[] = [
  [{ hasPeers: false, keepsTornTail: true }, 'impossible'],
  // Without peers, a read error fails the recovery, because nothing could repair the log.
  [{ kind: 'read-error', hasPeers: false }, 'impossible'],
  [{ kind: 'partial-write', wasFlushed: true }, 'impossible'],
  [{ kind: 'missing-end', wasFlushed: false }, 'impossible'],
  [{ kind: 'interrupted-repair', isInRepair: false }, 'impossible'],

  [{ wasFlushed: true }, 'corrupt'],
  [{ kind: 'read-error' }, 'corrupt'],
  [{ kind: 'interrupted-repair' }, 'corrupt'],

  // From here on, a crash may have torn the data. But it may also have been acknowledged, because the recovery point lags.
  [{ kind: 'partial-write' }, 'truncate'],
  [{ keepsTornTail: false }, 'truncate'],
  [{ hasEpochChecksum: false }, 'truncate'],
  [{ isInRepair: true }, 'corrupt'],
]

export function decide(facts: DamageFacts): Verdict {
  const matches = (row: Partial<DamageFacts>): boolean =>
    Object.entries(row).every(([name, value]) => facts[name as keyof DamageFacts] === value)
  const verdict = ROWS.find(([row]) => matches(row))?.[1] ?? 'wait-for-peers'
  assert(verdict !== 'impossible', `recovery can't find this damage: ${JSON.stringify(facts)}`)
  return verdict
}
