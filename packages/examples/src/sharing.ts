/**
 * Sharing: the instances of one service share the partitions of a topic. One more starts, one stops, and each record is still
 * processed by exactly one of them.
 */
import { setTimeout as delay } from 'node:timers/promises'
import { Consumer, int32, Producer, string, topic } from 'millrace'
import { exampleCluster } from './cluster.ts'

const PARTITIONS = 6
const ROUNDS = 3
const RECORDS = 300

export async function sharing(print: (line: string) => void = console.log): Promise<void> {
  await using cluster = await exampleCluster()
  const { bootstrap } = cluster
  const group = cluster.groupName('thumbnails')
  const images = topic(await cluster.createTopic('images', PARTITIONS), { key: string(), value: int32() })
  const processed = new Map<number, string[]>()

  const start = (name: string) => {
    const consumer = new Consumer({ bootstrap, group, clientId: name, heartbeatIntervalMs: 100 })
    const owned = new Set<number>()
    const run = consumer.run(
      images,
      ({ value: image }) => processed.set(image, [...(processed.get(image) ?? []), name]),
      {
        onAssigned: (partitions) => partitions.forEach(({ partition }) => owned.add(partition)),
        onRevoked: (partitions) => partitions.forEach(({ partition }) => owned.delete(partition)),
      },
    )
    return { name, owned, running: run.done, stop: () => consumer.close() }
  }
  const settled = async (members: readonly ReturnType<typeof start>[]): Promise<void> => {
    const shares = () => members.map(({ owned }) => owned.size)
    while (Math.min(...shares()) !== Math.floor(PARTITIONS / members.length)) await delay(20)
    print(members.map(({ name }, index) => `${name} has ${shares()[index]} partitions`).join(', '))
  }

  await using producer = new Producer({ bootstrap })
  const send = async (round: number): Promise<void> => {
    const batch = Array.from({ length: RECORDS }, (_, index) => round * RECORDS + index)
    await producer.sendMany(
      images,
      batch.map((value) => ({ key: `album-${value % 60}`, value })),
    )
    while (processed.size < (round + 1) * RECORDS) await delay(20)
  }

  const [first, second] = [start('one'), start('two')]
  await settled([first, second])
  await send(0)
  const third = start('three')
  await settled([first, second, third])
  await send(1)
  await first.stop()
  await settled([second, third])
  await send(2)
  await Promise.all([second.stop(), third.stop()])
  await Promise.all([first.running, second.running, third.running])

  for (const name of ['one', 'two', 'three']) {
    const count = [...processed.values()].filter((by) => by.includes(name)).length
    print(`${name.padEnd(6)} made ${count} thumbnails`)
  }
  const twice = [...processed.values()].filter((by) => by.length > 1).length
  print(`${processed.size} of ${ROUNDS * RECORDS} images have one, ${twice} were made twice.`)
}

if (import.meta.main) await sharing()
