/** What a message shows, and the spans around it. */
import { inspect } from 'node:util'
import { json, string, topic } from '@millrace/consumer-client'
import { expect, it, vi } from 'vitest'
import { recordSpans } from '../../../test/rig/recorded-spans.ts'
import { batch, range, values, watched } from './watched-rig.ts'

const { api, exporter } = recordSpans()
const ALL = { from: 'earliest', until: 'end' }

it('a header is found by its key, and a null value differs from a missing header', () =>
  watched(async ({ consumer, put, until }) => {
    const pairs = [
      ['a', null],
      ['b', 'first'],
      ['b', 'second'],
    ]
    put([{ value: 'x', headers: pairs.map(([key, value]) => ({ key, value })) }])
    const [message] = await until(Array.fromAsync(consumer().read('flights', ALL)))
    expect(['a', 'b', 'c'].map((key) => message.header(key))).toEqual([null, 'first', undefined])
    expect(message.toJSON()).toMatchObject({ key: null, value: Buffer.from('x'), headers: pairs })
    expect(message.signal.aborted).toBe(false)
  }))

it('key and value are decoded once, and JSON and logs show them as they were decoded', () =>
  watched(async ({ consumer, put, until }) => {
    put([{ key: '7', value: '{"gate":"B"}' }])
    const key = { encode: String, decode: vi.fn((bytes) => new Date(Number(bytes))) }
    const reader = consumer().read(topic('flights', { key, value: json() }), ALL)
    const [message] = await until(Array.fromAsync(reader))
    expect(message.toJSON()).toMatchObject({ key: new Date(7), value: { gate: 'B' } })
    expect(inspect(message)).toContain("gate: 'B'")
    expect(message.value).toBe(message.value)
    expect(key.decode).toHaveBeenCalledOnce()
  }))

it("`traced` runs the work inside the message's only span, which ends with the work and shows its error", () =>
  watched(async ({ consumer, put, until }) => {
    put(['a', { value: null }])
    const client = consumer({ tracing: api })
    const loop = client.read('flights', ALL).messages()
    const active = () => api.trace.getActiveSpan().spanContext().spanId
    const spanId = await client.traced((await until(loop.next())).value, active)
    expect(exporter.getFinishedSpans().map((span) => span.spanContext().spanId)).toEqual([spanId])
    const failing = client.traced((await until(loop.next())).value, () => Promise.reject(new Error('no')))
    await expect(failing).rejects.toThrow('no')
    await until(loop.next())
    const tombstones = exporter.getFinishedSpans().map(({ attributes, status }) => ({
      isTombstone: attributes['messaging.kafka.message.tombstone'] === true,
      error: status.message,
    }))
    expect(tombstones).toEqual([{ isTombstone: false }, { isTombstone: true, error: 'no' }])
    expect(await consumer().traced(null, () => 7)).toBe(7)
  }))

it("a batch's span links to the senders of its first 128 messages", () =>
  watched(async ({ consumer, put, until }) => {
    const parent = (index) => `00-${'1'.repeat(32)}-${String(index + 1).padStart(16, '0')}-01`
    put(range(130).map((index) => ({ value: 'x', headers: [{ key: 'traceparent', value: parent(index) }] })))
    await until(Array.fromAsync(consumer({ tracing: api }).read('flights', ALL).batches()))
    const [{ links, droppedLinksCount }] = exporter.getFinishedSpans()
    expect([links.length, droppedLinksCount, Number(links[0].context.spanId)]).toEqual([128, 0, 1])
  }))

it('a table, a list of dead letters and a reader with `tracing: false` make no spans', () =>
  watched(async ({ consumer, put, until }) => {
    put(values(2).map((value) => ({ key: value, value })))
    const client = consumer({ tracing: api })
    await until(Array.fromAsync(client.read('flights', { ...ALL, tracing: false })))
    await until(client.table(topic('flights', { key: string(), value: string() })).caughtUp)
    await until(Array.fromAsync(client.deadLetters({ topic: 'flights' }).list()))
    expect(exporter.getFinishedSpans()).toEqual([])
  }))

it("a batch's span does not take away the records before a broken one", () =>
  watched(async ({ consumer, cluster, until }) => {
    const broken = batch(values(2))
    broken[batch(values(1)).length] = 120
    cluster.partition('flights').append(broken)
    const loop = consumer({ tracing: api, checkCrc: false }).read('flights', ALL).batches()
    const messages = (await until(loop.next())).value[Symbol.iterator]()
    expect(messages.next().value.offset).toBe(0)
    expect(() => messages.next()).toThrow('Seek to 2')
  }))
