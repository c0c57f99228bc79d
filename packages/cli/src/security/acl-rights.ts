/** Expands `--producer`, `--consumer` and `--operation` into pairs of resource and operation. Pure. */
import type { AclOperation } from '@millrace/client'
import { aclPresets } from '@millrace/consumer-client'
import { usageError } from '../program/cli-error.ts'
import {
  type AclResource,
  OPERATIONS_BY_RESOURCE,
  parseResources,
  type PermissionOptions,
} from './acl-options.ts'

export interface ResourceOperation extends AclResource {
  readonly operation: AclOperation
}

export interface ExpandedPermissions {
  readonly rights: readonly ResourceOperation[]
  /** Warnings about permissions that cover more or less than the options suggest. */
  readonly warnings: readonly string[]
}

/** @throws CliError if no operation applies to some resource, or some operation applies to no resource */
export function expandPermissions(options: PermissionOptions): ExpandedPermissions {
  const resources = parseResources(options)
  validateOptions(options, resources)
  const asked = options.operation ?? []
  const rights = resources.flatMap((resource) => {
    const type = resource.resourceType
    const operations = [
      ...((options.producer && aclPresets.producer[type]) ?? []),
      ...((options.consumer && aclPresets.consumer[type]) ?? []),
      ...(options.scheduler === true && type === 'topic' ? (['write'] as const) : []),
      ...asked.filter(
        (operation) => operation === 'all' || OPERATIONS_BY_RESOURCE[type]!.includes(operation),
      ),
    ]
    if (operations.length > 0) return operations.map((operation) => ({ ...resource, operation }))
    throw usageError(
      `none of the rights applies to a ${type}`,
      `A ${type} has the operations ${OPERATIONS_BY_RESOURCE[type]!.join(', ')}.`,
    )
  })
  const unused = asked.find((operation) => !rights.some((right) => right.operation === operation))
  if (unused !== undefined) throw usageError(`the operation ${unused} applies to none of the resources`)
  const groups = resources.filter(({ resourceType }) => resourceType === 'group')
  const topics = resources.filter(({ resourceType }) => resourceType === 'topic')
  const retryPresets =
    options.consumer === true && options.retries !== false
      ? groups.map((group) => aclPresets.retries(group, options.retryDelays, options.retries))
      : []
  const own = [
    ...retryPresets,
    ...(options.state === true ? groups.map(aclPresets.state) : []),
    ...(options.worker === true
      ? groups.map((group) => aclPresets.worker(group, options.retries, topics))
      : []),
  ]
  const all = [
    ...rights,
    ...own.flatMap((each) => each.rights),
    ...(options.schedule === true ? topics.flatMap(aclPresets.schedule) : []),
    ...(options.scheduler === true ? topics.flatMap(aclPresets.scheduler) : []),
  ]
  return {
    rights: [...new Map(all.map((right) => [JSON.stringify(right), right])).values()],
    warnings: own.flatMap(({ warnings }) => warnings),
  }
}

function validateOptions(
  {
    producer,
    consumer,
    operation,
    retries,
    retryDelays,
    state,
    worker,
    schedule,
    scheduler,
  }: PermissionOptions,
  resources: readonly AclResource[],
): void {
  const has = (type: string): boolean => resources.some(({ resourceType }) => resourceType === type)
  if (state === true && consumer === undefined) throw usageError('--state goes only with --consumer')
  if (worker === true && consumer === undefined) throw usageError('--worker goes only with --consumer')
  if (schedule === true && producer === undefined) throw usageError('--schedule goes only with --producer')
  if (scheduler === true && !has('topic')) throw usageError('--scheduler needs a topic', 'Add --topic.')
  if ((producer ?? consumer ?? scheduler ?? operation) === undefined)
    throw usageError('the rights are missing', 'Give --producer, --consumer or --operation.')
  if (consumer === true && !(has('topic') && has('group')))
    throw usageError(
      '--consumer needs a topic and a group',
      'Add --topic and --group. A reader without a group needs only --operation read.',
    )
  if (retries === true && consumer === undefined) throw usageError('--retries goes only with --consumer')
  if (retryDelays !== undefined && (consumer === undefined || retries === false))
    throw usageError('--retry-delays goes only with --consumer, and without --no-retries')
  if (retryDelays !== undefined && resources.some(isGroupPattern))
    throw usageError('--retry-delays needs the whole name of each group', 'Name the groups with --group.')
  if (producer === true && !has('topic')) throw usageError('--producer needs a topic', 'Add --topic.')
  if (resources.length === 0)
    throw usageError('the resource is missing', 'Give --topic, --group, --transactional-id or --cluster.')
}

function isGroupPattern({ resourceType, resourceName, patternType }: AclResource): boolean {
  return resourceType === 'group' && (patternType === 'prefixed' || resourceName === '*')
}
