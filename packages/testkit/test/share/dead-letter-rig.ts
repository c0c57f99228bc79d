/** A cluster in virtual time with the topic `jobs`, and the share group `g`, whose delivery limit is 2. */
import type { Logger } from '@millrace/base'
import { Admin, type ClientOptions, type NewAcl } from '@millrace/client'
import { Consumer, type DeadLetter } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { type Simulation, simulate } from '../../src/index.ts'
import { ForeignMember } from './foreign-member.ts'

export const TOPIC_KEY = 'errors.deadletterqueue.topic.name'
export const COPY_KEY = 'errors.deadletterqueue.copy.record.enable'
export const ENABLED = { 'errors.deadletterqueue.group.enable': 'true' }
/** Records then wait while their dead-letter topic is missing. */
export const NO_CREATION = { config: { 'errors.deadletterqueue.auto.create.topics.enable': false } }
/** Longer than a share-partition waits before it tries its dead letters again, even without members. */
export const RETRY_MS = 20_000

const SECURED = {
  'listener.security.protocol.map': 'PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT',
  'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-256',
  'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-256',
  'sasl.node.username': 'node',
  'sasl.node.password': 'of-node',
  'initial.user.name': 'admin',
  'initial.user.password': 'of-admin',
  'authorizer.class.name': 'StandardAuthorizer',
  'super.users': 'User:admin',
}

export class DeadLetterRig {
  readonly sim: Simulation
  /** The brokers' warnings. */
  readonly warnings: readonly string[]
  /** The fields of each of them. */
  readonly warningFields: readonly object[]
  readonly admin: Admin
  readonly producer: Producer
  readonly consumer: Consumer
  readonly #isSecured: boolean

  constructor(
    sim: Simulation,
    warnings: readonly string[],
    warningFields: readonly object[],
    isSecured: boolean,
  ) {
    this.sim = sim
    this.warnings = warnings
    this.warningFields = warningFields
    this.#isSecured = isSecured
    this.admin = new Admin(this.optionsOf('admin'))
    this.producer = new Producer(this.optionsOf('admin'))
    this.consumer = new Consumer({ ...this.optionsOf('admin'), group: 'g' })
  }

  optionsOf(username: string): ClientOptions {
    const sasl = { mechanism: 'plain', username, password: `of-${username}` } as const
    return { bootstrap: this.sim.bootstrap, ...(this.#isSecured && { sasl }) }
  }

  /** @param rights each like `write topic dlq.g` */
  async grant(name: string, ...rights: string[]): Promise<void> {
    await this.admin.setScramUsers([{ name, password: `of-${name}` }])
    await this.admin.createAcls(rights.map((right) => toAcl(name, right)))
  }

  async revoke(name: string, right: string): Promise<void> {
    await this.admin.deleteAcls([toAcl(name, right)])
  }

  async configure(set: Record<string, string>, user = 'admin'): Promise<void> {
    await using admin = new Admin(this.optionsOf(user))
    await admin.alterConfigs([{ type: 'group', name: 'g', set }])
  }

  /** The value of each record is its offset. */
  async produce(count: number): Promise<void> {
    const [{ offset }] = await this.admin.listOffsets([{ topic: 'jobs', partition: 0, at: 'latest' }])
    await this.producer.sendMany(
      'jobs',
      Array.from({ length: count }, (_, at) => ({ partition: 0, value: `${offset + at}` })),
    )
  }

  join(user = 'admin', partition = 0): Promise<ForeignMember> {
    return ForeignMember.join(this.sim, this.optionsOf(user), 'g', 'jobs', partition)
  }

  /** The records of a topic as they are stored. */
  async stored(topic = 'dlq.g') {
    const records = []
    for await (const record of this.consumer.read(topic, { from: 'earliest', until: 'end' }))
      records.push(record)
    return records
  }

  async storedValues(topic = 'dlq.g'): Promise<(string | null)[]> {
    return (await this.stored(topic)).map(({ value }) => value?.toString() ?? null)
  }

  list(): Promise<DeadLetter[]> {
    return Array.fromAsync(this.consumer.deadLetters().list())
  }

  async progress() {
    const [{ offset, share }] = await this.admin.listGroupOffsets('g', { type: 'share' })
    return { offset, lag: share!.lag, discarded: share!.discardedCount }
  }
}

interface RigOptions {
  readonly brokers?: number
  readonly config?: Record<string, string | number | boolean>
  readonly isSecured?: boolean
}

export function withRig(
  { brokers = 1, config, isSecured = false }: RigOptions,
  body: (rig: DeadLetterRig) => Promise<void>,
): Promise<void> {
  const warnings: string[] = []
  const warningFields: object[] = []
  const warn = (fields: object, message: string): void => {
    warnings.push(message)
    warningFields.push(fields)
  }
  const log: Logger = { debug() {}, info() {}, warn, error: warn, child: () => log }
  return simulate(
    { seed: 1, brokers, log, config: { ...(isSecured && SECURED), ...config } },
    async (sim) => {
      const rig = new DeadLetterRig(sim, warnings, warningFields, isSecured)
      await rig.admin.createTopics([{ name: 'jobs', partitions: 3 }])
      await rig.configure({ 'share.auto.offset.reset': 'earliest', 'share.delivery.count.limit': '2' })
      await body(rig)
    },
  )
}

function toAcl(name: string, right: string): NewAcl {
  const [operation, resourceType, resourceName] = right.split(' ')
  return { principal: `User:${name}`, operation, resourceType, resourceName } as NewAcl
}
