/** The admin client's calls, over whichever API versions the broker offers. */
import { execFile } from 'node:child_process'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { Admin } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import { expect, it } from 'vitest'
import { root } from '../rig/broker-process.ts'
import type { BrokerUnderTest } from './broker-under-test.ts'

const run = promisify(execFile)

export function administering(broker: () => BrokerUnderTest): void {
  it('creates, describes and deletes a topic', async () => {
    await using admin = new Admin({ bootstrap: broker().bootstrap })
    const configs = { 'retention.ms': '7000' }
    await admin.createTopics([{ name: 'short', partitions: 2, replicationFactor: 1, configs }])
    const [described] = await admin.describeTopics(['short'])
    expect(described).toMatchObject({ name: 'short', partitions: [{ partition: 0 }, { partition: 1 }] })
    await admin.deleteTopics(['short'])
    await expect.poll(async () => (await admin.listTopics()).map(({ name }) => name)).not.toContain('short')
  })

  it('changes one config and leaves the others', async () => {
    await using admin = new Admin({ bootstrap: broker().bootstrap })
    const configs = { 'retention.ms': '7000', 'segment.bytes': '2000000' }
    await admin.createTopics([{ name: 'tuned', partitions: 1, configs }])
    await admin.alterConfigs([{ type: 'topic', name: 'tuned', set: { 'retention.ms': '8000' } }])
    const names = Object.keys(configs)
    await expect
      .poll(async () => {
        const [described] = await admin.describeConfigs([{ type: 'topic', name: 'tuned' }], { names })
        return Object.fromEntries(described!.configs.map(({ name, value }) => [name, value]))
      })
      .toEqual({ ...configs, 'retention.ms': '8000' })
  })

  it('adds partitions, and deletes records', async () => {
    await using admin = new Admin({ bootstrap: broker().bootstrap })
    await admin.createTopics([{ name: 'grown', partitions: 1 }])
    await admin.createPartitions([{ name: 'grown', totalPartitions: 3 }])
    await using producer = new Producer({ bootstrap: broker().bootstrap })
    const records = Array.from({ length: 5 }, () => ({ value: 'x', partition: 2 }))
    await producer.sendMany('grown', records)
    const target = { topic: 'grown', partition: 2 }
    expect(await admin.deleteRecords([{ ...target, before: 3 }])).toEqual([{ ...target, logStartOffset: 3 }])
  })

  it('describes the cluster, on the command line, too', async () => {
    const { bootstrap } = broker()
    await using admin = new Admin({ bootstrap })
    expect((await admin.describeCluster()).brokers).toHaveLength(1)
    expect(await admin.listBrokers()).toHaveLength(1)
    const { stdout } = await run(join(root, 'scripts/millrace'), [
      ...['cluster', 'describe', '--output', 'json'],
      ...['--bootstrap', bootstrap],
    ])
    expect(JSON.parse(stdout)).toMatchObject({ brokers: [{ isFenced: false }] })
  })
}
