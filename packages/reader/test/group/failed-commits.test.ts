import { ErrorCode } from '@millrace/protocol'
import { describe, expect, it } from 'vitest'
import { fill, take } from '../reader-rig.ts'
import { GroupRig } from './group-rig.ts'

async function withFiveMessagesTaken() {
  const rig = await GroupRig.start()
  fill(rig.cluster, 10)
  const consumer = rig.consumer()
  const reader = consumer.subscribe('flights', { commit: 'manual' })
  const messages = reader.messages()
  await rig.cluster.until(take(messages, 5))
  return { rig, cluster: rig.cluster, consumer, reader, messages }
}

describe('a commit that fails says that the partition is gone', () => {
  it('when its topic was deleted', async () => {
    const { cluster, consumer, reader } = await withFiveMessagesTaken()
    cluster.topics.delete('flights')
    await expect(cluster.until(reader.commit())).rejects.toMatchObject({ code: 'PARTITION_LOST' })
    await cluster.until(consumer.close())
  })

  it.each(['ILLEGAL_GENERATION', 'UNKNOWN_MEMBER_ID', 'GROUP_ID_NOT_FOUND'])(
    'when the coordinator responds with %s, after which the member joins again',
    async (code) => {
      const { rig, cluster, consumer, reader, messages } = await withFiveMessagesTaken()
      const partitions = [{ partitionIndex: 0, errorCode: ErrorCode[code] }]
      rig.intercept('OffsetCommit', ({ topics }) => ({ topics: [{ ...topics[0], partitions }] }))
      await expect(cluster.until(reader.commit())).rejects.toMatchObject({ code: 'PARTITION_LOST' })
      rig.intercept('OffsetCommit', () => undefined)
      expect((await cluster.until(messages.next())).value.offset).toBe(0)
      await cluster.until(reader.commit())
      expect(rig.committed()).toBe(1)
      await messages.return!()
      await cluster.until(consumer.close())
    },
  )

  it('when a close gives it up because no broker answers', async () => {
    const { cluster, consumer, reader, messages } = await withFiveMessagesTaken()
    await cluster.killBroker(1)
    const failure = reader.commit().catch((error: unknown) => error)
    await messages.return!()
    await cluster.until(consumer.close())
    expect(await failure).toMatchObject({ code: 'PARTITION_LOST', cause: { code: 'CONNECTION' } })
  })
})
