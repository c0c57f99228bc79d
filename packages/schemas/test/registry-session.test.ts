/** What clients do while their registry is away, in virtual time. */
import { ConfigError, ConnectionError, string, topic } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { expect, it, vi } from 'vitest'
import { z } from 'zod'
import { sampledTests, volumeTest } from '../../../test/rig/volume.ts'
import { encodeIdPrefix } from '../src/framing.ts'
import { SchemaRegistry } from '../src/index.ts'
import { RegistryCalls } from '../src/registry-calls.ts'
import { DOWN, numbered, refusal, withRig } from './registry-rig.ts'
import type { Rig } from './registry-rig.ts'

const value = new SchemaRegistry().json(z.object({ n: z.int() }))
const [input, output] = [topic('in', { value }), topic('out', { value })]
const STRICT = { from: 'earliest', retry: { attempts: 1 }, onFailure: 'dead-letter' } as const
const WHOLE = { from: 'earliest', until: 'end' } as const

async function awayForTwoMinutes({ sim, fake }: Rig): Promise<void> {
  const pages = [404, 200].map((status) => ({ status, body: '<html>' }))
  const faults = [
    new ConnectionError('reset'),
    DOWN,
    ...pages,
    ...[404, 401, 40_301, 42_901, 50_001].map(refusal),
  ]
  for (const fault of ['silence' as const, ...faults]) {
    fake.fault = fault
    await sim.sleep(12_000)
  }
  fake.fault = null
}

async function expectNoMoreRequests({ sim, fake }: Rig): Promise<void> {
  fake.requests.length = 0
  await sim.sleep(15_000)
  expect(fake.requests).toEqual([])
}

it('two minutes without a registry make no dead letter, lose no record, and are reported', () =>
  withRig(async (rig) => {
    const { sim, fake, producer, consumer, warnings, events } = rig
    for (const record of numbered(20)) await producer.send(input, record)
    const seen: unknown[] = []
    const run = consumer.run(input, (message) => void seen.push({ value: message.value }), STRICT)
    await awayForTwoMinutes(rig)
    expect(run.status().member?.waiting).toMatchObject([{ for: 'registry', topic: 'in', partition: 0 }])
    await sim.sleep(5000)
    expect(seen).toEqual(numbered(20))
    expect(run.status()).toMatchObject({ failed: 0, deadLettered: 0, member: { waiting: [] } })
    expect(warnings).toEqual([expect.stringContaining('waiting to look up schema 1')])
    expect(events).toContainEqual(expect.objectContaining({ name: 'retry', operation: 'look up schema 1' }))
    expect(fake.requests.length).toBeLessThan(120)
  }))

it('a loop stays in its group, and reads its other topics meanwhile', () =>
  withRig(async (rig) => {
    const { sim, producer, consumer, events } = rig
    const plain = topic('out', { value: string() })
    for (const record of numbered(2)) await producer.send(input, record)
    const seen: unknown[] = []
    const reader = consumer.subscribe([input, plain], { from: 'earliest' })
    const loop = Array.fromAsync(reader, (message) => seen.push(message.value))
    await Promise.all([
      awayForTwoMinutes(rig),
      sim.sleep(9000).then(() => producer.send(plain, { value: 'a' })),
    ])
    expect(seen).toEqual(['a'])
    await sim.sleep(5000)
    expect(seen).toEqual(['a', { n: 0 }, { n: 1 }])
    expect(events.filter(({ name }) => name === 'join')).toHaveLength(1)
    await Promise.all([reader.close(), loop])
  }))

sampledTests(0, ['a transform', 'a send', 'a send past timeoutMs', 'a transaction'])(
  '%s fails no message for want of a registry',
  (kind) =>
    withRig(async (rig) => {
      const { sim, producer, consumer, options } = rig
      await producer.sendMany('in', [{ value: '' }, { value: '' }])
      await using writer = new Producer({
        ...options,
        maxBlockMs: 5000,
        transactionalId: 't',
        transactionTimeoutMs: 3000,
      })
      const send = (n: number, signal: AbortSignal): Promise<unknown> =>
        kind === 'a transaction'
          ? writer.transaction((open) => open.sendMany(output, [{ value: { n } }]))
          : writer.send(output, { value: { n } }, { signal })
      const run =
        kind === 'a transform'
          ? consumer.transform('in', ({ offset }, out) => out.send(output, { value: { n: offset } }), STRICT)
          : consumer.run('in', ({ offset }, { signal }) => send(offset, signal), {
              ...STRICT,
              timeoutMs: kind.includes('timeoutMs') ? 1000 : undefined,
            })
      await awayForTwoMinutes(rig)
      expect(await sim.waitForRecords(output, 2)).toMatchObject(numbered(2))
      expect(run.status().deadLettered).toBe(0)
      expect(rig.warnings.join()).toContain('waits for the schema registry')
    }),
)

it('a timeout that has nothing to do with the registry still makes a dead letter', () =>
  withRig(async ({ sim, producer, consumer }) => {
    await producer.send(input, { value: { n: 0 } })
    const hang = (): Promise<void> => producer.send(output, { value: { n: 0 } }).then(() => sim.sleep(9000))
    const run = consumer.run(input, hang, { ...STRICT, timeoutMs: 100 })
    await sim.waitFor(() => run.status().deadLettered === 1)
    expect(run.status().failed).toBe(2)
  }))

it('a message in a retry topic waits for its schema in a new process', () =>
  withRig(async (rig) => {
    const { sim, producer, consumer, options } = rig
    await producer.send(input, { value: { n: 7 } })
    const settings = { ...STRICT, retry: { attempts: 1, delaysMs: [5000] } }
    const first = consumer.run(input, () => Promise.reject(new Error('later')), settings)
    await sim.waitFor(() => first.status().delayed === 1)
    await first.close()
    rig.fake.fault = DOWN
    await using next = new Consumer({ ...options, group: 'g' })
    const seen: unknown[] = []
    const start = () => next.run(input, (message) => void seen.push(message.value), settings)
    const second = start()
    await sim.sleep(20_000)
    expect(second.status().member?.waiting).toMatchObject([{ for: 'registry' }])
    const startMs = Date.now()
    await second.close()
    expect(Date.now() - startMs).toBeLessThan(1500)
    await expectNoMoreRequests(rig)
    rig.fake.fault = null
    start()
    await sim.waitFor(() => seen.length > 0)
    expect(seen).toEqual([{ n: 7 }])
  }))

sampledTests(1, [input, topic('in')])(
  'a close during an outage is prompt, and commits nothing that waits (%#)',
  (source) =>
    withRig(async (rig) => {
      const { sim, fake, producer, consumer } = rig
      await producer.sendMany(input, numbered(3))
      fake.fault = 'silence'
      const start = () =>
        consumer.transform(
          source as typeof input,
          ({ offset }, out) => out.send(output, { value: { n: offset } }),
          STRICT,
        )
      const run = start()
      await sim.sleep(14_000)
      const startMs = Date.now()
      await run.close()
      expect(Date.now() - startMs).toBeLessThan(source === input ? 500 : 10_500)
      await expectNoMoreRequests(rig)
      fake.fault = null
      start()
      expect(await sim.waitForRecords(output, 3)).toMatchObject(numbered(3))
    }),
)

it('a member hands a waiting partition over at once, and nothing is lost or repeated', () =>
  withRig(async ({ sim, fake, producer, consumer, options }) => {
    await sim.createTopic('two', { partitions: 2 })
    const two = topic('two', { value })
    for (const n of [0, 1]) await producer.send(two, { partition: n, value: { n } })
    fake.fault = 'silence'
    const seen: number[] = []
    const start = (member: Consumer) => member.run(two, (message) => seen.push(message.value.n), STRICT)
    const first = start(consumer)
    await sim.waitFor(
      () => first.status().member?.waiting.filter((wait) => wait.for === 'registry').length === 2,
    )
    await using other = new Consumer({ ...options, group: 'g' })
    const second = start(other)
    await sim.waitFor(() => second.partitions.length > 0, { timeoutMs: 8000 })
    fake.fault = null
    await sim.sleep(12_000)
    expect(seen.toSorted((one, next) => one - next)).toEqual([0, 1])
  }))

it('a seek and a pause end the wait of a batch', () =>
  withRig(async (rig) => {
    const { sim, fake, producer, consumer } = rig
    await producer.sendMany(input, numbered(3))
    fake.fault = DOWN
    const reader = consumer.read(input, WHOLE)
    const offsets = Array.fromAsync(reader, (message) => message.value.n)
    await sim.sleep(2000)
    reader.pause()
    await expectNoMoreRequests(rig)
    reader.resume()
    await sim.sleep(2000)
    reader.seek(0, { offset: 2 })
    fake.fault = null
    expect(await offsets).toEqual([2])
  }))

sampledTests(1, [
  [DOWN, 'REGISTRY_UNAVAILABLE'],
  [new ConfigError('this cluster has no registry'), 'CONFIG'],
])('a reader with an end gives up, and its next loop misses nothing (%#)', (fault, code) =>
  withRig(async (rig) => {
    await rig.producer.sendMany(input, numbered(3))
    rig.fake.fault = fault
    const reader = rig.consumer.read(input, WHOLE)
    await expect(Array.fromAsync(reader)).rejects.toMatchObject({ code })
    await expectNoMoreRequests(rig)
    rig.fake.fault = null
    expect(await Array.fromAsync(reader, (message) => message.value.n)).toEqual([0, 1, 2])
  }),
)

it('sends keep their order and their values while the id is looked up, and a flush waits for them', () =>
  withRig(async ({ sim, fake, producer }) => {
    fake.fault = DOWN
    const reused = { n: 0 }
    for (; reused.n < 50; reused.n++) void producer.send(input, { value: reused })
    await producer.send('out', { value: 'is not held up' })
    setTimeout(() => (fake.fault = null), 10_000)
    await producer.flush()
    expect(await sim.records(input)).toMatchObject(numbered(50))
  }))

it('waiting sends are limited in number and time, and their look-up ends with them', () =>
  withRig(async (rig) => {
    rig.fake.fault = DOWN
    await using producer = new Producer({ ...rig.options, waitingRecordsMax: 1, maxBlockMs: 2000 })
    const results = await Promise.allSettled(numbered(2).map((record) => producer.send(input, record)))
    expect(results).toMatchObject([
      { reason: { code: 'TIMEOUT', cause: { status: 503 } } },
      { reason: { code: 'BUFFER_FULL' } },
    ])
    await expectNoMoreRequests(rig)
  }))

it.each([
  ['handled', null],
  ['deadLettered', refusal(409)],
] as const)("a message is %s although the registry is slower than the handler's timeoutMs", (count, fault) =>
  withRig(async ({ sim, fake, producer, consumer }) => {
    Object.assign(fake, { latencyMs: 700, fault })
    await producer.send('in', { value: '' })
    const run = consumer.run(
      'in',
      (_, { signal }) => producer.send(output, { value: { n: 0 } }, { signal }),
      {
        ...STRICT,
        timeoutMs: 100,
      },
    )
    await sim.sleep(15_000)
    expect(run.status()[count]).toBe(1)
  }),
)

it('many waiting partitions hold up another topic no longer than one does', () =>
  withRig(async ({ sim, fake, producer, consumer }) => {
    await sim.createTopic('many', { partitions: 20 })
    const many = topic('many', { value })
    await producer.sendMany(
      many,
      numbered(20).map((record, partition) => ({ ...record, partition })),
    )
    fake.fault = DOWN
    const reader = consumer.subscribe([many, topic('out')], { from: 'earliest' })
    const seen: string[] = []
    const loop = Array.fromAsync(reader, (message) => seen.push(message.topic))
    await sim.waitFor(() => reader.status().waiting.some((wait) => wait.for === 'registry'))
    await producer.send('out', { value: '' })
    await sim.sleep(1000)
    expect(seen).toEqual(['out'])
    fake.fault = null
    await sim.sleep(5000)
    expect(seen).toHaveLength(21)
    await Promise.all([reader.close(), loop])
  }))

it('a new id is asked for again, because a node of another registry may lag', () =>
  withRig(async ({ sim, fake, producer }) => {
    using isOverHttp = vi.spyOn(RegistryCalls.prototype, 'isOverHttp', 'get')
    isOverHttp.mockReturnValue(true)
    await producer.sendMany(input, numbered(1))
    fake.fault = refusal(40_403)
    setTimeout(() => (fake.fault = null), 700)
    expect(await sim.records(input)).toMatchObject(numbered(1))
    await producer.sendMany(
      'out',
      numbered(20).map((_, id) => ({ value: encodeIdPrefix(id + 2) })),
    )
    fake.requests.length = 0
    await expect(sim.records(output)).rejects.toThrow('has no schema 2')
    expect(fake.requests).toHaveLength(20)
  }))

volumeTest('a handler that ignores its signal piles up no sends during an outage', () =>
  withRig(async (rig) => {
    const { sim, producer, consumer } = rig
    await producer.send('in', { value: '' })
    const run = consumer.run('in', () => producer.send(output, { value: { n: 0 } }), {
      ...STRICT,
      timeoutMs: 2000,
    })
    await awayForTwoMinutes(rig)
    await sim.waitFor(() => run.status().handled === 1)
    expect(await sim.records(output)).toHaveLength(1)
  }),
)
