/** Warns of changes that make a group's offsets inconsistent with its state stores. */
import { shellWord } from '@millrace/base'
import { type Admin, BrokerError } from '@millrace/client'
import { hasStores, movesBack } from '@millrace/client/group-state'
import type { OffsetChange } from '@millrace/client/offset-plan'
import type { Output } from '../terminal/output.ts'

export async function maybeWarnOfRewind(
  admin: Admin,
  group: string,
  changes: readonly OffsetChange[],
  output: Output,
): Promise<void> {
  if (movesBack(changes) && (await hasStores(admin, group)))
    output.warn(formatStoreWarning(group, 'with earlier offsets'))
}

export async function maybeWarnOfStores(
  admin: Admin,
  groups: readonly string[],
  output: Output,
  condition = 'without its offsets',
): Promise<void> {
  for (const group of groups) {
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
