import { plural } from '@millrace/base'
import type { GroupListing } from '@millrace/client'
import { defineCommand } from '../program/command.ts'
import { addConnectionOptions, type ConnectionOptions } from '../options/options.ts'
import { formatTable } from '../terminal/table.ts'

interface Options extends ConnectionOptions {
  readonly all?: true
}

interface ListedGroup extends GroupListing {
  /** The group of the application that has this group for its own use, or null. */
  readonly application: string | null
  readonly kind: string | null
}

export default defineCommand<Options>({
  examples: ['millrace group list', 'millrace group list --all', 'millrace group list --output json'],

  configure(command) {
    command.option(
      '--all',
      "list each of an application's own groups, as in a pipe, instead of counting them",
    )
    addConnectionOptions(command)
  },

  async run({ options, output }) {
    const [{ withAdmin }, { findGroupOwners }] = await Promise.all([
      import('../connection/client-session.ts'),
      import('@millrace/operations/applications'),
    ])
    const listed = await withAdmin(options, (admin) => admin.listGroups({ includeExpired: true }))
    if (listed.length === 0) output.info('no groups yet; `millrace consume TOPIC --group NAME` makes one')
    if (listed.length === 0 && output.format === 'text') return
    const owners = findGroupOwners(listed)
    const groups = listed.map((each): ListedGroup => ({
      ...each,
      ...(owners.get(each.group) ?? { application: null, kind: null }),
    }))
    // Scripts look for names in the text, so only a terminal gets the folded list.
    const isFolded = owners.size > 0 && process.stdout.isTTY && options.all !== true
    output.printResult({ groups }, () => formatGroups(groups, isFolded))
    if (isFolded)
      output.info(
        `\`millrace group list --all\` also lists the ${plural(owners.size, 'group')} of applications`,
      )
  },
})

function formatGroups(groups: readonly ListedGroup[], isFolded: boolean): string {
  const hasTypes = groups.some(({ type }) => type !== 'classic')
  const byApplication = Map.groupBy(groups, ({ application }) => application)
  const ownerTitles = isFolded ? ['OWN GROUPS'] : byApplication.size > 1 ? ['APPLICATION', 'KIND'] : []
  const cellsOf = ({ group, state, protocolType, type }: ListedGroup): string[] => [
    group,
    state,
    protocolType || '-',
    ...(hasTypes ? [type] : []),
  ]
  return formatTable(
    ['GROUP', 'STATE', 'PROTOCOL', ...(hasTypes ? ['TYPE'] : []), ...ownerTitles].map((title) => ({ title })),
    byApplication.get(null)!.flatMap((main) => {
      const own = byApplication.get(main.group) ?? []
      if (!isFolded) return [cellsOf(main), ...own.map((each) => [...cellsOf(each), main.group, each.kind!])]
      const counts = [...Map.groupBy(own, ({ kind }) => kind!)].map(([kind, { length }]) =>
        plural(length, `${kind} group`),
      )
      return [[...cellsOf(main), counts.join(', ')]]
    }),
  )
}
