import { escapeControls } from '@millrace/base'
import { withAdmin } from '../connection/client-session.ts'
import { addConnectionOptions, type ConnectionOptions } from '../options/options.ts'
import { usageError } from '../program/cli-error.ts'
import { defineCommand } from '../program/command.ts'
import { ask, confirm, isInteractive } from '../terminal/confirm.ts'

interface Options extends ConnectionOptions {
  readonly yes?: true
  readonly cancelSchedules?: true
}

export default defineCommand<Options>({
  examples: ['millrace user delete billing', 'millrace user delete billing audit --yes --cancel-schedules'],

  configure(command) {
    command
      .argument(
        '<name...>',
        'users to delete; their ACLs and quotas stay, and their recurring schedules are paused',
      )
      .option('--cancel-schedules', "also cancel the users' recurring schedules")
      .option('-y, --yes', 'do not ask for confirmation (it is only asked for in a terminal)')
    addConnectionOptions(command)
  },

  async run({ args, options, output, signal }) {
    const names = [...new Set(args)]
    const mayAsk = options.yes !== true && isInteractive()
    if (mayAsk)
      await confirm(escapeControls(`Delete ${names.join(', ')}?`), usageError('nothing was deleted'), signal)
    await withAdmin(options, (admin) => admin.deleteScramUsers(names))
    const { cancelSchedulesOf, formatCancelled, pointToSchedules } =
      await import('../schedules/owned-schedules.ts')
    const context = { options, output, signal }
    const owners = names.map((name) => `User:${name}`)
    const consequence =
      'Those that it has registered on this cluster with its password are paused, until the user exists again or another one registers them'
    const schedules = options.cancelSchedules ? [] : await pointToSchedules(context, owners, consequence)
    const cancels =
      options.cancelSchedules ??
      (mayAsk && schedules.length > 0 && /^y(es)?$/i.test(await ask('Cancel them? [y/N]', signal)))
    const cancellation = cancels ? await cancelSchedulesOf(context, owners) : null
    const cancelledSchedules = cancellation?.results
    output.printResult(
      { deleted: names, ...(cancels ? { cancelledSchedules } : schedules.length > 0 && { schedules }) },
      () =>
        [
          ...names.map((name) => `deleted user ${escapeControls(name)}`),
          ...formatCancelled(cancelledSchedules ?? []),
        ].join('\n'),
    )
    output.info('ACLs and quotas stay, and apply to a new user of the same name: see `millrace acl delete`')
    output.info('single scheduled messages are still sent: see `millrace schedule list --owner USER`')
    cancellation?.rethrow()
  },
})
