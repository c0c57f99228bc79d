/**
 * Collects the partition changes of one decision as records, along with its unclean elections. Works out the rules for
 * each partition from its topic's configuration and the state of the brokers.
 *
 * Invariant: a second change of a partition in one decision starts from the result of the first.
 */
import { getOrInsert, type NodeId, type Uuid } from '@millrace/base'
import {
  type BrokerImage,
  DEFAULT_MIN_ISR_FEATURE,
  hasDirectory,
  isAvailable,
  type LocatedPartition,
  type MetadataImage,
  type MetadataRecord,
  MIN_ISR_KEY,
  type PartitionImage,
  type TopicImage,
  SCHEMAS_TOPIC,
} from '@millrace/metadata'
import type { DecisionContext, UncleanElection } from './decision.ts'
import { mayLoseAckedRecords } from './flush-policies.ts'
import { countLostOffsets, type PartitionLogs, logsWithoutReports } from './log-comparison.ts'
import { directoryOf } from './log-directory.ts'
import { changePartition, type PartitionRules, type DesiredPartitionState } from './partition-change.ts'
import { schemaIdSkipRecord } from './schema-id-skips.ts'

/** A broker's change of state that is part of this decision and not in the image yet. */
export interface BrokerEvent {
  readonly brokerId: NodeId
  /**
   * `gone`: leads nothing. `stopping`: gets no new leaderships. `live`: may lead. `demoted`: hands its leaderships to
   * brokers that are neither demoted nor full.
   */
  readonly becomes: 'gone' | 'stopping' | 'live' | 'demoted'
}

type RulesContext = Pick<DecisionContext, 'image' | 'config' | 'demoted' | 'logs'> &
  Partial<Pick<DecisionContext, 'sessions'>>

const MAY_LEAD_BY_STATE = { gone: false, stopping: false, live: true, demoted: false } as const

export class PartitionChanges {
  /** Whether an election was postponed until more replicas have reported their logs. */
  awaitsLogs = false
  readonly #context: RulesContext
  readonly #event: BrokerEvent | null
  readonly #records: MetadataRecord[] = []
  readonly #uncleanElections: UncleanElection[] = []
  readonly #changed = new Map<Uuid, Map<number, PartitionImage>>()
  readonly #clusterMinInsyncReplicas: number | null
  /** Cached rules of the last topic, because a topic's partitions come one after another. */
  #rules: { readonly topicId: Uuid; readonly rules: PartitionRules } | null = null

  constructor(context: RulesContext, event: BrokerEvent | null = null) {
    this.#context = context
    this.#event = event
    this.#clusterMinInsyncReplicas = clusterMinInsyncReplicas(context.image)
  }

  get records(): readonly MetadataRecord[] {
    return this.#records
  }

  get uncleanElections(): readonly UncleanElection[] {
    return this.#uncleanElections
  }

  /** The partition including the changes made so far. */
  find(topic: TopicImage, partitionId: number): LocatedPartition | undefined {
    const partition = this.#changed.get(topic.id)?.get(partitionId) ?? topic.partitions[partitionId]
    return partition === undefined ? undefined : { topic, partitionId, partition }
  }

  /** @returns the partition after the change; the same object if there was nothing to change */
  change(located: LocatedPartition, wanted: DesiredPartitionState): PartitionImage {
    const { topic, partitionId } = located
    const { replicas } = located.partition
    if (wanted.election === 'preferred' && this.#isDemoted(replicas[0]!)) return located.partition
    const logs = this.reportedLogsOf(located)
    const change = changePartition(located, wanted, this.rulesFor(topic), logs)
    this.awaitsLogs ||= change.awaitsLogs
    const { record, partition, isUncleanElection, isEmptyElection } = change
    if (record === null) return partition
    this.#records.push(record)
    getOrInsert(this.#changed, topic.id, () => new Map()).set(partitionId, partition)
    if (isUncleanElection || isEmptyElection) {
      const { leader, leaderEpoch } = partition
      const log = logs.byReplica.get(leader)
      const loss = log && { logEndOffset: log.end.endOffset, lostOffsets: countLostOffsets(log, logs) }
      const election = { topic: topic.name, partition: partitionId, leader, leaderEpoch, ...loss }
      this.#uncleanElections.push(isEmptyElection ? { ...election, hasLostAllDisks: true } : election)
      if (topic.name === SCHEMAS_TOPIC)
        this.#records.push(
          schemaIdSkipRecord(this.#context.image, isEmptyElection ? 'deletion' : 'uncleanElection'),
        )
    }
    return partition
  }

  reportedLogsOf(located: LocatedPartition): PartitionLogs {
    const { logs, image } = this.#context
    return logs?.forPartition(located, image) ?? logsWithoutReports(located.partition)
  }

  rulesFor(topic: TopicImage): PartitionRules {
    if (this.#rules?.topicId === topic.id) return this.#rules.rules
    const { image, config, sessions } = this.#context
    const entries = image.configs.forTopic(topic.name)
    const minimum = entries.get(MIN_ISR_KEY)
    const unclean =
      entries.get(UNCLEAN_ELECTION) ??
      dynamicBrokerConfig(image, config.nodeId, UNCLEAN_ELECTION) ??
      config.staticEntries.get(UNCLEAN_ELECTION)
    const rules: PartitionRules = {
      minInsyncReplicas: minimum === undefined ? this.#clusterMinInsyncReplicas : Number(minimum),
      allowsUncleanElection: unclean?.trim().toLowerCase() === 'true',
      directoryOf: (id) => (image.brokers.has(id) ? directoryOf(image.brokers, id) : null),
      hasDirectory: (id, directory) => hasDirectory(image.brokers.get(id), directory),
      mayLead: (id) => this.#mayLead(id),
      isDemoted: (id) => this.#isDemoted(id),
      isAlive: (id) => sessions?.isAlive(id, image.brokers.get(id)?.epoch ?? -1) ?? true,
      acknowledgesUnflushed(brokerId) {
        const broker = image.brokers.get(brokerId)
        return broker !== undefined && mayLoseAckedRecords(image, topic.name, { ...broker, brokerId })
      },
      mayStayLeader: (id) => this.#mayStayLeader(id),
    }
    this.#rules = { topicId: topic.id, rules }
    return rules
  }

  #mayLead(id: NodeId): boolean {
    const event = this.#event
    if (event?.brokerId === id) return MAY_LEAD_BY_STATE[event.becomes]
    const broker = this.#context.image.brokers.get(id)
    if (event?.becomes === 'demoted' && (this.#isDemoted(id) || broker?.isDiskFull === true)) return false
    return broker !== undefined && isAvailable(broker)
  }

  #isDemoted(id: NodeId): boolean {
    return this.#context.demoted?.has(id) ?? false
  }

  #mayStayLeader(id: NodeId): boolean {
    const event = this.#event
    if (event?.brokerId === id) return event.becomes !== 'gone'
    const broker: BrokerImage | undefined = this.#context.image.brokers.get(id)
    return broker !== undefined && !broker.fenced
  }
}

const UNCLEAN_ELECTION = 'unclean.leader.election.enable'

/**
 * The lowest `min.insync.replicas` on any broker, for topics that don't set their own; null for the default. A broker's static
 * value is unknown here, so we assume 1 for it. That is safe, because a value that is too low never makes a replica wrongly eligible.
 *
 * A broker that restarts with a lower value leads only after an election, which computes the eligible replicas again.
 */
function clusterMinInsyncReplicas(image: MetadataImage): number | null {
  const forAll = image.configs.forAllBrokers().get(MIN_ISR_KEY)
  let least = Number(forAll ?? Infinity)
  let hasDefault = image.brokers.size === 0 && forAll === undefined
  for (const { id, features } of image.brokers.values()) {
    const value = dynamicBrokerConfig(image, id, MIN_ISR_KEY)
    if (value === undefined && features.some(({ name }) => name === DEFAULT_MIN_ISR_FEATURE.name))
      hasDefault = true
    else least = Math.min(least, Number(value ?? 1))
  }
  return hasDefault && least > 1 ? null : least
}

/** Looks up a dynamic broker config: the broker's own value, or else the cluster-wide default. */
function dynamicBrokerConfig({ configs }: MetadataImage, brokerId: NodeId, key: string): string | undefined {
  return configs.forBroker(brokerId).get(key) ?? configs.forAllBrokers().get(key)
}
