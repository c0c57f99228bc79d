/**
 * Consumer groups of other people's clients, unmodified: members share
 * a topic, come, leave and are killed; nothing is skipped, and what was committed is not read again.
 */
import { Admin } from '@millrace/client'
import { Producer, string, topic } from '@millrace/producer-client'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { Cluster } from '../rig/cluster.ts'
import { groupClients, GroupMember, kafkaTool, prepareKafkaTools } from '../rig/group-member.ts'
import { PATIENT, PATIENT_CLIENT } from '../rig/patient-settings.ts'
import { QUICK_COORDINATORS } from '../rig/quick-coordinators.ts'
import { WAIT_MS } from '../rig/time-limits.ts'
import { runTool } from '../rig/tool.ts'

const PARTITIONS = 6
/** For a member to start, to join and to get its first records on a machine that is busy. */
const PATIENCE = { timeout: WAIT_MS, interval: 250 }
export const SETTINGS = { ...PATIENT, ...QUICK_COORDINATORS }

type Server = AsyncDisposable & { readonly bootstrap: string }

/** Numbered records that a group is to process, each at least once. */
class Work implements AsyncDisposable {
  readonly topic: string
  readonly #producer: Producer
  sent = 0

  private constructor(name: string, bootstrap: string) {
    this.topic = name
    this.#producer = new Producer({ bootstrap, ...PATIENT_CLIENT })
  }

  /** @param client the client library that the group uses */
  static async start(bootstrap: string, client: string, replicationFactor: number): Promise<Work> {
    const name = `numbers-${replicationFactor}-${client.replaceAll(/[^a-z]/gi, '')}`
    await using admin = new Admin({ bootstrap, ...PATIENT_CLIENT })
    await admin.createTopics([{ name, partitions: PARTITIONS, replicationFactor }])
    return new Work(name, bootstrap)
  }

  /** Sends until each member has got something new: that is when they share the topic. */
  async isSharedBy(members: readonly GroupMember[]): Promise<void> {
    const before = members.map(({ values }) => values.length)
    await vi.waitUntil(async () => {
      await this.#sendMore()
      return members.every(({ values }, i) => values.length > before[i]!)
    }, PATIENCE)
  }

  /** Everything has come to one of them. */
  async isDoneBy(members: readonly GroupMember[]): Promise<void> {
    await this.#sendMore()
    await vi.waitFor(
      () => expect(new Set(members.flatMap(({ values }) => values)).size).toBe(this.sent),
      PATIENCE,
    )
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#producer.close()
  }

  async #sendMore(): Promise<void> {
    const values = Array.from({ length: 50 }, () => String(this.sent++))
    await this.#producer.sendMany(
      topic(this.topic, { key: string(), value: string() }),
      values.map((value) => ({ key: value, value })),
    )
  }
}

export function sharingCases(start: () => Promise<Server>): void {
  prepareKafkaTools()
  let server: Server
  beforeAll(async () => {
    server = await start()
  })
  afterAll(async () => {
    await server[Symbol.asyncDispose]()
  })

  it.concurrent.for(groupClients)(
    '$name shares the work of a group, whoever comes and goes',
    async ({ name, command, dropsInHand }, { skip }) => {
      await using work = await Work.start(server.bootstrap, name, 1)
      const member = command(server.bootstrap, `of-${name}`, work.topic)
      if (member === null) return skip(`${name} is not installed`)
      await using first = new GroupMember(member)
      await work.isSharedBy([first])
      await using second = new GroupMember(member)
      await work.isSharedBy([first, second])
      await using third = new GroupMember(member)
      await work.isSharedBy([first, second, third])

      if (dropsInHand === true) await work.isDoneBy([first, second, third])
      await second.stop()
      await third.kill()
      await work.isDoneBy([first, second, third])
      await first.stop()

      const done = work.sent
      await using next = new GroupMember(member)
      await work.isSharedBy([next])
      await vi.waitFor(() => expect(next.values).toHaveLength(work.sent - done), PATIENCE)
      expect(next.values.every((value) => Number(value) >= done)).toBe(true)
    },
  )

  it("is administered by Kafka's own tool", async ({ skip }) => {
    const group = 'administered'
    const tool = async (...args: string[]): Promise<string> => {
      const mainClass = 'org.apache.kafka.tools.consumer.group.ConsumerGroupCommand'
      const [java, ...rest] = kafkaTool(mainClass, ['--bootstrap-server', server.bootstrap, ...args])!
      const { stdout, stderr } = await runTool(java!, rest)
      return `${stdout.toString()}${stderr}`
    }
    if (kafkaTool('', []) === null) return skip('Apache Kafka is not installed')
    const administered = topic(group, { key: string(), value: string() })
    await using admin = new Admin({ bootstrap: server.bootstrap, ...PATIENT_CLIENT })
    await admin.createTopics([{ name: group, partitions: 1 }])
    await using producer = new Producer({ bootstrap: server.bootstrap, ...PATIENT_CLIENT })
    await producer.sendMany(
      administered,
      Array.from({ length: 7 }, (_, i) => ({ key: '', value: String(i) })),
    )
    const kafkajs = groupClients.find(({ name }) => name === 'kafkajs')!
    const command = kafkajs.command(server.bootstrap, group, group)!
    await using member = new GroupMember(command)
    await expect.poll(() => member.values.length, PATIENCE).toBe(7)
    expect(await tool('--describe', '--group', group, '--members')).toMatch(
      /administered +\S+ +\/127\.0\.0\.1/,
    )
    expect(await tool('--delete', '--group', group)).toContain('GroupNotEmptyException')
    await member.stop()

    expect(await tool('--list')).toContain(group)
    // Partition, committed offset, end of the log, lag.
    expect(await tool('--describe', '--group', group)).toMatch(/administered +administered +0 +7 +7 +0 /)
    const reset = ['--reset-offsets', '--to-offset', '3', '--topic', group, '--execute']
    expect(await tool('--group', group, ...reset)).toMatch(/administered +administered +0 +3/)
    await using again = new GroupMember(command)
    await expect.poll(() => again.values, PATIENCE).toEqual(['3', '4', '5', '6'])
    await again.stop()
    expect(await tool('--delete', '--group', group)).toContain('was successful')
    expect(await tool('--list')).not.toContain(group)
  })
}

export function failoverCase(name: string): void {
  it(`a group of ${name} outlives each broker, its coordinator included`, async ({ skip }) => {
    await using cluster = await Cluster.start({ controllers: 1, settings: SETTINGS })
    await using work = await Work.start(cluster.bootstrap, name, 3)
    const client = groupClients.find((candidate) => candidate.name === name)!
    const member = client.command(cluster.bootstrap, `of-${name}`, work.topic)
    if (member === null) return skip(`${name} is not installed`)
    await using first = new GroupMember(member)
    await using second = new GroupMember(member)
    await work.isSharedBy([first, second])
    for (const broker of cluster.brokers) {
      await broker.kill()
      await work.isSharedBy([first, second])
      await cluster.startAll()
    }
    await work.isDoneBy([first, second])
  })
}
