import { escapeControls, plural } from '@millrace/base'
import { aclText } from '@millrace/client'
import { withCluster } from '../connection/client-session.ts'
import { addConnectionOptions, collectValues, type ConnectionOptions } from '../options/options.ts'
import { defineCommand } from '../program/command.ts'
import { pointToRevokedSchedules } from '../schedules/owned-schedules.ts'
import { type AclChangeOptions, parsePermission } from '../security/acl-change.ts'
import { deadLetterWarnings } from '../security/acl-dead-letters.ts'
import { createAclFilter, planAclDeletion } from '../security/acl-deletion.ts'
import {
  findClosingAcls,
  formatResources,
  leftoverAclWarnings,
  openAccessWarnings,
} from '../security/acl-leftovers.ts'
import { findNewEscalation, findNewOverlaps, listTopicNames } from '../security/acl-guards.ts'
import {
  addResourceOptions,
  addPermissionOptions,
  isSameResource,
  toPrincipal,
  USER_HELP,
} from '../security/acl-options.ts'
import { formatAclTable } from '../security/acl-table.ts'
import { awaitRevocations, runAllSteps } from '../security/stored-revocation.ts'

interface Options extends ConnectionOptions, AclChangeOptions {
  readonly execute?: true
}

export default defineCommand<Options>({
  examples: [
    'millrace acl delete billing',
    'millrace acl delete billing --consumer --topic orders --group billing --execute',
    'millrace acl delete audit --deny --topic shop.cards --execute',
  ],

  configure(command) {
    command
      .argument(
        '<user>',
        `${USER_HELP}; without rights and resources, all ACLs that allow this user something`,
      )
      .option('--deny', 'delete ACLs that deny, instead of those that allow')
      .option('--host <address>', 'only the ACLs for this host; may be repeated', collectValues)
      .option('--execute', 'delete the ACLs; without this option, only show the plan')
    addPermissionOptions(command)
    addResourceOptions(command)
    addConnectionOptions(command)
  },

  async run({ args: [user = ''], options, output, signal }) {
    const subject = { principal: toPrincipal(user), permission: parsePermission(options) }
    const isChosen = createAclFilter(options)
    const executed = options.execute === true
    const { deleted, warnings } = await withCluster(options, async (cluster, admin) => {
      const [before, topics] = await Promise.all([admin.describeAcls(), listTopicNames(admin)])
      const own = before.filter(
        (acl) => acl.principal === subject.principal && acl.permission === subject.permission,
      )
      const state = { topics, before, adding: [] }
      const plan = planAclDeletion(state, own.filter(isChosen), options)
      const change = { ...state, deleting: plan.deleted }
      const escalation = findNewEscalation(change)
      const closing = await findClosingAcls(admin, change, plan.orphaned)
      const opening = plan.deleted.filter((acl) => !closing.some((each) => isSameResource(each, acl)))
      const closingTexts = new Set(closing.map(aclText))
      const deleting = plan.deleted.filter((acl) => !closingTexts.has(aclText(acl)))
      const notes = [
        ...plan.warnings,
        ...leftoverAclWarnings(change),
        ...(await deadLetterWarnings(admin, cluster, change)),
        ...(escalation?.remedies ?? []).map(
          (remedy) => `${escalation!.text}. Apache Kafka would allow that, so run: ${remedy}`,
        ),
        ...findNewOverlaps(change).map(({ text }) => `without these ACLs, ${text}`),
        ...(await openAccessWarnings(admin, opening)),
        ...(closing.length === 0
          ? []
          : [
              `the user may still describe ${formatResources(closing)}, which allow.everyone.if.no.acl.found would otherwise open to everyone`,
            ]),
      ]
      if (executed)
        await runAllSteps([
          () => admin.createAcls(closing, { allowUnmatchable: true }),
          () => (deleting.length > 0 ? admin.deleteAcls(deleting) : awaitRevocations(cluster, admin)),
        ])
      return { deleted: deleting, warnings: notes }
    })
    if (deleted.length > 0 || output.format === 'json')
      output.printResult({ deleted, warnings, executed }, () => formatAclTable(deleted))
    for (const warning of warnings) output.info(`note: ${escapeControls(warning)}`)
    const count = plural(deleted.length, 'ACL')
    if (deleted.length === 0) output.info('no ACL matches; `millrace acl list` shows which there are')
    else output.info(executed ? `deleted ${count}` : `nothing was changed: add --execute to delete ${count}`)
    if (executed) await pointToRevokedSchedules({ options, output, signal }, deleted)
  },
})
