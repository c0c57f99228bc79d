/** What users of kafkajs, BullMQ and event emitters write first: it works, or a message names the right call. */
import { execFile } from 'node:child_process'
import { once } from 'node:events'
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
    [(c) => c.process(nothing), /consumer\.work/],
    [(c) => c.work('orders', nothing).waitUntilReady(), /await run\.ready/],
    [() => new Consumer('emails', nothing), /\.work\('emails', handler\)/],
    [() => new Consumer({ brokers: ['127.0.0.1:9092'] }), /bootstrap/],
    [() => new Consumer({ bootstrap: '127.0.0.1:9092' }).run('orders', nothing), /group: 'billing'/],
    [(c) => c.seek({ topic: 'orders', partition: 0, offset: '0' }), /subscribe returns has seek/],
    [(c) => c.commitOffsets([]), /subscribe returns has seek and commit/],
  ])('names the right one: %s', (call, remedy) =>
    inSimulation(async ({ consumer }) => {
      await using client = consumer()
      await expect((async () => call(client))()).rejects.toThrow(remedy)
    }),
  )

  it.each([
    [(c) => c.on('message', nothing), /use consumer\.run/],
    [(c) => c.on(c.events.GROUP_JOIN, nothing), /not an event emitter/],
    [(c) => c.run('orders', nothing).on('error', nothing), /run\.done rejects/],
    [(c) => void once(c.run('orders', nothing), 'ready'), /run\.ready resolves/],
    [(c) => c.work('orders', nothing).on('failed', nothing), /onClientEvent\('handler-error'/],
    [(c) => c.subscribe('orders').on('data', nothing), /for await/],
    [(c) => c.read('orders', ALL).on('data', nothing), /for await/],
    [(c) => c.pause([{ topic: 'orders' }]), /what run, work or subscribe returns/],
    [(c) => c.run('orders', nothing).catch(nothing), /run\.done rejects/],
    [(c) => c.run('orders', nothing).pause([{ topic: 'orders' }]), /pauses the whole run/],
    [(c) => c.subscribe('orders').pause([{ topic: 'orders', partitions: [0] }]), /has no effect/],
  ])('only warns of a call that a right program may make: %s', (call, remedy) =>
    inSimulation(async ({ consumer, warnings }) => {
      await using client = consumer()
      call(client)
      expect(warnings).toEqual(only(remedy))
    }),
  )

  it('a consumer has no commit, so a program that tests for it commits through its reader', () =>
    inSimulation(async ({ consumer }) => expect(consumer().commit).toBeUndefined()))

  it('two consumers of a group with different bound methods warn', () =>
    inSimulation(async ({ consumer, warnings }) => {
      const service = { bill() {}, ship() {} }
      for (const method of [service.bill, service.ship])
        await consumer().run(orders, method.bind(service)).ready
      expect(warnings).toEqual(only(/reads orders twice/))
    }))

  sampledTests(1, ['disconnect', 'stop'])('%s closes the consumer', (method) =>
    inSimulation(async ({ consumer, warnings }) => {
      const client = consumer()
      const run = client.run('orders', nothing)
      await run.ready
      await client[method]()
      await expect(run.done).resolves.toBeUndefined()
      expect(warnings).toEqual([])
    }),
  )

  sampledTests(2, [
    ['run', ({ message }) => message, /no field message: a handler gets the message itself/],
    ['run', ({ heartbeat }) => heartbeat, /heartbeats are automatic/],
    ['run', ({ headers }) => headers.tenant, /use message\.header\("tenant"\)/],
    ['work', (job) => job.data, /use message\.value/],
    ['work', (job) => job.name, /a topic for each kind/],
    ['work', (job) => job.attemptsMade, /second argument has id and number/],
  ])('a field that %s lacks stays undefined, with a warning: %s', (method, read, remedy) =>
    inSimulation(async ({ sim, producer, consumer, warnings }) => {
      await producer.sendMany(orders, [ORDER, ORDER])
      const seen = []
      consumer()[method](orders, (message) => void seen.push(read(message)))
      await sim.waitFor(() => seen.length === 2)
      expect([seen, warnings]).toEqual([[undefined, undefined], only(remedy)])
    }),
  )

  it('a batch handler that reads { batch } is told what it gets', () =>
    inSimulation(async ({ send, consumer, warnings }) => {
      await send(1)
      await expect(consumer().runBatches(orders, ({ batch }) => batch.messages).done).rejects.toThrow(
        'messages',
      )
      expect(warnings).toEqual(only(/gets no \{ batch \}, but the list of messages/))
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

  it('an application may add such a field to a message', () =>
    inSimulation(async ({ producer, consumer, warnings }) => {
      await producer.send(orders, ORDER)
      const [message] = await Array.fromAsync(consumer().read(orders, ALL))
      expect(['data' in message, 'message' in message]).toEqual([false, false])
      expect(Object.assign(message, { data: 7 }).data).toBe(7)
      expect(message.headers).toStrictEqual([{ key: 'tenant', value: Buffer.from('north') }])
      expect(warnings).toEqual([])
    }))
})

describe('a run or reader that never starts', () => {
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

  sampledTests(1, [(c) => c.subscribe(orders), (c) => c.read(orders, ALL)])('%s names the loop', (open) =>
    inSimulation(async ({ consumer, warnings }) => {
      const client = consumer()
      await open(client)
      await client.close()
      expect(warnings).toEqual(only(/a reader was awaited.*for await/))
    }),
  )

  it('nothing warns of a run that is observed, aborted or started, or of a reader that is used', () =>
    inSimulation(async ({ sim, consumer, warnings }) => {
      const [early, late] = [consumer(), consumer()]
      void early.run('a', nothing).done
      early.run('b', nothing, { signal: AbortSignal.abort() })
      early.read(orders, ALL)
      await early.close()
      await Array.fromAsync(await late.read(orders, ALL))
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
  ])('warns on one consumer: %s', (pair) =>
    inSimulation(async ({ consumer, warnings }) => {
      const [client, [first, second]] = [consumer(), pair.split(' ')]
      await starts[first](client, bill)
      await starts[second](client, ship)
      expect(warnings).toEqual(only(/reads orders twice.*a group of its own/))
    }),
  )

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
  const expectCopy = async ({ consumer, warnings }, value = 'new') => {
    const [copy] = await Array.fromAsync(consumer().read(audit, ALL))
    expect([copy.key, copy.value, copy.header('tenant')]).toEqual([null, value, undefined])
    expect(warnings).toEqual(only(/key: message\.key, value, headers: message\.headers/))
    return copy
  }
  const withOrder = (test) =>
    inSimulation(
      async (rig) => {
        await rig.sim.createTopic('audit', { partitions: 1 })
        await rig.producer.send(orders, { ...ORDER, partition: 1 })
        const [message] = await Array.fromAsync(rig.consumer().read(orders, ALL))
        const log = { debug() {}, info() {}, error() {}, warn: (_, text) => rig.warnings.push(text) }
        await test(rig, message, log)
      },
      { partitions: 2 },
    )

  describe.each([undefined, api])('with tracing %#', (tracing) => {
    sampledTests(2, [
      [(p, m) => p.send('audit', { ...m, value: 'new' }), 'new'],
      [(p, m) => p.send(audit, Object.assign({}, m, { value: 'new' })), 'new'],
      [(p, { value, ...rest }) => p.send(audit, { ...rest, value: `${value}!` }), 'tea!'],
      [(p, m) => p.sendMany('audit', [{ ...m, value: m.value }]), 'tea'],
      [(p, m) => p.send('audit', { ...m, key: null, value: 'new' }), 'new'],
    ])('is stored as it is given, with a warning: %s', (send, value) =>
      withOrder(async (rig, message, log) => {
        await send(rig.newProducer({ log, tracing }), message)
        expect((await expectCopy(rig, value)).timestamp).not.toBe(ORDER.timestamp)
      }),
    )
  })

  sampledTests(1, [
    (c) => c.transform(orders, (message, output) => output.send(audit, { ...message, value: 'new' })),
    (c) =>
      c.pipeline(
        stream(orders).process('copy', {
          order: 'arrival',
          onRecord: (record, { output }) => output.send(audit, { ...record, value: 'new' }),
        }),
      ),
  ])('warns in the output of %s', (start) =>
    withOrder(async (rig) => {
      const run = start(rig.consumer())
      await rig.sim.waitFor(() => run.status().handled === 1)
      await run.close()
      await rig.sim.sleep(1000)
      await expectCopy(rig)
    }),
  )

  it('keeps the fields that the application names, without a warning', () =>
    withOrder(async ({ newProducer, consumer, warnings }, message, log) => {
      await newProducer({ log }).send('audit', { ...message, key: null, value: 'new', headers: [] })
      const [copy] = await Array.fromAsync(consumer().read('audit', ALL))
      expect([copy.key, copy.headers, warnings]).toEqual([null, [], []])
    }))

  it("is not what a pipeline's own record is taken for", () =>
    withOrder(async ({ sim, consumer, warnings }) => {
      const onRecord = (record, { output }) => output.send(audit, record)
      const run = consumer().pipeline(stream(orders).process('pass', { order: 'arrival', onRecord }))
      await sim.waitFor(() => run.status().handled === 1)
      expect(warnings).toEqual([])
    }))

  it("warns as the result of a pipeline's map", () =>
    withOrder(async ({ sim, consumer, warnings }) => {
      const run = consumer().pipeline(
        stream(orders)
          .map((record) => ({ ...record, value: 'new' }))
          .to('audit'),
      )
      await sim.waitFor(() => run.status().handled === 1)
      expect(warnings).toEqual(only(/Return only the new value/))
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
