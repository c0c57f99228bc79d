/** Computes the watermark of a run's output from the commits of its group. */
import type { TopicPartition } from '@millrace/base'
import { ANY_TOPIC, topicHash, withoutRemovedTopics } from '@millrace/protocol'
import type { PartitionWatermark, StateStatistics } from '@millrace/protocol'

export interface GroupWatermark {
  /** −Infinity until every partition has committed a watermark. */
  readonly watermarkMs: number
  readonly slowest: TopicPartition | null
}

/** The topics behind a run's output, by their hashes. */
export interface Lineage {
  /** The topics whose partitions commit the output's watermark. */
  readonly inputs: ReadonlySet<string>
  /** Those topics, and all that they depend on. */
  readonly upstream: ReadonlySet<string>
}

interface Commit extends PartitionWatermark {
  readonly offset: number
  readonly statistics: StateStatistics | undefined
}

export class GroupCommits {
  readonly all: readonly Commit[]
  readonly #byTopicHash: ReadonlyMap<string, readonly PartitionWatermark[]>
  readonly #outputs: ReadonlySet<string>
  readonly #dependencies: ReadonlySet<string>
  #current: readonly PartitionWatermark[] | undefined

  constructor(commits: readonly Commit[]) {
    this.all = commits
    this.#outputs = new Set(commits.flatMap(({ watermark }) => watermark?.outputs ?? []))
    this.#dependencies = new Set(
      commits.flatMap(({ watermark }) => watermark?.inputs.concat(watermark.upstream) ?? []),
    )
    this.#byTopicHash = Map.groupBy(commits, ({ topic }) => topicHash(topic))
  }

  /** Leaves out the topics that a deploy has removed. */
  get current(): readonly PartitionWatermark[] {
    return (this.#current ??= withoutRemovedTopics(this.all))
  }

  /** The hashes of all topics that the group's runs read, including repartition and retry topics. */
  get inputs(): ReadonlySet<string> {
    return this.#expand(
      this.current.flatMap(({ watermark }) => watermark?.inputs.concat(watermark.siblings ?? []) ?? []),
    )
  }

  /** Whether a task has open windows, timers or buffered records. If its commit doesn't tell, any entry of a built-in store may be one. */
  get owesResults(): boolean {
    const current = new Set(this.current)
    return this.all.some(
      (commit) =>
        current.has(commit) &&
        (commit.watermark?.owesResults ??
          commit.statistics?.stores.some(({ name, keys }) => keys > 0 && name.startsWith('_'))),
    )
  }

  /** Undefined if the group has no commit for the topic. */
  nameOf(hash: string): string | undefined {
    return this.#byTopicHash.get(hash)?.[0]!.topic
  }

  /**
   * @param isKnownWriter whether a record has named the group. Only then does a run with too many outputs to list count.
   * @returns null if no run of the group writes the topic
   */
  lineageOf(output: string, isKnownWriter: boolean): Lineage | null {
    const hash = topicHash(output)
    if (!this.#outputs.has(hash) && !(isKnownWriter && this.#outputs.has(ANY_TOPIC))) return null
    const writing = this.current.flatMap(({ watermark }) =>
      watermark?.outputs.some((each) => each === hash || (isKnownWriter && each === ANY_TOPIC))
        ? watermark
        : [],
    )
    if (writing.length === 0) return null
    const inputs = this.#expand(writing.flatMap((each) => each.inputs))
    const upstream = [...inputs]
      .flatMap((input) => this.#byTopicHash.get(input) ?? [])
      .flatMap(({ watermark }) => watermark?.upstream ?? [])
    return { inputs, upstream: new Set([...inputs, ...upstream]) }
  }

  /** Whether the group has a run that has written nothing yet, and does not depend on the topic. */
  mayBecomeWriterOf(topic: string): boolean {
    return (
      this.#outputs.size === 0 && this.#dependencies.size > 0 && !this.#dependencies.has(topicHash(topic))
    )
  }

  /** The lowest watermark among all partitions of these topics. @param output the hash of the topic that it is for */
  watermarkOf(inputs: Iterable<string>, output = ''): GroupWatermark {
    let lowest: GroupWatermark | null = null
    for (const hash of this.#expand(inputs)) {
      const found = lowestOfTopic(this.#byTopicHash.get(hash) ?? [], output)
      if (lowest === null || found.watermarkMs < lowest.watermarkMs) lowest = found
    }
    return lowest ?? lowestOfTopic([], output)
  }

  #expand(hashes: Iterable<string>): Set<string> {
    const expanded = new Set(hashes)
    if (expanded.delete(ANY_TOPIC))
      for (const { topic, watermark } of this.all)
        if (watermark?.inputs.includes(ANY_TOPIC)) expanded.add(topicHash(topic))
    return expanded
  }
}

function lowestOfTopic(commits: readonly PartitionWatermark[], output: string): GroupWatermark {
  if (commits.length === 0) return { watermarkMs: -Infinity, slowest: null }
  const { topic } = commits[0]!
  const times = new Map(
    commits.map(({ partition, watermark }) => [
      partition,
      watermark && watermark.outputMs + (watermark.leads?.get(output) ?? 0),
    ]),
  )
  const count = commits.reduce(
    (most, { watermark }) => Math.max(most, watermark?.partitionCount ?? 0),
    commits.length,
  )
  let lowest: GroupWatermark = { watermarkMs: Infinity, slowest: null }
  for (let partition = 0; partition < count && lowest.watermarkMs > -Infinity; partition++) {
    const watermarkMs = times.get(partition) ?? -Infinity
    if (watermarkMs < lowest.watermarkMs) lowest = { watermarkMs, slowest: { topic, partition } }
  }
  return lowest
}
