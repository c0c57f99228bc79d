/** Warns of records that wait for the broker to write their dead letters (KIP-1191). A failed lookup does not fail the command. */
import { setTimeout } from 'node:timers/promises'
import { mapConcurrent, plural, shellWord } from '@millrace/base'
import {
  type Admin,
  type CallOptions,
  type CommittedOffset,
  MillraceError,
  partitionName,
} from '@millrace/client'
import type { ConnectionOptions } from '../options/options.ts'
import type { Output } from '../terminal/output.ts'

interface WarningContext {
  readonly options: ConnectionOptions
  readonly output: Output
  readonly signal: AbortSignal
}

const TIMEOUT_MS_MAX = 3000
const CONCURRENT_GROUPS_MAX = 8
/** A write that succeeds takes less time than this. */
const SECOND_LOOK_AFTER_MS = 1000

/** @param groups by default, all share groups */
export async function warnOfUnwrittenDeadLetters(
  admin: Admin,
  { options, output, signal }: WarningContext,
  groups?: readonly string[],
): Promise<void> {
  const call = { timeoutMs: Math.min(options.timeout, TIMEOUT_MS_MAX), signal }
  const names =
    groups ??
    (await emptyIfFailed(admin.listGroups(call))).flatMap(({ group, type }) =>
      type === 'share' ? group : [],
    )
  const found = await mapConcurrent(names, CONCURRENT_GROUPS_MAX, (group) => findStalled(admin, group, call))
  for (const [index, group] of names.entries()) {
    const stalled = found[index]!
    if (stalled.length === 0) continue
    const count = stalled.reduce((sum, { share }) => sum + share!.archivingCount!, 0)
    output.warn([
      `group ${group} has ${plural(count, 'record')} whose dead letters the broker has not written yet. They count as waiting, and too many of them stop a partition's deliveries`,
      `If that lasts, the log of the leader of ${partitionName(stalled[0]!)} has the cause. If the dead-letter topic or an ACL is missing, run \`millrace dead-letters enable ${shellWord(group)}\` as a user who may write to that topic`,
    ])
  }
}

/** Every dead letter waits for a moment. So a partition counts only if records wait there twice, at the same start offset. */
async function findStalled(admin: Admin, group: string, call: CallOptions): Promise<CommittedOffset[]> {
  const look = async (): Promise<CommittedOffset[]> => {
    const offsets = admin.listGroupOffsets(group, { ...call, type: 'share', includeNegative: true })
    return (await emptyIfFailed(offsets)).filter(({ share }) => share?.archivingCount !== undefined)
  }
  const before = new Map((await look()).map((each) => [partitionName(each), each.offset]))
  if (before.size === 0) return []
  await setTimeout(SECOND_LOOK_AFTER_MS)
  return (await look()).filter((each) => before.get(partitionName(each)) === each.offset)
}

async function emptyIfFailed<Item>(lookup: Promise<readonly Item[]>): Promise<readonly Item[]> {
  try {
    return await lookup
  } catch (error) {
    // The commands need neither the permissions nor the brokers that this lookup needs.
    if (error instanceof MillraceError) return []
    throw error
  }
}
