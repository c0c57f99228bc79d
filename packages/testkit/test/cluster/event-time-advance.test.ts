import { Consumer, json, stream, string, topic } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { expect, it } from 'vitest'
import { sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { simulate, startCluster } from '../../src/index.ts'

const [orders, sorted, totals] = ['orders', 'sorted', 'totals'].map((name) =>
  topic(name, { key: string(), value: json() }),
)
const passOn = { onRecord: ({ value }, { emit }) => emit(value) }
const counting = {
  window: { sizeMs: 60_000, graceMs: 5000 },
  initial: () => 0,
  add: (count) => count + 1,
  to: totals,
}
const valuesOf = async (cluster, name) =>
  (await cluster.records(name)).map(({ value }) => value.value ?? value)

/** Each value is its record's event time. */
function inSimulation(test) {
  return simulate({ seed: 1 }, async (sim) => {
    const { bootstrap } = sim
    await sim.createTopic('orders', { partitions: 3 })
    for (const name of ['sorted', 'totals']) await sim.createTopic(name)
    const producer = new Producer({ bootstrap })
    const send = (...values) =>
      producer.sendMany(
        orders,
        values.map((value) => ({ key: `k${value}`, value })),
      )
    const source = stream(orders, { time: ({ value }) => value }).keyBy('all', () => 'all')
    await test({ sim, send, source, consumer: (group) => new Consumer({ bootstrap, group }) })
  })
}

it('releases what a process step has buffered, in the runs of its own cluster only', async () => {
  await using cluster = await startCluster()
  await using other = await startCluster()
  await using advanced = new Consumer({ bootstrap: cluster.bootstrap, group: 'shop' })
  await using waiting = new Consumer({ bootstrap: other.bootstrap, group: 'shop' })
  for (const [each, consumer] of [
    [other, waiting],
    [cluster, advanced],
  ]) {
    for (const name of ['orders', 'sorted']) await each.createTopic(name)
    consumer.pipeline(stream(orders).process('pass', passOn).to(sorted))
    await using producer = new Producer({ bootstrap: each.bootstrap })
    await producer.send(orders, { key: 'ada', value: 1 })
  }
  await cluster.advanceEventTime()
  const values = await Promise.all([
    valuesOf(cluster, orders),
    valuesOf(cluster, sorted),
    valuesOf(other, sorted),
  ])
  expect(values).toEqual([[1], [1], []])
})

volumeTest('sorts each batch of records behind a keyBy', () =>
  inSimulation(async ({ sim, send, source, consumer }) => {
    consumer('shop').pipeline(source.process('pass', passOn).to(sorted), { idleMs: Infinity })
    await send(3, 1, 2)
    await sim.advanceEventTime()
    expect(await valuesOf(sim, sorted)).toEqual([1, 2, 3])
    await send(5003, 5001, 5002)
    await sim.advanceEventTime()
    expect(await valuesOf(sim, sorted)).toEqual([1, 2, 3, 5001, 5002, 5003])
  }),
)

sampledTests(1, [
  ['to', (source) => source.process('pass', passOn).to(sorted)],
  [
    'output.send',
    (source) =>
      source.process('pass', {
        onRecord: ({ key, value }, { output }) => void output.send(sorted, { key, value }),
      }),
  ],
])(
  'closes only the windows up to the given time, in a chain of runs that is linked by %s',
  (_name, pipelineOf) =>
    inSimulation(async ({ sim, send, source, consumer }) => {
      const counter = consumer('counter').aggregate(sorted, { ...counting, idleMs: Infinity })
      sim.start('shop', () => consumer('shop').pipeline(pipelineOf(source), { idleMs: Infinity }).done)
      await send(1, 59_000, 60_000)
      await sim.advanceEventTime({ to: new Date(60_000) })
      expect(await valuesOf(sim, totals)).toEqual([2])
      await sim.restart('shop')
      await send(119_000)
      await sim.advanceEventTime({ to: 120_000 })
      expect([await valuesOf(sim, totals), counter.status().keyedState.late]).toEqual([[2, 2], 0])
    }),
)

it('passes the result of a window in the future on to the next run', () =>
  inSimulation(async ({ sim, send, consumer }) => {
    const monthly = { ...counting, window: { calendar: 'month' } }
    consumer('first').aggregate(orders, { ...monthly, to: sorted })
    consumer('second').aggregate(sorted, monthly)
    await send(1)
    await sim.advanceEventTime({ to: Date.UTC(2026, 1) })
    expect(await valuesOf(sim, totals)).toEqual([1])
  }))

it('says what it waits for', () =>
  inSimulation(async ({ sim, send, consumer }) => {
    await expect(sim.advanceEventTime(60_000)).rejects.toThrow('takes a time as in { to:')
    await expect(sim.advanceEventTime({ timeoutMs: 500 })).rejects.toThrow('this process has no transform')
    await consumer('shop').transform(orders, () => new Promise(() => {})).ready
    await send(1)
    await expect(sim.advanceEventTime({ timeoutMs: 1000 })).rejects.toThrow(
      /group shop has not processed orders-\d from offset 0/,
    )
  }))
