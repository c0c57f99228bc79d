/** A broker restarts with a heap that is too small for its replicas. */
import { Producer } from '@millrace/producer-client'
import { expect, it } from 'vitest'
import { Cluster } from '../rig/cluster.ts'
import { PATIENT, PATIENT_CLIENT } from '../rig/patient-settings.ts'

/** If a busy node's response is lost, the client asks again and finds the work done. The next send shows that it is. */
function acceptEarlierTry(error: Error): void {
  if (!/may have (created|deleted) it/.test(error.message)) throw error
}

it('the broker serves what fits, names the remedy, and opens the rest once there is room', async () => {
  const settings = { ...PATIENT, shards: 1, 'shard.heap.max.bytes': 2 ** 29 }
  await using cluster = await Cluster.start({ controllers: 1, brokers: 1, settings })
  await using admin = cluster.admin()
  const broker = cluster.brokers[0]!
  const names = ['a', 'b', 'c', 'd', 'e', 'f']
  // Removing thousands of replicas keeps the shard from responding for seconds.
  const send = async (name: string): Promise<number> => {
    await using producer = new Producer({ bootstrap: cluster.bootstrap, ...PATIENT_CLIENT })
    return (await producer.send(name, { partition: 999, value: name })).offset
  }
  for (const name of names) {
    await admin.createTopics([{ name, partitions: 1000, replicationFactor: 1 }]).catch(acceptEarlierTry)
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
  await admin.deleteTopics(names.filter((name) => name !== offline)).catch(acceptEarlierTry)
  expect(await send(offline!)).toBe(1)
  expect(broker.output).not.toContain('a shard died')
})
