/**
 * Decides what a change of a group's offsets, or of the partitions that it reads, does to the application. Pure.
 *
 * Earlier or missing offsets lose nothing, and are only warned of: a stateful run stops before it counts anything twice, and its error names the offsets
 * that undo the change.
 */
import { changelogTopicOf, plural, shellWord } from '@millrace/base'
import type { CommittedOffset } from '@millrace/client'
import { movesBack } from '@millrace/client/group-state'
import { parseCommitMetadata } from '@millrace/protocol'
import { retriedTopicOf, retryDelayMs } from '../lag.ts'
import { type Application, storeNamesOf } from './application.ts'
import { type Harm, type OffsetDeletion, type OffsetMove, rejection, warning } from './change.ts'
import { repartitionRemedy } from './topic-rules.ts'

/** @param skipped how many waiting retries the move passes, or for a scheduler, how many unread calls */
export function judgeOffsetMove(
  { group, target, hasState }: Application,
  { moves }: OffsetMove,
  skipped: number,
): Harm[] {
  // A scheduler resumes from its checkpoint, so earlier or missing offsets do it no harm.
  if (target !== null) {
    if (skipped === 0) return []
    const problem = `with later offsets, messages that were scheduled for ${target} are lost, and cancelled ones are sent`
    return [rejection(problem, 'To remove messages, use `millrace schedule cancel`.')]
  }
  const harms = hasState && movesBack(moves) ? [warnOfStores(group, 'with earlier offsets')] : []
  const remedy = 'To move only its inputs, name them with --topic.'
  if (skipped > 0)
    harms.push(
      rejection(`group ${group} would skip ${plural(skipped, 'message')} in its retry topics`, remedy),
    )
  if (movesBack(moves.filter(({ topic }) => isRetryTopic(group, topic))))
    harms.push(warning(`group ${group} runs finished retries again`, remedy))
  return harms
}

export function judgeOffsetDeletion(
  application: Application,
  { topics, withRetryTopics = false }: OffsetDeletion,
): Harm[] {
  const { group, target, hasState, commits } = application
  if (target !== null) return []
  if (hasState)
    return [
      warnOfStores(
        group,
        topics === null ? 'without its offsets' : `if it still reads ${topics.join(' or ')}`,
      ),
    ]
  const read = commits.filter(
    ({ topic, offset }) => offset > 0 && isRetryTopic(group, topic) && (topics?.includes(topic) ?? true),
  )
  const names = [...new Set(read.map(({ topic }) => topic))]
  if (names.length === 0 || withRetryTopics) return []
  return [
    warning(
      `if the application starts again without these offsets of group ${group}, it runs the finished retries in ${plural(names.length, 'topic')} again`,
      `To delete them with any unfinished messages, run \`millrace topic delete ${names.join(' ')} --force\`.`,
    ),
  ]
}

/** For a topic that the application may read, whether an input or a repartition topic. */
export function judgeInputGrowth(application: Application, topic: string): Harm | null {
  const { group, commits, subscribed } = application
  const read = new Set([...subscribed, ...commits.map((commit) => commit.topic)])
  if (read.size > 0 && !read.has(topic)) return null
  const isKeyed = hasKeyedState(application, topic)
  if (isKeyed === false) return null
  if (read.size === 0)
    return rejection(
      `can't tell if group ${group} keeps state for the keys of ${topic}: it has stores, but no offsets`,
      `If its application is retired, \`millrace group reset ${shellWord(group)} --execute\` removes the stores.`,
    )
  const problem = `${isKeyed === null ? 'if ' : ''}group ${group} keeps state for the keys of ${topic}${isKeyed === null ? ',' : ', and'} more partitions would move keys away from their state. The application would stop with STATE_MISMATCH, and partitions can't be removed`
  return rejection(problem, repartitionRemedy(group))
}

/** @returns null if the commits don't tell */
function hasKeyedState({ group, commits, topics }: Application, topic: string): boolean | null {
  const changelogs = topics.flatMap(({ kind, topic: name }) => (kind === 'changelog' ? name : []))
  // An aggregate with `by` has all of its state behind that topic.
  const by = changelogTopicOf(group, '_by')
  if (topics.some((each) => each.topic === by)) return topic === by
  const byTopic = Map.groupBy(commits, (commit) => commit.topic)
  const own = byTopic.get(topic) ?? []
  const ownStores = storeNamesOf(own)
  if (ownStores !== null) return hasKeyedStore(ownStores)
  // Only one input of a stage has the statistics. The stage's other inputs are committed with the same checkpoints.
  const verdicts = [...byTopic.values()].flatMap((others) => {
    const stores = storeNamesOf(others)
    return stores !== null && haveSameCheckpoints(own, others) ? hasKeyedStore(stores) : []
  })
  if (new Set(verdicts).size === 1) return verdicts[0]!
  // A transform, aggregate or join has only one stage.
  return changelogs.includes(changelogTopicOf(group, '_state')) ? null : changelogs.length > 0
}

function haveSameCheckpoints(one: readonly CommittedOffset[], other: readonly CommittedOffset[]): boolean {
  const checkpointOf = ({ metadata }: CommittedOffset): number | undefined =>
    parseCommitMetadata(metadata).checkpoint
  const byPartition = new Map(other.map((commit) => [commit.partition, checkpointOf(commit)]))
  const shared = one.filter(({ partition }) => byPartition.has(partition))
  return (
    shared.length > 0 && shared.every((commit) => checkpointOf(commit) === byPartition.get(commit.partition))
  )
}

/** The two stores of a `map` with `concurrency`, `_NAME-buffer` and `_NAME-redriven`, work with any partition count. */
function hasKeyedStore(names: readonly string[]): boolean {
  return names.some(
    (name) =>
      !name.startsWith('_') || !names.includes(`${name.replace(/-(?:buffer|redriven)$/, '')}-redriven`),
  )
}

export function isRetryTopic(group: string, topic: string): boolean {
  return retryDelayMs(group, topic) !== null || retriedTopicOf(group, topic) !== null
}

function warnOfStores(group: string, condition: string): Harm {
  return warning(
    `group ${group} has stores, so its run will refuse to start ${condition}`,
    `\`millrace group reset ${shellWord(group)}\` removes the offsets together with the stores.`,
  )
}
