import { escapeControls } from '@millrace/base'
import { withAdmin } from '../connection/client-session.ts'
import { addConnectionOptions, type ConnectionOptions } from '../options/options.ts'
import { defineCommand } from '../program/command.ts'
import { findStoredOverlaps, listTopicNames } from '../security/acl-guards.ts'
import { findIgnoredRanges, findStoredMistake, formatIgnoredRange } from '../security/acl-mistakes.ts'
import { addResourceOptions, resourcesOverlap, toPrincipal } from '../security/acl-options.ts'
import { type ResourceOptions, parseResources } from '../security/acl-options.ts'
import { formatAclTable } from '../security/acl-table.ts'

export default defineCommand<ResourceOptions & ConnectionOptions>({
  examples: ['millrace acl list', 'millrace acl list billing', 'millrace acl list --topic orders'],

  configure(command) {
    command.argument('[user]', 'only the ACLs that apply to this user, including those for everyone')
    addResourceOptions(command)
    addConnectionOptions(command)
  },

  async run({ args: [user], options, output }) {
    const principals = user === undefined ? null : [toPrincipal(user), 'User:*']
    const resources = parseResources(options)
    const { all, ignored, overlaps } = await withAdmin(options, async (admin) => {
      const stored = await admin.describeAcls()
      const topics = await listTopicNames(admin)
      return {
        all: stored,
        ignored: await findIgnoredRanges(admin, stored),
        overlaps: findStoredOverlaps(stored, topics),
      }
    })
    const acls = all.filter(
      (acl) =>
        (principals?.includes(acl.principal) ?? true) &&
        (resources.length === 0 || resources.some((resource) => resourcesOverlap(resource, acl))),
    )
    if (acls.length === 0)
      output.info(all.length === 0 ? 'no ACLs yet; `millrace acl add` makes some' : 'no ACL matches')
    if (acls.length > 0 || output.format === 'json') output.printResult({ acls }, () => formatAclTable(acls))
    for (const acl of ignored) if (acls.includes(acl)) output.info(`note: ${formatIgnoredRange(acl)}`)
    for (const { principal, text } of overlaps)
      if (acls.some((acl) => acl.principal === principal)) output.info(`note: ${text}`)
    // Point out ACLs that can never match. Other tools store them without a warning.
    for (const problem of acls.map(findStoredMistake))
      if (problem !== null) output.info(`note: ${escapeControls(problem)}`)
  },
})
