/** Warns of changes that make a group's offsets inconsistent with its state stores, or that repeat a queue's finished work. */
import { shellWord, targetOfScheduleTopic } from '@millrace/base'
import { type Admin, BrokerError, partitionName } from '@millrace/client'
import { hasStores, movesBack } from '@millrace/client/group-state'
import type { OffsetChange } from '@millrace/client/offset-plan'
import type { Output } from '../terminal/output.ts'

export async function maybeWarnOfRewind(
  admin: Admin,
  group: string,
  changes: readonly OffsetChange[],
  output: Output,
): Promise<void> {
  const target = targetOfScheduleTopic(group)
  // A scheduler resumes from its checkpoint, so earlier or missing offsets do it no harm.
  if (target !== null) {
    if (changes.some(({ from, to }) => to > (from ?? 0)))
      output.warn(
        `with later offsets, messages that were scheduled for ${target} are lost, and cancelled ones are sent`,
      )
  } else if (movesBack(changes) && (await hasStores(admin, group)))
    output.warn(formatStoreWarning(group, 'with earlier offsets'))
}

/** A share group also remembers which records above its start offset are finished, and a reset forgets that. */
export async function maybeWarnOfRedelivery(
  admin: Admin,
  group: string,
  changes: readonly OffsetChange[],
  output: Output,
): Promise<void> {
  const shared = new Set(
    (await admin.listGroupOffsets(group, { type: 'share' })).map((each) => partitionName(each)),
  )
  const moves = changes.filter((change) => shared.has(partitionName(change)))
  const ends = await admin.listOffsets(moves.map(({ topic, partition }) => ({ topic, partition, at: 'end' })))
  if (moves.some(({ to }, index) => to < ends[index]!.offset))
    output.warn(
      `share group ${group} gets every record from the new offsets on, even those that it has finished`,
    )
}

export async function maybeWarnOfStores(
  admin: Admin,
  groups: readonly string[],
  output: Output,
  condition = 'without its offsets',
): Promise<void> {
  for (const group of groups) {
    if (targetOfScheduleTopic(group) !== null) continue
    const isStateful = await hasStores(admin, group).catch((error: unknown) => {
      // If a broker error prevents the check, just skip the warning. The caller deletes the groups next, which reports this
      // group's error without stopping the deletion of the others.
      if (error instanceof BrokerError) return false
      throw error
    })
    if (isStateful) output.warn(formatStoreWarning(group, condition))
  }
}

function formatStoreWarning(group: string, condition: string): string {
  return `group ${group} has stores, so its run will refuse to start ${condition}. \`millrace group reset ${shellWord(group)}\` removes the offsets together with the stores`
}
