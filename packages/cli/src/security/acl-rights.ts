/** Turns `--producer`, `--consumer` and `--operation` into single rights. Pure. */
import type { AclOperation } from '@millrace/client'
import { deadLetterTopic, redrivenTopic, retryTopic } from '@millrace/consumer-client'
import { usageError } from '../program/cli-error.ts'
import { type AclResource, OPERATIONS, resourcesOf, type RightOptions } from './acl-options.ts'

export interface Right extends AclResource {
  readonly operation: AclOperation
}

export interface Rights {
  readonly rights: readonly Right[]
  /** Where the rights cover more or less than the options suggest. */
  readonly warnings: readonly string[]
}

/** The same as `kafka-acls --producer` gives. */
const PRODUCER: typeof OPERATIONS = {
  topic: ['write', 'describe', 'create'],
  'transactional-id': ['write', 'describe'],
}
/** A run reads a topic's configuration, so that its retry topics are as durable and take records as large. */
const CONSUMER: typeof OPERATIONS = { topic: ['read', 'describe', 'describe-configs'], group: ['read'] }
/** Reading and writing imply `describe`. */
const COPIES: readonly AclOperation[] = ['read', 'write', 'create']
const TOPIC_CHARACTERS = /^[A-Za-z0-9._-]+$/

/** @throws CliError unless each resource gets a right, and each operation a resource */
export function rightsOf(options: RightOptions): Rights {
  const resources = resourcesOf(options)
  requireComplete(options, resources)
  const asked = options.operation ?? []
  const rights = resources.flatMap((resource) => {
    const type = resource.resourceType
    const operations = [
      ...((options.producer && PRODUCER[type]) ?? []),
      ...((options.consumer && CONSUMER[type]) ?? []),
      ...asked.filter((operation) => operation === 'all' || OPERATIONS[type]!.includes(operation)),
    ]
    if (operations.length > 0) return on(resource, operations)
    throw usageError(
      `none of the rights applies to a ${type}`,
      `A ${type} has the operations ${OPERATIONS[type]!.join(', ')}.`,
    )
  })
  const unused = asked.find((operation) => !rights.some((right) => right.operation === operation))
  if (unused !== undefined) throw usageError(`the operation ${unused} applies to none of the resources`)
  const groups = resources.filter(({ resourceType }) => resourceType === 'group')
  const copies = options.consumer === true && options.retries !== false ? groups.map(copyRights) : []
  const all = [...rights, ...copies.flatMap((copy) => copy.rights)]
  return {
    rights: [...new Map(all.map((right) => [JSON.stringify(right), right])).values()],
    warnings: copies.flatMap(({ warnings }) => warnings),
  }
}

function requireComplete(
  { producer, consumer, operation }: RightOptions,
  resources: readonly AclResource[],
): void {
  const has = (type: string): boolean => resources.some(({ resourceType }) => resourceType === type)
  if (producer === undefined && consumer === undefined && operation === undefined)
    throw usageError('the rights are missing', 'Give --producer, --consumer or --operation.')
  if (consumer === true && !(has('topic') && has('group')))
    throw usageError(
      '--consumer needs a topic and a group',
      'Add --topic and --group. A reader without a group needs only --operation read.',
    )
  if (producer === true && !has('topic')) throw usageError('--producer needs a topic', 'Add --topic.')
  if (resources.length === 0)
    throw usageError('the resource is missing', 'Give --topic, --group, --transactional-id or --cluster.')
}

/** What `consumer.run` and a redrive need on the retry and dead-letter topics of a group, or of several. */
function copyRights({ resourceName: group, patternType }: AclResource): Rights {
  const isAll = group === '*' && patternType === 'literal'
  if (!isAll && !TOPIC_CHARACTERS.test(group))
    return {
      rights: [],
      warnings: [
        `group ${group} gets no retry and dead-letter topics, because its name is not legal in a topic's name`,
      ],
    }
  // A redrive reads the configuration of the dead-letter topic, to make its notes as durable.
  const letters = [...COPIES, 'describe-configs' as const]
  if (isAll || patternType === 'prefixed') {
    const prefix = isAll ? '' : group
    // The prefix `a.` leaves out the group `a`, but `retry.a.` covers that group's retry topics.
    const [, shorter] = /^(.+)\.\d*$/.exec(prefix) ?? []
    return {
      rights: [...on(topics(`retry.${prefix}`), COPIES), ...on(topics(deadLetterTopic(prefix)), letters)],
      warnings: shorter === undefined ? [] : [`this also covers retry topics of the group ${shorter}`],
    }
  }
  // One prefix for each first digit of a delay. The prefix `retry.a.` would also cover the topics of the group `a.b`.
  const delayed = Array.from({ length: 9 }, (_, at) => topics(retryTopic(group, at + 1)))
  const retries = [topic(retryTopic(group, 0)), ...delayed, topic(redrivenTopic(group))]
  return {
    rights: [
      ...retries.flatMap((resource) => on(resource, COPIES)),
      ...on(topic(deadLetterTopic(group)), letters),
    ],
    warnings: [
      `this also covers the retry topics of groups whose name starts with "${group}." and a digit from 1 to 9`,
    ],
  }
}

function topic(resourceName: string): AclResource {
  return { resourceType: 'topic', resourceName, patternType: 'literal' }
}

function topics(prefix: string): AclResource {
  return { ...topic(prefix), patternType: 'prefixed' }
}

function on(resource: AclResource, operations: readonly AclOperation[]): Right[] {
  return operations.map((operation) => ({ ...resource, operation }))
}
