/** A consumer's connections. As in kafkajs, any call opens them, also after `disconnect`. */
import { BrokerError, Cluster, findCoordinator } from '@millrace/client'
import type { ClientOptions } from '@millrace/client'
import { ErrorCode } from '@millrace/protocol'
import { toKafkaJSError } from '../errors/to-kafkajs-error.ts'
import { hasDied } from '../has-died.ts'
import type { GroupDescription } from '../types/admin.ts'
import type { BrokerMetadata } from '../types/consumer.ts'

export class Connection {
  readonly #options: () => ClientOptions
  readonly #allowAutoTopicCreation: boolean
  #cluster: Cluster | null = null

  constructor(options: () => ClientOptions, allowAutoTopicCreation: boolean) {
    this.#options = options
    this.#allowAutoTopicCreation = allowAutoTopicCreation
  }

  get isOpen(): boolean {
    return this.#cluster !== null
  }

  get clusterId(): string | null {
    return this.#cluster?.metadata.clusterId ?? null
  }

  /** @throws ConfigError for options that cannot work */
  get cluster(): Cluster {
    const allowAutoTopicCreation = this.#allowAutoTopicCreation
    return (this.#cluster ??= new Cluster({ ...this.#options(), kind: 'consumer', allowAutoTopicCreation }))
  }

  /** Runs `work`, and turns its failure into kafkajs's error. */
  async call<T>(work: (cluster: Cluster) => Promise<T>): Promise<T> {
    try {
      return await work(this.cluster)
    } catch (error) {
      throw toKafkaJSError(error)
    }
  }

  connect(): Promise<void> {
    return this.call((cluster) => cluster.connect(cluster.scope()))
  }

  /** Drops the connections of a simulated process that has died. @returns whether it did */
  maybeForget(): boolean {
    if (this.#cluster === null || !hasDied(this.#cluster.env)) return false
    this.#cluster = null
    return true
  }

  close(): void {
    this.#cluster?.close()
    this.#cluster = null
  }

  /** Creates the missing ones, if both the consumer and the broker allow that. */
  async lookUp(topics: readonly string[]): Promise<void> {
    await this.call((cluster) => Promise.all(topics.map((topic) => cluster.topic(topic, cluster.scope()))))
  }

  /** All brokers and all topics. */
  async metadata(): Promise<BrokerMetadata> {
    const request = { topics: null, allowAutoTopicCreation: false }
    const { brokers, topics } = await this.call((cluster) =>
      cluster.retrying('list the topics', cluster.scope(), (signal) =>
        cluster.requestAny('Metadata', request, { signal }),
      ),
    )
    return {
      brokers: brokers.map(({ nodeId, host, port, rack }) => ({ nodeId, host, port, rack: rack as string })),
      topicMetadata: topics.map(({ errorCode, name, partitions }) => ({
        topicErrorCode: errorCode,
        topic: name!,
        partitionMetadata: partitions.map((each) => ({
          partitionErrorCode: each.errorCode,
          partitionId: each.partitionIndex,
          leader: each.leaderId,
          replicas: [...each.replicaNodes],
          isr: [...each.isrNodes],
          offlineReplicas: [...each.offlineReplicas],
        })),
      })),
    }
  }

  async describeGroup(groupId: string): Promise<GroupDescription> {
    const what = `describe group ${groupId}`
    const group = await this.call((cluster) =>
      cluster.retrying(what, cluster.scope(), async (signal) => {
        const coordinator = await findCoordinator(cluster, groupId, signal)
        const { groups } = await cluster.request(
          coordinator,
          'DescribeGroups',
          { groups: [groupId] },
          { signal },
        )
        const { errorCode } = groups[0]!
        // Newer brokers refuse an unknown group. The versions that kafkajs speaks describe it as dead.
        if (errorCode === ErrorCode.NONE || errorCode === ErrorCode.GROUP_ID_NOT_FOUND) return groups[0]!
        throw new BrokerError(errorCode, what, null, cluster.needs('describe', { group: groupId }))
      }),
    )
    const members = group.members.map(({ memberId, clientId, clientHost, ...bytes }) => ({
      memberId,
      clientId,
      clientHost,
      memberMetadata: Buffer.from(bytes.memberMetadata),
      memberAssignment: Buffer.from(bytes.memberAssignment),
    }))
    const state = (
      group.errorCode === ErrorCode.NONE ? group.groupState : 'Dead'
    ) as GroupDescription['state']
    const { protocolType, protocolData: protocol } = group
    const description = { errorCode: ErrorCode.NONE, groupId, state, protocolType, protocol, members }
    return description
  }
}
