/**
 * Empties the repartition topics of removed `keyBy` steps, and the stores of the stages behind them.
 *
 * While a member of another deploy reads such a topic, it is left to that member. Afterwards the owner of the pipeline's first
 * partition adopts it: it subscribes to the topic until nothing is left, so that the group's assignment keeps other owners away.
 */
import { messageOf, storeOfTopic, sumField } from '@millrace/base'
import { delay, isRetriable } from '@millrace/client'
import type { OutcomeSinkHost } from '@millrace/handlers'
import { parseCommitMetadata } from '@millrace/protocol'
import { findAbandonedStores } from '../core/abandoned-stores.ts'
import type { AbandonedStore } from '../core/abandoned-stores.ts'
import { REPARTITION_PREFIX } from '../stage-planner.ts'
import { createFormerStage } from '../steps/removed-steps.ts'
import type { Stage } from '../steps/stage.ts'
import { UnreadRecords } from '../time/unread-records.ts'
import type { StateTopics } from './state-topics.ts'

export interface FormerTopicsOptions {
  readonly host: OutcomeSinkHost
  readonly stages: readonly Stage[]
  readonly stateTopics: StateTopics
  readonly ownsFirstPartition: () => boolean
  /** Called before the member subscribes to the stage's topic. */
  readonly onAdopted: (stage: Stage) => void
}

type Commits = Awaited<ReturnType<OutcomeSinkHost['topics']['admin']['listGroupOffsets']>>

const BUSY_INTERVAL_MS = 5000
const QUIET_INTERVAL_MS = 60_000

export class FormerTopics {
  /** The member subscribes to this topic too. */
  adopted: string | null = null
  readonly #options: FormerTopicsOptions
  readonly #unread: UnreadRecords
  /** After a check that has found nothing to do, only the group's commits can bring up a topic. */
  #wasQuiet = false

  constructor(options: FormerTopicsOptions) {
    this.#options = options
    this.#unread = new UnreadRecords(options.host)
  }

  /** Ends only when the signal aborts. */
  async watch(signal: AbortSignal): Promise<never> {
    const { cluster, group } = this.#options.host
    const cause = `state:former-topics:${group}`
    for (let isBusy = true; ;) {
      await delay(cluster.env.timers, isBusy ? BUSY_INTERVAL_MS : QUIET_INTERVAL_MS, signal)
      try {
        isBusy = (this.adopted === null && !this.#options.ownsFirstPartition()) || (await this.#check(signal))
        cluster.warnings.clear(cause)
      } catch (error) {
        // The records stay in their topic, and the run's results don't depend on them.
        signal.throwIfAborted()
        isBusy = isRetriable(error)
        const text = `group ${group} can't check or empty the topics of removed keyBy steps, and keeps trying: ${messageOf(error)}`
        if (isBusy) cluster.env.log.debug({ error }, text)
        else cluster.warnings.warn(cause, text, { error })
      }
    }
  }

  /** @returns whether a former topic is in use, or has something left */
  async #check(signal: AbortSignal): Promise<boolean> {
    const { group, topics, memberId } = this.#options.host
    const all = await topics.admin.listGroupOffsets(group, { signal, type: 'consumer', includeExpired: true })
    const commits = Map.groupBy(all, ({ topic }) => topic)
    const isOfInterest = (topic: string): boolean =>
      !this.#isInput(topic) && (this.#keyByOf(topic) !== null || storesOf(commits.get(topic)).length > 0)
    if (this.#wasQuiet && ![...commits.keys()].some(isOfInterest)) return false
    const former = (await topics.admin.listTopics({ signal })).map(({ name }) => name).filter(isOfInterest)
    const [described] = former.length === 0 ? [] : await topics.admin.describeGroups([group], { signal })
    // During a rebalance, the assignment does not show who reads a topic.
    if (described !== undefined && described.state.toLowerCase() !== 'stable') return true
    const others = described?.members.filter((member) => member.memberId !== memberId()) ?? []
    const owned = new Set(others.flatMap(({ partitions }) => partitions.map(({ topic }) => topic)))
    let found: string | null = null
    for (const topic of former.filter((name) => !owned.has(name)).sort()) {
      if (this.#keyByOf(topic) === null) this.#warnOfRemovedInput(topic, commits.get(topic))
      else if (found === null && (await this.#hasLeftovers(topic, commits.get(topic), signal))) found = topic
    }
    if (found !== null && found !== this.adopted) await this.#prepareStage(found, signal)
    this.adopted = found
    this.#wasQuiet = found === null && !former.some((name) => owned.has(name))
    return !this.#wasQuiet
  }

  #isInput(name: string): boolean {
    return this.#options.stages.some(({ inputs }) => inputs.some(({ topic }) => topic === name))
  }

  #keyByOf(topic: string): string | null {
    const store = storeOfTopic(this.#options.host.group, topic)
    return store?.startsWith(REPARTITION_PREFIX) ? store.slice(REPARTITION_PREFIX.length) : null
  }

  async #hasLeftovers(topic: string, commits: Commits | undefined, signal: AbortSignal): Promise<boolean> {
    const { group } = this.#options.host
    return (
      storesOf(commits).length > 0 || (await this.#unread.existFor(group, [topic], commits ?? [], { signal }))
    )
  }

  async #prepareStage(topic: string, signal: AbortSignal): Promise<void> {
    const { stages, stateTopics, onAdopted } = this.#options
    await stateTopics.prepareFormerTopic(topic, signal)
    onAdopted(createFormerStage(topic, this.#keyByOf(topic)!, stages[0]!))
  }

  /** A subscription would take the topic's new records too. So its stores wait with those until the input comes back. */
  #warnOfRemovedInput(topic: string, commits: Commits | undefined): void {
    const { cluster, group } = this.#options.host
    const stores = [...Map.groupBy(storesOf(commits), ({ name }) => name)].map(
      ([name, parts]) => `${sumField(parts, 'keys')} in ${name}`,
    )
    const text = `group ${group} no longer reads ${topic}, but the steps behind it still have entries: ${stores.join(', ')}. Any buffered records, open windows and timers among them wait until a deploy reads that topic again`
    cluster.warnings.warn(`state:removed-input:${group}:${topic}`, text)
  }
}

/** The internal stores with entries. The commits of an adopted stage list only those that it empties. */
function storesOf(commits: Commits = []): AbandonedStore[] {
  const stores = commits
    .flatMap(({ metadata }) => parseCommitMetadata(metadata).statistics?.stores ?? [])
    .map((store) => [store.name, store] as const)
  return findAbandonedStores({ stores }, { stores: [] })
}
