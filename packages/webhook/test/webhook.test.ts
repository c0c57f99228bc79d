/** Webhooks in real runs, against a broker in this process. */
import { once } from 'node:events'
import { inspect } from 'node:util'
import { Admin, type ClientEvent } from '@millrace/client'
import { Consumer, json, string, topic } from '@millrace/consumer-client'
import type { RunOptions, Topic } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { startCluster } from '@millrace/testkit'
import { afterAll, describe, expect, it, onTestFinished } from 'vitest'
import { PATIENT_CLIENT } from '../../../test/rig/patient-settings.ts'
import { sampledTests } from '../../../test/rig/volume.ts'
import { completeRunOptions } from '../src/run-options.ts'
import { webhook, WebhookError, type WebhookOptions } from '../src/index.ts'
import { NEXT_SECRET, SECRET, startReceiver, verify } from './receiver.ts'

const cluster = await startCluster()
const client = { bootstrap: cluster.bootstrap, ...PATIENT_CLIENT }
const [admin, producer] = [new Admin(client), new Producer(client)]
afterAll(async () => {
  await Promise.all([admin.close(), producer.close()])
  await cluster.close()
})

type Options = RunOptions<unknown, unknown>
/** Each failure that counted would make a dead letter, and so would every few milliseconds of an ambiguous outage. */
const IMPATIENT = { retry: { attempts: 1, backoffMs: 1 }, breaker: { outageMaxMs: 1, probeMaxMs: 5 } }
let topicCount = 0

/** @param records each as `key=value`, or as a record */
async function topicWith(...records: (string | object)[]): Promise<string> {
  const name = `orders-${topicCount++}`
  await admin.createTopics([{ name, partitions: 1 }])
  const parse = (text: string) => ({ key: text.split('=')[0]!, value: text.split('=')[1]! })
  await producer.sendMany(
    name,
    records.map((each) => (typeof each === 'string' ? parse(each) : each)) as never,
  )
  return name
}

function deliver(
  source: string | Topic<unknown, unknown, never, never>,
  hook: Partial<WebhookOptions>,
  options: Options = {},
  group = typeof source === 'string' ? source : source.name,
) {
  const [events, logged]: [ClientEvent[], string[]] = [[], []]
  const note = (fields: object, text: string) => void logged.push(`${text} ${inspect(fields, { depth: 9 })}`)
  const log = { debug: note, info: note, warn: note, error: note }
  const consumer = new Consumer({ ...client, group, log, onEvent: (event) => void events.push(event) })
  onTestFinished(() => consumer.close())
  const run = consumer.run(source as string, webhook({ url: '', secret: SECRET, ...hook }), options)
  const errors = () =>
    events.flatMap((event) => (event.name === 'handler-error' ? [event.error as WebhookError] : []))
  const until = (count: 'handled' | 'failed' | 'deadLettered', least: number) =>
    expect.poll(() => run.status()[count]).toBeGreaterThanOrEqual(least)
  return { consumer, run, events, logged, errors, until }
}

describe('a request', () => {
  it('is verified by standardwebhooks, with either secret of a rotation and no other', async () => {
    const { url, requests } = await startReceiver()
    const name = await topicWith({ key: 'Zoë', value: '{"city":"東京"}', timestamp: 1_700_000_000_000 })
    const headers = { Authorization: 'Bearer token' }
    await deliver(name, { url, secret: [NEXT_SECRET, SECRET], headers }).until('handled', 1)
    const [request] = requests
    const timestamp = '2023-11-14T22:13:20.000Z'
    const event = { type: name, timestamp, data: { city: '東京' }, key: 'Zoë', partition: 0, offset: 0 }
    expect([verify(request!), verify(request!, NEXT_SECRET)]).toEqual([event, event])
    expect(() => verify(request!, `whsec_${'A'.repeat(32)}`)).toThrow('No matching signature')
    expect(request!.headers).toMatchObject({
      authorization: 'Bearer token',
      'content-type': 'application/json',
    })
  })

  it('has every digit and byte of the record, and goes to the URL whatever the record says', async () => {
    const { url, requests } = await startReceiver()
    const exact = '{"id": 9007199254740993, "price": 1.10}'
    const name = await topicWith(
      { key: '7', value: exact, headers: { url: `${url}/other`, 'webhook-id': 'forged' } },
      { key: null, value: 'plain "text"\n' },
      { key: Buffer.of(0, 0, 0, 1), value: Buffer.of(255, 1) },
      { key: 'gone', value: null },
      { key: '', value: '' },
    )
    await deliver(name, { url }, { order: 'partition' }).until('handled', 5)
    expect(requests[0]!.body).toContain(`"data":${exact},"key":"7"`)
    expect(requests.slice(1).map(({ event }) => [event.key, event.data])).toEqual([
      [null, 'plain "text"\n'],
      [{ base64: 'AAAAAQ==' }, { base64: '/wE=' }],
      ['gone', null],
      ['', ''],
    ])
    expect(requests.map(({ path }) => path)).toEqual(Array(5).fill('/hook'))
    expect(inspect(requests)).not.toContain('forged')
  })

  it("has a typed topic's decoded value, or what `body` returns", async () => {
    const { url, requests } = await startReceiver()
    const orders = topic(await topicWith('a={"id":9007199254740993}'), { key: string(), value: json() })
    const parts = { at: new Date(0), bytes: Buffer.of(1), map: new Map([['a', 1n]]), nan: NaN }
    const bodies = [undefined, async () => parts, () => 'a,b', () => new TextEncoder().encode('bytes')]
    for (const [at, body] of bodies.entries())
      await deliver(orders, { url, body }, {}, `typed-${at}`).until('handled', 1)
    expect(requests.map(({ body }) => body)).toEqual([
      expect.stringContaining('"data":{"id":9007199254740993},"key":"a"'),
      '{"at":"1970-01-01T00:00:00.000Z","bytes":{"base64":"AQ=="},"map":[["a",1]],"nan":"NaN"}',
      'a,b',
      'bytes',
    ])
  })

  it('keeps its webhook-id through retries, retry topics and a redrive', async () => {
    const receiver = await startReceiver(() => 500)
    const retry = { attempts: 2, backoffMs: 1, delaysMs: [1] }
    const { consumer, until } = deliver(
      await topicWith('a=1'),
      { url: receiver.url },
      { retry, breaker: false },
    )
    await until('deadLettered', 1)
    receiver.respond = () => 200
    await consumer.redrive()
    await until('handled', 1)
    const sent = receiver.requests.map(({ headers, body }) => `${headers['webhook-id']} ${body}`)
    expect(sent).toEqual(Array(4).fill(sent[0]))
  })

  it('has another webhook-id for each record, also in a recreated topic, and the same in every release', async () => {
    const { url, requests } = await startReceiver()
    for (const timestamp of [1000, 2000]) {
      await admin.createTopics([{ name: 'recreated', partitions: 1 }])
      await using own = new Producer(client)
      await own.sendMany('recreated', Array(2).fill({ key: 'a', value: '1', timestamp }))
      const { consumer, until } = deliver('recreated', { url })
      await until('handled', 2)
      await consumer.close()
      await admin.deleteTopics(['recreated'])
    }
    const ids = requests.map(({ headers }) => headers['webhook-id'])
    expect(new Set(ids).size).toBe(4)
    expect(ids[0]).toBe('msg_9cb199f4cb943c2dfbfb9205321df981')
  })
})

describe('by default', () => {
  it('a request times out after 30 s, and options that are undefined change nothing', () => {
    expect(completeRunOptions('run', { timeoutMs: undefined, retry: { attempts: undefined } })).toMatchObject(
      {
        timeoutMs: 30_000,
        retry: { attempts: 10 },
        breaker: { outageMaxMs: 600_000 },
      },
    )
  })

  it('a failing message holds back only its own key', async () => {
    const receiver = await startReceiver(({ event }) => (event.data === 1 ? 500 : 200))
    const { until } = deliver(await topicWith('a=1', 'a=2', 'b=3'), { url: receiver.url })
    await Promise.all([until('handled', 1), until('failed', 2)])
    receiver.respond = () => 200
    await until('handled', 3)
    expect(receiver.accepted()).toEqual([3, 1, 2])
  })
})

describe('an outage', () => {
  const RECORDS = Array.from({ length: 8 }, (_, at) => `${'abcd'[at % 4]}=${at}`)

  sampledTests(3, [
    301,
    302,
    307,
    308,
    401,
    403,
    404,
    405,
    408,
    502,
    503,
    504,
    'refused',
    'reset',
    'timeout',
  ] as const)(
    'opens the circuit breaker, and makes no dead letter however long it lasts: %s',
    async (failure) => {
      const receiver = await startReceiver((_request, response) => {
        if (failure === 'reset') response.destroy()
        if (typeof failure === 'number') response.writeHead(failure, { location: '/moved' }).end()
      })
      if (failure === 'refused') receiver.stop()
      const options = { ...IMPATIENT, retry: { ...IMPATIENT.retry, when: () => false } }
      const timeoutMs = failure === 'timeout' ? 200 : undefined
      const { run, until, errors } = deliver(
        await topicWith(...RECORDS),
        { url: receiver.url },
        { ...options, timeoutMs },
      )
      await until('failed', 16)
      expect(run.status()).toMatchObject({ brake: { reason: 'breaker' }, deadLettered: 0, handled: 0 })
      const status = typeof failure === 'number' ? failure : null
      expect(errors()[0]).toMatchObject({ code: 'WEBHOOK_UNAVAILABLE', status })
      expect(receiver.requests.filter(({ path }) => path !== '/hook')).toEqual([])
      // With one attempt, a request that is still waiting for its timeout could become a dead letter.
      if (failure === 'timeout') return expect(errors()[0]!.message).toContain('200 ms')
      receiver.respond = () => 200
      if (failure === 'refused') await receiver.start()
      await expect.poll(() => run.status().handled + run.status().deadLettered).toBe(RECORDS.length)
      expect(run.status().deadLettered).toBe(0)
      expect(receiver.accepted().filter((value) => Number(value) % 4 === 0)).toEqual([0, 4])
    },
  )

  it.each([400, 500])('is also assumed if every message gets %i', async (status) => {
    const { url } = await startReceiver(() => status)
    const options = { ...IMPATIENT, breaker: { probeMaxMs: 5 } }
    const { run, until } = deliver(await topicWith(...RECORDS), { url }, options)
    await until('failed', 30)
    expect(run.status()).toMatchObject({ brake: { reason: 'breaker' }, deadLettered: 0 })
  })
})

describe('a bad message becomes a dead letter', () => {
  it.each([403, 422, 500])('if it gets %i while others succeed', async (status) => {
    const receiver = await startReceiver(({ event }) => (event.key === 'bad' ? status : 200))
    const name = await topicWith('bad=1')
    const { run, until } = deliver(name, { url: receiver.url }, { retry: { attempts: 2, backoffMs: 1 } })
    await until('failed', 1)
    // A failure that looks like an outage counts only while other messages succeed, so one of those may be too few.
    const deadLettersAfterSuccess = async () => {
      const { handled } = run.status()
      await producer.send(name, { key: 'good', value: '2' })
      await until('handled', handled + 1)
      return run.status().deadLettered
    }
    await expect.poll(deadLettersAfterSuccess).toBe(1)
    expect(new Set(receiver.accepted())).toEqual(new Set([2]))
  })

  it('after outageMaxMs if it is alone, with the start of the response and no secret', async () => {
    const { url, requests } = await startReceiver(({ path, headers }, response) => {
      const echo = [path, headers.authorization, headers['webhook-signature'], SECRET]
      response.writeHead(400).end(`größer\r\n\u001B${echo.join(' ')} ${'😀'.repeat(500)}`)
    })
    const name = await topicWith('a=1')
    const hook = {
      url: `${url}/path-token?key=query-token`,
      headers: { authorization: 'Bearer header-token' },
    }
    const { consumer, until, logged, events } = deliver(name, hook, IMPATIENT)
    await until('deadLettered', 1)
    const [letter] = await Array.fromAsync(consumer.read(`dlq.${name}`, { from: 'earliest', until: 'end' }))
    const stored = letter!.headers.map(({ value }) => String(value)).join('\n')
    expect(stored).toContain(
      'status 400: größer /hook/[hidden]?key=[hidden] [hidden] v1,[hidden] whsec_[hidden] 😀',
    )
    const everything = [stored, ...logged, inspect(events, { depth: 9 })].join('\n')
    const signatures = requests.map(({ headers }) => String(headers['webhook-signature']).slice(3))
    for (const secret of ['-token', SECRET.slice(6), ...signatures]) expect(everything).not.toContain(secret)
  })

  it('at once if `retry.when` says so', async () => {
    const { url, requests } = await startReceiver(() => 422)
    const when = (error: unknown) => !(error instanceof WebhookError && error.status === 422)
    await deliver(await topicWith('a=1'), { url }, { retry: { when } }).until('deadLettered', 1)
    expect(requests).toHaveLength(1)
  })
})

it.each(['dead-letter', 'skip'] as const)(
  '410 stops the run without committing, also with %s',
  async (onFailure) => {
    const receiver = await startReceiver(({ event }) => (event.data === 2 ? 410 : 200))
    const name = await topicWith('a=1', 'a=2', 'a=3')
    await expect(deliver(name, { url: receiver.url }, { onFailure }).run.done).rejects.toMatchObject({
      name: 'HandlerError',
      offset: 1,
      message: expect.stringContaining('wants no more messages'),
      cause: { code: 'WEBHOOK_GONE' },
    })
    receiver.respond = () => 200
    await deliver(name, { url: receiver.url }).until('handled', 2)
    expect(receiver.requests.map(({ event }) => event.data)).toEqual([1, 2, 2, 3])
  },
)

describe('Retry-After', () => {
  it.each([429, 503])('with %i pauses the whole run, and a long pause is logged', async (status) => {
    const { url, requests } = await startReceiver(
      (_, response) => void response.writeHead(status, { 'retry-after': '3000' }).end(),
    )
    const { run, until, errors, logged } = deliver(await topicWith('a=1', 'b=2'), { url }, { concurrency: 1 })
    await until('failed', 1)
    expect(logged.join()).toMatch(new RegExp(`holds a message back for 30\\d\\d s .*status ${status}`))
    expect([run.status().brake?.reason, errors()[0]!.retryAfterMs, requests.length]).toEqual([
      'retry-after',
      3_000_000,
      1,
    ])
  })

  it('uses up no attempt', async () => {
    const { url, requests } = await startReceiver(() => (requests.length === 1 ? 429 : 200))
    await deliver(await topicWith('a=1'), { url }, { retry: { attempts: 1 }, breaker: false }).until(
      'handled',
      1,
    )
  })

  it.each([-1_800_000, 1_800_000])(
    "as a date is read by the receiver's clock, if that is %i ms off",
    async (skewMs) => {
      const nowMs = Date.now() + skewMs
      const [date, later] = [nowMs, nowMs + 120_000].map((ms) => new Date(ms).toUTCString())
      const { url } = await startReceiver(
        (_, response) => void response.writeHead(429, { date, 'retry-after': later }).end(),
      )
      const { until, errors } = deliver(await topicWith('a=1'), { url })
      await until('failed', 1)
      expect(errors()[0]!.retryAfterMs).toBe(120_000)
    },
  )

  it('may be a date, and is at least a second', () => {
    const delayOf = (text: string | null, status = 429) =>
      new WebhookError('', status, new Headers(text === null ? {} : { 'retry-after': text })).retryAfterMs
    expect(delayOf(new Date(Date.now() + 86_400_000).toUTCString())).toBeGreaterThan(80_000_000)
    expect([null, '0', 'soon', '1.2.3', new Date(0).toUTCString()].map((text) => delayOf(text))).toEqual(
      Array(5).fill(1000),
    )
    expect([delayOf(null, 503), delayOf('5', 500)]).toEqual([undefined, undefined])
  })
})

it.each(['endless', 'stalled'])(
  'a 2xx succeeds, and its connection is closed, if its body is %s',
  async (kind) => {
    let closed: Promise<unknown> | undefined
    const { url } = await startReceiver((_request, response) => {
      closed = once(response, 'close')
      const write = (): unknown =>
        response.write(Buffer.alloc(16_384), (error) => !error && kind === 'endless' && write())
      write()
    })
    const { run, until } = deliver(await topicWith('a=1'), { url })
    await until('handled', 1)
    await closed
    expect(run.status().failed).toBe(0)
  },
)

it('a webhook inside another handler stops the run, and other methods reject it', async () => {
  const { url, requests } = await startReceiver()
  await using consumer = new Consumer({ ...client, group: 'wrapped' })
  const [name, handler] = [await topicWith('a=1'), webhook({ url, secret: SECRET })]
  const run = consumer.run(name, (message, attempt) => handler(message, attempt), { onFailure: 'skip' })
  await expect(run.done).rejects.toThrow('Pass it directly')
  expect(() => consumer.work(name, handler)).toThrow('a handler for run, not for work')
  expect(requests).toEqual([])
})
