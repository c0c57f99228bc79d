/**
 * Rejects a redrive to the retry topic of a stateful group. Such a group never reads retry topics, because a key's state is tied
 * to its source partition. The dead letters would count as redriven without being handled. Late records have a topic of their own.
 */
import { OPTION_PHRASES, changelogTopicOf } from '@millrace/base'
import { BrokerError, ConfigError, listGroupOffsets, MillraceError } from '@millrace/client'
import { parseCommitMetadata } from '@millrace/protocol'
import type { RedriveOptions } from './dead-letter-types.ts'
import type { DeadLetterOperation } from './dead-letter-operation.ts'
import { lateRecordTopic, retryTopic } from './topic-names.ts'

/** @throws MillraceError `GROUP_HAS_STATE`; ConfigError */
export async function validateRedriveTarget(
  call: DeadLetterOperation,
  { to, edit }: RedriveOptions,
): Promise<void> {
  if (call.topic === lateRecordTopic(call.group)) {
    if (to !== 'source' && edit === undefined) return
    throw new ConfigError(
      "a late record has already passed its pipeline's earlier steps, so it can be neither edited nor sent to its source",
    )
  }
  if (to === 'source' || !(await isStatefulGroup(call))) return
  const remedy =
    edit === undefined
      ? OPTION_PHRASES.redriveToSource
      : 'Send the corrected record to the source with a producer, and discard the dead letter'
  const text = `group ${call.group} keeps state, so it does not read ${retryTopic(call.group, 0)}. ${remedy}`
  throw new MillraceError('GROUP_HAS_STATE', text, false)
}

/**
 * Whether the group's checkpoint topic exists. Lists all topics first, because a lookup by name would make a broker with ACLs log
 * a denial for every stateless group. Also checks the commit metadata, because ACLs can hide topics from the list.
 */
async function isStatefulGroup(call: DeadLetterOperation): Promise<boolean> {
  const { cluster } = call.host
  const scope = cluster.scope({ signal: call.signal })
  const checkpoints = changelogTopicOf(call.group, '_checkpoint')
  const { topics } = await cluster.retrying('list topics', scope, (signal) =>
    cluster.requestAny('Metadata', { topics: null, allowAutoTopicCreation: false }, { signal }),
  )
  if (topics.some(({ name }) => name === checkpoints)) return true
  try {
    const commits = await listGroupOffsets(cluster, call.group, false, scope)
    if (commits.every(({ metadata }) => parseCommitMetadata(metadata).checkpoint === undefined)) return false
    return (await call.describeTopic(checkpoints)) !== null
  } catch (error) {
    // A redrive must work without ACLs on the group or its changelog topics. If only the topic lookup is denied, the commit
    // metadata has already shown that the group has state.
    if (error instanceof BrokerError && error.code === 'GROUP_AUTHORIZATION_FAILED') return false
    // A share group has no commits, and no state.
    if (error instanceof BrokerError && error.code === 'GROUP_ID_NOT_FOUND') return false
    if (error instanceof BrokerError && error.code === 'TOPIC_AUTHORIZATION_FAILED') return true
    throw error
  }
}
