/** The records of share groups that wait for their dead letters. */
import type { Uuid } from '@millrace/base'
import type { Link } from '@millrace/client'
import { expect } from 'vitest'
import { Producer } from '../../../producer-client/src/index.ts'
import { AcknowledgeType, ShareSessionEpoch } from '../../../protocol/src/index.ts'
import { range, REQUEST, type SharedTable, type Tenant } from './shared-table.ts'

const { ACCEPT, REJECT, RELEASE } = AcknowledgeType
const PARTITIONS = 60
const RECORDS = 100
/** Their share-partitions are just below what the broker admits. */
const GROUPS = 18

interface Queue {
  readonly name: string
  readonly topicId: Uuid
  readonly partitions: readonly number[]
}

/** The only member of a share group. It accepts the odd offsets, so that each record takes a range of its own. */
class Member {
  readonly #link: Link
  readonly #groupId: string
  readonly #queue: Queue
  #epoch = 0

  constructor(link: Link, groupId: string, queue: Queue) {
    this.#link = link
    this.#groupId = groupId
    this.#queue = queue
  }

  /** @param type for the even offsets @returns the number of records */
  async handle(type: number, maxRecords = PARTITIONS * RECORDS): Promise<number> {
    const all = this.#queue.partitions.map((partitionIndex) => ({
      partitionIndex,
      acknowledgementBatches: [],
    }))
    const limits = { maxWaitMs: 0, minBytes: 0, maxRecords, batchSize: 1 }
    const { responses } = await this.#link.request('ShareFetch', { ...this.#next(all), ...limits }, REQUEST)
    const handled = (responses[0]?.partitions ?? []).map(({ partitionIndex, acquiredRecords }) => ({
      partitionIndex,
      acknowledgementBatches: acquiredRecords
        .flatMap(({ firstOffset, lastOffset }) =>
          range(lastOffset + 1 - firstOffset).map((at) => firstOffset + at),
        )
        .map((at) => ({ firstOffset: at, lastOffset: at, acknowledgeTypes: [at % 2 === 0 ? type : ACCEPT] })),
    }))
    await this.#link.request('ShareAcknowledge', this.#next(handled), REQUEST)
    return handled.flatMap(({ acknowledgementBatches }) => acknowledgementBatches).length
  }

  async close(): Promise<void> {
    const request = { ...this.#next([]), shareSessionEpoch: ShareSessionEpoch.CLOSE }
    await this.#link.request('ShareAcknowledge', request, REQUEST)
    this.#epoch = 0
  }

  #next(partitions: object[]) {
    const topics = [{ topicId: this.#queue.topicId, partitions }]
    return { groupId: this.#groupId, memberId: 'm', shareSessionEpoch: this.#epoch++, topics }
  }
}

async function createQueue({ admin, sim }: Tenant, name: string, count: number): Promise<Queue> {
  await admin.createTopics([{ name, partitions: count }])
  const sasl = { mechanism: 'plain', username: 'admin', password: 'of-admin' } as const
  await using producer = new Producer({ bootstrap: sim.bootstrap, sasl })
  await producer.sendMany(
    name,
    range(count * RECORDS).map((at) => ({ partition: at % count, value: 'job' })),
  )
  const [{ topicId }] = await admin.describeTopics([name])
  return { name, topicId, partitions: range(count) }
}

async function startGroup({ admin }: Tenant, link: Link, group: string, queue: Queue): Promise<Member> {
  const offsets = queue.partitions.map((partition) => ({ topic: queue.name, partition, offset: 0 }))
  await admin.alterGroupOffsets(group, offsets, { type: 'share' })
  return new Member(link, group, queue)
}

export const DEAD_LETTER_TABLES: readonly SharedTable[] = [
  {
    name: 'records that wait for [dead letters](../build/dead-letters.md#if-a-dead-letter-cant-be-written)',
    async fill(tenant) {
      const { admin, sim, warnings } = tenant
      // The other tenant has stopped a worker whose queue has a large state. The broker must load that again.
      const right = { principal: 'User:mailer', resourceName: 'letters', operation: 'read' } as const
      await admin.createAcls(
        (['topic', 'group'] as const).map((resourceType) => ({ ...right, resourceType })),
      )
      const other = await startGroup(
        tenant,
        await tenant.connectAsMailer(),
        'letters',
        await createQueue(tenant, 'letters', 1),
      )
      expect(await other.handle(RELEASE)).toBe(RECORDS)
      await other.close()

      const [link, queue] = [await tenant.connect(), await createQueue(tenant, 'blog-jobs', PARTITIONS)]
      await admin.createTopics([{ name: 'dlq.disabled' }])
      const members: Member[] = []
      for (const name of range(GROUPS).map((at) => `blog-jobs-${at}`)) {
        await admin.alterConfigs([
          { type: 'group', name, set: { 'errors.deadletterqueue.topic.name': 'dlq.disabled' } },
        ])
        members.push(await startGroup(tenant, link, name, queue))
        await members.at(-1)!.handle(REJECT, 0)
      }
      for (const member of members) while ((await member.handle(REJECT)) > 0);
      await sim.sleep(20_000)
      expect(await members[0]!.handle(REJECT)).toBe(0)
      expect(warnings.map(({ message }) => message)).toContainEqual(
        expect.stringContaining('wait for their dead letters'),
      )
      expect(await other.handle(ACCEPT)).toBe(RECORDS / 2)
    },
  },
]
