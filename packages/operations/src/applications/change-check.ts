/**
 * The one check of every command that deletes, purges, restores or reconfigures a topic, or changes a group's offsets. It looks up
 * what the changes concern, and asks the rules. It works on Apache Kafka too, and changes nothing.
 *
 * Invariants: the verdict is the same for every caller, and a lookup that fails rejects the change.
 */
import {
  belongsToScheduler,
  escapeControls,
  getOrInsert,
  mapConcurrent,
  scheduleTopicOf,
  sumField,
} from '@millrace/base'
import { MillraceError, type TopicListing } from '@millrace/client'
import { ignoreErrorCodes } from '../ignore-error-codes.ts'
import { OperationError } from '../operation-error.ts'
import { type Application, fetchApplication, isKnownStore, storeNamesOf } from './application.ts'
import { type Backlog, type CheckClients, countBacklog, countRecords } from './backlog.ts'
import {
  type Change,
  type Harm,
  type OffsetDeletion,
  type OffsetMove,
  rejection,
  type TopicChange,
  warning,
} from './change.ts'
import { isRetryTopic, judgeInputGrowth, judgeOffsetDeletion, judgeOffsetMove } from './offset-rules.ts'
import { judgeCompactedGrowth, judgeInternalDeletion, judgeOrdinaryPolicy } from './ordinary-rules.ts'
import { isInternalTopic } from './owners.ts'
import { claimsOf, fitsGroup, isState, type TopicClaim } from './topic-kinds.ts'
import {
  fetchPolicyChange,
  loweredLimits,
  retainsLess,
  type Retention,
  startsCompaction,
  touchesPolicy,
} from './topic-policy.ts'
import {
  judgeDeletion,
  judgeLeftover,
  judgePolicy,
  judgePurge,
  judgeRestore,
  judgeStoreGrowth,
  type Situation,
} from './topic-rules.ts'

const LOOKUPS_AT_ONCE = 8
const PROBLEMS_SHOWN_MAX = 5
/** A purge loses the same records as a topic that retains nothing. */
const PURGED: Retention = { retentionMs: 0, retentionBytes: Infinity }

/**
 * Judges the changes of one command together, because an empty scheduler's topics may be deleted only all at once.
 * @param isForced turns the rejections into warnings
 * @returns the warnings
 * @throws OperationError BREAKS_APPLICATION; MillraceError if the topics can't be listed
 */
export async function checkChanges(
  clients: CheckClients,
  changes: readonly Change[],
  isForced = false,
): Promise<string[]> {
  const relevant = changes.filter((change) => change.action !== 'configure' || touchesPolicy(change))
  if (relevant.length === 0) return []
  const check = new ChangeCheck(clients, relevant, await clients.admin.listTopics())
  const harms = (await mapConcurrent(relevant, LOOKUPS_AT_ONCE, (change) => check.judge(change))).flat()
  const rejected = harms.filter(({ isRejected }) => isRejected)
  if (rejected.length === 0 || isForced)
    return [
      ...new Set(harms.map(({ problem, remedy }) => (remedy === null ? problem : `${problem}. ${remedy}`))),
    ]
  const shown = rejected.slice(0, PROBLEMS_SHOWN_MAX)
  const problems = new Set(shown.map(({ problem }) => problem))
  if (rejected.length > shown.length) problems.add(`and ${rejected.length - shown.length} more`)
  const remedies = new Set(shown.map(({ remedy }) => remedy))
  throw new OperationError(
    'BREAKS_APPLICATION',
    [...problems].map(escapeControls).join('\n'),
    [...remedies, 'Nothing was changed. To do it anyway, run the command with --force.'].join('\n'),
  )
}

class ChangeCheck {
  readonly #clients: CheckClients
  readonly #listed: readonly TopicListing[]
  readonly #existing: ReadonlyMap<string, number>
  readonly #deleted: ReadonlySet<string>
  readonly #applications = new Map<string, Promise<Application>>()

  constructor(clients: CheckClients, changes: readonly Change[], listed: readonly TopicListing[]) {
    this.#clients = clients
    this.#listed = listed
    this.#existing = new Map(listed.map(({ name, partitions }) => [name, partitions]))
    this.#deleted = new Set(changes.flatMap((change) => (change.action === 'delete' ? change.topic : [])))
  }

  judge(change: Change): Promise<Harm[]> {
    return 'group' in change
      ? attempt(`group ${change.group}`, () => this.#judgeOffsets(change))
      : attempt(`topic ${change.topic}`, () => this.#judgeTopic(change))
  }

  async #judgeTopic(change: TopicChange): Promise<Harm[]> {
    const { topic, action } = change
    const claims = claimsOf(topic)
    if (action !== 'restore' && !this.#existing.has(topic)) {
      const isNamedLoss = action === 'configure' ? change.acceptsLoss === true : action !== 'add-partitions'
      // The lookup throws if ACLs hide the topic. If it is missing, the command fails by itself.
      if ((isNamedLoss && claims.length === 0) || !(await this.#exists(topic))) return []
    }
    if (action === 'add-partitions' && change.count <= this.#existing.get(topic)!) return []
    const harms: (Harm | null)[] = []
    for (const claim of claims) {
      const application = await this.#applicationOf(claim.group)
      if (!this.#owns(application, claim)) continue
      const [existing, deleted] = [this.#existing, this.#deleted]
      const queue = await this.#queueOf(application)
      harms.push(await this.#judgeOwnTopic(change, { application, claim, existing, deleted, queue }))
    }
    if (harms.length === 0) harms.push(await this.#judgeOrdinaryTopic(change))
    if (action === 'add-partitions') harms.push(...(await this.#judgeReaders(topic)))
    if (action === 'delete') harms.push(this.#warnOfLeftSchedule(topic))
    return harms.filter((harm) => harm !== null)
  }

  async #exists(topic: string): Promise<boolean> {
    const described = this.#clients.admin.describeTopics([topic])
    return (await ignoreErrorCodes(['UNKNOWN_TOPIC_OR_PARTITION'], described)) !== null
  }

  async #judgeOrdinaryTopic(change: TopicChange): Promise<Harm | null> {
    const { admin } = this.#clients
    const { topic } = change
    const isInternal = this.#listed.some((each) => each.name === topic && isInternalTopic(each))
    switch (change.action) {
      case 'delete':
      case 'purge':
        return isInternal
          ? judgeInternalDeletion(topic, await countRecords(admin, topic))
          : await this.#judgeLeftover(topic)
      case 'configure': {
        if (change.acceptsLoss === true && !isInternal) return null
        const policies = await fetchPolicyChange(admin, change)
        if (!startsCompaction(policies) && !retainsLess(policies)) return null
        return judgeOrdinaryPolicy(topic, policies, await countRecords(admin, topic, loweredLimits(policies)))
      }
      case 'add-partitions': {
        const { before } = await fetchPolicyChange(admin, { topic, set: {}, remove: [] })
        return before.compacts ? judgeCompactedGrowth(topic, await countRecords(admin, topic)) : null
      }
      case 'restore':
        // The broker backs up what it overwrites.
        return null
    }
  }

  /** State needs no such rule, because its checkpoint topic shows its owner. */
  async #judgeLeftover(topic: string): Promise<Harm | null> {
    for (const claim of claimsOf(topic)) {
      if (!isState(claim) && (await this.#applicationOf(claim.group)).type === null)
        return judgeLeftover(claim, await countRecords(this.#clients.admin, topic))
    }
    return null
  }

  async #judgeOwnTopic(change: TopicChange, situation: Situation): Promise<Harm | null> {
    const { application, claim, existing } = situation
    const count = (retention: Retention | null): Promise<Backlog> =>
      countBacklog(this.#clients, application, claim, { retention, existing })
    switch (change.action) {
      case 'delete':
        return judgeDeletion(situation, await count(null))
      case 'purge':
        return judgePurge(situation, await count(PURGED))
      case 'configure': {
        const policies = await fetchPolicyChange(this.#clients.admin, change)
        const backlog = retainsLess(policies) ? await count(loweredLimits(policies)) : null
        return judgePolicy(situation, policies, backlog)
      }
      case 'restore':
        return judgeRestore(situation, change)
      case 'add-partitions':
        return isState(claim) && claim.kind !== 'repartition'
          ? judgeStoreGrowth(situation, change.count)
          : null
    }
  }

  /** A topic that is restored may not exist, and then has no configs that tell it from a namesake. */
  #owns(application: Application, claim: TopicClaim): boolean {
    const { group, topics, commits } = application
    if (this.#existing.has(claim.topic)) return topics.some(({ topic }) => topic === claim.topic)
    const mayBeStore = storeNamesOf(commits) === null || isKnownStore(group, claim.topic, commits)
    return claim.kind === 'checkpoint' || (fitsGroup(claim, application) && mayBeStore)
  }

  async #queueOf({ target }: Application): Promise<Application | null> {
    const claims = target === null ? [] : claimsOf(target).filter(({ kind }) => kind === 'job-retries')
    const groups = await Promise.all(claims.map(({ group }) => this.#applicationOf(group)))
    return groups.find(({ type }) => type === 'share') ?? groups[0] ?? null
  }

  /** Any group with a checkpoint topic may read the topic. A scheduler uses a fixed number of partitions. */
  async #judgeReaders(topic: string): Promise<Harm[]> {
    const stateful = this.#listed
      .flatMap(({ name }) => (belongsToScheduler(name) ? [] : claimsOf(name)))
      .flatMap(({ kind, group }) => (kind === 'checkpoint' ? group : []))
    const harms = await mapConcurrent([...new Set(stateful)], LOOKUPS_AT_ONCE, (group) =>
      attempt(`group ${group}`, async () => {
        const harm = judgeInputGrowth(await this.#applicationOf(group), topic)
        return harm === null ? [] : [harm]
      }),
    )
    return harms.flat()
  }

  #warnOfLeftSchedule(target: string): Harm | null {
    const group = scheduleTopicOf(target)
    if (!this.#existing.has(group)) return null
    const left = [...this.#existing.keys()].filter(
      (topic) => !this.#deleted.has(topic) && claimsOf(topic).some((claim) => claim.group === group),
    )
    if (left.length === 0) return null
    return warning(
      `the scheduled messages for ${target} stay, and are sent if a topic with that name is created again`,
      `To remove them, run \`millrace topic delete ${left.join(' ')} --force\`.`,
    )
  }

  async #judgeOffsets(change: OffsetMove | OffsetDeletion): Promise<Harm[]> {
    const application = await this.#applicationOf(change.group)
    if (change.action === 'delete-offsets') return judgeOffsetDeletion(application, change)
    return judgeOffsetMove(application, change, await this.#countSkipped(application, change))
  }

  /** Counts the retries, or a scheduler's unread calls, that the move passes. */
  async #countSkipped({ group, target }: Application, { moves, acceptsLoss }: OffsetMove): Promise<number> {
    const guarded = moves.filter(
      ({ topic }) => target !== null || (acceptsLoss !== true && isRetryTopic(group, topic)),
    )
    if (guarded.length === 0) return 0
    const starts = await this.#clients.admin.listOffsets(
      guarded.map(({ topic, partition }) => ({ topic, partition, at: 'earliest' })),
    )
    const passed = guarded.map(({ from, to }, at) => ({
      count: Math.max(0, to - Math.max(from ?? 0, starts[at]!.offset)),
    }))
    const count = sumField(passed, 'count')
    if (count === 0 || target === null) return count
    const { unread } = await (await this.#clients.consumer()).scheduled(target).status()
    return Math.min(unread, count)
  }

  #applicationOf(group: string): Promise<Application> {
    return getOrInsert(this.#applications, group, () =>
      fetchApplication(this.#clients.admin, group, this.#listed),
    )
  }
}

async function attempt(what: string, judge: () => Promise<Harm[]>): Promise<Harm[]> {
  try {
    return await judge()
  } catch (error) {
    // The command itself may need neither the permission nor the broker that a lookup needs, so --force must get past it.
    if (!(error instanceof MillraceError)) throw error
    const remedy = 'Repeat the command when that lookup works.'
    return [rejection(`can't tell if ${what} would lose data: ${error.message}`, remedy)]
  }
}
