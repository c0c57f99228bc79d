/** A group of the programs in group-clients, and a producer that writes rounds of one record to each of its partitions. */
import { setTimeout as delay } from 'node:timers/promises'
import type { Admin } from '@millrace/client'
import { Producer, string, topic } from '@millrace/producer-client'
import { expect, vi } from 'vitest'
import type { Cluster } from '../rig/cluster.ts'
import { GroupMember } from '../rig/group-member.ts'
import { RawConnection } from '../rig/raw-connection.ts'
import { WAIT_MS } from '../rig/time-limits.ts'
import type { Client, Commands } from './group-client.ts'

export const PATIENCE = { timeout: WAIT_MS, interval: 200 }
export const ROUND_MS = 200
const PARTITIONS = [0, 1, 2, 3, 4, 5]

export interface Place {
  /** It has one partition for offsets, so all groups have the same coordinator. */
  readonly cluster: Cluster
  readonly admin: Admin
  readonly commands: Commands
}

interface MemberOptions {
  readonly protocol?: 'classic' | 'consumer'
  /** Default: the topic with the group's name. */
  readonly subscription?: string
  readonly instanceId?: string
  /** The topic to which a Java member copies its records. */
  readonly output?: string
}

/** A record's value is `TOPIC/PARTITION ROUND`. */
export const recordsOf = ({ values }: GroupMember): string[] => values.filter((line) => line !== 'heartbeat')
export const roundOf = (record: string): number => Number(record.split(' ')[1])

export async function coordinatorOf({ cluster, admin }: Place) {
  const [offsets] = await admin.describeTopics(['__consumer_offsets'])
  return cluster.node(offsets!.partitions[0]!.leader)
}

export class LoadedGroup implements AsyncDisposable {
  readonly name: string
  readonly sent: string[] = []
  readonly #place: Place
  readonly #topics: string[] = []
  /** Those that have ended stay in the list. */
  readonly #members: GroupMember[] = []
  readonly #sending: Promise<void>
  #round = 0
  #isSending = true
  /** After a classic rebalance, @platformatic/kafka can commit an older offset for a partition that it has lost. */
  #mayRewind = false

  private constructor(place: Place, name: string) {
    this.name = name
    this.#place = place
    this.#sending = this.#send()
  }

  static async start(place: Place, name: string): Promise<LoadedGroup> {
    const group = new LoadedGroup(place, name)
    await group.addTopic(name)
    return group
  }

  async addTopic(name: string): Promise<void> {
    // A broker's partitions must all fail over to the same broker, or @platformatic/kafka ends (docs/build/ecosystem.md).
    const assignments = PARTITIONS.map((partition) => [0, 1, 2].map((rank) => 1 + ((partition + rank) % 3)))
    await this.#place.admin.createTopics([{ name, assignments }])
    this.#topics.push(name)
  }

  join(client: Client, options: MemberOptions = {}): GroupMember {
    const { protocol = 'consumer', subscription = this.name, instanceId = '', output } = options
    const { cluster, commands } = this.#place
    const args = [cluster.bootstrap, this.name, protocol, subscription, instanceId]
    const member = new GroupMember([...commands[client], ...args, ...(output === undefined ? [] : [output])])
    this.#members.push(member)
    this.#mayRewind ||= client === 'platformatic' && protocol === 'classic'
    return member
  }

  /** Waits for a new round that these members split evenly, with each record read once. */
  async isSharedBy(...members: readonly GroupMember[]): Promise<void> {
    const before = this.#round
    const count = this.#topics.length * PARTITIONS.length
    await this.#until(() => {
      const read = members.map(recordsOf)
      const rounds = [...Map.groupBy(new Set(read.flat()), roundOf)]
      const latest = Math.max(...rounds.filter(([, { length }]) => length === count).map(([round]) => round))
      expect(latest, 'the latest round that was read in full').toBeGreaterThan(before)
      const shares = read.map((records) => records.filter((record) => roundOf(record) === latest).length)
      const even = members.map((_, index) => Math.floor((count + index) / members.length))
      expect(shares.sort((a, b) => a - b)).toEqual(even)
    })
  }

  /** Waits until the group has committed, in each partition, as many records as were sent before the call. */
  async commits(): Promise<void> {
    const sent = Map.groupBy(this.sent, (record) => record.split(' ')[0]!)
    await this.#until(async () => {
      const offsets = await this.#place.admin.listGroupOffsets(this.name)
      const committed = new Map(offsets.map((each) => [`${each.topic}/${each.partition}`, each.offset]))
      for (const [partition, { length }] of sent)
        expect(committed.get(partition) ?? 0, partition).toBeGreaterThanOrEqual(length)
    })
  }

  /** How many records were read again. */
  get repeats(): number {
    const read = this.#members.flatMap(recordsOf)
    return read.length - new Set(read).size
  }

  /** The end of each member's log. */
  get logs(): string {
    return this.#members.map(({ errors }) => errors.slice(-2000)).join('\n\n')
  }

  async describe() {
    using connection = await RawConnection.open((await coordinatorOf(this.#place)).port, 'kafka')
    const { groups } = await connection.request('ConsumerGroupDescribe', 1, { groupIds: [this.name] })
    return groups[0]!
  }

  async stopSending(): Promise<void> {
    this.#isSending = false
    await this.#sending
  }

  /** Ends the load, and waits until every record is read and committed. */
  async skipsNothing(): Promise<void> {
    // Only a later record makes the new owner commit again.
    if (this.#mayRewind) await this.commits()
    await this.stopSending()
    await this.#until(() => {
      const read = new Set(this.#members.flatMap(recordsOf))
      expect(this.sent.filter((record) => !read.has(record))).toEqual([])
    })
    if (!this.#mayRewind) await this.commits()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all([this.stopSending(), ...this.#members.map((member) => member.kill())])
  }

  /** A failure shows the group and the logs. */
  async #until(check: () => void | Promise<void>): Promise<void> {
    try {
      await vi.waitFor(check, PATIENCE)
    } catch (cause) {
      throw new Error(`${JSON.stringify(await this.describe())}\n${this.logs}`, { cause })
    }
  }

  async #send(): Promise<void> {
    await using producer = new Producer({ bootstrap: this.#place.cluster.bootstrap })
    while (this.#isSending) {
      for (const name of this.#topics) {
        const records = PARTITIONS.map((partition) => ({
          partition,
          value: `${name}/${partition} ${this.#round}`,
        }))
        await producer.sendMany(topic(name, { value: string() }), records)
        this.sent.push(...records.map(({ value }) => value))
      }
      await delay(ROUND_MS)
      this.#round++
    }
  }
}
