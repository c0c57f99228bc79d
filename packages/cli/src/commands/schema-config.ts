import { Option } from 'commander'
import { fetchCompatibilityRules } from '@millrace/schemas/tools'
import { withRegistry } from '../connection/registry-connection.ts'
import { addRegistryOptions, type RegistryOptions } from '../options/registry-options.ts'
import { defineCommand } from '../program/command.ts'
import { usageError } from '../program/cli-error.ts'
import { nullIfNotFound, resolveSubject } from '../schemas/registry-reads.ts'
import { parseNonEmptyName, SUBJECT_HELP, keywordParser } from '../schemas/schema-options.ts'
import { formatTable } from '../terminal/table.ts'

interface Options extends RegistryOptions {
  readonly compatibility?: string
  readonly policy?: string
  readonly mode?: string
  readonly force?: true
  readonly reset?: true
}

const LEVELS = ['NONE', ...['BACKWARD', 'FORWARD', 'FULL'].flatMap((level) => [level, `${level}_TRANSITIVE`])]

export default defineCommand<Options>({
  examples: [
    'millrace schema config',
    'millrace schema config orders-value --compatibility full-transitive',
    'millrace schema config --mode readonly',
  ],

  configure(command) {
    command
      .argument('[subject]', `${SUBJECT_HELP} (default: the defaults of all subjects)`, parseNonEmptyName)
      .option(
        '--compatibility <level>',
        'backward (new schemas read old records), forward, full or none; add -transitive to compare with all versions',
        keywordParser(LEVELS),
      )
      .option(
        '--policy <policy>',
        'lenient lets a JSON Schema add and remove optional properties; strict does not',
        keywordParser(['LENIENT', 'STRICT']),
      )
      .option(
        '--mode <mode>',
        'readwrite, readonly or import',
        keywordParser(['READWRITE', 'READONLY', 'IMPORT']),
      )
      .option('--force', 'allow --mode import although schemas exist')
      .addOption(
        new Option('--reset', 'let the subject follow the defaults again').conflicts([
          'compatibility',
          'policy',
          'mode',
        ]),
      )
    addRegistryOptions(command)
  },

  async run({ args: [name], options, output }) {
    const { compatibility, policy, mode, force, reset } = options
    if (reset === true && name === undefined) throw usageError('--reset needs a subject')
    const result = await withRegistry(options, async (api) => {
      const subject = name === undefined ? null : await resolveSubject(api, name)
      if (subject !== null && (await nullIfNotFound(api.versions(subject))) === null)
        output.info(`the subject ${subject} has no schema yet`)
      if (reset === true) {
        await nullIfNotFound(api.setMode(subject, null))
        await nullIfNotFound(api.call('DELETE', `/config/${encodeURIComponent(subject!)}`))
      }
      // Configs can't be changed in READONLY mode, so leave that mode before the change and enter it only afterwards.
      if (mode !== undefined && mode !== 'READONLY') await api.setMode(subject, mode, { force })
      const config = {
        ...(compatibility !== undefined && { compatibilityLevel: compatibility }),
        ...(policy !== undefined && { compatibilityPolicy: policy }),
      }
      if (Object.keys(config).length > 0) await api.setConfig(subject, config)
      if (mode === 'READONLY') await api.setMode(subject, mode)
      const current =
        (await nullIfNotFound(api.mode(subject, { defaultToGlobal: true }))) ?? (await api.mode(null))
      return { subject, ...(await fetchCompatibilityRules(api, subject)), mode: current }
    })
    output.printResult(result, () =>
      formatTable(
        ['SUBJECT', 'COMPATIBILITY', 'POLICY', 'MODE'].map((title) => ({ title })),
        [[result.subject ?? '(default)', result.compatibility, result.policy, result.mode]],
      ),
    )
  },
})
