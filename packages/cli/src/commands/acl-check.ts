import { targetOfSchedulerTopic } from '@millrace/base'
import { type Acl, aclText, type Admin, decodeAcl, encodeAcl, principalMismatch } from '@millrace/client'
import { type AccessDecision, AclIndex, decideAccess, isHostRange } from '@millrace/protocol'
import { InvalidArgumentError } from 'commander'
import { withAdmin } from '../connection/client-session.ts'
import { addConnectionOptions, type ConnectionOptions } from '../options/options.ts'
import { CliError, usageError } from '../program/cli-error.ts'
import { defineCommand } from '../program/command.ts'
import { fetchAccessPolicy } from '../security/access-policy.ts'
import { parseHostAddress } from '../security/acl-change.ts'
import { findIgnoredRanges, formatIgnoredRange } from '../security/acl-mistakes.ts'
import { addResourceOptions, addPermissionOptions, toPrincipal } from '../security/acl-options.ts'
import type { PermissionOptions } from '../security/acl-options.ts'
import { type ResourceOperation, expandPermissions } from '../security/acl-rights.ts'
import { formatTable } from '../terminal/table.ts'

interface Options extends ConnectionOptions, PermissionOptions {
  readonly host?: string
}

interface AccessCheck
  extends Omit<ResourceOperation, 'patternType'>, Pick<AccessDecision, 'isAllowed' | 'reason'> {
  /** The ACL that allowed or denied the access, if any. */
  readonly acl: Acl | null
}

const DEFAULT_POLICY = { superUsers: [], allowsEveryoneWithoutAcl: false }

export default defineCommand<Options>({
  examples: [
    'millrace acl check billing --operation read --topic orders',
    'millrace acl check billing --consumer --topic orders --group billing --host 10.0.0.7',
  ],

  configure(command) {
    command
      .argument('<user>', "a user's name, or a principal such as User:CN=billing")
      .option(
        '--host <address>',
        "the client's IP address (default: one that no ACL names)",
        parseClientAddress,
      )
    addPermissionOptions(command)
    addResourceOptions(command, { hasPrefixes: false })
    addConnectionOptions(command)
  },

  async run({ args: [user = ''], options, output }) {
    if (options.operation?.includes('all') === true)
      throw usageError('no request needs the operation all', 'List the operations to check.')
    const subject = { principal: toPrincipal(user), host: options.host ?? '*' }
    const { rights } = expandPermissions(options)
    const { acls, policy, ignored, targets } = await withAdmin(options, async (admin) => {
      const [stored, known] = await Promise.all([admin.describeAcls(), fetchAccessPolicy(admin)])
      const ranges = await findIgnoredRanges(admin, stored)
      return { acls: stored, policy: known, ignored: ranges, targets: await findTargetWrites(admin, rights) }
    })
    const index = new AclIndex(acls.filter(isSupportedAcl).map(encodeAcl))
    const checks = [...rights, ...targets].map((right): AccessCheck => {
      const question = encodeAcl({ ...subject, ...right, permission: 'allow' })
      const { isAllowed, reason, acl } = decideAccess(index, question, policy ?? DEFAULT_POLICY)
      const { operation, resourceType, resourceName } = right
      return { operation, resourceType, resourceName, isAllowed, reason, acl: acl && decodeAcl(acl) }
    })
    const denied = checks.filter(({ isAllowed }) => !isAllowed).length
    output.printResult({ ...subject, isAllowed: denied === 0, checks, isConfigKnown: policy !== null }, () =>
      formatChecks(checks),
    )
    if (policy === null)
      output.info(
        'note: the broker does not show super.users and allow.everyone.if.no.acl.found, so this assumes that neither is set',
      )
    const { principal, host } = subject
    const mismatch = principalMismatch(principal)
    if (mismatch !== null) output.info(`note: probably no client has this principal: ${mismatch}`)
    if (host === '*' && acls.some((acl) => acl.host !== '*' && [principal, 'User:*'].includes(acl.principal)))
      output.info('note: some ACLs for this user name a host; add --host to include them')
    for (const acl of ignored)
      if ([principal, 'User:*'].includes(acl.principal)) output.info(`note: ${formatIgnoredRange(acl)}`)
    if (denied === 0) return
    const hint = 'Allow it with `millrace acl add`. An ACL that denies must be deleted first.'
    throw new CliError('DENIED', `${principal} is denied ${denied} of ${checks.length} rights`, hint)
  },
})

/** Writing to a scheduler's topic also needs Write on its target, except on Apache Kafka. */
async function findTargetWrites(
  admin: Admin,
  rights: readonly ResourceOperation[],
): Promise<ResourceOperation[]> {
  const writes = rights.filter(
    ({ resourceType, operation }) => resourceType === 'topic' && operation === 'write',
  )
  const names = new Set(writes.map(({ resourceName }) => resourceName))
  const known = names.size
  for (const name of names) names.add(targetOfSchedulerTopic(name) ?? name)
  if (names.size === known) return []
  const features = await admin.describeFeatures()
  if (!features.some(({ name }) => name === 'millrace.version')) return []
  return [...names].slice(known).map((resourceName) => ({ ...writes[0]!, resourceName }))
}

function parseClientAddress(text: string): string {
  if (isHostRange(text))
    throw new InvalidArgumentError("Give one client's address, because ACLs can differ within a range.")
  return parseHostAddress(text)
}

/** False for an operation or resource type that only newer brokers know. Such an ACL does not affect this check. */
function isSupportedAcl({ operation, resourceType }: Acl): boolean {
  return ![operation, resourceType].includes('unknown' as never)
}

function formatChecks(checks: readonly AccessCheck[]): string {
  return formatTable(
    ['RESULT', 'OPERATION', 'TYPE', 'NAME', 'DECIDED BY'].map((title) => ({ title })),
    checks.map((check) => [
      check.isAllowed ? { style: 'green', text: 'allowed' } : { style: 'red', text: 'denied' },
      check.operation,
      check.resourceType,
      check.resourceName,
      formatDecidingRule(check),
    ]),
  )
}

function formatDecidingRule({ reason, acl, isAllowed }: AccessCheck): string {
  if (acl !== null) return aclText(acl)
  if (reason === 'super-user') return 'super.users'
  if (reason === 'no-match') return 'no ACL on this resource allows it'
  return isAllowed ? 'allow.everyone.if.no.acl.found' : 'this resource has no ACLs'
}
