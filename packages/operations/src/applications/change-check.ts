/**
 * The one check of every command that deletes, purges, restores or reconfigures a topic, or changes a group's offsets. It looks up the
 * applications that the changes concern, and asks the rules. It uses only Kafka's APIs, and changes nothing.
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
import { OperationError } from '../operation-error.ts'
import { type Application, fetchApplication, isKnownStore, storeNamesOf } from './application.ts'
import { type Backlog, type CheckClients, countBacklog } from './backlog.ts'
import {
  type Change,
  type Harm,
  type OffsetDeletion,
  type OffsetMove,
  type TopicChange,
  warning,
} from './change.ts'
import { judgeInputGrowth, judgeOffsetDeletion, judgeOffsetMove } from './offset-rules.ts'
import { claimsOf, fitsGroup, isState, type TopicClaim } from './topic-kinds.ts'
import { fetchPolicyChange, retainsLess, type TopicPolicy, touchesPolicy } from './topic-policy.ts'
import {
  isInUse,
  judgeDeletion,
  judgePolicy,
  judgePurge,
  judgeRestore,
  judgeStoreGrowth,
  type Situation,
  warnOfScheduleLoss,
} from './topic-rules.ts'

/**
 * Which applications a rejection protects. The others get a warning. A script protects only `running` ones, because it may be
 * removing, resetting or restoring a stopped application in several commands, of which the first looks like a mistake.
 */
type Protection = 'all' | 'running' | 'none'

const LOOKUPS_AT_ONCE = 8
const PROBLEMS_SHOWN_MAX = 5
/** A purge loses the same records as a topic that retains nothing. */
const PURGED: TopicPolicy = {
  deletes: true,
  compacts: false,
  retentionMs: 0,
  retentionBytes: Infinity,
  hasBrokerTime: false,
}

/**
 * Judges the changes of one command together, because deleting all of an application's topics is harmless.
 * @returns the warnings
 * @throws OperationError BREAKS_APPLICATION; MillraceError if the topics can't be listed
 */
export async function checkChanges(
  clients: CheckClients,
  changes: readonly Change[],
  protection: Protection,
): Promise<string[]> {
  const relevant = changes.filter((change) => change.action !== 'configure' || touchesPolicy(change))
  if (relevant.length === 0) return []
  const check = new ChangeCheck(clients, relevant, await clients.admin.listTopics(), protection)
  const harms = (await mapConcurrent(relevant, LOOKUPS_AT_ONCE, (change) => check.judge(change))).flat()
  const rejected = harms.filter(({ isRejected }) => isRejected)
  if (rejected.length === 0)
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
  readonly #protection: Protection
  readonly #applications = new Map<string, Promise<Application>>()

  constructor(
    clients: CheckClients,
    changes: readonly Change[],
    listed: readonly TopicListing[],
    protection: Protection,
  ) {
    this.#protection = protection
    this.#clients = clients
    this.#listed = listed
    this.#existing = new Map(listed.map(({ name, partitions }) => [name, partitions]))
    this.#deleted = new Set(changes.flatMap((change) => (change.action === 'delete' ? change.topic : [])))
  }

  async judge(change: Change): Promise<Harm[]> {
    if ('group' in change) return await this.#attempt(change.group, () => this.#judgeOffsets(change))
    const { topic, action } = change
    const claims = claimsOf(topic)
    if (action !== 'restore' && !this.#existing.has(topic))
      // ACLs may hide the topic from the list. Otherwise the command fails by itself.
      return action === 'delete' && belongsToScheduler(topic) ? claims.map(warnOfScheduleLoss) : []
    if (action === 'add-partitions' && change.count <= this.#existing.get(topic)!) return []
    const harms: Harm[] = []
    for (const claim of claims)
      harms.push(
        ...(await this.#attempt(
          claim.group,
          () => this.#judgeOwnTopic(change, claim),
          isNeverAStep(change, claim),
        )),
      )
    if (action === 'add-partitions') harms.push(...(await this.#judgeReaders(topic)))
    if (action === 'delete') harms.push(...this.#warnOfLeftSchedule(topic))
    return harms
  }

  async #judgeOwnTopic(change: TopicChange, claim: TopicClaim): Promise<Harm[]> {
    const application = await this.#applicationOf(claim.group)
    if (!this.#owns(application, claim)) return []
    const [existing, deleted] = [this.#existing, this.#deleted]
    const situation = { application, claim, existing, deleted, queue: await this.#queueOf(application) }
    const harm = await this.#applyRule(change, situation)
    if (harm === null) return []
    // Only a reset still helps once the records are deleted.
    const isTooLate =
      (change.action === 'delete' || change.action === 'purge') &&
      !(isState(claim) && application.target === null)
    return [isTooLate && !(await this.#isProtected(claim.group)) ? warning(harm.problem) : harm]
  }

  async #applyRule(change: TopicChange, situation: Situation): Promise<Harm | null> {
    const { application, claim, existing } = situation
    const count = async (policy: TopicPolicy | null): Promise<Backlog | null> =>
      isInUse(situation) ? await countBacklog(this.#clients, application, claim, { policy, existing }) : null
    switch (change.action) {
      case 'delete':
        return judgeDeletion(situation, await count(null))
      case 'purge':
        return judgePurge(situation, await count(PURGED))
      case 'configure': {
        const policies = await fetchPolicyChange(this.#clients.admin, change)
        return judgePolicy(situation, policies, retainsLess(policies) ? await count(policies.after) : null)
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
      this.#attempt(group, async () => {
        const harm = judgeInputGrowth(await this.#applicationOf(group), topic)
        return harm === null ? [] : [harm]
      }),
    )
    return harms.flat()
  }

  #warnOfLeftSchedule(target: string): Harm[] {
    const group = scheduleTopicOf(target)
    if (!this.#existing.has(group)) return []
    const left = [...this.#existing.keys()].filter(
      (topic) => !this.#deleted.has(topic) && claimsOf(topic).some((claim) => claim.group === group),
    )
    if (left.length === 0) return []
    return [
      warning(
        `the scheduled messages for ${target} stay, and are sent if a topic with that name is created again`,
        `To remove them, run \`millrace topic delete ${left.join(' ')}\`.`,
      ),
    ]
  }

  async #judgeOffsets(change: OffsetMove | OffsetDeletion): Promise<Harm[]> {
    const application = await this.#applicationOf(change.group)
    if (change.action === 'delete-offsets') return judgeOffsetDeletion(application, change)
    const { target } = application
    return judgeOffsetMove(
      application,
      change,
      target === null ? 0 : await this.#countSkipped(target, change),
    )
  }

  async #countSkipped(target: string, { moves }: OffsetMove): Promise<number> {
    const { admin } = this.#clients
    const starts = await admin.listOffsets(
      moves.map(({ topic, partition }) => ({ topic, partition, at: 'earliest' })),
    )
    const passed = moves.map(({ from, to }, at) => ({
      count: Math.max(0, to - Math.max(from ?? 0, starts[at]!.offset)),
    }))
    if (sumField(passed, 'count') === 0) return 0
    const { unread } = await (await this.#clients.consumer()).scheduled(target).status()
    return Math.min(unread, sumField(passed, 'count'))
  }

  #applicationOf(group: string): Promise<Application> {
    return getOrInsert(this.#applications, group, () =>
      fetchApplication(this.#clients.admin, group, this.#listed),
    )
  }

  async #isProtected(group: string): Promise<boolean> {
    if (this.#protection !== 'running') return this.#protection === 'all'
    const application = await this.#applicationOf(group)
    return application.memberCount > 0 || ((await this.#queueOf(application))?.memberCount ?? 0) > 0
  }

  async #attempt(group: string, judge: () => Promise<Harm[]>, protectsStopped = false): Promise<Harm[]> {
    try {
      const harms = await judge()
      return (protectsStopped && this.#protection !== 'none') || (await this.#isProtected(group))
        ? harms
        : harms.map(({ problem, remedy }) => warning(problem, remedy))
    } catch (error) {
      // The command may need neither the permission nor the broker that this lookup needs.
      if (!(error instanceof MillraceError)) throw error
      return [warning(`can't tell if this harms an application with the group ${group}: ${error.message}`)]
    }
  }
}

/** Whether no later command makes this change useful. A reset deletes these topics, and only a scheduler's can be restored in turn. */
function isNeverAStep({ action }: TopicChange, { kind, topic }: TopicClaim): boolean {
  const holdsState = kind === 'changelog' || kind === 'checkpoint'
  return holdsState && action !== 'delete' && !(action === 'restore' && belongsToScheduler(topic))
}
