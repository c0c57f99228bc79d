/** One broker for the cases of this folder, and what they do with it. Each case has a topic and a group of one name. */
import { Admin } from '@millrace/client'
import type { ClientOptions, NewTopic } from '@millrace/client'
import { Consumer, readFailure } from '@millrace/consumer-client'
import type { ConsumerOptions, RawMessage } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { vi } from 'vitest'
import { BrokerProcess } from '../../rig/broker-process.ts'
import { freePort } from '../../rig/free-port.ts'
import { KafkaCluster } from '../../rig/kafka-cluster.ts'
import { WAIT_MS } from '../../rig/time-limits.ts'

export const WAIT = { timeout: WAIT_MS, interval: 25 }

const GUEST = { username: 'guest', password: 'guest-password' }
/** Clients that don't log in may do everything. */
const SETTINGS = {
  'offsets.topic.num.partitions': 2,
  'group.initial.rebalance.delay.ms': 0,
  'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
  'super.users': 'User:ANONYMOUS',
  'sasl.enabled.mechanisms': 'PLAIN',
  'listener.name.sasl_plaintext.plain.sasl.jaas.config': `org.apache.kafka.common.security.plain.PlainLoginModule required user_${GUEST.username}="${GUEST.password}";`,
}

type Copy = RawMessage & ReturnType<typeof readFailure>

export class Deployment implements AsyncDisposable {
  readonly name: string
  readonly bootstrap: string
  readonly admin: Admin
  readonly producer: Producer
  /** A login that may do only what `allowGuest` has granted. */
  readonly guest: ClientOptions
  readonly #broker: AsyncDisposable

  constructor(name: string, bootstrap: string, broker: AsyncDisposable, guestListener: string) {
    this.name = name
    this.bootstrap = bootstrap
    this.admin = new Admin({ bootstrap })
    this.producer = new Producer({ bootstrap })
    this.guest = { bootstrap: guestListener, sasl: { mechanism: 'plain', ...GUEST } }
    this.#broker = broker
  }

  /** Creates a topic with one partition, unless `shape` says otherwise, and sends these values to it. */
  async create(name: string, values: readonly string[] = [], shape: Partial<NewTopic> = {}): Promise<void> {
    await this.admin.createTopics([{ name, partitions: 1, ...shape }])
    await this.send(name, values)
  }

  async send(name: string, values: readonly string[]): Promise<void> {
    await this.producer.sendMany(
      name,
      values.map((value) => ({ value })),
    )
  }

  /** Grants an operation on all topics and groups with these prefixes, and waits until the broker knows it. */
  async allowGuest(
    operation: 'read' | 'write',
    { topics, groups = [] }: { topics: string[]; groups?: string[] },
  ): Promise<void> {
    const grant = { principal: `User:${GUEST.username}`, patternType: 'prefixed', operation } as const
    const acls = [
      ...topics.map((resourceName) => ({ ...grant, resourceType: 'topic', resourceName }) as const),
      ...groups.map((resourceName) => ({ ...grant, resourceType: 'group', resourceName }) as const),
    ]
    await this.admin.createAcls(acls)
    await vi.waitUntil(async () => (await this.admin.describeAcls(acls.at(-1))).length > 0, WAIT)
  }

  consumer(group: string, options: Partial<ConsumerOptions> = {}): Consumer {
    const log = { debug() {}, info() {}, warn() {}, error() {} }
    return new Consumer({ bootstrap: this.bootstrap, group, log, ...options })
  }

  /** The sum of the offsets that the group has committed in the topic of its own name. */
  async committed(name: string): Promise<number> {
    const offsets = await this.admin.listGroupOffsets(name)
    return offsets.reduce((sum, { topic, offset }) => sum + (topic === name ? offset : 0), 0)
  }

  /** All records of a retry or dead-letter topic. */
  async copies(topic: string): Promise<Copy[]> {
    await using consumer = new Consumer({ bootstrap: this.bootstrap })
    const messages = await Array.fromAsync(consumer.read(topic, { from: 'earliest', until: 'end' }))
    return messages.map(({ raw, headers }) => ({ ...raw, ...readFailure(headers) }))
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.allSettled([this.producer.close(), this.admin.close()])
    await this.#broker[Symbol.asyncDispose]()
  }
}

export async function startMillrace(): Promise<Deployment> {
  const guestListener = `SASL_PLAINTEXT://127.0.0.1:${await freePort()}`
  const broker = await BrokerProcess.start({
    listeners: (address) => `PLAINTEXT://${address},${guestListener}`,
    config: { shards: 1, ...SETTINGS },
  })
  return new Deployment('Millrace', broker.bootstrap, broker, guestListener)
}

export async function startKafka(): Promise<Deployment> {
  const guestListener = `SASL_PLAINTEXT://127.0.0.1:${await freePort()}`
  const kafka = await KafkaCluster.start({
    name: 'kafka-handlers',
    nodes: 1,
    listeners: [guestListener],
    settings: SETTINGS,
  })
  return new Deployment('Apache Kafka', `127.0.0.1:${kafka.port(1)}`, kafka, guestListener)
}
