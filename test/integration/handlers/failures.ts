/** Where a run starts, and what it does with messages that fail: retry topics, halved batches, dead letters and redrives. */
import { randomBytes } from 'node:crypto'
import { HandlerError } from '@millrace/consumer-client'
import type { Attempt, Message } from '@millrace/consumer-client'
import { expect, it, vi } from 'vitest'
import { type Deployment, WAIT } from './deployment.ts'

type RawMessage = Message<Buffer | null, Buffer | null>

export const DEAD_AT_ONCE = { retry: { attempts: 1 }, onFailure: 'dead-letter' } as const

export function refuseBad({ value }: RawMessage): void {
  if (String(value).startsWith('bad')) throw new Error('the card was declined')
}

export function failures(current: () => Deployment): void {
  retries(current)
  deadLetters(current)
  topics(current)
}

function retries(current: () => Deployment): void {
  it('waits for the delay of each retry topic, and keeps the bytes all the way to the dead letter', async () => {
    const deployment = current()
    await deployment.create('delayed')
    const headers = [
      { key: 'twice', value: Buffer.of(0xff, 0) },
      { key: 'twice', value: null },
      { key: 'empty', value: Buffer.of() },
    ]
    const records = [
      { key: Buffer.of(0xc3, 0x28), value: Buffer.of(0, 0xfe, 0x80), headers },
      { key: Buffer.of(), value: null, headers: [] },
    ]
    const timestamp = Date.now() - 60_000
    await deployment.producer.sendMany(
      'delayed',
      records.map((record) => ({ ...record, timestamp })),
    )
    const attempts: { atMs: number; number: number; offset: number; seen: object }[] = []
    const handler = (message: RawMessage, { number, origin }: Attempt): never => {
      const seen = {
        ...message.raw,
        headers: message.headers,
        topic: message.topic,
        timestamp: message.timestamp,
      }
      attempts.push({ atMs: Date.now(), number, offset: origin.offset, seen })
      throw new RangeError('not yet')
    }
    const delaysMs = [700, 1500]
    await using consumer = deployment.consumer('delayed')
    const run = consumer.run('delayed', handler, { ...DEAD_AT_ONCE, retry: { attempts: 1, delaysMs } })
    await vi.waitUntil(() => run.status().deadLettered === 2, WAIT)

    for (const [offset, record] of records.entries()) {
      const own = attempts.filter((attempt) => attempt.offset === offset)
      expect(own.map(({ number, seen }) => ({ number, seen }))).toEqual(
        [1, 2, 3].map((number) => ({ number, seen: { ...record, topic: 'delayed', timestamp } })),
      )
      // A slow machine only makes the waits longer. Both clocks count whole milliseconds.
      for (const [index, delayMs] of delaysMs.entries())
        expect(own[index + 1]!.atMs - own[index]!.atMs).toBeGreaterThanOrEqual(delayMs - 2)
    }
    for (const [index, topic] of ['retry.delayed.700', 'retry.delayed.1500', 'dlq.delayed'].entries()) {
      const failure = {
        group: 'delayed',
        deliveryCount: index + 1,
        exception: 'RangeError',
        message: 'not yet',
      }
      expect(await deployment.copies(topic)).toEqual(
        records.map((record, offset) => ({
          ...record,
          failure: expect.objectContaining({
            ...failure,
            origin: { topic: 'delayed', partition: 0, offset },
          }),
        })),
      )
    }
  })

  it('runBatches halves a batch until its bad messages stand alone, and stores the others in order', async () => {
    const values = Array.from({ length: 64 }, (_, index) =>
      index % 40 === 11 ? `bad ${index}` : `row ${index}`,
    )
    await current().create('halved', values)
    const sizes: number[] = []
    const stored: string[] = []
    const insert = (messages: RawMessage[]): void => {
      sizes.push(messages.length)
      for (const message of messages) refuseBad(message)
      stored.push(...messages.map(({ value }) => String(value)))
    }
    await using consumer = current().consumer('halved')
    const run = consumer.runBatches('halved', insert, { ...DEAD_AT_ONCE, batchSize: 64, batchWaitMs: 60_000 })
    await vi.waitUntil(() => stored.length === 62, WAIT)
    await run.close()
    expect(sizes.slice(0, 4)).toEqual([64, 32, 16, 8])
    expect(stored).toEqual(values.filter((value) => value.startsWith('row')))
    expect((await current().copies('dlq.halved')).map(({ value }) => String(value))).toEqual([
      'bad 11',
      'bad 51',
    ])
    expect(await current().committed('halved')).toBe(64)
  })
}

function deadLetters(current: () => Deployment): void {
  it('a redrive gives each dead letter to the mended handler once, as a first attempt', async () => {
    await current().create('mended', ['bad 0', 'good', 'bad 2'])
    await using consumer = current().consumer('mended')
    const broken = consumer.run('mended', refuseBad, DEAD_AT_ONCE)
    await vi.waitUntil(() => broken.status().deadLettered === 2, WAIT)
    await broken.close()

    const seen: string[] = []
    const note = ({ value }: RawMessage, { number, origin }: Attempt): unknown =>
      seen.push(`${String(value)}: attempt ${number} of ${origin.topic} at ${origin.offset}`)
    consumer.run('mended', note, DEAD_AT_ONCE)
    expect(await consumer.redrive()).toEqual({ sent: 2 })
    expect(await consumer.redrive()).toEqual({ sent: 0 })
    await vi.waitUntil(() => seen.length >= 2, WAIT)
    expect(seen).toEqual(['bad 0: attempt 1 of mended at 0', 'bad 2: attempt 1 of mended at 2'])
  })

  it('a dead-letter topic that is too small stops the run at the message, until its limit is raised', async () => {
    const deployment = current()
    const large = `bad ${randomBytes(20_000).toString('base64')}`
    await deployment.create('large', ['good', large, 'good'])
    await deployment.create('dlq.large', [], { configs: { 'max.message.bytes': '10000' } })
    await using consumer = deployment.consumer('large')
    const { done } = consumer.run('large', refuseBad, { ...DEAD_AT_ONCE, order: 'none', concurrency: 3 })
    await expect(done).rejects.toThrow(HandlerError)
    await expect(done).rejects.toThrow(/offset 1 of large-0 .*Raise max.message.bytes of dlq.large/)
    expect(await deployment.committed('large')).toBe(1)

    await deployment.admin.alterConfigs([
      { type: 'topic', name: 'dlq.large', set: { 'max.message.bytes': '100000' } },
    ])
    // The broker applies the limit a moment after its answer.
    await vi.waitFor(async () => {
      await using run = consumer.run('large', refuseBad, DEAD_AT_ONCE)
      await Promise.race([
        run.done,
        vi.waitUntil(() => run.status().deadLettered + run.status().handled > 0, WAIT),
      ])
    }, WAIT)
    expect(await deployment.copies('dlq.large')).toMatchObject([{ value: Buffer.from(large) }])
  })
}

function topics(current: () => Deployment): void {
  it("with `from: 'latest'` a new group leaves out older messages, but no retry and nothing after its start", async () => {
    await current().create('latest', ['old'])
    const seen: string[] = []
    const handler = (message: RawMessage, { number }: Attempt): void => {
      seen.push(`${String(message.value)} ${number}`)
      if (number === 1) refuseBad(message)
    }
    const options = { from: 'latest', retry: { attempts: 1, delaysMs: [200] } } as const
    await using consumer = current().consumer('latest')
    const first = consumer.run('latest', handler, options)
    await first.ready
    await first.close()
    await current().send('latest', ['new', 'bad'])
    consumer.run('latest', handler, options)
    await vi.waitUntil(() => seen.includes('bad 2'), WAIT)
    expect(seen).toEqual(['new 1', 'bad 1', 'bad 2'])
  })

  it('creates topics that take what their source takes, and keep it for long enough', async () => {
    const { admin } = current()
    const configs = { 'cleanup.policy': 'compact', 'max.message.bytes': '2000000', 'retention.ms': '60000' }
    await current().create('shaped', [], { partitions: 3, configs })
    const described = async (name: string): Promise<object> => {
      const [{ partitions }] = await admin.describeTopics([name])
      const [{ configs: entries }] = await admin.describeConfigs([{ type: 'topic', name }])
      return {
        partitions: partitions.length,
        ...Object.fromEntries(entries.map((entry) => [entry.name, entry.value])),
      }
    }
    await vi.waitFor(async () => expect(await described('shaped')).toMatchObject(configs), WAIT)
    await using consumer = current().consumer('shaped')
    await consumer.run('shaped', refuseBad, { ...DEAD_AT_ONCE, retry: { delaysMs: [3_600_000] } }).ready
    const weekMs = 7 * 24 * 3_600_000
    const retentions = {
      'dlq.shaped': -1,
      'retry.shaped.0': weekMs,
      'retry.shaped.3600000': weekMs + 3_600_000,
    }
    for (const [name, retentionMs] of Object.entries(retentions))
      expect(await described(name)).toMatchObject({
        partitions: 3,
        'cleanup.policy': 'delete',
        'max.message.bytes': '2016384',
        'retention.bytes': '-1',
        'retention.ms': String(retentionMs),
      })
  })
}
