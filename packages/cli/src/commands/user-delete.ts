import { escapeControls, messageOf } from '@millrace/base'
import { BrokerError, PartialFailureError } from '@millrace/client'
import { withAdmin } from '../connection/client-session.ts'
import { addConnectionOptions, type ConnectionOptions } from '../options/options.ts'
import { usageError } from '../program/cli-error.ts'
import { defineCommand } from '../program/command.ts'
import type { OwnedSchedule, ScheduleContext } from '../schedules/owned-schedules.ts'
import { isStoredRevocation } from '../security/stored-revocation.ts'
import { ask, confirm, isInteractive } from '../terminal/confirm.ts'

interface Options extends ConnectionOptions {
  readonly yes?: true
  readonly cancelSchedules?: true
}

interface Context extends ScheduleContext {
  readonly options: Options
  readonly mayAsk: boolean
}

interface ScheduleOutcome {
  /** For the JSON result. */
  readonly fields: { readonly schedules?: OwnedSchedule[]; readonly cancelledSchedules?: OwnedSchedule[] }
  readonly lines: readonly string[]
  /** Throws the first error of the cancellation, if any. */
  readonly rethrow?: () => void
}

export default defineCommand<Options>({
  examples: ['millrace user delete billing', 'millrace user delete billing audit --yes --cancel-schedules'],

  configure(command) {
    command
      .argument(
        '<name...>',
        'users to delete; their ACLs and quotas stay, and their recurring schedules are paused',
      )
      .option(
        '--cancel-schedules',
        "also cancel the users' recurring schedules, even if a user is already deleted",
      )
      .option('--yes', 'do not ask for confirmation (it is only asked for in a terminal)')
    addConnectionOptions(command)
  },

  async run({ args, options, output, signal }) {
    const names = [...new Set(args)]
    const mayAsk = options.yes !== true && isInteractive()
    if (mayAsk)
      await confirm(escapeControls(`Delete ${names.join(', ')}?`), usageError('nothing was deleted'), signal)
    const context = { options, output, signal, mayAsk }
    await withAdmin(options, async (admin) => {
      try {
        await admin.deleteScramUsers(names)
      } catch (error) {
        // The command fails, but the users that are gone must not keep their schedules unnoticed.
        await handleFailure(context, names, error)
        throw error
      }
    })
    const { fields, lines, rethrow } = await handleSchedules(context, names)
    output.printResult({ deleted: names, ...fields }, () => [...formatDeleted(names), ...lines].join('\n'))
    output.info('ACLs and quotas stay, and apply to a new user of the same name: see `millrace acl delete`')
    output.info('single scheduled messages are still sent: see `millrace schedule list --owner USER`')
    rethrow?.()
  },
})

/** Reports only on standard error, because a command that fails has no result. */
async function handleFailure(context: Context, names: readonly string[], error: unknown): Promise<void> {
  const { options, output } = context
  let failures: ReadonlyMap<string, BrokerError>
  if (error instanceof PartialFailureError) failures = error.failures
  else if (error instanceof BrokerError) failures = new Map(names.map((name) => [name, error]))
  else return
  const deleted = names.filter((name) => !failures.has(name) || isStoredRevocation(failures.get(name)))
  const missing = names.filter((name) => failures.get(name)?.code === 'RESOURCE_NOT_FOUND')
  const gone = options.cancelSchedules ? [...deleted, ...missing] : deleted
  if (gone.length === 0) return
  for (const line of formatDeleted(deleted)) output.info(line)
  try {
    const { lines, rethrow } = await handleSchedules(context, gone)
    for (const line of lines) output.info(line)
    rethrow?.()
  } catch (cause) {
    // Scripts rely on the error of the deletion.
    context.signal.throwIfAborted()
    output.warn(`can't cancel all recurring schedules: ${messageOf(cause)}`)
  }
}

/** Cancels or lists the users' recurring schedules. */
async function handleSchedules(context: Context, names: readonly string[]): Promise<ScheduleOutcome> {
  const { options, signal, mayAsk } = context
  const { cancelSchedulesOf, formatCancelled, pointToSchedules } =
    await import('../schedules/owned-schedules.ts')
  const owners = names.map((name) => `User:${name}`)
  const consequence =
    'Those that it has registered on this cluster with its password are paused, until the user exists again or another one registers them'
  const schedules = options.cancelSchedules ? [] : await pointToSchedules(context, owners, consequence)
  const cancels =
    options.cancelSchedules ??
    (mayAsk && schedules.length > 0 && /^y(es)?$/i.test(await ask('Cancel them? [y/N]', signal)))
  if (!cancels) return { fields: schedules.length > 0 ? { schedules } : {}, lines: [] }
  const { results, rethrow } = await cancelSchedulesOf(context, owners)
  return { fields: { cancelledSchedules: results }, lines: formatCancelled(results), rethrow }
}

function formatDeleted(names: readonly string[]): string[] {
  return names.map((name) => `deleted user ${escapeControls(name)}`)
}
