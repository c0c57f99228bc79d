/**
 * What every third-party share consumer (KIP-932) must do on a cluster of three brokers with several shards.
 *
 * A member is a program in group-clients. Its arguments are the bootstrap, the name of both its group and its topic, and a
 * mode. It prints the value and delivery count of each delivery, and `error …` for a failed acknowledgement. Unless its mode
 * is `implicit`, the start of a value says what to do: `accept`, `reject`, `release` once, `renew` first, or always release
 * (`poison`). It leaves on SIGTERM.
 */
import type { Admin } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import { expect } from 'vitest'
import { Cluster } from '../rig/cluster.ts'
import { GroupMember } from '../rig/group-member.ts'
import { PATIENT, PATIENT_CLIENT } from '../rig/patient-settings.ts'

/** `record-limit` is explicit too, and acquires three records at most (KIP-1206). */
export type Mode = 'implicit' | 'explicit' | 'record-limit'

const PARTITIONS = [0, 1, 2, 3, 4, 5]
const DELIVERY_COUNT_LIMIT = 5
const DELIVERIES = { accept: 1, release: 2, reject: 1, renew: 1, poison: DELIVERY_COUNT_LIMIT }

export class ShareCluster implements AsyncDisposable {
  readonly cluster: Cluster
  readonly admin: Admin
  readonly #producer: Producer

  private constructor(cluster: Cluster) {
    this.cluster = cluster
    this.admin = cluster.admin()
    this.#producer = new Producer({ bootstrap: cluster.bootstrap, ...PATIENT_CLIENT })
  }

  static async start(): Promise<ShareCluster> {
    const settings = {
      ...PATIENT,
      shards: 2,
      'offsets.topic.num.partitions': 1,
      'group.share.record.lock.duration.ms': 60_000,
    }
    return new ShareCluster(await Cluster.start({ controllers: 1, settings }))
  }

  /** Creates a topic, and lets the group of the same name read it from the earliest offset. */
  async createQueue(name: string): Promise<void> {
    await this.admin.createTopics([{ name, partitions: PARTITIONS.length }])
    await this.admin.alterConfigs([{ type: 'group', name, set: { 'share.auto.offset.reset': 'earliest' } }])
  }

  /** Sends one batch to each partition, with a record for each prefix. @returns the values */
  async send(topic: string, prefixes: readonly string[]): Promise<string[]> {
    const records = PARTITIONS.flatMap((partition) =>
      prefixes.map((prefix) => ({ partition, value: `${prefix}-${partition}` })),
    )
    await this.#producer.sendMany(topic, records)
    return records.map(({ value }) => value)
  }

  join(command: readonly string[], name: string, mode: Mode): GroupMember {
    return new GroupMember([...command, this.cluster.bootstrap, name, mode])
  }

  /** Waits until the group has finished the first `count` records of each partition. */
  async untilFinished(name: string, count: number, member?: GroupMember): Promise<void> {
    const progress = async () => {
      // This throws if the member has exited.
      void member?.values
      const offsets = await this.admin.listGroupOffsets(name, { type: 'share' })
      return offsets.map(({ offset, share }) => [offset, share?.lag])
    }
    await expect.poll(progress).toEqual(PARTITIONS.map(() => [count, 0]))
  }

  async expectAcknowledgementsApply(command: readonly string[], name: string, mode: Mode): Promise<void> {
    await this.createQueue(name)
    const kinds = Object.entries(mode === 'implicit' ? { accept: 1, other: 1 } : DELIVERIES)
    await this.send(
      name,
      kinds.map(([kind]) => kind),
    )
    await using member = this.join(command, name, mode)
    await this.untilFinished(name, kinds.length, member)
    await member.stop()
    const deliveries = kinds.flatMap(([kind, length]) =>
      PARTITIONS.flatMap((partition) =>
        Array.from({ length }, (_, index) => `${kind}-${partition} ${index + 1}`),
      ),
    )
    expect(member.values.toSorted()).toEqual(deliveries.toSorted())
    expect(await this.admin.describeGroups([name])).toMatchObject([{ members: [] }])
  }

  /** Members go on while leaders move, and while the coordinator's broker is killed. It stays down. */
  async expectSurvivesLeaderChanges(commands: readonly (readonly string[])[], name: string): Promise<void> {
    await this.createQueue(name)
    await using running = new AsyncDisposableStack()
    const members = commands.map((command) => running.use(this.join(command, name, 'explicit')))
    const sent: string[] = []
    const delivered = (): string[] =>
      members.flatMap(({ values }) => values.map((line) => line.split(' ')[0]!))
    const sendRound = async (): Promise<void> =>
      void sent.push(...(await this.send(name, [`accept-${sent.length}`])))
    await expect
      .poll(async () => (await sendRound(), members.every(({ values }) => values.length > 0)))
      .toBe(true)

    for (const disturb of [() => this.#moveLeaders(name), () => this.#killCoordinator()]) {
      await this.untilFinished(name, sent.length / PARTITIONS.length)
      const finished = new Set(sent)
      const deliveriesOfFinished = (): number => delivered().filter((value) => finished.has(value)).length
      const before = deliveriesOfFinished()
      await Promise.all([sendRound(), disturb()])
      await sendRound()
      await expect.poll(delivered).toEqual(expect.arrayContaining(sent))
      await this.untilFinished(name, sent.length / PARTITIONS.length)
      expect(deliveriesOfFinished()).toBe(before)
    }
  }

  async #moveLeaders(topic: string): Promise<void> {
    const [described] = await this.admin.describeTopics([topic])
    const moves = described!.partitions.map(({ partition, replicas }) => ({
      topic,
      partition,
      replicas: [...replicas.slice(1), replicas[0]!],
    }))
    await this.admin.alterPartitionReassignments(moves)
    await this.admin.electLeaders('preferred', moves)
  }

  async #killCoordinator(): Promise<void> {
    const [offsets] = await this.admin.describeTopics(['__consumer_offsets'])
    await this.cluster.node(offsets!.partitions[0]!.leader).kill()
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#producer.close()
    await this.admin.close()
    await this.cluster[Symbol.asyncDispose]()
  }
}
