/** A cluster's metadata under test: decisions are applied one after another, as the driver does it. */
import { intKey, NO_NODE, NO_TIMESTAMP, type NodeId, type Offset, type Uuid } from '@millrace/base'
import {
  ConfigTable,
  imageRecords,
  MetadataDelta,
  type BrokerImage,
  MetadataImage,
  type MetadataRecord,
  topicDefaultKeys,
  type PartitionImage,
  positionAt,
} from '@millrace/metadata'
import { metadataRecord, ReplicaLogState, type RequestOf, type ResponseInputOf } from '@millrace/protocol'
import { handleBrokerHeartbeat } from '../src/broker-heartbeat.ts'
import { BrokerSessions } from '../src/broker-sessions.ts'
import type {
  ControllerConfig,
  DecidedChanges,
  Decision,
  DecisionContext,
  UncleanElection,
} from '../src/decision.ts'
import { recordDiskState } from '../src/disk-state.ts'
import { type BrokerProcess, fenceBroker } from '../src/fence-broker.ts'
import { changesForLogReports } from '../src/index.ts'
import type { PartitionLogs } from '../src/log-comparison.ts'
import { handleBrokerRegistration } from '../src/register-broker.ts'

type RegistrationResponse = ResponseInputOf<'BrokerRegistration'>
type HeartbeatResponse = ResponseInputOf<'BrokerHeartbeat'>

export const node = (id: number) => id as NodeId

const testConfig: ControllerConfig = {
  nodeId: node(1),
  defaultPartitions: 2,
  defaultReplicationFactor: 1,
  internalReplicationFactor: 3,
  transactionsReplicationFactor: 3,
  partitionsPerRequestMax: 10_000,
  brokerKeys: new ConfigTable({ ...topicDefaultKeys, 'num.partitions': intKey({ default: 1, text: '' }) }),
  staticEntries: new Map(),
}

export interface TestBroker {
  readonly id: number
  readonly rack?: string
  readonly fenced?: boolean
  readonly logDirs?: readonly Uuid[]
}

export class TestCluster {
  image = MetadataImage.empty('cluster')
  config = testConfig
  /** Sees each decision as it was applied. */
  onChange: ((before: MetadataImage, after: MetadataImage) => void) | null = null
  /** Collected from the decisions so far. */
  readonly uncleanElections: UncleanElection[] = []
  placementStart = 0
  nowMs = 0
  readonly sessions = new BrokerSessions({
    sessionTimeoutMs: 2000,
    wrongGuessDelayMs: 250,
    wrongGuessForgottenMs: 600_000,
  })
  readonly #changedTopics = new Set<Uuid>()
  #nextId = 1

  /** Brokers 1 … n, or as given. */
  constructor(brokers: number | readonly TestBroker[]) {
    const list =
      typeof brokers === 'number'
        ? Array.from({ length: brokers }, (_, index) => ({ id: index + 1 }))
        : brokers
    this.apply(list.map(registration))
    this.sessions.reset(this.image, this.nowMs)
  }

  context(topicIds = 20): DecisionContext {
    return {
      image: this.image,
      config: this.config,
      random: {
        topicIds: Array.from({ length: topicIds }, () => uuid(this.#nextId++)),
        placementStart: this.placementStart,
      },
      sessions: this.sessions.viewAt(this.nowMs),
      logs: { forPartition: ({ partition }) => equalLogs(partition) },
    }
  }

  apply(records: readonly MetadataRecord[]): void {
    const before = this.image
    const lastOffset = (this.image.position.lastOffset + records.length) as Offset
    this.image = new MetadataDelta(this.image)
      .replayAll(records)
      .apply({ lastOffset, epoch: 1, timestampMs: NO_TIMESTAMP })
    this.onChange?.(before, this.image)
  }

  /** Replaces the image with what a node would load from its snapshot. */
  loadSnapshot(): void {
    const { clusterId, position } = this.image
    this.image = new MetadataDelta(MetadataImage.empty(clusterId))
      .replayAll(imageRecords(this.image))
      .apply(position)
  }

  carryOut({ records, uncleanElections = [] }: DecidedChanges): void {
    this.uncleanElections.push(...uncleanElections)
    if (records.length === 0) return
    this.apply(records)
    this.reportLogs(records)
  }

  /** The replicas of leaderless partitions report their logs at once. */
  protected reportLogs(records: readonly MetadataRecord[]): void {
    for (const record of records)
      if (record.type === 'PartitionChangeRecord') this.#changedTopics.add(record.topicId)
    const topics = [...this.#changedTopics].flatMap((id) => this.image.topics.byId(id) ?? [])
    const leaderless = topics.flatMap((one) =>
      one.partitions.flatMap((partition, partitionId) =>
        partition.leader === NO_NODE ? [{ topic: one, partitionId, partition }] : [],
      ),
    )
    if (leaderless.length > 0) this.carryOut(changesForLogReports(this.context(0), leaderless))
  }

  /** Decides, applies, answers. */
  run<Request, Response>(
    handle: (request: Request, context: DecisionContext) => Decision<Response>,
    request: Request,
    principal?: string,
  ): Response {
    const topics = (request as { topics?: readonly unknown[] }).topics?.length ?? 0
    const decision = handle(request, { ...this.context(topics), principal })
    this.carryOut(decision)
    return decision.response
  }

  /** A process of the broker registers. */
  register(id: number, fields: Partial<RequestOf<'BrokerRegistration'>> = {}): RegistrationResponse {
    const request = registrationOf(id, fields)
    const response = this.run(handleBrokerRegistration, request)
    const { brokerEpoch } = response
    if (brokerEpoch !== undefined) {
      this.sessions.onRegistered({ brokerId: request.brokerId, brokerEpoch }, this.nowMs)
    }
    return response
  }

  /** The registered process of the broker sends a heartbeat; by default one that is caught up and wants to run. */
  heartbeat(id: number, fields: Partial<RequestOf<'BrokerHeartbeat'>> = {}): HeartbeatResponse {
    const request = {
      brokerId: node(id),
      brokerEpoch: this.broker(id)?.epoch ?? -1,
      currentMetadataOffset: this.image.position.lastOffset,
      wantFence: false,
      wantShutDown: false,
      offlineLogDirs: [],
      isDiskFull: false,
      ...fields,
    }
    const before = this.image
    const response = this.run(handleBrokerHeartbeat, request)
    if (response.errorCode !== undefined) return response
    const decided = this.image === before ? null : this.image.position.lastOffset
    this.sessions.onHeartbeat(request, decided, this.nowMs)
    this.carryOut(recordDiskState(request, this))
    return response
  }

  /** Time passes; brokers with an expired session are fenced. */
  pass(ms: number): void {
    this.nowMs += ms
    for (const ended of this.sessions.takeExpired(this.nowMs)) this.fence(ended)
  }

  fence(broker: BrokerProcess): boolean {
    const decision = fenceBroker(broker, this.context())
    this.carryOut(decision)
    return decision.response.fenced
  }

  broker(id: number): BrokerImage | undefined {
    return this.image.brokers.get(node(id))
  }

  partitions(topic: string): readonly PartitionImage[] {
    return this.image.topics.byName(topic)?.partitions ?? []
  }

  replicas(topic: string): readonly (readonly number[])[] {
    return this.partitions(topic).map((partition) => [...partition.replicas])
  }
}

/** What the replicas report if all have the same intact log. Only those of a leaderless partition report. */
export function equalLogs({ replicas, leader, committed }: PartitionImage): PartitionLogs {
  const log = {
    state: ReplicaLogState.intact,
    startOffset: 0,
    end: positionAt([], 0),
    epochs: [],
    owedEndOffset: -1,
    isFlushed: true,
  }
  return {
    committed,
    byReplica: new Map(leader === NO_NODE ? replicas.map((id) => [id, log]) : []),
    waitedMs: Infinity,
  }
}

export function uuid(number: number): Uuid {
  const bytes = Buffer.alloc(16)
  bytes.writeUInt32BE(number, 12)
  return bytes.toString('base64url') as Uuid
}

/** The default is the heartbeat of an unfenced broker that has caught up. */
function registration({ id, rack, fenced, logDirs }: TestBroker, offset: number): MetadataRecord {
  return metadataRecord('RegisterBrokerRecord', {
    brokerId: node(id),
    incarnationId: uuid(9000 + id),
    brokerEpoch: offset,
    endPoints: [],
    features: [],
    rack: rack ?? null,
    fenced: fenced ?? false,
    logDirs: logDirs ?? [],
  })
}

/** What a process of the broker sends; another incarnation than the one a cluster begins with. */
export function registrationOf(
  id: number,
  fields: Partial<RequestOf<'BrokerRegistration'>> = {},
): RequestOf<'BrokerRegistration'> {
  return {
    brokerId: node(id),
    clusterId: 'cluster',
    incarnationId: uuid(8000 + id),
    listeners: [{ name: 'PLAINTEXT', host: 'localhost', port: 9092, securityProtocol: 0 }],
    features: [],
    rack: null,
    isMigratingZkBroker: false,
    logDirs: [uuid(7000 + id)],
    previousBrokerEpoch: -1,
    acknowledgesUnflushed: false,
    replicasMax: -1,
    ...fields,
  }
}

type NewTopic = RequestOf<'CreateTopics'>['topics'][number]

export function topic(name: string, fields: Partial<NewTopic> = {}): NewTopic {
  return { name, numPartitions: -1, replicationFactor: -1, assignments: [], configs: [], ...fields }
}

export function createTopics(topics: readonly NewTopic[], validateOnly = false): RequestOf<'CreateTopics'> {
  return { topics: [...topics], timeoutMs: 1000, validateOnly }
}
