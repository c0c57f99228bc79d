/** What users of kafkajs, BullMQ and event emitters write first: a message names the right call. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import { Consumer, json, stream, string, topic } from '@millrace/consumer-client'
import { describe, expect, it } from 'vitest'
import { recordSpans } from '../../../test/rig/recorded-spans.ts'
import { sampledTests, volumeTest } from '../../../test/rig/volume.ts'
import { inSimulation, orders } from '../../handlers/test/run/run-rig.ts'
import { startCluster } from '../../testkit/src/index.ts'

const { api } = recordSpans()
const ALL = { from: 'earliest', until: 'end' }
const ORDER = { key: 'ada', value: 'tea', headers: { tenant: 'north' }, timestamp: 1000 }
const nothing = () => undefined
const only = (pattern) => [expect.stringMatching(pattern)]

describe('a call of another library', () => {
  it.each([
    [(c) => c.run({ eachMessage: nothing }), /consumer\.run\('orders', \(message\) => …\)\.done/],
    [(c) => c.run({ eachBatch: nothing }), /consumer\.runBatches/],
    [(c) => c.run('orders', { eachMessage: nothing }), /run takes topics and then a handler/],
    [(c) => c.subscribe({ topic: 'orders', fromBeginning: true }), /kafkajs's subscribe and run/],
    [(c) => c.subscribe({ topics: ['orders'] }), /kafkajs's subscribe and run/],
    [(c) => c.subscribe('orders', nothing), /consumer\.run\('orders', handler/],
    [(c) => c.work('orders', './processor.js'), /work takes topics and then a handler/],
    [(c) => c.transform('orders', async function* () {}), /is a generator/],
    [(c) => c.subscribe('orders').pause({ topic: 'orders' }), /list of partitions/],
    [(c) => c.table('orders'), /table takes a typed topic/],
    [() => new Consumer('emails', nothing), /\.work\('emails', handler\)/],
    [() => new Consumer({ brokers: ['127.0.0.1:9092'] }), /bootstrap/],
    [() => new Consumer({ bootstrap: '127.0.0.1:9092' }).run('orders', nothing), /group: 'billing'/],
    [(c) => c.on('error', nothing), /use consumer\.run/],
    [(c) => c.run('orders', nothing).on('error', nothing), /run\.done rejects.*onClientEvent/],
    [(c) => c.subscribe('orders').on('data', nothing), /for await/],
    [(c) => c.read('orders', ALL).on('data', nothing), /for await/],
    [(c) => c.run('orders', nothing).pause([{ topic: 'orders' }]), /pauses the whole run/],
    [(c) => c.subscribe('orders').pause([{ topic: 'orders', partitions: [0] }]), /list of partitions/],
  ])('names the right one: %s', (call, remedy) =>
    inSimulation(async ({ consumer }) => {
      await using client = consumer()
      await expect((async () => call(client))()).rejects.toThrow(remedy)
    }),
  )

  it('two consumers of a group with different bound methods warn', () =>
    inSimulation(async ({ consumer, warnings }) => {
      const service = { bill() {}, ship() {} }
      for (const method of [service.bill, service.ship])
        await consumer().run(orders, method.bind(service)).ready
      expect(warnings).toEqual(only(/reads orders twice/))
    }))

  it('a header that is read as text throws if it is not UTF-8', () =>
    inSimulation(async ({ producer, consumer, warnings }) => {
      await producer.send(orders, {
        ...ORDER,
        headers: { text: '\uFFFD', none: null, id: Buffer.from([0xff]) },
      })
      const [message] = await Array.fromAsync(consumer().read(orders, ALL))
      const read = (...names) => names.map((name) => message.header(name))
      expect([read('text', 'none', 'missing'), warnings]).toEqual([['\uFFFD', null, undefined], []])
      expect(() => read('id')).toThrow(/header "id" .* not valid UTF-8/)
    }))
})

describe('a run that never starts', () => {
  const to = topic('results', { value: json() })
  sampledTests(2, [
    ['run', (c) => c.run(orders, nothing)],
    ['runBatches', (c) => c.runBatches(orders, nothing)],
    ['work', (c) => c.work(orders, nothing)],
    ['transform', (c) => c.transform(orders, nothing)],
    ['pipeline', (c) => c.pipeline(stream(orders).to(to))],
    ['runScheduler', (c) => c.runScheduler(orders)],
  ])('%s names done when it is closed', (method, start) =>
    inSimulation(async ({ consumer, warnings }) => {
      const client = consumer()
      await start(client)
      await client.close()
      expect(warnings).toEqual(only(`await consumer.${method}\\(…\\).done`))
    }),
  )

  it('nothing warns of a run that is observed, aborted or started', () =>
    inSimulation(async ({ sim, consumer, warnings }) => {
      const [early, late] = [consumer(), consumer()]
      void early.run('a', nothing).done
      early.run('b', nothing, { signal: AbortSignal.abort() })
      await early.close()
      const run = await late.run(orders, nothing)
      await sim.waitFor(() => run.partitions.length > 0)
      await sim.sleep(100)
      await late.close()
      expect(warnings).toEqual([])
    }))

  volumeTest('a program that exits is told so', async () => {
    await using cluster = await startCluster()
    const program = `import { Consumer } from '${new URL('../src/index.ts', import.meta.url)}'
      await new Consumer({ bootstrap: '${cluster.bootstrap}', group: 'billing' }).run('orders', () => {})
      process.exit(0)`
    const flags = ['--conditions=source', '--input-type=module', '--eval', program]
    const { stderr } = await promisify(execFile)(process.execPath, flags)
    expect(stderr).toContain('await consumer.run(…).done')
  })
})

describe('a second handler for a topic', () => {
  const bill = () => 'bill'
  const ship = () => 'ship'
  const starts = {
    run: (c, handler) => c.run(orders, handler).ready,
    pattern: (c, handler) => c.run(/^ord/, handler).ready,
    runBatches: (c, handler) => c.runBatches(orders, handler).ready,
    transform: (c, handler) => c.transform(orders, handler).ready,
    work: (c, handler) => c.work(orders, handler).ready,
    subscribe: (c) => c.subscribe(orders).connect(),
  }

  sampledTests(3, [
    'run run',
    'run pattern',
    'pattern pattern',
    'run runBatches',
    'transform run',
    'work work',
    'subscribe run',
    'subscribe subscribe',
  ])('fails on one consumer: %s', (pair) =>
    inSimulation(async ({ consumer, warnings }) => {
      const [client, [first, second]] = [consumer(), pair.split(' ')]
      await starts[first](client, bill)
      await expect((async () => starts[second](client, ship))()).rejects.toThrow(
        /reads orders twice.*a group of its own/,
      )
      expect(warnings).toEqual([])
    }),
  )

  it('fails when a topic appears that two patterns match, before either handler has got a part of it', () =>
    inSimulation(async ({ sim, producer, consumer }) => {
      const [client, seen] = [consumer(), []]
      const runs = [/^ref/, /nds$/].map((pattern) => client.run(pattern, () => void seen.push(pattern)))
      const failure = Promise.race(runs.map(({ done }) => done.catch(String)))
      await Promise.all(runs.map(({ ready }) => ready))
      await sim.createTopic('refunds')
      await producer.send('refunds', { value: 'a' })
      expect([await failure, seen]).toEqual([expect.stringContaining('reads refunds twice'), []])
    }))

  it('may follow a loop that was left, and may be the same function', () =>
    inSimulation(async ({ send, consumer }) => {
      await send(1)
      const client = consumer()
      for await (const { offset } of client.subscribe(orders)) if (offset === 0) break
      await expect(Promise.all([starts.run(client, bill), starts.run(client, bill)])).resolves.toHaveLength(2)
    }))

  sampledTests(1, ['run', 'work'])('warns on two consumers with %s only if their code differs', (method) =>
    inSimulation(async ({ consumer, warnings }) => {
      for (const name of ['a', 'b']) await starts[method](consumer(), () => name)
      await starts[method](consumer({ group: 'shipping' }), ship)
      expect(warnings).toEqual([])
      await starts[method](consumer(), ship)
      expect(warnings).toEqual(only(/reads orders twice/))
    }),
  )

  it('does not warn after the first has closed, or of a shared retry topic', () =>
    inSimulation(async ({ sim, consumer, warnings }) => {
      await sim.createTopic('refunds')
      const [client, options] = [consumer(), { retry: { delaysMs: [1000] } }]
      const first = client.run(orders, bill)
      await first.ready
      void first.close()
      await client.run(orders, ship, options).ready
      await client.run('refunds', bill, options).ready
      expect(warnings).toEqual([])
    }))
})

it('sendMany is rejected as the consumer of a subscription, because a commit would pass unsent messages', () =>
  inSimulation(async ({ send, producer, consumer }) => {
    await send(1)
    async function* copies() {
      for await (const { raw } of consumer().subscribe(orders)) yield raw
    }
    await expect(producer.sendMany('copies', copies())).rejects.toThrow('reads ahead')
  }))

describe('capacity that is never used', () => {
  it.each([
    [
      orders,
      { concurrency: 3 },
      only(/concurrency: 3, but can use only 2 with the 2 partitions of orders.*order: 'key'/),
    ],
    [/^ord/, { concurrency: 3 }, only(/can use only 2/)],
    [orders, { concurrency: 9, order: 'none', aheadMax: 2 }, only(/only 4.*Raise aheadMax/)],
    [orders, { concurrency: 2 }, []],
    [orders, { concurrency: 9, order: 'key' }, []],
  ])('%s with %j on two partitions', (topics, options, expected) =>
    inSimulation(
      async ({ sim, consumer, warnings }) => {
        await consumer().run(topics, nothing, options).ready
        await sim.sleep(10_000)
        expect(warnings).toEqual(expected)
      },
      { partitions: 2 },
    ),
  )

  it.each([
    [1, only(/same order key.*concurrency: 8/)],
    [2, []],
  ])('messages with %d keys', (keys, expected) =>
    inSimulation(async ({ sim, send, consumer, warnings }) => {
      await send(100, { keys })
      const run = consumer().run(orders, () => sim.sleep(1), { concurrency: 8, order: 'key' })
      await sim.waitFor(() => run.status().handled === 100)
      expect(warnings).toEqual(expected)
    }),
  )

  sampledTests(1, ['classic', 'consumer'])(
    'a %s member warns after a minute without a partition',
    (groupProtocol) =>
      inSimulation(async ({ sim, consumer, warnings }) => {
        const join = () => consumer({ groupProtocol, sessionTimeoutMs: undefined }).run(orders, nothing).ready
        await join()
        await join()
        await sim.sleep(50_000)
        expect(warnings).toEqual([])
        await sim.sleep(80_000)
        expect(warnings).toEqual(only(/no partition for a minute.*the only partition of orders/))
      }),
  )
})

describe('a copy of a message', () => {
  const audit = topic('audit', { value: string() })
  const NAME_THEM = 'key: message.key, value, headers: message.headers'
  const withOrder = (test) =>
    inSimulation(
      async (rig) => {
        await rig.sim.createTopic('audit', { partitions: 1 })
        await rig.producer.send(orders, { ...ORDER, partition: 1 })
        const [message] = await Array.fromAsync(rig.consumer().read(orders, ALL))
        await test(rig, message)
      },
      { partitions: 2 },
    )

  it('cannot be made by structuredClone', () =>
    withOrder(async (_, message) => expect(() => structuredClone(message)).toThrow('message.toJSON()')))

  it.each([undefined, api])('is rejected with tracing %#', (tracing) =>
    withOrder(async ({ sim, newProducer }, message) => {
      const producer = newProducer({ tracing })
      const { value, ...rest } = message
      for (const copy of [{ ...message }, { ...rest, value }, { ...message, key: null, value: 'new' }]) {
        await expect(producer.send(audit, copy)).rejects.toThrow(NAME_THEM)
        await expect(producer.sendMany('audit', [copy])).rejects.toThrow(NAME_THEM)
      }
      expect(await sim.records('audit')).toEqual([])
    }),
  )

  sampledTests(1, [
    (c) => c.transform(orders, (message, output) => output.send(audit, { ...message, value: 'new' })),
    (c) =>
      c.pipeline(
        stream(orders).process('copy', {
          order: 'arrival',
          onRecord: (record, { output }) => output.send(audit, { ...record, value: 'new' }),
        }),
      ),
  ])('is rejected in the output of %s', (start) =>
    withOrder(({ consumer }) => expect(start(consumer()).done).rejects.toThrow(NAME_THEM)),
  )

  it('keeps the fields that the application names', () =>
    withOrder(async ({ producer, consumer }, message) => {
      const named = { ...message, key: null, value: 'new', headers: [] }
      await expect(producer.send('audit', { ...named, partiton: 0 })).rejects.toThrow(
        'did you mean partition?',
      )
      await producer.send('audit', named)
      const [copy] = await Array.fromAsync(consumer().read('audit', ALL))
      expect([copy.key, copy.headers]).toEqual([null, []])
    }))

  it("is not what a pipeline's own record is taken for", () =>
    withOrder(async ({ sim, consumer, warnings }) => {
      const onRecord = (record, { output }) => output.send(audit, record)
      const run = consumer().pipeline(stream(orders).process('pass', { order: 'arrival', onRecord }))
      await sim.waitFor(() => run.status().handled === 1)
      expect(warnings).toEqual([])
    }))

  it("is rejected as the result of a pipeline's map", () =>
    withOrder(async ({ consumer }) => {
      const run = consumer().pipeline(
        stream(orders)
          .map((record) => ({ ...record, value: 'new' }))
          .to('audit'),
      )
      await expect(run.done).rejects.toThrow('Return only the new value')
    }))
})

it('a run whose dead-letter topic has no leader warns within seconds', () =>
  inSimulation(
    async ({ sim, admin, send, consumer, warnings }) => {
      await admin.createTopics([{ name: 'dlq.billing', assignments: [[3]] }])
      const outage = Promise.withResolvers()
      const fail = () => outage.promise.then(() => Promise.reject(new Error('no tea')))
      await send(1)
      await consumer().run(orders, fail, { retry: { attempts: 1 }, onFailure: 'dead-letter' }).ready
      await sim.kill(3)
      outage.resolve()
      await sim.sleep(15_000)
      expect(warnings).toContainEqual(expect.stringMatching(/is waiting: .*dlq\.billing/))
      await sim.restart(3)
    },
    { brokers: 3 },
  ))
