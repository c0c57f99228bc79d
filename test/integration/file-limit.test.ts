/**
 * More partitions than the open-file limit allows: the broker serves all of them, also after restarts, and still
 * accepts clients.
 */
import { Admin } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { expect, it } from 'vitest'
import { BrokerProcess } from '../rig/broker-process.ts'

const OPEN_FILES_MAX = 256
const PARTITIONS = 400

it('a broker holds more partitions than it may open files', async () => {
  await using broker = await BrokerProcess.start({ openFilesMax: OPEN_FILES_MAX })
  const { bootstrap } = broker
  const values = Array.from({ length: PARTITIONS }, (_, partition) => `record of ${partition}`)
  {
    await using admin = new Admin({ bootstrap })
    await admin.createTopics([{ name: 'many', partitions: PARTITIONS }])
    await using producer = new Producer({ bootstrap })
    await Promise.all(values.map((value, partition) => producer.send('many', { value, partition })))
  }
  for (const end of ['stop', 'kill'] as const) {
    await broker[end]()
    await broker.startAgain()
    await using consumer = new Consumer({ bootstrap })
    const read: string[] = []
    for await (const { value } of consumer.read('many', { from: 'earliest', until: 'end' }))
      read.push(String(value))
    expect(read.toSorted()).toEqual(values.toSorted())
  }
  await using admin = new Admin({ bootstrap })
  await admin.deleteTopics(['many'])
  expect(await admin.listTopics()).toEqual([])
  expect(broker.output).not.toContain('"level":50')
})
