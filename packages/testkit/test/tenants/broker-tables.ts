/** The tables of a broker's shards. */
import { randomUuid, type Uuid } from '@millrace/base'
import { nodeClientEnv } from '@millrace/base/node'
import { Admin, type Link } from '@millrace/client'
import { expect } from 'vitest'
import { Producer } from '../../../producer-client/src/index.ts'
import { ErrorCode, type RequestInputOf } from '../../../protocol/src/index.ts'
import { RecordBatchBuilder } from '../../../record/src/index.ts'
import { expectWarning, range, REQUEST, type SharedTable, type Tenant } from './shared-table.ts'

/** A fetch that lists partition 0 of an empty topic `count` times. */
function fetchRequest(topic: string, count: number, maxWaitMs = 0): RequestInputOf<'Fetch'> {
  const partitions = range(count).map(() => ({ partition: 0, fetchOffset: 0, partitionMaxBytes: 1 }))
  return { maxWaitMs, minBytes: 1, topics: [{ topic, partitions }] }
}

async function fetchWaits({ sim }: Tenant, link: Link, topic: string, count: number): Promise<boolean> {
  const response = link.request('Fetch', fetchRequest(topic, count, 600_000), { timeoutMs: 700_000 })
  return await Promise.race([response.then(() => false), sim.sleep(100).then(() => true)])
}

async function openFetchSession(link: Link, topic: string, count: number): Promise<boolean> {
  const partitions = range(count).map((partition) => ({ partition, fetchOffset: 0, partitionMaxBytes: 1 }))
  const request = { maxWaitMs: 0, minBytes: 0, sessionEpoch: 0, topics: [{ topic, partitions }] }
  return (await link.request('Fetch', request, REQUEST)).sessionId !== 0
}

/** @returns the HTTP status */
async function register(link: Link, subject: string, docLength: number): Promise<number> {
  const schema = JSON.stringify({ type: 'record', name: 'r', fields: [], doc: subject.padEnd(docLength) })
  const body = Buffer.from(JSON.stringify({ schema }))
  return (
    await link.request(
      'SchemaRegistry',
      { method: 'POST', path: `/subjects/${subject}/versions`, body },
      REQUEST,
    )
  ).status
}

function openShareSession(link: Link, groupId: string, topicId: Uuid, indexes: readonly number[]) {
  const partitions = indexes.map((partitionIndex) => ({ partitionIndex, acknowledgementBatches: [] }))
  const memberId = randomUuid(nodeClientEnv().entropy)
  const limits = { maxWaitMs: 0, minBytes: 0, maxRecords: 1, batchSize: 1 }
  const request = { groupId, memberId, shareSessionEpoch: 0, ...limits, topics: [{ topicId, partitions }] }
  return link.request('ShareFetch', request, REQUEST)
}

export const BROKER_TABLES: readonly SharedTable[] = [
  {
    name: 'closed segments',
    async fill(tenant) {
      const configs = { 'segment.ms': '1', 'retention.ms': '-1' }
      await using admin = new Admin(tenant.options)
      await admin.createTopics([{ name: 'blog-days', partitions: 100, configs }])
      await using producer = new Producer(tenant.options)
      for (const timestamp of range(25).map((at) => 1000 * (at + 1)))
        await producer.sendMany(
          'blog-days',
          range(100).map((partition) => ({ partition, timestamp, value: 'post' })),
        )
      expectWarning(tenant, 'too many segments')
    },
  },
  {
    name: 'idempotent producers',
    async fill(tenant) {
      const { name, id: topicId, partitions } = tenant.topic
      const link = await tenant.connect()
      let errorCode: number = ErrorCode.NONE
      for (let producerId = 1_000_000; errorCode === ErrorCode.NONE;) {
        const partitionData = range(1000).map((at) => {
          const builder = new RecordBatchBuilder({ maxBytes: 100 })
          builder.tryAppend(Date.now(), null, 'post')
          const records = builder.build({ producerId: producerId++, producerEpoch: 0, baseSequence: 0 })
          return { index: at % partitions, records: Buffer.from(records) }
        })
        const request = { acks: 1, timeoutMs: 1000, topicData: [{ name, topicId, partitionData }] }
        const { responses } = await link.request('Produce', request, REQUEST)
        errorCode = responses[0]!.partitionResponses.at(-1)!.errorCode
      }
      expect(errorCode).toBe(ErrorCode.NOT_ENOUGH_REPLICAS)
      expectWarning(tenant, 'new idempotent producers are rejected')
    },
  },
  {
    name: "fetch sessions' memory",
    async fill(tenant) {
      for (let count = 4096; count >= 1; count /= 2)
        while (await openFetchSession(await tenant.connect(), 'blog', count));
      expect(await openFetchSession(await tenant.connectAsMailer(), 'emails', 100)).toBe(true)
    },
  },
  {
    name: 'fetch sessions',
    config: { 'max.incremental.fetch.session.cache.slots': 20 },
    async fill(tenant) {
      while (await openFetchSession(await tenant.connect(), 'blog', 1));
      expect(await openFetchSession(await tenant.connectAsMailer(), 'emails', 1)).toBe(true)
    },
  },
  {
    name: 'waiting fetches',
    async fill(tenant) {
      await tenant.admin.createTopics([{ name: 'blog-empty', partitions: 1 }])
      const link = await tenant.connect()
      for (let count = 4096; count >= 1; count /= 2)
        while (await fetchWaits(tenant, link, 'blog-empty', count));
      expect(await fetchWaits(tenant, await tenant.connectAsMailer(), 'emails', 100)).toBe(true)
    },
  },
  {
    name: 'topics being created automatically',
    config: { 'auto.create.topics.enable': true },
    acls: [{ operation: 'create', resourceType: 'topic', resourceName: 'blog', patternType: 'prefixed' }],
    async fill(tenant) {
      const right = { principal: 'User:mailer', resourceType: 'topic', resourceName: 'emails-new' } as const
      await tenant.admin.createAcls(
        (['create', 'describe'] as const).map((operation) => ({ ...right, operation })),
      )
      const create = async (link: Link, names: readonly string[]): Promise<number> => {
        const request = { topics: names.map((name) => ({ name })), allowAutoTopicCreation: true }
        const { topics } = await link.request('Metadata', request, REQUEST)
        return topics.filter(({ errorCode }) => errorCode === ErrorCode.NONE).length
      }
      const [own, other] = [await tenant.connect(), await tenant.connectAsMailer()]
      const created = create(
        own,
        range(150).map((at) => `blog-new-${at}`),
      )
      await tenant.sim.sleep(1)
      expect([await create(other, ['emails-new']), await created]).toEqual([1, 100])
    },
  },
  {
    name: 'schemas',
    async fill(tenant) {
      const link = await tenant.connect()
      let status = 200
      for (let count = 0; status === 200; count++)
        status = await register(link, `blog-${count}-value`, 300_000)
      expect(status).toBe(422)
      expect(await register(await tenant.connectAsMailer(), 'emails-value', 100)).toBe(200)
    },
  },
  {
    name: 'share-partitions',
    async fill(tenant) {
      const { id, partitions } = tenant.topic
      const link = await tenant.connect()
      // A long group id takes more memory, so that fewer sessions are needed.
      for (
        let count = 0;
        !tenant.warnings.some(({ message }) => message.includes('more share-part'));
        count++
      )
        expect(
          await openShareSession(link, `blog-${count}`.padEnd(9000), id, range(partitions)),
        ).toMatchObject({ errorCode: ErrorCode.NONE })
      expectWarning(tenant, 'no memory for more share-partitions')
    },
  },
  {
    name: "share sessions' memory",
    async fill(tenant) {
      const link = await tenant.connect()
      for (let size = 4096; size >= 1; size /= 2)
        while (
          (
            await openShareSession(
              link,
              'blog',
              tenant.topic.id,
              range(size).map((at) => at + 100),
            )
          ).errorCode === ErrorCode.NONE
        );
      expectWarning(tenant, 'no memory for the share session')
    },
  },
  {
    name: 'share sessions',
    config: { 'group.share.max.share.sessions': 40 },
    async fill(tenant) {
      const link = await tenant.connect()
      let errorCode: number = ErrorCode.NONE
      while (errorCode === ErrorCode.NONE)
        ({ errorCode } = await openShareSession(link, 'blog', tenant.topic.id, []))
      expect(errorCode).toBe(ErrorCode.SHARE_SESSION_LIMIT_REACHED)
      expectWarning(tenant, 'for the share session')
    },
  },
]
