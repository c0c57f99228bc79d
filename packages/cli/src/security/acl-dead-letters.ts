/**
 * Warns when a change of ACLs may stop a share group's dead letters. Brokers write them with the rights of the user who has named the
 * topic, and don't tell clients who that was.
 */
import { mapConcurrent, shellWord } from '@millrace/base'
import {
  type Acl,
  type Admin,
  type Cluster,
  findConfiguredDeadLetterTopic,
  MillraceError,
} from '@millrace/client'
import { coversHost } from '@millrace/protocol'
import { listConfigurableGroups } from '../groups/group-configs.ts'
import { includes } from './acl-dependents.ts'
import { type AclChange, keptAcls } from './acl-guards.ts'
import { coversResource } from './acl-options.ts'

const EVERYONE = 'User:*'
const LOOKUP_TIMEOUT_MS = 3000
const CONCURRENT_GROUPS_MAX = 16

export async function deadLetterWarnings(
  admin: Admin,
  cluster: Cluster,
  change: AclChange,
): Promise<string[]> {
  const revoking = [
    ...change.deleting.filter(({ permission }) => permission === 'allow'),
    ...change.adding.filter(({ permission }) => permission === 'deny'),
  ].filter((acl) => acl.resourceType === 'topic' && includes(acl, 'write'))
  if (revoking.length === 0) return []
  const after = [...keptAcls(change), ...change.adding]
  return (await findDeadLetterTopics(admin, cluster)).flatMap(({ group, topic }) => {
    const lost = revoking.filter((acl) => takesWrite(acl, topic, change.before, after))
    return [...new Set(lost.map(({ principal }) => principal))].map(
      (principal) =>
        `${principal} loses Write on ${topic}, the dead-letter topic of share group ${group}. If that user enabled the group's dead letters, the broker stops writing them, and their records wait. Then run \`millrace dead-letters enable ${shellWord(group)}\` as a user who has the ACLs`,
    )
  })
}

/** @param revoking a deleted allow ACL, or an added deny ACL */
function takesWrite(revoking: Acl, topic: string, before: readonly Acl[], after: readonly Acl[]): boolean {
  const isForWrites = (acl: Acl): boolean =>
    includes(acl, 'write') &&
    coversResource(acl, { resourceType: 'topic', resourceName: topic, patternType: 'literal' })
  const allows = (acl: Acl): boolean => acl.permission === 'allow' && isForWrites(acl)
  const applies = (acl: Acl): boolean => [revoking.principal, EVERYONE].includes(acl.principal)
  if (!isForWrites(revoking)) return false
  if (revoking.permission === 'deny')
    return revoking.principal === EVERYONE || before.some((acl) => applies(acl) && allows(acl))
  return !after.some((acl) => applies(acl) && allows(acl) && coversHost(acl.host, revoking.host))
}

/** @returns the groups whose config names a topic, as far as the brokers tell this client */
async function findDeadLetterTopics(
  admin: Admin,
  cluster: Cluster,
): Promise<{ group: string; topic: string }[]> {
  const call = { timeoutMs: LOOKUP_TIMEOUT_MS }
  try {
    const groups = (await listConfigurableGroups(admin, cluster, call)).toSorted()
    const found = await mapConcurrent(groups, CONCURRENT_GROUPS_MAX, async (group) => {
      const topic = await findConfiguredDeadLetterTopic(admin, group, call)
      return topic === null ? [] : [{ group, topic }]
    })
    return found.flat()
  } catch (error) {
    // Changing ACLs needs neither the permissions nor the brokers that this lookup needs.
    if (error instanceof MillraceError) return []
    throw error
  }
}
