/** The ACLs that the usual workload needs, and no more. Each client's user has the name of its machine. */
import type { Admin } from '@millrace/client'
import { dataTopic, memberNames, PROBE_TOPIC, READER, READERS_GROUP } from '../workload/names.ts'
import type { Scenario } from '../run/scenario.ts'
import type { Operation } from '../workload/operation.ts'

export type AclInput = Parameters<Admin['createAcls']>[0][number]
type Right = Omit<AclInput, 'principal'>

export function neededAcls({ config: { load }, operations }: Scenario): AclInput[] {
  const topics = Array.from({ length: load.dataTopics }, (_, index) => dataTopic(index))
  const finalChecks = [
    ...on('topic', '*', 'read'),
    ...on('group', '*', 'describe'),
    ...on('topic', PROBE_TOPIC, 'create', 'write'),
    ...operations.filter(({ kind }) => kind === 'fill').flatMap(rightsOf),
  ]
  const acls = [
    ...operations.flatMap((operation) => granted(operation.client, rightsOf(operation))),
    ...memberNames(load.groupMembers ?? 0).flatMap((name) => granted(name, toConsume(READERS_GROUP, topics))),
    ...granted(READER, finalChecks),
  ]
  return [...new Map(acls.map((acl) => [JSON.stringify(acl), acl])).values()]
}

function rightsOf(operation: Operation): Right[] {
  switch (operation.kind) {
    case 'create':
      return on('topic', operation.topic, 'create')
    case 'delete':
    case 'delete-records':
      return on('topic', operation.topic, 'delete')
    case 'grow':
      return on('topic', operation.topic, 'alter')
    case 'alter':
    case 'minimum':
      return on('topic', operation.topic, 'alter-configs')
    case 'flush-policy':
      return operation.of === 'topic'
        ? on('topic', operation.name, 'alter-configs')
        : onCluster('alter-configs')
    case 'throttle':
      return [...on('topic', operation.topic, 'alter-configs'), ...onCluster('alter-configs')]
    // A producer creates a topic that is missing.
    case 'produce':
    case 'fill':
      return on('topic', operation.topic, 'write', 'create')
    case 'read':
      return on('topic', operation.topic, 'read')
    case 'reassign':
      return [...on('topic', operation.topic, 'describe'), ...onCluster('alter')]
    case 'add-voter':
    case 'remove-voter':
      return onCluster('alter')
    case 'join':
      return toConsume(operation.group, operation.topics)
    default:
      return []
  }
}

function toConsume(group: string, topics: readonly string[]): Right[] {
  return [...on('group', group, 'read'), ...topics.flatMap((topic) => on('topic', topic, 'read'))]
}

function on(
  resourceType: Right['resourceType'],
  resourceName: string,
  ...operations: Right['operation'][]
): Right[] {
  return operations.map((operation) => ({ operation, resourceType, resourceName }))
}

function onCluster(operation: Right['operation']): Right[] {
  return on('cluster', 'kafka-cluster', operation)
}

function granted(user: string, rights: readonly Right[]): AclInput[] {
  return rights.map((right) => ({ principal: `User:${user}`, ...right }))
}
