/**
 * Everything that committed metadata records have ever said. Acknowledged changes are checked against it.
 *
 * Owns: facts, each with the time at which it was first seen committed. Must not know: which client asked for them.
 * Invariants: facts are only added; adding one again changes nothing.
 */
import type { MetadataRecord } from '@millrace/metadata'

export interface TopicFacts {
  readonly name: string
  readonly topicId: string
  readonly createdMs: number
  /** Null while it exists. */
  removedMs: number | null
  partitions: number
  /** When it reached that many partitions. */
  partitionsMs: number
  /** By partition: every node that has ever had a replica. */
  readonly holders: Map<number, Set<number>>
  /** The fewest replicas that any of its partitions has had. */
  replicasMin: number
}

export class MetadataFacts {
  readonly #byId = new Map<string, TopicFacts>()
  readonly #configs = new Map<string, number>()

  get topics(): Iterable<TopicFacts> {
    return this.#byId.values()
  }

  topic(topicId: string): TopicFacts | undefined {
    return this.#byId.get(topicId)
  }

  /** All topics with this name in the order of their creation, including deleted ones. */
  named(name: string): TopicFacts[] {
    return [...this.#byId.values()].filter((topic) => topic.name === name)
  }

  /** When the key was first set to this value; undefined if it never was. */
  configSetMs(topic: string, key: string, value: string): number | undefined {
    return this.#configs.get(`${topic}/${key}=${value}`)
  }

  /** The smallest value that this key has ever had. `unset` stands in for any time at which the topic lacked the key. */
  smallestConfig(topic: string, key: string, unset: number): number {
    return Math.min(...this.configValues(topic, key).map((value) => (value === null ? unset : Number(value))))
  }

  /**
   * All values that this key has ever had. It includes null if the key was removed, or a topic of this name began
   * without it.
   */
  configValues(resource: string, key: string): (string | null)[] {
    const prefix = `${resource}/${key}=`
    const known = [...this.#configs].filter(([entry]) => entry.startsWith(prefix))
    const firstMs = Math.min(...known.map(([, setMs]) => setMs))
    const values = known.map(([entry]) => entry.slice(prefix.length) || null)
    return this.named(resource).some(({ createdMs }) => createdMs < firstMs) ? [...values, null] : values
  }

  add(records: readonly MetadataRecord[], nowMs: number): void {
    for (const record of records) this.#addOne(record, nowMs)
  }

  #addOne(record: MetadataRecord, nowMs: number): void {
    switch (record.type) {
      case 'TopicRecord': {
        const { name, topicId } = record
        if (this.#byId.has(topicId)) return
        this.#byId.set(topicId, {
          name,
          topicId,
          createdMs: nowMs,
          removedMs: null,
          partitions: 0,
          partitionsMs: nowMs,
          holders: new Map(),
          replicasMin: Infinity,
        })
        return
      }
      case 'PartitionRecord': {
        const topic = this.#byId.get(record.topicId)
        if (topic === undefined) return
        addHolders(topic, record.partitionId, record.replicas)
        if (record.partitionId < topic.partitions) return
        topic.partitions = record.partitionId + 1
        topic.partitionsMs = nowMs
        return
      }
      case 'PartitionChangeRecord': {
        const topic = this.#byId.get(record.topicId)
        if (topic !== undefined && record.replicas) addHolders(topic, record.partitionId, record.replicas)
        return
      }
      case 'RemoveTopicRecord': {
        const topic = this.#byId.get(record.topicId)
        if (topic !== undefined) topic.removedMs ??= nowMs
        return
      }
      case 'ConfigRecord': {
        const key = `${record.resourceName}/${record.name}=${record.value ?? ''}`
        if (!this.#configs.has(key)) this.#configs.set(key, nowMs)
        return
      }
      default:
    }
  }
}

function addHolders(topic: TopicFacts, partition: number, replicas: readonly number[]): void {
  const { holders } = topic
  topic.replicasMin = Math.min(topic.replicasMin, replicas.length)
  const known = holders.get(partition) ?? new Set()
  holders.set(partition, known)
  for (const id of replicas) known.add(id)
}
