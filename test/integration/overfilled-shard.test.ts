/** A broker restarts with a heap that is too small for its replicas. */
import { Producer } from '@millrace/producer-client'
import { expect, it } from 'vitest'
import { Cluster } from '../rig/cluster.ts'
import { PATIENT_WITH_BROKERS } from '../rig/patient-settings.ts'

it('the broker serves what fits, names the remedy, and opens the rest once there is room', async () => {
  const settings = { ...PATIENT_WITH_BROKERS, shards: 1, 'shard.heap.max.bytes': 2 ** 29 }
  await using cluster = await Cluster.start({ controllers: 1, brokers: 1, settings })
  await using admin = cluster.admin()
  const broker = cluster.brokers[0]!
  const names = ['a', 'b', 'c', 'd', 'e', 'f']
  // Removing thousands of replicas keeps the shard from responding for seconds.
  const send = async (name: string): Promise<number> => {
    await using producer = new Producer({ bootstrap: cluster.bootstrap, noBrokerTimeoutMs: 120_000 })
    return (await producer.send(name, { partition: 999, value: name })).offset
  }
  for (const name of names) {
    await admin.createTopics([{ name, partitions: 1000, replicationFactor: 1 }])
    await send(name)
  }
  expect(await broker.stop()).toBe(0)

  broker.moreArgs = ['--set', `shard.heap.max.bytes=${2 ** 26}`]
  await broker.spawn()
  await broker.ready()
  const offline = /"topics":\["(\w)".*raise shard\.heap\.max\.bytes/.exec(broker.output)?.[1]
  expect(offline, broker.output).toBeDefined()
  await expect(admin.createTopics([{ name: 'more', partitions: 1, replicationFactor: 1 }])).rejects.toThrow(
    'has room for',
  )
  await admin.alterGroupOffsets('readers', [{ topic: offline!, partition: 0, offset: 0 }])
  // On a busy machine the client retries, and then finds the topics gone. The send shows that they are.
  await admin.deleteTopics(names.filter((name) => name !== offline)).catch((error: Error) => {
    if (!error.message.includes('may have deleted it')) throw error
  })
  expect(await send(offline!)).toBe(1)
  expect(broker.output).not.toContain('a shard died')
})
