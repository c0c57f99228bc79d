import { escapeControls } from '@millrace/base'
import { withRegistry } from '../connection/registry-connection.ts'
import { addRegistryOptions, type RegistryOptions } from '../options/registry-options.ts'
import { defineCommand } from '../program/command.ts'
import { usageError } from '../program/cli-error.ts'
import { nullIfNotFound } from '../schemas/registry-reads.ts'
import { parseNonEmptyName, parseVersion, validateVersionArg } from '../schemas/schema-options.ts'
import { confirm, isInteractive } from '../terminal/confirm.ts'

interface Options extends RegistryOptions {
  readonly permanent?: true
  readonly yes?: true
}

export default defineCommand<Options>({
  examples: [
    'millrace schema delete orders-value 3',
    'millrace schema delete orders-value --permanent --yes',
  ],

  configure(command) {
    command
      .argument('<subject>', 'the whole name, such as orders-value', parseNonEmptyName)
      .argument('[version]', 'a number, or latest (default: all versions)', validateVersionArg)
      .option('--permanent', "also remove the schema itself, so that its records can't be decoded any more")
      .option('--yes', 'do not ask for confirmation; outside a terminal only --permanent needs it')
    addRegistryOptions(command)
  },

  async run({ args: [subject = '', given], options, output, signal }) {
    const permanent = options.permanent === true
    if (permanent && options.yes !== true && !isInteractive())
      throw usageError(
        "after --permanent, records with these schemas can't be decoded",
        'Add --yes to accept that.',
      )
    const versions = await withRegistry(options, async (api) => {
      const wanted = given === undefined ? null : parseVersion(given)
      const version = wanted === 'latest' ? (await api.version(subject, wanted)).version : wanted
      if (options.yes !== true && isInteractive()) {
        const what = `${version === null ? 'all versions' : `version ${version}`} of ${escapeControls(subject)}`
        const question = permanent
          ? `Delete ${what} permanently? Its records can't be decoded afterwards.`
          : `Delete ${what}?`
        await confirm(question, usageError('nothing was deleted'), signal)
      }
      const remove = async (flags: { permanent?: boolean }): Promise<number[]> =>
        version === null
          ? await api.deleteSubject(subject, flags)
          : [await api.deleteVersion(subject, version, flags)]
      // A permanent delete requires a soft delete first. The soft delete returns 404 if it was already done.
      if (permanent) await nullIfNotFound(remove({}))
      return await remove({ permanent })
    })
    const what = `${subject} ${versions.length === 1 ? 'version' : 'versions'} ${versions.join(', ')}`
    output.printResult({ subject, versions, permanent }, () =>
      escapeControls(
        permanent ? `deleted ${what} permanently` : `deleted ${what}; existing records stay readable`,
      ),
    )
  },
})
