/** Cases that need a cluster of Apache Kafka: racks, and killed brokers. */
import { statSync, truncateSync } from 'node:fs'
import { nodeClientEnv } from '@millrace/base/node'
import { Admin } from '@millrace/client'
import type { Dial } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { beforeAll, expect, it } from 'vitest'
import { createNetDial } from '../../packages/client/src/cluster/net-dial.ts'
import type { KafkaVersion } from '../rig/java.ts'
import { KafkaCluster } from '../rig/kafka-cluster.ts'
import { valuesOf } from './values-of.ts'

export function threeBrokers(version: Exclude<KafkaVersion, '2.8'>): void {
  let kafka: KafkaCluster
  let bootstrap: string
  beforeAll(async () => {
    const settings = {
      'broker.rack': 'rack-{node}',
      'replica.selector.class': 'org.apache.kafka.common.replica.RackAwareReplicaSelector',
      'min.insync.replicas': 1,
    }
    kafka = await KafkaCluster.start({ name: `kafka-${version}-racks`, version, settings })
    bootstrap = `127.0.0.1:${kafka.port(1)}`
    return () => kafka[Symbol.asyncDispose]()
  })
  beforeAll(async () => {
    await using admin = new Admin({ bootstrap })
    await admin.createTopics([
      { name: 'near', assignments: [[1, 2]] },
      { name: 'cut', assignments: [[3]] },
    ])
  })

  it('a consumer reads from the follower in its rack, and from the leader when that is killed', async () => {
    await using producer = new Producer({ bootstrap })
    await producer.send('near', { value: 'a' })
    const fetchedFrom: number[] = []
    await using consumer = new Consumer({
      bootstrap,
      rack: 'rack-2',
      dial: notingFetches(fetchedFrom),
    })
    const messages = consumer.read('near', { from: 'earliest' }).messages()
    expect(await messages.next()).toMatchObject({ value: { offset: 0 } })
    expect(fetchedFrom.at(-1)).toBe(kafka.port(2))
    await kafka.kill(2)
    await producer.send('near', { value: 'b' })
    expect(await messages.next()).toMatchObject({ value: { offset: 1 } })
    expect(fetchedFrom.at(-1)).toBe(kafka.port(1))
  })

  it('a producer goes on after its leader has lost the end of the log', async () => {
    await using producer = new Producer({ bootstrap })
    await producer.send('cut', { value: 'a' })
    const segment = kafka.dataPath(3, `cut-0/${'0'.repeat(20)}.log`)
    const { size } = statSync(segment)
    await producer.send('cut', { value: 'lost' })
    await kafka.kill(3)
    truncateSync(segment, size)
    await kafka.spawn(3)
    await expect.poll(() => valuesOf(bootstrap, 'cut')).toEqual(['a'])
    await producer.send('cut', { value: 'b' })
    expect(await valuesOf(bootstrap, 'cut')).toEqual(['a', 'b'])
  })
}

/** @param ports gets the broker's port at each Fetch request */
function notingFetches(ports: number[]): Dial {
  const dial = createNetDial(nodeClientEnv(), undefined)
  return async (endpoint, options) => {
    const link = await dial(endpoint, options)
    const request = link.request.bind(link)
    link.request = (api, ...rest) => {
      if (api === 'Fetch') ports.push(endpoint.port)
      return request(api, ...rest)
    }
    return link
  }
}
