import { withRegistry } from '../connection/registry-connection.ts'
import { addRegistryOptions, type RegistryOptions } from '../options/registry-options.ts'
import { defineCommand } from '../program/command.ts'
import { CliError, ExitCode } from '../program/cli-error.ts'
import { type ProposalOptions, readProposedSchemas } from '../schemas/proposals.ts'
import { checkSchemas, requireCompatible, formatCheckResult } from '../schemas/schema-check.ts'
import { addProposalOptions } from '../schemas/schema-options.ts'

interface Options extends RegistryOptions, ProposalOptions {
  readonly allowNew?: true
}

export default defineCommand<Options>({
  examples: [
    'millrace schema check src/topics.ts',
    'millrace schema check order.avsc --topic orders',
    'millrace schema check schemas/*-value.proto',
  ],

  configure(command) {
    command.description(
      'Check that schemas are compatible with the registered ones, and that no values would be misread. It writes nothing. Exit code 1: incompatible or invalid; 2: nothing to check; 3: the registry could not be asked.',
    )
    addProposalOptions(command).option(
      '--allow-new',
      'pass even if the registry has none of the subjects yet',
    )
    addRegistryOptions(command)
  },

  async run({ args, options, output }) {
    const proposals = await readProposedSchemas(args, options, output)
    const schemas = await withRegistry(options, (api) => checkSchemas(api, proposals))
    output.printResult({ schemas }, () => schemas.map(formatCheckResult).join('\n'))
    requireCompatible(schemas, output, null)
    const known = new Set(schemas.flatMap(({ subject, status }) => (status === 'new' ? [] : subject)))
    if (options.allowNew === true || proposals.some(({ subject }) => known.has(subject))) return
    throw new CliError(
      'SCHEMA_NOT_FOUND',
      `there is nothing to compare with: the registry has no subject ${proposals.map(({ subject }) => subject).join(' or ')}`,
      'Check the name and the registry with `millrace schema list`. For a first version, add --allow-new.',
      ExitCode.usage,
    )
  },
})
