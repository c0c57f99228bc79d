import { withRegistry } from '../connection/registry-connection.ts'
import { addRegistryOptions, type RegistryOptions } from '../options/registry-options.ts'
import { defineCommand } from '../program/command.ts'
import { type ProposalOptions, readProposals } from '../schemas/proposals.ts'
import { orNull } from '../schemas/registry-reads.ts'
import { checkProposals, requireCompatible } from '../schemas/schema-check.ts'
import { addProposalOptions } from '../schemas/schema-options.ts'
import { plainText } from '../terminal/plain-text.ts'

interface Registered {
  readonly subject: string
  readonly version: number
  readonly id: number
  readonly isNew: boolean
}

export default defineCommand<RegistryOptions & ProposalOptions>({
  examples: ['millrace schema register order.avsc --topic orders', 'millrace schema register src/topics.ts'],

  configure(command) {
    addRegistryOptions(addProposalOptions(command))
  },

  async run({ args, options, output }) {
    const proposals = await readProposals(args, options)
    const schemas: Registered[] = []
    try {
      await withRegistry(options, async (api) => {
        requireCompatible(await checkProposals(api, proposals), 'Nothing was registered.')
        for (const { subject, schema, normalize } of proposals) {
          const stored = await api.withReferences(schema, { register: true, normalize })
          const before = await orNull(api.lookUp(subject, stored, { normalize }))
          if (before === null) await api.register(subject, stored, { normalize })
          const { version, id } = before ?? (await api.lookUp(subject, stored, { normalize }))
          schemas.push({ subject, version, id, isNew: before === null })
        }
      })
    } finally {
      if (schemas.length > 0) output.result({ schemas }, () => schemas.map(lineOf).join('\n'))
    }
  },
})

function lineOf({ subject, version, id, isNew }: Registered): string {
  return plainText(`${subject}: ${isNew ? 'registered' : 'unchanged,'} version ${version}, id ${id}`)
}
