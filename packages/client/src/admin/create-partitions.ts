/** Adds partitions, unless that moves the keys of a compacted topic and so leaves outdated values in their old partitions. */
import { anything, listOf, type OptionTable, text } from '@millrace/base'
import type { Cluster } from '../cluster/cluster.ts'
import { MillraceError } from '../errors.ts'
import { listOffsets } from '../cluster/list-offsets.ts'
import type { CallScope } from '../retry/call-scope.ts'
import { describeConfigs } from './config-operations.ts'
import { describeTopics } from './describe-topics.ts'
import { requireFields, requireList, TYPED_TOPIC_FIELDS, WHOLE_NUMBER } from './require-list.ts'
import { type NewPartitions, requestPartitions } from './topic-operations.ts'

const NEW_PARTITIONS_FIELDS = {
  name: text(),
  totalPartitions: WHOLE_NUMBER,
  assignments: listOf(listOf(anything())),
} satisfies OptionTable<NewPartitions>

/** The errors of a lookup for which the broker rejects the new partitions too, with a better message. */
const ALSO_REJECTED: readonly string[] = [
  'UNKNOWN_TOPIC_OR_PARTITION',
  'INVALID_TOPIC_EXCEPTION',
  'TOPIC_AUTHORIZATION_FAILED',
]

export async function createPartitions(
  cluster: Cluster,
  topics: readonly NewPartitions[],
  options: { readonly validateOnly?: boolean | undefined; readonly force?: boolean | undefined },
  scope: CallScope,
): Promise<void> {
  requireList('createPartitions', topics, { name: 'orders', totalPartitions: 6 })
  for (const item of topics)
    requireFields('an item of createPartitions', { ...NEW_PARTITIONS_FIELDS, ...TYPED_TOPIC_FIELDS }, item)
  if (options.force !== true) for (const topic of topics) await requireNoKeysMove(cluster, topic, scope)
  await requestPartitions(cluster, topics, options.validateOnly ?? false, scope)
}

/** @throws MillraceError KEYS_WOULD_MOVE, also if ACLs hide whether they would */
async function requireNoKeysMove(
  cluster: Cluster,
  { name, totalPartitions }: NewPartitions,
  scope: CallScope,
): Promise<void> {
  const [described] = await describeTopics(cluster, [name], scope).catch((error: unknown) => {
    if (error instanceof MillraceError && ALSO_REJECTED.includes(error.code)) return []
    throw error
  })
  if (described === undefined || totalPartitions <= described.partitions.length) return
  const createError = (problem: string, cause?: unknown): MillraceError =>
    new MillraceError(
      'KEYS_WOULD_MOVE',
      `${problem}. No partition was added. To add them anyway, pass force: true`,
      false,
      cause,
    )
  const [own] = await describeConfigs(
    cluster,
    [{ type: 'topic', name }],
    { names: ['cleanup.policy'] },
    scope,
  ).catch((error: unknown) => {
    if (!(error instanceof MillraceError) || error.code !== 'TOPIC_AUTHORIZATION_FAILED') throw error
    throw createError(`can't tell if ${name} is compacted: ${error.message}`, error)
  })
  if (!own!.configs.some(({ value }) => value?.includes('compact'))) return
  const offsetsAt = (at: 'earliest' | 'latest') =>
    listOffsets(
      cluster,
      described.partitions.map(({ partition }) => ({ topic: name, partition, at })),
      scope,
      'read_uncommitted',
    )
  const [starts, ends] = await Promise.all([offsetsAt('earliest'), offsetsAt('latest')])
  if (ends.some(({ offset }, at) => offset > starts[at]!.offset))
    throw createError(
      `${name} is compacted, so more partitions would move some keys and leave an outdated value behind. Copy its records into a new topic with more partitions`,
    )
}
