/** Tells whether a group has records left to read. Markers, aborted records and deleted ones don't count, but an open transaction does. */
import { listOffsets, partitionName, TimeoutError, withinScope } from '@millrace/client'
import type { CallOptions, TopicPartition } from '@millrace/client'
import { mayReadTopic } from '@millrace/handlers'
import type { OutcomeSinkHost } from '@millrace/handlers'

interface OffsetRange extends TopicPartition {
  readonly offset: number
  readonly endOffset: number
}

export class UnreadRecords {
  readonly #host: Pick<OutcomeSinkHost, 'cluster' | 'topics' | 'read'>
  /** The results of earlier reads, by group and partition. */
  readonly #known = new Map<string, OffsetRange & { readonly hasRecord: boolean }>()

  constructor(host: Pick<OutcomeSinkHost, 'cluster' | 'topics' | 'read'>) {
    this.#host = host
  }

  async existFor(
    group: string,
    names: readonly string[],
    commits: readonly (TopicPartition & { readonly offset: number })[],
    call: CallOptions,
  ): Promise<boolean> {
    const { cluster, topics } = this.#host
    const scope = cluster.scope(call)
    const committed = new Map(commits.map((each) => [partitionName(each), each.offset]))
    const queries = (await topics.admin.describeTopics(names, call)).flatMap(({ name, partitions }) =>
      partitions.map(({ partition }) => ({ topic: name, partition, at: 'latest' as const })),
    )
    const behind = (await listOffsets(cluster, queries, scope, 'read_uncommitted'))
      .map((end) => ({ ...end, offset: committed.get(partitionName(end)) ?? 0, endOffset: end.offset }))
      .filter(({ offset, endOffset }) => offset < endOffset)
    const bounds = await listOffsets(
      cluster,
      behind.flatMap(({ topic, partition, offset }) => [
        { topic, partition, at: 'earliest' as const },
        { topic, partition, at: 'latest' as const, skippedFrom: [offset] },
      ]),
      scope,
    )
    for (const [at, range] of behind.entries()) {
      const [start, stableEnd] = [bounds[2 * at]!, bounds[2 * at + 1]!]
      const offset = Math.max(start.offset, stableEnd.skipped![0]!.nextOffset)
      if (offset >= range.endOffset) continue
      if (stableEnd.offset < range.endOffset) return true
      if (await this.#hasRecord(group, { ...range, offset }, call)) return true
    }
    return false
  }

  /** Apache Kafka does not tell where aborted records end, so only a read finds out. True if this client may not read the topic. */
  async #hasRecord(group: string, range: OffsetRange, call: CallOptions): Promise<boolean> {
    const { cluster, read } = this.#host
    const { topic, partition, offset, endOffset } = range
    const name = `${group} ${partitionName(range)}`
    const known = this.#known.get(name)
    if (known?.offset === offset && (known.hasRecord || known.endOffset === endOffset)) return known.hasRecord
    const createTimeoutError = (): Error => new TimeoutError(`can't read ${partitionName(range)}`)
    const hasRecord = await withinScope(
      cluster.env,
      cluster.scope(call),
      createTimeoutError,
      async (signal) => {
        if (!(await mayReadTopic(cluster, topic, signal))) return true
        const options = { partitions: [partition], from: { offset }, until: { offset: endOffset }, signal }
        await using reader = read(topic, options)
        return (await reader[Symbol.asyncIterator]().next()).done !== true
      },
    )
    this.#known.set(name, { ...range, hasRecord })
    return hasRecord
  }
}
