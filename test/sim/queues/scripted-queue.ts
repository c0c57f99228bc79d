/** A share group on one partition for scripted scenarios, with members that send only what a scenario tells them to. */
import { assert, type Offset } from '@millrace/base'
import { type Cluster, findCoordinator } from '@millrace/client'
import {
  AcknowledgeType,
  coordinatorPartitionFor,
  ErrorCode,
  ShareAcquireMode,
  ShareSessionEpoch,
} from '@millrace/protocol'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import { PORTS } from '../cluster/node-plan.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { RawClient } from '../scripted/raw-client.ts'
import { CHANGE_MS } from '../scripted/replicated-topic.ts'
import { attempt, ScriptedClient } from '../scripted/scripted-client.ts'
import { GROUPS_TOPIC } from '../workload/group-history.ts'
import type { ShareLimits } from './queue-plan.ts'
import { type GroupRules, ShareExaminer } from './share-examiner.ts'
import { describeOffsets } from './share-offsets.ts'
import { ShareTap } from './share-tap.ts'

export const GROUP = 'takers'
const RETRY_MS = 200

export class ScriptedQueue implements Disposable {
  readonly cluster: SimCluster
  readonly topic: string
  readonly tap: ShareTap
  readonly client: ScriptedClient
  readonly operator: RawClient
  readonly examiner: ShareExaminer
  #rules: GroupRules = {
    offsetReset: 'earliest',
    isolationLevel: 'read_uncommitted',
    handlesDeliveryLimit: false,
  }
  #lastValue = 0

  /** Creates the topic and the group. If there are several brokers, the group's coordinator does not lead the partition. */
  constructor(cluster: SimCluster, limits: ShareLimits, topic: string, configs: Record<string, string> = {}) {
    this.cluster = cluster
    this.topic = topic
    this.tap = new ShareTap(cluster)
    this.client = new ScriptedClient(cluster)
    this.operator = new RawClient(cluster, 'operator')
    this.examiner = new ShareExaminer(cluster, this.tap.history, limits)
    this.client.createTopic('other')
    this.client.commit('other', 'other', 0)
    const ids = cluster.brokers.map(({ id }) => id)
    const coordinator = this.coordinator.id
    const assignments = [[...ids.filter((id) => id !== coordinator), coordinator]]
    this.operator.perform(({ admin }) => admin.createTopics([{ name: topic, assignments, configs }]))
    this.setOffsetReset('earliest')
    const request = { groupId: GROUP, memberId: 'founder', memberEpoch: 0, subscribedTopicNames: [topic] }
    const { assignment } = this.operator.perform(async ({ cluster: own }) =>
      own.request(await findCoordinator(own, GROUP, undefined), 'ShareGroupHeartbeat', request),
    )
    assert(assignment?.topicPartitions.length === 1, 'the group has no partition')
  }

  get leader(): ClusterNode {
    return this.#leaderOf(this.topic, 0)
  }

  get coordinator(): ClusterNode {
    return this.#leaderOf(GROUPS_TOPIC, coordinatorPartitionFor(GROUP, 2))
  }

  setOffsetReset(offsetReset: GroupRules['offsetReset']): void {
    this.#rules = { ...this.#rules, offsetReset }
    this.client.alterConfigs([
      { type: 'group', name: GROUP, set: { 'share.auto.offset.reset': offsetReset } },
    ])
    this.cluster.world.runFor(RETRY_MS)
  }

  /** Writes one batch. */
  produce(records: number): void {
    this.client.produce(
      this.topic,
      Array.from({ length: records }, () => String(++this.#lastValue)),
    )
  }

  /** Adds the start offset to the history. */
  describe(): void {
    this.cluster.world.runFor(1)
    this.operator.perform(({ cluster }) => describeOffsets(cluster, GROUP))
  }

  /** @param fault must make the partition's leader unusable. It returns when there is another one. */
  failOver(fault: (leader: ClusterNode) => void): void {
    const { leader, cluster } = this
    fault(leader)
    const current = (): number => cluster.checks.image.latest!.partition(this.topic, 0)!.leader
    cluster.world.runUntil(() => current() >= 0 && current() !== leader.id, CHANGE_MS, 'a new leader')
    cluster.world.runFor(RETRY_MS)
  }

  /** Lets a new member accept all that is left, and judges the history. @throws Violation */
  finish(): void {
    const member = new ScriptedMember(this, 'last')
    for (let offsets; (offsets = member.fetch(500, 3000)).length > 0;) member.acknowledge(offsets)
    member.close()
    this.describe()
    for (const history of this.tap.history.partitions) {
      this.examiner.judgeLocks(history, this.#rules)
      this.examiner.judgeProgress(history, this.#rules)
    }
    this.examiner.requireDrained(GROUP, [{ topic: this.topic, partition: 0 }])
  }

  [Symbol.dispose](): void {
    this.tap[Symbol.dispose]()
  }

  #leaderOf(topic: string, partition: number): ClusterNode {
    return this.cluster.node(this.cluster.checks.image.latest!.partition(topic, partition)!.leader)
  }
}

/** Its session is on the broker that leads the partition when the member is created. */
export class ScriptedMember {
  readonly #queue: ScriptedQueue
  readonly #client: RawClient
  readonly #memberId: string
  readonly #endpoint: { readonly host: string; readonly port: number }
  #epoch: number = ShareSessionEpoch.OPEN

  constructor(queue: ScriptedQueue, memberId: string) {
    this.#queue = queue
    this.#client = new RawClient(queue.cluster, memberId, { wire: 'kafka' })
    this.#memberId = memberId
    this.#endpoint = { host: queue.leader.plan.name, port: PORTS.broker }
  }

  /** @returns the acquired offsets */
  fetch(maxRecords: number, maxWaitMs = 100): number[] {
    return this.fetchSoon(maxRecords, maxWaitMs)()
  }

  /** @returns a function that waits for the acquired offsets */
  fetchSoon(maxRecords: number, maxWaitMs: number): () => number[] {
    const limits = { maxRecords, maxWaitMs, minBytes: 1, batchSize: maxRecords }
    const request = { ...this.#header([], 0), ...limits, shareAcquireMode: ShareAcquireMode.RECORD_LIMIT }
    return this.#client.begin(async ({ cluster }) => {
      const { errorCode, responses } = await cluster.request(this.#endpoint, 'ShareFetch', request)
      assert(errorCode === ErrorCode.NONE, `a fetch of ${this.#memberId} got the error ${errorCode}`)
      return (responses[0]?.partitions[0]?.acquiredRecords ?? []).flatMap(({ firstOffset, lastOffset }) =>
        Array.from({ length: lastOffset - firstOffset + 1 }, (_, i) => firstOffset + i),
      )
    })
  }

  /** The history has the outcome. */
  acknowledge(offsets: readonly number[], type: number = AcknowledgeType.ACCEPT): void {
    const request = this.#header(offsets, type)
    const send = (cluster: Cluster): Promise<unknown> =>
      cluster.request(this.#endpoint, 'ShareAcknowledge', request)
    attempt(() => this.#client.perform(({ cluster }) => send(cluster)))
  }

  close(): void {
    this.#epoch = ShareSessionEpoch.CLOSE
    this.acknowledge([])
  }

  crash(): void {
    const { world } = this.#queue.cluster
    world.node(this.#memberId).kill()
    world.runFor(RETRY_MS)
  }

  #header(offsets: readonly number[], type: number) {
    const { cluster, topic } = this.#queue
    // The history can't order a request and a response of the same instant.
    cluster.world.runFor(1)
    const { id: topicId } = cluster.checks.image.latest!.topics.byName(topic)!
    const acknowledgementBatches = (offsets as Offset[]).map((at) => ({
      firstOffset: at,
      lastOffset: at,
      acknowledgeTypes: [type],
    }))
    const topics = [{ topicId, partitions: [{ partitionIndex: 0, acknowledgementBatches }] }]
    return { groupId: GROUP, memberId: this.#memberId, shareSessionEpoch: this.#epoch++, topics }
  }
}
