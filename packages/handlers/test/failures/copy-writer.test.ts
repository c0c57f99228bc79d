import { Cluster } from '@millrace/client'
import { ErrorCode } from '@millrace/protocol'
import { expect, test } from 'vitest'
import { CopyWriter } from '../../src/failures/copy-writer.ts'
import { numbers } from '../../../reader/test/reader-rig.ts'
import { LetterRig } from './letter-rig.ts'

async function start(partitions = 1) {
  const rig = await LetterRig.start(partitions)
  const options = { bootstrap: rig.cluster.bootstrap, env: rig.cluster.env }
  const cluster = new Cluster({ ...options, allowAutoTopicCreation: false })
  const writer = new CopyWriter(cluster, options)
  const write = (value: string, partition = 0): Promise<void> =>
    writer.write('dlq.billing', { key: null, value: Buffer.from(value), headers: [], partition })
  return { rig, cluster, writer, write }
}

test("a copy goes to the source's partition modulo the count, with acks from all replicas", async () => {
  const { rig, write } = await start(3)
  await rig.until(write('a', 7))
  expect(rig.values('dlq.billing', 1)).toEqual(['a'])
  expect(rig.cluster.requests('Produce')).toMatchObject([{ acks: -1 }])
})

test('copies keep the order of the calls while the topic is being looked up', async () => {
  const { rig, cluster, write } = await start()
  // The second call comes when the metadata is there, and before the first call has gone on.
  const second = cluster.refresh(['dlq.billing']).then(() => write('1'))
  await rig.until(Promise.all([write('0'), second]))
  expect(rig.values('dlq.billing')).toEqual(numbers(0, 2))
})

test.each([
  [ErrorCode.MESSAGE_TOO_LARGE, 'Raise max.message.bytes of dlq.billing'],
  [ErrorCode.TOPIC_AUTHORIZATION_FAILED, 'Allow this client to describe and write to dlq.billing'],
  [ErrorCode.INVALID_RECORD, 'set cleanup.policy of dlq.billing to delete'],
  [ErrorCode.INVALID_TIMESTAMP, 'Check the clocks of this machine and the brokers'],
  [ErrorCode.INVALID_REQUIRED_ACKS, 'Check the configs of dlq.billing'],
])('the refusal %i names its remedy', async (errorCode, remedy) => {
  const { rig, write } = await start()
  rig.refuse('dlq.billing', errorCode)
  await expect(rig.until(write('a'))).rejects.toMatchObject({
    code: 'WRITE_FAILED',
    retriable: false,
    message: expect.stringContaining(remedy),
  })
})

test('the refusal of a topic that insists on schemas does not blame compaction', async () => {
  const { rig, write } = await start()
  const errorMessage = "turn off the topic's confluent.value.schema.validation"
  const refusal = { index: 0, errorCode: ErrorCode.INVALID_RECORD, errorMessage, baseOffset: -1 }
  rig.cluster.intercept('Produce', () => ({
    responses: [{ name: 'dlq.billing', partitionResponses: [refusal] }],
  }))
  await expect(rig.until(write('a'))).rejects.toThrow('turn off schema validation for dlq.billing')
})

test('closing fails the copies in flight and those that still wait for metadata', async () => {
  const { rig, cluster, writer, write } = await start()
  rig.refuse('dlq.billing', 'ignore')
  const pending = write('a').catch((error: unknown) => error)
  await rig.cluster.advance(100)
  await rig.until(writer.close())
  expect(await pending).toMatchObject({ name: 'ClosedError' })
  rig.heal()

  const unused = new CopyWriter(cluster, { bootstrap: rig.cluster.bootstrap, env: rig.cluster.env })
  const late = unused
    .write('orders', { key: null, value: null, headers: [], partition: 0 })
    .catch((error: unknown) => error)
  await unused.close()
  expect(await rig.until(late)).toMatchObject({ name: 'ClosedError' })
  expect(rig.stored('orders')).toEqual([])
})
