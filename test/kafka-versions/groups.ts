/**
 * Members share partitions and resume at the group's offsets. The admin client describes the group and resets
 * its offsets.
 */
import { Admin, Cluster } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { expect, it, onTestFinished } from 'vitest'
import type { BrokerUnderTest } from './broker-under-test.ts'

export function groups(broker: () => BrokerUnderTest): void {
  it.each(['cooperative-sticky', 'range'] as const)(
    'shares partitions by %s, and hands them over without a repeat',
    async (assignor) => {
      const { bootstrap } = broker()
      const topic = `shared-${assignor}`
      await using admin = new Admin({ bootstrap })
      await admin.createTopics([{ name: topic, partitions: 2 }])
      await using producer = new Producer({ bootstrap })
      const sendToBoth = (value: string): Promise<unknown> =>
        producer.sendMany(
          topic,
          [0, 1].map((partition) => ({ partition, value })),
        )
      const options = {
        bootstrap,
        group: topic,
        assignors: [assignor],
        heartbeatIntervalMs: 100,
        maxWaitMs: 100,
      }
      await using staying = new Consumer(options)
      await using leaving = new Consumer(options)
      const readers = [staying.subscribe(topic), leaving.subscribe(topic)]
      const seen: string[][] = [[], []]
      const loops = readers.map(async (reader, index) => {
        for await (const { value } of reader) seen[index]!.push(String(value))
      })
      await expect.poll(() => readers.map(({ partitions }) => partitions.length)).toEqual([1, 1])
      const member = { partitions: [{ topic }] }
      await expect
        .poll(() => admin.describeGroups([topic]))
        .toMatchObject([{ state: 'Stable', assignor, members: [member, member] }])
      await sendToBoth('a')
      await expect.poll(() => seen).toEqual([['a'], ['a']])
      await leaving.close()
      await sendToBoth('b')
      await expect.poll(() => readers[0]!.partitions).toHaveLength(2)
      await expect.poll(() => seen).toEqual([['a', 'b', 'b'], ['a']])
      await staying.close()
      await Promise.all(loops)
      expect(await admin.listGroupOffsets(topic)).toMatchObject([{ offset: 2 }, { offset: 2 }])
    },
  )

  it('starts at the offset that the admin client set, which also deletes offsets and the group', async () => {
    const { bootstrap } = broker()
    const [topic, group] = ['moved', 'movers']
    await using admin = new Admin({ bootstrap })
    await admin.createTopics([{ name: topic, partitions: 2 }])
    await using producer = new Producer({ bootstrap })
    await producer.sendMany(
      topic,
      ['a', 'b', 'c'].map((value) => ({ value, partition: 0 })),
    )
    await admin.alterGroupOffsets(group, [
      { topic, partition: 0, offset: 2 },
      { topic, partition: 1, offset: 0 },
    ])
    const cluster = new Cluster({ bootstrap, allowAutoTopicCreation: false })
    onTestFinished(() => cluster.close())
    const all = { groupId: group, topics: null }
    const stored = await cluster.requestAny('OffsetFetch', { ...all, groups: [all] })
    expect((stored.groups[0] ?? stored).topics[0]!.partitions).toContainEqual(
      expect.objectContaining({ committedOffset: 2, committedLeaderEpoch: 0 }),
    )
    await using consumer = new Consumer({ bootstrap, group })
    for await (const { value } of consumer.subscribe(topic)) {
      expect(String(value)).toBe('c')
      break
    }
    await expect(admin.deleteGroups([group])).rejects.toMatchObject({ code: 'NON_EMPTY_GROUP' })
    await consumer.close()
    await admin.deleteGroupOffsets(group, [{ topic, partition: 1 }])
    expect(await admin.listGroupOffsets(group)).toMatchObject([{ partition: 0, offset: 2 }])
    const listed = async (): Promise<string[]> => (await admin.listGroups()).map((listing) => listing.group)
    expect(await listed()).toContain(group)
    await admin.deleteGroups([group])
    await expect.poll(listed).not.toContain(group)
    await expect(admin.describeGroups([group])).rejects.toMatchObject({ code: 'GROUP_ID_NOT_FOUND' })
  })
}
