/** CreateTopics: each topic of a request is created or rejected on its own. */
import { getOrInsert, type NodeId, type Uuid } from '@millrace/base'
import {
  brokerConfigSources,
  collisionKey,
  ConfigResourceType,
  effectiveTopicConfig,
  validateTopicConfig,
  validateTopicName,
  type MetadataImage,
  type MetadataRecord,
  topicConfigTable,
  withReplicationDefault,
} from '@millrace/metadata'
import { ErrorCode, metadataRecord, type RequestOf, type ResponseInputOf } from '@millrace/protocol'
import { ConfigCapacity, topicValueOwnerRecords } from './config-capacity.ts'
import { validateTieringConfig } from './tiering-rules.ts'
import { checkValueLength, checkTotalConfigLength } from './config-limits.ts'
import {
  type ControllerConfig,
  type Decision,
  type DecisionContext,
  isRejection,
  type Rejection,
  createRejection,
} from './decision.ts'
import { collidingInternalTopic, initialConfigs, checkInternalTopicConfig } from './internal-topic-rules.ts'
import {
  type Assignment,
  validateManualAssignment,
  partitionRecords,
  autoAssignReplicas,
} from './new-partitions.ts'
import { ownerRecords, topicOwnerEntry } from './owners.ts'
import { initialReplicationFactor, pendingFactorRecords } from './pending-factor.ts'
import { ReplicaCapacity } from './replica-capacity.ts'

type Request = RequestOf<'CreateTopics'>
type NewTopic = Request['topics'][number]
type Response = ResponseInputOf<'CreateTopics'>
type Result = Response['topics'][number]
type ResultConfigs = NonNullable<Result['configs']>

const NO_CONFIGS: ResultConfigs = []

interface TopicPlan {
  readonly assignment: Assignment
  readonly configs: ReadonlyMap<string, string>
}

/** The number of random topic ids to generate before calling `handleCreateTopics`. */
export function topicIdsNeeded(request: Request, config: ControllerConfig): number {
  return request.topics.length > config.partitionsPerRequestMax ? 0 : request.topics.length
}

/**
 * Errors per topic: INVALID_TOPIC_EXCEPTION, TOPIC_ALREADY_EXISTS, INVALID_REQUEST (named twice, counts given together
 * with an assignment, too long a value), INVALID_PARTITIONS, INVALID_REPLICATION_FACTOR, INVALID_REPLICA_ASSIGNMENT,
 * INVALID_CONFIG, POLICY_VIOLATION (configs that would damage an internal topic, a full broker). Every topic gets
 * POLICY_VIOLATION if the request asks for too much at once.
 */
export function handleCreateTopics(request: Request, context: DecisionContext): Decision<Response> {
  const sizeError = checkRequestSize(request, context.config)
  if (sizeError !== null && request.topics.length > context.config.partitionsPerRequestMax)
    return { records: [], response: { topics: rejectAllTopics(request, sizeError) } }
  const describer = new ConfigDescriber(context)
  const names = new TopicNameValidator(request, context.image)
  const records: MetadataRecord[] = []
  const capacity = new ReplicaCapacity(context.image, context.principal)
  const configCapacity = new ConfigCapacity(context)
  let placed = 0
  let created = 0
  const topics = names.distinctTopics.map((topic): Result => {
    const problem = sizeError ?? names.validate(topic.name)
    const plan = problem ?? planTopic(topic, context, placed, capacity, configCapacity)
    if (isRejection(plan))
      return {
        name: topic.name,
        errorCode: plan.errorCode,
        errorMessage: plan.errorMessage,
        configs: NO_CONFIGS,
      }
    names.reserve(topic.name)
    placed += plan.assignment.replicas.length
    // A topic that was only validated gets no id, because it will never exist.
    const topicId = request.validateOnly ? undefined : context.random.topicIds[created++]!
    if (topicId !== undefined) records.push(...topicRecords(topic, topicId, plan, context))
    const replicationFactor = plan.assignment.replicas[0]!.length
    return {
      name: topic.name,
      topicId,
      errorCode: ErrorCode.NONE,
      numPartitions: plan.assignment.replicas.length,
      replicationFactor,
      configs: describer.describeConfigs(plan.configs, replicationFactor),
    }
  })
  return { records, response: { topics }, fullTable: capacity.fullTable ?? configCapacity.fullTable }
}

/** Only the first topic gets the error message. Otherwise the response could be 20 times larger than the request. */
function rejectAllTopics({ topics }: Request, { errorCode, errorMessage }: Rejection): Result[] {
  return [...new Set(topics.map(({ name }) => name))].map((name, at) => ({
    name,
    errorCode,
    errorMessage: at === 0 ? errorMessage : null,
    configs: NO_CONFIGS,
  }))
}

function checkRequestSize(request: Request, config: ControllerConfig): Rejection | null {
  const { partitionsPerRequestMax: max, defaultPartitions } = config
  let partitions = 0
  for (const { assignments, numPartitions } of request.topics) {
    partitions += Math.max(
      1,
      assignments.length || (numPartitions === -1 ? defaultPartitions : numPartitions),
    )
  }
  if (partitions > max) {
    return createRejection(
      ErrorCode.POLICY_VIOLATION,
      `The request would create ${partitions} partitions, and at most ${max} are allowed at once. Create fewer topics per request, or topics with fewer partitions.`,
    )
  }
  return checkTotalConfigLength(request.topics)
}

function planTopic(
  topic: NewTopic,
  context: DecisionContext,
  placedBefore: number,
  capacity: ReplicaCapacity,
  configCapacity: ConfigCapacity,
): TopicPlan | Rejection {
  const assignment =
    topic.assignments.length === 0
      ? assignAutomatically(topic, context, placedBefore, capacity)
      : assignManually(topic, context)
  if (isRejection(assignment)) return assignment
  const configs = initialConfigs(topic.name)
  for (const { name, value } of topic.configs) {
    if (value === null) {
      return createRejection(ErrorCode.INVALID_CONFIG, `Null value not supported for topic configs: ${name}`)
    }
    const tooLong = checkValueLength(name, value)
    if (tooLong !== null) return tooLong
    configs.set(name, value)
  }
  const invalid = validateTopicConfig(configs)
  if (invalid !== null) return createRejection(ErrorCode.INVALID_CONFIG, invalid)
  return (
    validateTieringConfig(topic.name, new Map(), configs, context) ??
    checkInternalTopicConfig(topic.name, new Map(), configs) ??
    configCapacity.reserveForTopic(topic.name, new Map(), configs) ??
    capacity.reserve(topic.name, assignment.replicas.flat()) ?? { assignment, configs }
  )
}

function assignAutomatically(
  topic: NewTopic,
  context: DecisionContext,
  placedBefore: number,
  capacity: ReplicaCapacity,
): Assignment | Rejection {
  const { image, config, random } = context
  const { numPartitions, replicationFactor } = topic
  if (numPartitions < -1 || numPartitions === 0) {
    return createRejection(
      ErrorCode.INVALID_PARTITIONS,
      'Number of partitions must be larger than 0, or -1 to use the default value.',
    )
  }
  if (replicationFactor < -1 || replicationFactor === 0) {
    return createRejection(
      ErrorCode.INVALID_REPLICATION_FACTOR,
      'Replication factor must be larger than 0, or -1 to use the default value.',
    )
  }
  return autoAssignReplicas(
    image,
    topic.name,
    {
      partitions: numPartitions === -1 ? config.defaultPartitions : numPartitions,
      replicationFactor: replicationFactor === -1 ? initialReplicationFactor(context) : replicationFactor,
      start: random.placementStart + placedBefore,
    },
    capacity,
  )
}

function assignManually(
  { numPartitions, replicationFactor, assignments }: NewTopic,
  context: DecisionContext,
): Assignment | Rejection {
  if (numPartitions !== -1 || replicationFactor !== -1) {
    const what = numPartitions !== -1 ? 'number of partitions' : 'replication factor'
    return createRejection(
      ErrorCode.INVALID_REQUEST,
      `A manual partition assignment was specified, but the ${what} was not set to -1.`,
    )
  }
  const replicas: (readonly NodeId[])[] = []
  for (const { partitionIndex, brokerIds } of assignments) {
    if (partitionIndex in replicas) {
      return createRejection(
        ErrorCode.INVALID_REPLICA_ASSIGNMENT,
        `Found multiple manual partition assignments for partition ${partitionIndex}`,
      )
    }
    if (partitionIndex < 0 || partitionIndex >= assignments.length) {
      return createRejection(
        ErrorCode.INVALID_REPLICA_ASSIGNMENT,
        `Partitions should be a consecutive 0-based integer sequence: ${assignments.length} were assigned, among them partition ${partitionIndex}`,
      )
    }
    replicas[partitionIndex] = brokerIds
  }
  return validateManualAssignment(context.image, replicas, null, 0)
}

function topicRecords(
  { name, replicationFactor, assignments }: NewTopic,
  topicId: Uuid,
  plan: TopicPlan,
  context: DecisionContext,
): MetadataRecord[] {
  const { image, config, principal } = context
  const placed = plan.assignment.replicas[0]!.length
  const wanted =
    replicationFactor === -1 && assignments.length === 0 ? config.defaultReplicationFactor : placed
  const configs = [...plan.configs].map(([key, value]) =>
    metadataRecord('ConfigRecord', {
      resourceType: ConfigResourceType.TOPIC,
      resourceName: name,
      name: key,
      value,
    }),
  )
  return [
    metadataRecord('TopicRecord', { name, topicId }),
    ...configs,
    ...ownerRecords(image, topicOwnerEntry(name), principal),
    ...topicValueOwnerRecords(context, name, plan.configs),
    ...pendingFactorRecords(name, placed, wanted),
    ...partitionRecords(image.brokers, topicId, plan.assignment, 0),
  ]
}

/** Checks the requested names: each must be valid, requested once, unused, and not collide with another. */
class TopicNameValidator {
  readonly #image: MetadataImage
  readonly #byName = new Map<string, NewTopic>()
  readonly #duplicates = new Set<string>()
  /** The topic names accepted so far, keyed by `collisionKey`, which treats '.' and '_' as equal. */
  readonly #reservedNames = new Map<string, string>()

  constructor(request: Request, image: MetadataImage) {
    this.#image = image
    for (const topic of request.topics) {
      if (this.#byName.has(topic.name)) this.#duplicates.add(topic.name)
      else this.#byName.set(topic.name, topic)
    }
  }

  /** The first entry for each topic name, in request order. */
  get distinctTopics(): readonly NewTopic[] {
    return [...this.#byName.values()]
  }

  validate(name: string): Rejection | null {
    if (this.#duplicates.has(name)) return createRejection(ErrorCode.INVALID_REQUEST, 'Duplicate topic name.')
    const invalid = validateTopicName(name)
    if (invalid !== null) {
      return createRejection(ErrorCode.INVALID_TOPIC_EXCEPTION, `Topic name is invalid: ${invalid}`)
    }
    if (this.#image.topics.byName(name) !== undefined) {
      return createRejection(ErrorCode.TOPIC_ALREADY_EXISTS, `Topic '${name}' already exists.`)
    }
    const key = collisionKey(name)
    const other =
      key === null
        ? undefined
        : (this.#image.topics.collidingNames(key)[0] ??
          this.#reservedNames.get(key) ??
          collidingInternalTopic(name))
    if (other === undefined) return null
    return createRejection(
      ErrorCode.INVALID_TOPIC_EXCEPTION,
      `Topic '${name}' collides with topic '${other}': names that differ only in '.' and '_' would share their metrics.`,
    )
  }

  reserve(name: string): void {
    const key = collisionKey(name)
    if (key !== null) this.#reservedNames.set(key, name)
  }
}

/** Describes the effective configuration of new topics. Topics without overrides share one description for each replication factor. */
class ConfigDescriber {
  readonly #context: DecisionContext
  readonly #inherited = new Map<number, ResultConfigs>()

  constructor(context: DecisionContext) {
    this.#context = context
  }

  describeConfigs(own: ReadonlyMap<string, string>, replicationFactor: number): ResultConfigs {
    const describe = (): ResultConfigs => this.#describe(own, replicationFactor)
    return own.size > 0 ? describe() : getOrInsert(this.#inherited, replicationFactor, describe)
  }

  #describe(own: ReadonlyMap<string, string>, replicationFactor: number): ResultConfigs {
    const { image, config } = this.#context
    const sources = brokerConfigSources(image, config.nodeId, config.staticEntries)
    return [...topicConfigTable.entries()].map(([name, declared]) => {
      const key = withReplicationDefault(name, declared, replicationFactor)
      const { value, source } = effectiveTopicConfig(name, key, own, sources)
      return { name, value, readOnly: false, configSource: source, isSensitive: false }
    })
  }
}
