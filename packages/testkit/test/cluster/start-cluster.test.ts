import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { describe, expect, it, onTestFinished, vi } from 'vitest'
import { int32, json, topic } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { WAIT_MS } from '../../../../test/rig/time-limits.ts'
import { Producer } from '../../../producer-client/src/index.ts'
import { simulate, startCluster } from '../../src/index.ts'

/** The default of 4 s is too short for a busy machine. */
const WAIT = { timeoutMs: WAIT_MS }

describe('records of a topic', () => {
  it('come as text by partition and offset, or as a typed topic decodes them', async () => {
    await using cluster = await startCluster()
    await cluster.createTopic('orders', { partitions: 2 })
    await using producer = new Producer({ bootstrap: cluster.bootstrap })
    await producer.send('orders', { partition: 1, value: '1' })
    await producer.send('orders', { partition: 0, key: 'a', value: '{"n":2}', headers: { source: 'test' } })
    await producer.send('orders', { partition: 0, value: null })
    expect(await cluster.records('orders')).toEqual([
      {
        topic: 'orders',
        partition: 0,
        offset: 0,
        timestamp: expect.any(Number),
        key: 'a',
        value: '{"n":2}',
        headers: { source: 'test' },
      },
      expect.objectContaining({ partition: 0, offset: 1, key: null, value: null, headers: {} }),
      expect.objectContaining({ partition: 1, offset: 0, value: '1' }),
    ])
    const typed = topic('orders', { value: json<{ n: number }>() })
    await expect(cluster.records(typed)).rejects.toThrow('orders-0 at offset 1')
    await producer.send(topic('numbers', { value: int32() }), { value: 7 })
    const [record] = await cluster.records(topic('numbers', { value: int32() }))
    expect(record!.value).toBe(7)
  })

  it('of a topic that does not exist are an error that names those that do', async () => {
    await using cluster = await startCluster()
    await expect(cluster.records('orders')).rejects.toThrow('there is no topic orders; there is none')
    await cluster.createTopic('order')
    await expect(cluster.records('orders')).rejects.toThrow('there is no topic orders; there are: order')
  })
})

describe('waiting for records', () => {
  it('begins before the topic exists, and gives all that are there', async () => {
    await using cluster = await startCluster()
    const waiting = cluster.waitForRecords('orders', 2, WAIT)
    await using producer = new Producer({ bootstrap: cluster.bootstrap })
    await producer.send('orders', { value: 'one' })
    await producer.send('orders', { value: 'two' })
    expect((await waiting).map(({ value }) => value)).toEqual(['one', 'two'])
    expect(await cluster.waitForRecords('orders', 1, WAIT)).toHaveLength(2)
  })

  it('ends in time, with what was there instead', () =>
    simulate({ seed: 1 }, async (cluster) => {
      const wait = (name: string): Promise<unknown> => cluster.waitForRecords(name, 3, { timeoutMs: 200 })
      await expect(wait('orders')).rejects.toThrow(
        '0 of 3 records after 0.2 s: there is no topic orders; there is none',
      )
      await cluster.createTopic('orders', { partitions: 2 })
      await expect(wait('orders')).rejects.toThrow('0 of 3 records after 0.2 s: topic orders is empty')
      await using producer = new Producer({ bootstrap: cluster.bootstrap })
      await producer.send('orders', { partition: 1, value: 'one' })
      await producer.send('orders', { partition: 1, key: 'k', value: 'two' })
      await expect(wait('orders')).rejects.toMatchObject({
        code: 'TIMEOUT',
        message:
          '2 of 3 records after 0.2 s: 2 in orders-1; the last is orders-1@1 {"key":"k","value":"two"}',
      })
    }))

  it('shows a last record that JSON cannot hold', () =>
    simulate({ seed: 1 }, async (cluster) => {
      const ids = topic('ids', {
        value: json({
          '~standard': { version: 1, vendor: 'test', validate: (id) => ({ value: BigInt(id as number) }) },
        }),
      })
      await new Producer({ bootstrap: cluster.bootstrap }).send('ids', { value: '7' })
      await expect(cluster.waitForRecords(ids, 2, { timeoutMs: 200 })).rejects.toThrow(
        /1 of 2 records.*value: 7n/,
      )
    }))
})

describe('a consumer group', () => {
  it('is ready when its members have all partitions', async () => {
    await using cluster = await startCluster()
    await cluster.createTopic('orders', { partitions: 3 })
    const { bootstrap } = cluster
    await using one = new Consumer({ bootstrap, group: 'billing' })
    await using other = new Consumer({ bootstrap, group: 'billing' })
    const readers = [one, other].map((consumer) => consumer.subscribe('orders'))
    const reading = readers.map(async (reader) => {
      for await (const message of reader) throw new Error(`nobody has sent ${message.offset}`)
    })
    await cluster.consumerReady('billing', { ...WAIT, members: 2 })
    expect(readers.flatMap(({ partitions }) => partitions)).toHaveLength(3)
    await Promise.all([one.close(), other.close()])
    await Promise.all(reading)
  })

  it('of the consumer protocol is not ready because an earlier member has read', () =>
    simulate({ seed: 1 }, async (cluster) => {
      await cluster.createTopic('orders')
      const options = {
        bootstrap: cluster.bootstrap,
        group: 'billing',
        clientId: 'app',
        groupProtocol: 'consumer',
      } as const
      const first = new Consumer(options)
      first.run('orders', () => undefined)
      await cluster.consumerReady('billing')
      await first.close()
      await using second = new Consumer(options)
      const reading = Array.fromAsync(second.subscribe('orders', { onAssigned: () => cluster.sleep(5000) }))
      await expect(cluster.consumerReady('billing', { timeoutMs: 2000 })).rejects.toThrow('has not begun')
      await cluster.consumerReady('billing')
      await second.close()
      await reading
    }))

  it('that is not says why', () =>
    simulate({ seed: 1 }, async (cluster) => {
      const ready = (): Promise<void> => cluster.consumerReady('billing', { timeoutMs: 100 })
      await expect(ready()).rejects.toThrow(
        'group billing is not ready after 0.1 s: it does not exist; there is none',
      )
      await using consumer = new Consumer({ bootstrap: cluster.bootstrap, group: 'billing', clientId: 'app' })
      const reading = (async () => {
        for await (const message of consumer.subscribe('orders'))
          throw new Error(`nobody has sent ${message.offset}`)
      })()
      await expect(cluster.consumerReady('billing', { timeoutMs: 1000 })).rejects.toThrow(
        'its members are app, and none has a partition: do the topics exist?',
      )
      await expect(cluster.consumerReady('billing', { members: 2, timeoutMs: 0 })).rejects.toThrow(
        'its members are app: 1 of 2',
      )
      await consumer.close()
      await reading
    }))
})

describe('nodes', () => {
  it('that are killed come back at their port with what was acknowledged', async () => {
    await using cluster = await startCluster()
    await using producer = new Producer({ bootstrap: cluster.bootstrap })
    await producer.send('orders', { value: 'before' })
    await cluster.kill(1)
    await cluster.kill(1)
    const later = producer.send('orders', { value: 'after' })
    await cluster.restart(1)
    await later
    expect((await cluster.records('orders')).map(({ value }) => value)).toEqual(['before', 'after'])
  })

  it('take over from one that is killed or cut off', async () => {
    await using cluster = await startCluster({ brokers: 3, controllers: 3 })
    await cluster.createTopic('orders', { replicationFactor: 3 })
    await using producer = new Producer({ bootstrap: cluster.bootstrap, requestTimeoutMs: 1000 })
    await producer.send('orders', { value: '1' })
    await cluster.kill(1)
    await producer.send('orders', { value: '2' })
    await cluster.restart(1)
    cluster.cutOff(2)
    await producer.send('orders', { value: '3' })
    cluster.heal(2)
    await cluster.kill(101)
    await producer.send('orders', { value: '4' })
    await cluster.createTopic('more')
    expect((await cluster.records('orders')).map(({ value }) => value)).toEqual(['1', '2', '3', '4'])
  })

  it('that are cut off leave clients without an answer, until it arrives late', async () => {
    await using cluster = await startCluster()
    await using producer = new Producer({ bootstrap: cluster.bootstrap, requestTimeoutMs: 60_000 })
    await producer.send('orders', { value: 'before' })
    cluster.cutOff(1)
    let isAnswered = false
    const sent = producer.send('orders', { value: 'late' }).then(() => (isAnswered = true))
    await expect(cluster.waitForRecords('orders', 2, { timeoutMs: 50 })).rejects.toThrow(
      '0 of 2 records after 0.05 s: the cluster does not respond',
    )
    expect(isAnswered).toBe(false)
    cluster.heal(1)
    await sent
    expect(await cluster.records('orders')).toHaveLength(2)
  })

  it('may be killed while they start, of which whoever waits hears', async () => {
    await using cluster = await startCluster({ brokers: 2, controllers: 1 })
    await cluster.kill(101)
    const restarting = expect(cluster.restart(1)).rejects.toThrow('node 1 was killed')
    await cluster.kill(1)
    await restarting
    await cluster.restart(101)
    await cluster.restart(1)
    await cluster.createTopic('t', { replicationFactor: 2 })
  })
})

describe('options', () => {
  it('reach every node, and are refused where they can not work', async () => {
    await using cluster = await startCluster({ config: { 'num.partitions': 4 } })
    await using producer = new Producer({ bootstrap: cluster.bootstrap })
    await producer.send('orders', { partition: 3, value: '' })
    await expect(startCluster({ brokers: 0 })).rejects.toThrow(
      'brokers must be a whole number from 1 to 100, not 0',
    )
    await expect(startCluster({ config: { shards: 2 } })).rejects.toThrow("shards is the testkit's own")
    await expect(startCluster({ config: { 'num.partitons': 4 } })).rejects.toMatchObject({
      code: 'CONFIG_INVALID',
    })
    await expect(cluster.kill(7)).rejects.toThrow('there is no node 7; there are: 1')
  })

  it('of a cluster that is closed leave nothing behind', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'testkit-'))
    vi.stubEnv('TMPDIR', folder).stubEnv('TEMP', folder)
    onTestFinished(() => {
      vi.unstubAllEnvs()
      rmSync(folder, { recursive: true })
    })
    const cluster = await startCluster({ brokers: 2 })
    expect(readdirSync(folder)).toHaveLength(1)
    await cluster.close()
    await cluster.close()
    expect(readdirSync(folder)).toEqual([])
    await expect(cluster.restart(1)).rejects.toThrow('the cluster is closed')
  })
})
