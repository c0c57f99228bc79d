/** The admin client: topics, configs, offsets, security and the cluster itself. Each method is one operation with its retries. */
import { checkOptions } from '../check-options.ts'
import { checkClientOptions, CLIENT_OPTIONS, type ClientOptions } from '../client-options.ts'
import { Cluster } from '../cluster/cluster.ts'
import { listOffsets } from '../cluster/list-offsets.ts'
import type { FoundOffset, IsolationLevel, OffsetQuery } from '../cluster/list-offsets.ts'
import type { TopicPartition } from '../cluster/topic-partition.ts'
import { CALL_OPTIONS, type CallOptions, type CallScope } from '../retry/call-scope.ts'
import { topicNameOf, type TopicRef } from '../serde/topic.ts'
import { createAcls, deleteAcls, describeAcls } from './acl-operations.ts'
import type { Acl, AclFilter, NewAcl } from './acl.ts'
import { ADMIN_OPTIONS } from './admin-options.ts'
import type { CreateTopicsOptions, OwnOptionsByMethod, ValidateOptions } from './admin-options.ts'
import { describeCluster, unregisterBroker } from './cluster-operations.ts'
import type { BrokerDescription, ClusterDescription, DescribeClusterOptions } from './cluster-operations.ts'
import { alterConfigs, describeConfigs, replaceConfigs } from './config-operations.ts'
import type {
  ConfigAlteration,
  ConfigDescription,
  ConfigReplacement,
  ConfigResource,
  DescribeConfigsOptions,
} from './config-operations.ts'
import { deleteRecords, type DeletedRecords, type DeleteRecordsTarget } from './delete-records.ts'
import { describeFeatures, type FeatureDescription, upgradeFeatures } from './feature-operations.ts'
import type { FeatureUpgrade, UpgradeFeaturesOptions } from './feature-operations.ts'
import { describeGroups } from './describe-groups.ts'
import type { GroupDescription } from './group-description.ts'
import { describeReplicas, type ReplicaDescriptions } from './describe-replicas.ts'
import { describeTopics, type TopicDescription } from './describe-topics.ts'
import { electLeaders, type ElectionOutcome, type ElectionType } from './elect-leaders.ts'
import { alterOffsetsOfGroup, deleteOffsetsOfGroup, listOffsetsOfGroup } from './group-offsets.ts'
import type { GroupOffsetOptions } from './group-offsets.ts'
import { deleteGroups, findPendingOffsets, listGroups, removeGroupMembers } from './group-operations.ts'
import type { CommittedOffset, GroupListing } from './group-operations.ts'
import type { OffsetTarget } from './offset-target.ts'
import { addVoter, describeQuorum, removeVoter } from './quorum-operations.ts'
import type { NewVoter, QuorumDescription, VoterKey } from './quorum-operations.ts'
import { alterClientQuotas, describeClientQuotas } from './quota-operations.ts'
import type { ClientQuotas, QuotaAlteration, QuotaEntity } from './quota-operations.ts'
import { listPartitionReassignments, alterPartitionReassignments } from './reassignment-operations.ts'
import type { OngoingReassignment, PartitionReassignment } from './reassignment-operations.ts'
import { toTopicNames, withTopicNames, type WithTopicRef } from './require-list.ts'
import { DESCRIBE_SCRUB, requestScrub, type ScrubDescription } from './scrub-operations.ts'
import { createPartitions } from './create-partitions.ts'
import { createTopics, deleteTopics, listTopics } from './topic-operations.ts'
import type { CreatedTopic, NewPartitions, NewTopic, TopicListing } from './topic-operations.ts'
import { deleteScramUsers, describeScramUsers, setScramUsers } from './user-operations.ts'
import type { ScramMechanism, ScramPassword, ScramUser } from './user-operations.ts'
import { findOpenTransactions, type OpenTransaction } from './open-transactions.ts'
import {
  abortTransaction,
  describeProducers,
  describeTransactions,
  fenceProducers,
  listTransactions,
} from './transaction-operations.ts'
import type {
  FencedProducer,
  ListTransactionsOptions,
  ProducerDescription,
  TransactionDescription,
  TransactionListing,
  TransactionToAbort,
} from './transaction-operations.ts'

const OWN_OPTIONS: Partial<Record<keyof Admin, object>> = ADMIN_OPTIONS satisfies OwnOptionsByMethod<Admin>

/**
 * Connects on first use. Methods reject with a `BrokerError` that carries Kafka's error code. A call for several items
 * rejects with a `PartialFailureError`, which has one error per failed item. A call that exceeds `timeoutMs`, retries
 * included, rejects with a `TimeoutError`, and an aborted call with the signal's reason. A typed topic can stand in for any topic name.
 *
 * @example
 * ```ts
 * await using admin = new Admin({ bootstrap: '127.0.0.1:9092' })
 * await admin.createTopics([{ name: 'flights', partitions: 6, configs: { 'retention.ms': '86400000' } }])
 * for (const { name, partitions } of await admin.listTopics()) console.log(name, partitions)
 * ```
 */
export class Admin {
  readonly #cluster: Cluster

  constructor(options: ClientOptions) {
    checkClientOptions('Admin', CLIENT_OPTIONS, options)
    this.#cluster = new Cluster({ ...options, allowAutoTopicCreation: false })
    this.#cluster.requestGuard?.guardAsyncMethods(this, Admin)
  }

  /** Connects to the cluster now instead of at the first call. */
  async connect(options: CallOptions = {}): Promise<void> {
    return await this.#cluster.connect(this.#scope('connect', options))
  }

  /**
   * Creates topics, and resolves once the brokers know them.
   * @throws BrokerError TOPIC_ALREADY_EXISTS, INVALID_PARTITIONS, INVALID_REPLICATION_FACTOR, INVALID_CONFIG, …
   */
  async createTopics(
    topics: readonly WithTopicRef<NewTopic, 'name'>[],
    options: CreateTopicsOptions = {},
  ): Promise<CreatedTopic[]> {
    const named = withTopicNames(topics, 'name')
    return await createTopics(this.#cluster, named, options, this.#scope('createTopics', options))
  }

  /** Deletes topics. @throws BrokerError UNKNOWN_TOPIC_OR_PARTITION */
  async deleteTopics(names: readonly TopicRef[], options: CallOptions = {}): Promise<void> {
    return await deleteTopics(this.#cluster, toTopicNames(names), this.#scope('deleteTopics', options))
  }

  /** All topics, sorted by name. */
  async listTopics(options: CallOptions = {}): Promise<TopicListing[]> {
    return await listTopics(this.#cluster, this.#scope('listTopics', options))
  }

  /** Each topic's partitions with their leader, replicas and ISR, in the order of `names`. */
  async describeTopics(names: readonly TopicRef[], options: CallOptions = {}): Promise<TopicDescription[]> {
    return await describeTopics(this.#cluster, toTopicNames(names), this.#scope('describeTopics', options))
  }

  /**
   * Adds partitions. Keys then hash differently, so one key's old and new records may be in different partitions.
   * @throws MillraceError KEYS_WOULD_MOVE for a compacted topic that has records, unless `force` is true
   */
  async createPartitions(
    topics: readonly WithTopicRef<NewPartitions, 'name'>[],
    options: ValidateOptions & { readonly force?: boolean | undefined } = {},
  ): Promise<void> {
    const scope = this.#scope('createPartitions', options)
    return await createPartitions(this.#cluster, withTopicNames(topics, 'name'), options, scope)
  }

  /**
   * Size of each replica and, if known, its lag and compaction state. `topics`: null for all.
   *
   * @example
   * ```ts
   * const { replicas } = await admin.describeReplicas(['flights'])
   * const lagging = replicas.filter(({ lag }) => (lag ?? 0) > 0)
   * ```
   */
  async describeReplicas(
    topics: readonly TopicRef[] | null,
    options: CallOptions = {},
  ): Promise<ReplicaDescriptions> {
    const scope = this.#scope('describeReplicas', options)
    return await describeReplicas(this.#cluster, topics && toTopicNames(topics), scope)
  }

  /**
   * Elects leaders now. `preferred` elects the preferred replicas. `unclean` elects a leader for partitions that have
   * none, even if that loses acknowledged records. `partitions`: null for all that need an election.
   * @throws BrokerError PREFERRED_LEADER_NOT_AVAILABLE, ELIGIBLE_LEADERS_NOT_AVAILABLE, UNKNOWN_TOPIC_OR_PARTITION
   */
  async electLeaders(
    type: ElectionType,
    partitions: readonly WithTopicRef<TopicPartition>[] | null,
    options: CallOptions = {},
  ): Promise<ElectionOutcome[]> {
    const scope = this.#scope('electLeaders', options)
    return await electLeaders(this.#cluster, type, withTopicNames(partitions), scope)
  }

  /**
   * Moves partitions to other brokers, or cancels a move (KIP-455). Resolves once the move has started;
   * `listPartitionReassignments` lists it until the copying is done.
   *
   * @example
   * ```ts
   * await admin.alterPartitionReassignments([{ topic: 'flights', partition: 0, replicas: [2, 3, 4] }])
   * ```
   * @throws BrokerError INVALID_REPLICA_ASSIGNMENT, NO_REASSIGNMENT_IN_PROGRESS, UNKNOWN_TOPIC_OR_PARTITION. With
   * `allowReplicationFactorChange: false` also INVALID_REPLICATION_FACTOR, or UNSUPPORTED_VERSION before Kafka 4.1.
   */
  async alterPartitionReassignments(
    reassignments: readonly WithTopicRef<PartitionReassignment>[],
    options: CallOptions & { readonly allowReplicationFactorChange?: boolean } = {},
  ): Promise<void> {
    const { allowReplicationFactorChange = true } = options
    const scope = this.#scope('alterPartitionReassignments', options)
    const named = withTopicNames(reassignments)
    return await alterPartitionReassignments(this.#cluster, named, allowReplicationFactorChange, scope)
  }

  /** Reassignments in progress, sorted by topic and partition. `partitions`: null for all. */
  async listPartitionReassignments(
    partitions: readonly WithTopicRef<TopicPartition>[] | null = null,
    options: CallOptions = {},
  ): Promise<OngoingReassignment[]> {
    const scope = this.#scope('listPartitionReassignments', options)
    return await listPartitionReassignments(this.#cluster, withTopicNames(partitions), scope)
  }

  /** The configuration of topics, brokers or groups, with the source of each value. */
  async describeConfigs(
    resources: readonly WithTopicRef<ConfigResource, 'name'>[],
    options: DescribeConfigsOptions = {},
  ): Promise<ConfigDescription[]> {
    const scope = this.#scope('describeConfigs', options)
    return await describeConfigs(this.#cluster, withTopicNames(resources, 'name'), options, scope)
  }

  /**
   * Changes the named configs and leaves the others as they are (KIP-339). Kafka before 2.3 can only replace all
   * configs of a topic or broker, so the client reads them first; a concurrent change is then lost.
   */
  async alterConfigs(
    alterations: readonly WithTopicRef<ConfigAlteration, 'name'>[],
    options: ValidateOptions = {},
  ): Promise<void> {
    const scope = this.#scope('alterConfigs', options)
    const named = withTopicNames(alterations, 'name')
    return await alterConfigs(this.#cluster, named, options.validateOnly ?? false, scope)
  }

  /** Sets all configs of each resource in one step. Configs that are not named return to their defaults. */
  async replaceConfigs(
    replacements: readonly WithTopicRef<ConfigReplacement, 'name'>[],
    options: ValidateOptions = {},
  ): Promise<void> {
    const { validateOnly = false } = options
    const scope = this.#scope('replaceConfigs', options)
    return await replaceConfigs(this.#cluster, withTopicNames(replacements, 'name'), validateOnly, scope)
  }

  /** Deletes the records below each `before`. @throws BrokerError OFFSET_OUT_OF_RANGE if it is past the log end */
  async deleteRecords(
    targets: readonly WithTopicRef<DeleteRecordsTarget>[],
    options: CallOptions = {},
  ): Promise<DeletedRecords[]> {
    return await deleteRecords(this.#cluster, withTopicNames(targets), this.#scope('deleteRecords', options))
  }

  /**
   * Looks up offsets as consumers see them: the end is the last stable offset, unless `isolationLevel` is
   * `read_uncommitted`.
   *
   * @example
   * ```ts
   * const [end] = await admin.listOffsets([{ topic: 'flights', partition: 0, at: 'latest' }])
   * ```
   */
  async listOffsets(
    queries: readonly WithTopicRef<OffsetQuery>[],
    options: CallOptions & { readonly isolationLevel?: IsolationLevel | undefined } = {},
  ): Promise<FoundOffset[]> {
    const scope = this.#scope('listOffsets', options)
    return await listOffsets(this.#cluster, withTopicNames(queries), scope, options.isolationLevel)
  }

  /** All groups, sorted by name, or only those that `broker` coordinates. `includeExpired` adds those with only expired offsets. */
  async listGroups(
    options: CallOptions & {
      readonly broker?: number | undefined
      readonly includeExpired?: boolean | undefined
    } = {},
  ): Promise<GroupListing[]> {
    return await listGroups(this.#cluster, this.#scope('listGroups', options), options)
  }

  /**
   * State and members, in the order of `groups`.
   * @throws BrokerError GROUP_ID_NOT_FOUND; TOPIC_AUTHORIZATION_FAILED if a `consumer` or `share` group reads a topic that ACLs hide
   */
  async describeGroups(
    groups: readonly string[],
    options: CallOptions & { readonly includeRaw?: boolean | undefined } = {},
  ): Promise<GroupDescription[]> {
    const scope = this.#scope('describeGroups', options)
    return await describeGroups(this.#cluster, groups, options.includeRaw ?? false, scope)
  }

  /**
   * A group's committed offsets, sorted by topic and partition. `includeExpired` adds the expired ones, where Millrace's consumers continue.
   * `includeNegative` adds the −1 and −2 that kafkajs commits to reset a group. Consumers treat those as no offset.
   *
   * For a share group, these are the start offsets, and `share` has the lag. `includeNegative` adds −1 for partitions that
   * the group has not fetched from yet, or that the broker can't describe now.
   */
  async listGroupOffsets(
    group: string,
    options: GroupOffsetOptions & {
      readonly includeNegative?: boolean | undefined
      readonly includeExpired?: boolean | undefined
    } = {},
  ): Promise<CommittedOffset[]> {
    return await listOffsetsOfGroup(this.#cluster, group, options, this.#scope('listGroupOffsets', options))
  }

  /**
   * Returns the `partitions` for which the group has a pending offset commit in an open transaction. A member that
   * starts to read one of them waits for that transaction (KIP-447). Kafka before 2.5 reports none.
   */
  async findPendingOffsets(
    group: string,
    partitions: readonly WithTopicRef<TopicPartition>[],
    options: CallOptions = {},
  ): Promise<TopicPartition[]> {
    const scope = this.#scope('findPendingOffsets', options)
    return await findPendingOffsets(this.#cluster, group, withTopicNames(partitions), scope)
  }

  /**
   * Sets a group's committed offsets. The group must have no members. The offsets −1 and −2, which kafkajs commits,
   * leave the group without an offset. They are rejected unless you pass `allowNegative`.
   * The option `metadata` is stored with each offset; it is empty by default.
   *
   * Each offset gets its leader epoch, so that consumers notice a later loss of records (KIP-320). It is stored without
   * one if it is outside the log on the leader's disk, or if the leader does not respond within a second.
   *
   * In a share group, this sets the start offsets: all later records are delivered again, even those that were finished. A
   * group that does not exist becomes a consumer group, unless `type` is `share`.
   *
   * @example
   * ```ts
   * await admin.alterGroupOffsets('billing', [{ topic: 'flights', partition: 0, offset: 0 }])
   * ```
   * @throws BrokerError UNKNOWN_MEMBER_ID while the group has members; NON_EMPTY_GROUP for a share group
   * @throws MillraceError `INCONSISTENT_TOPIC_ID` if an offset's `topicId` is that of an earlier topic of the same name
   */
  async alterGroupOffsets(
    group: string,
    offsets: readonly WithTopicRef<OffsetTarget>[],
    options: GroupOffsetOptions & {
      readonly allowNegative?: boolean | undefined
      readonly metadata?: string | undefined
    } = {},
  ): Promise<void> {
    const scope = this.#scope('alterGroupOffsets', options)
    return await alterOffsetsOfGroup(this.#cluster, group, withTopicNames(offsets), options, scope)
  }

  /**
   * Deletes a group's offsets for partitions that no member reads. A share group must have no members, and loses its offsets
   * only for whole topics.
   * @throws BrokerError GROUP_SUBSCRIBED_TO_TOPIC; NON_EMPTY_GROUP for a share group
   */
  async deleteGroupOffsets(
    group: string,
    partitions: readonly WithTopicRef<TopicPartition>[],
    options: GroupOffsetOptions = {},
  ): Promise<void> {
    const scope = this.#scope('deleteGroupOffsets', options)
    return await deleteOffsetsOfGroup(this.#cluster, group, withTopicNames(partitions), options, scope)
  }

  /**
   * Removes static members, so that their partitions are reassigned without waiting for the session timeout. Stop the members
   * first, or they rejoin.
   * @throws BrokerError UNKNOWN_MEMBER_ID
   */
  async removeGroupMembers(
    group: string,
    groupInstanceIds: readonly string[],
    options: CallOptions = {},
  ): Promise<void> {
    const scope = this.#scope('removeGroupMembers', options)
    return await removeGroupMembers(this.#cluster, group, groupInstanceIds, scope)
  }

  /** Removes groups without members, with their offsets. @throws BrokerError NON_EMPTY_GROUP, GROUP_ID_NOT_FOUND */
  async deleteGroups(groups: readonly string[], options: CallOptions = {}): Promise<void> {
    return await deleteGroups(this.#cluster, groups, this.#scope('deleteGroups', options))
  }

  /** The transactional ids of all brokers, sorted, with the state of each. Needs Kafka 3.0. */
  async listTransactions(options: ListTransactionsOptions = {}): Promise<TransactionListing[]> {
    return await listTransactions(this.#cluster, options, this.#scope('listTransactions', options))
  }

  /** The latest transaction of each id, in the order of `ids`. Needs Kafka 3.0. @throws BrokerError TRANSACTIONAL_ID_NOT_FOUND */
  async describeTransactions(
    ids: readonly string[],
    options: CallOptions = {},
  ): Promise<TransactionDescription[]> {
    return await describeTransactions(this.#cluster, ids, this.#scope('describeTransactions', options))
  }

  /** The producers known to the partitions' leaders, with their open transactions, sorted by partition and producer id. */
  async describeProducers(
    partitions: readonly WithTopicRef<TopicPartition>[],
    options: CallOptions = {},
  ): Promise<ProducerDescription[]> {
    const scope = this.#scope('describeProducers', options)
    return await describeProducers(this.#cluster, withTopicNames(partitions), scope)
  }

  /** The transactions that block `read_committed` readers of these partitions, hanging ones included. Needs Kafka 3.0. */
  async findOpenTransactions(
    partitions: readonly WithTopicRef<TopicPartition>[],
    options: CallOptions = {},
  ): Promise<OpenTransaction[]> {
    const scope = this.#scope('findOpenTransactions', options)
    return await findOpenTransactions(this.#cluster, withTopicNames(partitions), scope)
  }

  /** Aborts the open transaction of each transactional id, and keeps its producer from starting another. */
  async fenceProducers(ids: readonly string[], options: CallOptions = {}): Promise<FencedProducer[]> {
    return await fenceProducers(this.#cluster, ids, this.#scope('fenceProducers', options))
  }

  /**
   * Aborts a hanging transaction in one partition, without its coordinator (KIP-664). If the coordinator still knows the
   * transaction, use `fenceProducers` instead: otherwise its other partitions may commit.
   *
   * @param transaction as `describeProducers` returns it
   * @throws BrokerError INVALID_PRODUCER_EPOCH, TRANSACTION_COORDINATOR_FENCED
   */
  async abortTransaction(target: WithTopicRef<TransactionToAbort>, options: CallOptions = {}): Promise<void> {
    const scope = this.#scope('abortTransaction', options)
    return await abortTransaction(this.#cluster, withTopicNames([target])[0]!, scope)
  }

  /** Describes the cluster's id, controller and unfenced brokers. `includeFenced` adds the fenced brokers. */
  async describeCluster(options: DescribeClusterOptions = {}): Promise<ClusterDescription> {
    const scope = this.#scope('describeCluster', options)
    return await describeCluster(this.#cluster, options.includeFenced ?? false, scope)
  }

  /** All registered brokers, sorted by id. Includes fenced brokers if the cluster reports them. */
  async listBrokers(options: CallOptions = {}): Promise<readonly BrokerDescription[]> {
    return (await describeCluster(this.#cluster, true, this.#scope('listBrokers', options))).brokers
  }

  /**
   * Removes the registration of a broker that will not come back. Its replicas stay assigned to it, and stay offline.
   * @throws BrokerError BROKER_ID_NOT_REGISTERED
   */
  async unregisterBroker(id: number, options: CallOptions = {}): Promise<void> {
    return await unregisterBroker(this.#cluster, id, this.#scope('unregisterBroker', options))
  }

  /** The cluster's feature levels; empty if the broker has no feature levels. */
  async describeFeatures(options: CallOptions = {}): Promise<readonly FeatureDescription[]> {
    return await describeFeatures(this.#cluster, this.#scope('describeFeatures', options))
  }

  /**
   * Raises feature levels, all or none (KIP-584). Millrace can't undo this.
   * @throws BrokerError INVALID_UPDATE_VERSION for a lower level, or for one that some node can't read
   */
  async upgradeFeatures(
    upgrades: readonly FeatureUpgrade[],
    options: UpgradeFeaturesOptions = {},
  ): Promise<void> {
    const scope = this.#scope('upgradeFeatures', options)
    return await upgradeFeatures(this.#cluster, upgrades, options.validateOnly ?? false, scope)
  }

  /**
   * Starts checking logs for corruption, without waiting for the result. `nodeId` and `topic` narrow the check.
   * @throws MillraceError UNKNOWN_TOPIC_OR_PARTITION; UNSUPPORTED_VERSION with Kafka's brokers
   */
  async startScrub(
    options: CallOptions & {
      readonly nodeId?: number | undefined
      readonly topic?: TopicRef | undefined
    } = {},
  ): Promise<ScrubDescription> {
    const action = { start: true, topic: topicNameOf(options.topic ?? null) }
    return await requestScrub(this.#cluster, action, options.nodeId, this.#scope('startScrub', options))
  }

  /** Returns the scrubber's progress and the corruption it has found, for every node or only for `nodeId`. */
  async describeScrub(
    options: CallOptions & { readonly nodeId?: number | undefined } = {},
  ): Promise<ScrubDescription> {
    const scope = this.#scope('describeScrub', options)
    return await requestScrub(this.#cluster, DESCRIBE_SCRUB, options.nodeId, scope)
  }

  /** The metadata quorum as its leader sees it. Waits while the controllers elect a leader. */
  async describeQuorum(options: CallOptions = {}): Promise<QuorumDescription> {
    return await describeQuorum(this.#cluster, this.#scope('describeQuorum', options))
  }

  /**
   * Turns an observer of the metadata quorum into a voter (KIP-853).
   *
   * @example
   * ```ts
   * const { observers } = await admin.describeQuorum()
   * await admin.addVoter(observers.find(({ id }) => id === 104)!)
   * ```
   * @throws BrokerError DUPLICATE_VOTER; REQUEST_TIMED_OUT if it does not catch up; INVALID_REQUEST if it can't be reached
   */
  async addVoter(voter: NewVoter, options: CallOptions = {}): Promise<void> {
    return await addVoter(this.#cluster, voter, this.#scope('addVoter', options))
  }

  /**
   * Removes a controller from the voters (KIP-853). It keeps following the quorum until it is stopped.
   * @throws BrokerError VOTER_NOT_FOUND if no voter has this id and directory id; INVALID_REQUEST if too few voters run
   */
  async removeVoter(voter: VoterKey, options: CallOptions = {}): Promise<void> {
    return await removeVoter(this.#cluster, voter, this.#scope('removeVoter', options))
  }

  /**
   * Adds ACLs. One that exists already causes no error. One that can never match a request is rejected, unless
   * `allowUnmatchable` is true.
   *
   * @example
   * ```ts
   * await admin.createAcls([
   *   { principal: 'User:billing', operation: 'read', resourceType: 'topic', resourceName: 'flights' },
   * ])
   * ```
   * @throws BrokerError SECURITY_DISABLED if the cluster has no authorizer, INVALID_REQUEST
   * @throws MillraceError UNSUPPORTED_VERSION if the cluster is too old to enforce an address range
   */
  async createAcls(
    acls: readonly NewAcl[],
    options: CallOptions & { readonly allowUnmatchable?: boolean | undefined } = {},
  ): Promise<void> {
    const scope = this.#scope('createAcls', options)
    return await createAcls(this.#cluster, acls, options.allowUnmatchable ?? false, scope)
  }

  /** The ACLs that match the filter, sorted by principal and resource. @throws BrokerError SECURITY_DISABLED */
  async describeAcls(filter: AclFilter = {}, options: CallOptions = {}): Promise<Acl[]> {
    return await describeAcls(this.#cluster, filter, this.#scope('describeAcls', options))
  }

  /**
   * Deletes the ACLs that match any filter. Pass an `Acl` to delete exactly that ACL, or `{}` to delete all.
   * @returns the deleted ACLs. After a retry, ACLs that an earlier attempt deleted are missing from the list.
   */
  async deleteAcls(filters: readonly AclFilter[], options: CallOptions = {}): Promise<Acl[]> {
    return await deleteAcls(this.#cluster, filters, this.#scope('deleteAcls', options))
  }

  /** Creates SCRAM users or changes their passwords (KIP-554). Sends only hashes, computed off the main thread. */
  async setScramUsers(users: readonly ScramPassword[], options: CallOptions = {}): Promise<void> {
    return await setScramUsers(this.#cluster, users, this.#scope('setScramUsers', options))
  }

  /** Users in the order of `names`, or all users sorted by name. @throws BrokerError RESOURCE_NOT_FOUND */
  async describeScramUsers(
    names: readonly string[] | null = null,
    options: CallOptions = {},
  ): Promise<ScramUser[]> {
    return await describeScramUsers(this.#cluster, names, this.#scope('describeScramUsers', options))
  }

  /**
   * Deletes the users' passwords, by default for both mechanisms. Their ACLs and quotas stay.
   * @throws BrokerError RESOURCE_NOT_FOUND
   */
  async deleteScramUsers(
    names: readonly string[],
    options: CallOptions & { readonly mechanisms?: readonly ScramMechanism[] | undefined } = {},
  ): Promise<void> {
    const scope = this.#scope('deleteScramUsers', options)
    return await deleteScramUsers(this.#cluster, names, options.mechanisms, scope)
  }

  /**
   * Sets and removes quotas (KIP-546).
   *
   * @example
   * ```ts
   * await admin.alterClientQuotas([{ entity: { user: 'billing' }, quotas: { producer_byte_rate: 1_000_000 } }])
   * ```
   * @throws BrokerError INVALID_REQUEST
   */
  async alterClientQuotas(changes: readonly QuotaAlteration[], options: ValidateOptions = {}): Promise<void> {
    const scope = this.#scope('alterClientQuotas', options)
    return await alterClientQuotas(this.#cluster, changes, options.validateOnly ?? false, scope)
  }

  /**
   * The quotas of the entities that match every component of `filter`. With `strict`, entities that have further
   * components are left out. Defaults are listed as entities of their own.
   */
  async describeClientQuotas(
    filter: QuotaEntity = {},
    options: CallOptions & { readonly strict?: boolean | undefined } = {},
  ): Promise<ClientQuotas[]> {
    const scope = this.#scope('describeClientQuotas', options)
    return await describeClientQuotas(this.#cluster, filter, options.strict ?? false, scope)
  }

  /** Closes the connections; calls in progress reject. */
  close(): Promise<void> {
    this.#cluster.close()
    return Promise.resolve()
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close()
  }

  #scope(method: keyof Admin & string, options: CallOptions): CallScope {
    checkOptions(method, { ...CALL_OPTIONS, ...OWN_OPTIONS[method] }, options)
    return this.#cluster.scope(options)
  }
}
