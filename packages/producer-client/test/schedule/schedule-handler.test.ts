import { expect, it } from 'vitest'
import { recordSpans } from '../../../../test/rig/recorded-spans.ts'
import { WAIT_MS } from '../../../../test/rig/time-limits.ts'
import { Consumer } from '../../../consumer-client/src/index.ts'
import { SchemaRegistry } from '../../../schemas/src/index.ts'
import { startCluster } from '../../../testkit/src/index.ts'
import { Producer, topic } from '../../src/index.ts'

const { api, exporter } = recordSpans()

it('a scheduled message has the schema ids of its topic, and the trace context of the call', async () => {
  const config = { 'offsets.topic.num.partitions': 1, 'transaction.state.log.num.partitions': 1 }
  await using cluster = await startCluster({ schemaRegistry: true, config })
  const registry = new SchemaRegistry()
  const counts = topic('counts', { key: registry.avro('string'), value: registry.avro('int') })
  await using producer = new Producer({ bootstrap: cluster.bootstrap, tracing: api })
  await using consumer = new Consumer({ bootstrap: cluster.bootstrap })
  await producer.schedule(counts, { key: 'ada', value: 7 }, { delayMs: 0 })
  consumer.runScheduler(counts)

  const traceparent = expect.stringContaining(exporter.getFinishedSpans()[0].spanContext().spanId)
  expect(await cluster.waitForRecords(counts, 1, { timeoutMs: WAIT_MS })).toMatchObject([
    { key: 'ada', value: 7, headers: { traceparent } },
  ])
  const subjects = await fetch(`${cluster.schemaRegistryUrl}/subjects`)
  expect(await subjects.json()).toEqual(['counts-key', 'counts-value'])
})
