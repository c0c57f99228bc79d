import { plural } from '@millrace/base'
import { type Acl, aclText, type Admin } from '@millrace/client'
import { withCluster } from '../connection/client-session.ts'
import { addConnectionOptions, type ConnectionOptions } from '../options/options.ts'
import { defineCommand } from '../program/command.ts'
import {
  type AclChangeOptions,
  collectHostAddresses,
  buildAcls,
  parsePermission,
} from '../security/acl-change.ts'
import { deadLetterWarnings } from '../security/acl-dead-letters.ts'
import { findNewDenials, findResumedState } from '../security/acl-dependents.ts'
import { formatResources, leftoverAclWarnings } from '../security/acl-leftovers.ts'
import {
  type AclChange,
  findNeedlessDenials,
  findSeparations,
  findStoredOverlaps,
  keptAcls,
  listTopicNames,
  requireNoOverlap,
  requireNoScheduleEscalation,
} from '../security/acl-guards.ts'
import {
  addUnmatchableOption,
  commaInNameWarnings,
  type MatchOptions,
  requireEnforcedHosts,
  findOverridingDenials,
  superUserWarnings,
  unknownUserWarnings,
  withoutIgnoredRanges,
} from '../security/acl-mistakes.ts'
import { addResourceOptions, addPermissionOptions, toPrincipal, USER_HELP } from '../security/acl-options.ts'
import { formatAclTable } from '../security/acl-table.ts'
import { runAllSteps } from '../security/stored-revocation.ts'

interface Options extends ConnectionOptions, AclChangeOptions, MatchOptions {
  readonly dryRun?: true
}

export default defineCommand<Options>({
  examples: [
    'millrace acl add shop --producer --topic orders',
    'millrace acl add billing --consumer --topic orders --group billing',
    'millrace acl add billing --consumer --topic orders --group billing --transactional-id-prefix billing-',
    'millrace acl add sums --consumer --state --topic orders --group sums --transactional-id-prefix sums-',
    'millrace acl add audit --operation read,describe-configs --topic-prefix shop. --host 10.0.0.0/24',
    'millrace acl add audit --deny --operation all --topic shop.cards',
  ],

  configure(command) {
    command
      .argument('<user>', USER_HELP)
      .option('--deny', 'forbid the operations, whatever other ACLs allow')
      .option(
        '--host <address>',
        'only from this IP address, or from a range such as 10.0.0.0/8; may be repeated (default: any)',
        collectHostAddresses,
      )
      .option('--dry-run', 'only show the ACLs that would be added')
    addUnmatchableOption(command)
    addPermissionOptions(command)
    addResourceOptions(command)
    addConnectionOptions(command)
  },

  async run({ args: [user = ''], options, output }) {
    const subject = { principal: toPrincipal(user), permission: parsePermission(options) }
    const { acls: named, warnings: aclWarnings } = buildAcls(user, options)
    const executed = options.dryRun === undefined
    const { added, warnings, knownCount } = await withCluster(options, async (cluster, admin) => {
      const { derived, change, notes } = await planAddition(admin, named, options)
      const userWarnings = [
        ...(await unknownUserWarnings(admin, subject.principal)),
        ...(await superUserWarnings(admin, subject)),
        ...(await deadLetterWarnings(admin, cluster, change)),
      ]
      if (executed)
        await runAllSteps([
          () => admin.createAcls(derived, { allowUnmatchable: true }),
          // Create all ACLs, even those that seem to exist already. The broker that listed them may not know yet that one was just
          // deleted.
          () => admin.createAcls(named, { allowUnmatchable: options.allowUnmatchable }),
          () => admin.deleteAcls(change.deleting),
        ])
      const overlaps = findStoredOverlaps([...keptAcls(change), ...change.adding], change.topics)
      return {
        added: change.adding,
        warnings: [
          ...aclWarnings,
          ...commaInNameWarnings(named),
          ...userWarnings,
          ...notes,
          ...overlaps.filter(({ principal }) => principal === subject.principal).map(({ text }) => text),
        ],
        knownCount: named.length + derived.length - change.adding.length,
      }
    })
    if (added.length > 0 || output.format === 'json')
      output.printResult({ added, warnings, executed }, () => formatAclTable(added))
    for (const warning of warnings) output.info(`note: ${warning}`)
    const known = knownCount > 0 ? `; ${knownCount} existed already` : ''
    output.info(
      `${executed ? 'added' : 'nothing was changed: this would add'} ${plural(added.length, 'ACL')}${known}`,
    )
  },
})

/** @returns the change, and those of its new ACLs that follow from the named ones @throws CliError, MillraceError */
async function planAddition(
  admin: Admin,
  named: readonly Acl[],
  options: Options,
): Promise<{ change: AclChange; derived: Acl[]; notes: string[] }> {
  await requireEnforcedHosts(admin, named)
  const [before, topics] = await Promise.all([admin.describeAcls(), listTopicNames(admin)])
  const existing = new Set(before.map(aclText))
  const isNew = (acl: Acl): boolean => !existing.has(aclText(acl))
  const resumes = options.consumer === true && options.state !== true
  const resumed = resumes ? findResumedState(before, named).filter(isNew) : []
  const acls = [...named, ...resumed]
  const implied = await withoutIgnoredRanges(admin, findNewDenials(before, acls).filter(isNew))
  const wanted = { topics, before, adding: [...acls.filter(isNew), ...implied], deleting: [] }
  requireNoOverlap(wanted)
  const separations = findSeparations(wanted)
  const overriding = findOverridingDenials(acls, before)
  const deleting = findNeedlessDenials(wanted, overriding)
  const change = { ...wanted, adding: [...wanted.adding, ...separations.denials], deleting }
  requireNoScheduleEscalation(change)
  const noteOn = (resources: readonly Acl[], format: (names: string) => string): string[] =>
    resources.length === 0 ? [] : [format(formatResources(resources))]
  const notes = [
    ...noteOn(
      resumed,
      (names) => `this also allows ${names} again, because the user's --state was never deleted`,
    ),
    ...noteOn(implied, (names) => `this also denies ${names}, which would be a way around a deny ACL`),
    ...noteOn(
      deleting,
      (names) => `this deletes the deny ACLs on ${names}, because the user now needs those names`,
    ),
    ...separations.notes,
    ...overriding
      .filter((acl) => !deleting.includes(acl))
      .map((acl) => `the ACL to ${aclText(acl)} overrides some of these; \`acl delete --deny\` removes it`),
    ...leftoverAclWarnings(change),
  ]
  return { change, derived: [...implied, ...separations.denials, ...resumed], notes }
}
