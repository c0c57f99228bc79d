/**
 * Warns of two surprises when ACLs are deleted: a principal keeps access through other ACLs, or a resource becomes open to
 * everyone because its last ACL is gone.
 */
import { changelogTopicOf, scheduleTopicOf } from '@millrace/base'
import { type Acl, aclText, type Admin } from '@millrace/client'
import { deadLetterTopic } from '@millrace/consumer-client'
import { fetchAccessPolicy } from './access-policy.ts'
import { coversResource, isSameResource } from './acl-options.ts'

/** @param all every existing ACL with the same principal and permission type as `deleting` */
export function leftoverAclWarnings(deleting: readonly Acl[], all: readonly Acl[]): string[] {
  const kept = all.filter((acl) => !deleting.includes(acl))
  const warningsForTopics = (topics: readonly string[], remedy: string): string[] =>
    kept
      .filter(({ resourceType, resourceName }) => resourceType === 'topic' && topics.includes(resourceName))
      .map(({ principal, resourceName }) => `${principal} keeps its rights on ${resourceName}; ${remedy}`)
  const notes = deleting
    .filter(({ permission, resourceType }) => permission === 'allow' && resourceType === 'group')
    .filter((group) => !kept.some((acl) => isSameResource(acl, group)))
    .flatMap(({ resourceName }) => {
      const group = resourceName === '*' ? '' : resourceName
      const stores = changelogTopicOf(group, '')
      return [
        ...warningsForTopics(
          [deadLetterTopic(group)],
          'with --consumer, the ACLs of the retry and dead-letter topics are deleted too',
        ),
        ...warningsForTopics(
          [stores, stores.slice(0, -1)],
          "with --consumer --state, the ACLs of the state stores' topics are deleted too",
        ),
      ]
    })
  const ofWorkers = kept
    .filter(({ resourceType, operation }) => resourceType === 'group' && operation === 'alter-configs')
    .filter((acl) => acl.permission === 'allow' && deleting.some((each) => isSameResource(acl, each)))
    .map(
      ({ principal, resourceName }) =>
        `${principal} may still alter the configs of group ${resourceName}; with --consumer --worker, the ACLs of a worker are deleted too`,
    )
  const ofSchedules = deleting
    .filter(({ permission, resourceType }) => permission === 'allow' && resourceType === 'topic')
    .filter(({ operation }) => operation === 'write' || operation === 'all')
    .flatMap(({ resourceName }) =>
      warningsForTopics(
        [scheduleTopicOf(resourceName === '*' ? '' : resourceName)],
        'it can still send messages through it, unless you delete with --schedule or --scheduler',
      ),
    )
  return [...new Set([...notes, ...ofWorkers, ...ofSchedules])]
}

/** With `allow.everyone.if.no.acl.found`, a resource is open to everyone once its last ACL is gone. */
export async function openAccessWarnings(admin: Admin, deleting: readonly Acl[]): Promise<string[]> {
  if (deleting.length === 0 || (await fetchAccessPolicy(admin))?.allowsEveryoneWithoutAcl !== true) return []
  const gone = new Set(deleting.map(aclText))
  const kept = (await admin.describeAcls()).filter((acl) => !gone.has(aclText(acl)))
  const notes = deleting
    .filter((resource) => !kept.some((acl) => coversResource(acl, resource)))
    .map(
      ({ resourceType, resourceName, patternType }) =>
        `without these ACLs, allow.everyone.if.no.acl.found opens the ${resourceType} ${patternType === 'prefixed' ? 'prefix ' : ''}${resourceName} to everyone`,
    )
  return [...new Set(notes)]
}
