/** The steps of `group delete` beyond DeleteGroups, which keeps a group's config and knows nothing of its retry topics. */
import { groupAlterCommand } from '@millrace/base'
import { type Admin, BrokerError, MillraceError, PartialFailureError } from '@millrace/client'
import { findRetryTopics, groupExists } from '@millrace/operations/applications'
import type { ConnectionOptions, ForceOption } from '../options/options.ts'
import { askYesOrNo, isInteractive } from '../terminal/confirm.ts'
import type { Output } from '../terminal/output.ts'

export interface DeletionOptions extends ConnectionOptions, ForceOption {
  readonly yes?: true
  readonly keepConfig?: true
  readonly deleteRetryTopics?: true
}

export interface Deletion {
  readonly admin: Admin
  readonly options: DeletionOptions
  readonly output: Output
  readonly signal: AbortSignal
}

/** The errors of brokers that have no configs of groups. */
const TOO_OLD_CODES: readonly string[] = ['INVALID_REQUEST', 'UNSUPPORTED_VERSION']

/** Finds the group's retry topics, and decides by the flag or a question whether to delete them. */
export async function chooseRetryTopics(
  { admin, options, signal }: Deletion,
  group: string,
): Promise<{ readonly topics: readonly string[]; readonly isChosen: boolean }> {
  const isRequested = options.deleteRetryTopics === true
  const topics = await findRetryTopics(admin, group).catch((error: unknown) => {
    // Deleting a group needs neither the permissions nor the brokers that this lookup needs.
    if (isRequested || !(error instanceof MillraceError)) throw error
    return []
  })
  if (isRequested || topics.length === 0 || options.yes === true || !isInteractive())
    return { topics, isChosen: isRequested }
  const question = `Delete the retry topics of group ${group} too (${topics.join(', ')})?`
  return { topics, isChosen: await askYesOrNo(question, signal) }
}

/** Deletes the groups and their configs. A group that has only a config counts as deleted with it. @returns the errors by group */
export async function deleteGroupsAndConfigs(
  deletion: Deletion,
  groups: readonly string[],
): Promise<Map<string, BrokerError>> {
  const failures = new Map<string, BrokerError>()
  try {
    await deletion.admin.deleteGroups(groups)
  } catch (error) {
    if (error instanceof PartialFailureError)
      for (const [group, cause] of error.failures) failures.set(group, cause)
    else if (error instanceof BrokerError && groups.length === 1) failures.set(groups[0]!, error)
    else throw error
  }
  for (const group of deletion.options.keepConfig === true ? [] : groups) {
    const isGone = (failures.get(group)?.code ?? 'GROUP_ID_NOT_FOUND') === 'GROUP_ID_NOT_FOUND'
    if (isGone && (await removeConfig(deletion, group))) failures.delete(group)
  }
  return failures
}

/** @returns whether the group had a config, and has lost it */
async function removeConfig({ admin, output }: Deletion, group: string): Promise<boolean> {
  const resource = { type: 'group', name: group } as const
  let entries: [string, string][] = []
  try {
    const [described] = await admin.describeConfigs([resource])
    entries = described!.configs
      .filter(({ source }) => source === 'dynamic-group')
      .map(({ name, value }) => [name, value ?? ''])
    if (entries.length === 0) return false
    // A share group fixes its start when a member joins, so restoring the config afterwards may be too late.
    if (await isInUse(admin, group)) {
      output.warn(`group ${group} is in use again, so it keeps its config`)
      return false
    }
    await admin.alterConfigs([{ ...resource, remove: entries.map(([name]) => name) }])
  } catch (error) {
    // The group is deleted all the same, and scripts rely on the exit code.
    if (!(error instanceof MillraceError)) throw error
    if (!TOO_OLD_CODES.includes(error.code))
      output.warn(
        `group ${group} keeps its config${entries.length === 0 ? ', if it has one' : ''}: ${error.message}`,
      )
    return false
  }
  output.info(
    `removed the config of group ${group}. If the group comes back, first run \`${groupAlterCommand(group, entries)}\``,
  )
  // A member that has joined meanwhile has seen the config, and relies on it.
  const isBack = await isInUse(admin, group, ({ message }) =>
    output.warn(`can't tell if group ${group} is in use again, and needs its config: ${message}`),
  )
  if (!isBack) return true
  await admin.alterConfigs([{ ...resource, set: Object.fromEntries(entries) }])
  output.warn(
    `group ${group} is in use again, so it has got its config back. A share group may have skipped records meanwhile: check its start offsets`,
  )
  return false
}

/** @returns false also if the lookup fails, because deleting a group needs no permission to describe it */
async function isInUse(
  admin: Admin,
  group: string,
  onFailure?: (error: MillraceError) => void,
): Promise<boolean> {
  try {
    return await groupExists(admin, group)
  } catch (error) {
    if (!(error instanceof MillraceError)) throw error
    onFailure?.(error)
    return false
  }
}
