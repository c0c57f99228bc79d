/**
 * Runs the examples of docs/build/consuming.md and docs/build/loops.md against a broker. Each test plays the application's part, and
 * checks what the page says.
 */
import { EventEmitter, once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { Server } from 'node:http'
import type { AddressInfo } from 'node:net'
import { join } from 'node:path'
import { Writable } from 'node:stream'
import { compileFunction } from 'node:vm'
import { createGzip, gunzipSync } from 'node:zlib'
import { beforeEach, expect, it, vi } from 'vitest'
import { Admin } from '@millrace/client'
import { Consumer, json, onClientEvent, SerdeError, string, topic } from '@millrace/consumer-client'
import type { ConsumerOptions } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { startCluster } from '../../packages/testkit/src/index.ts'
import type { TestCluster } from '../../packages/testkit/src/index.ts'
import { root } from '../rig/broker-process.ts'
import { WAIT_MS } from '../rig/time-limits.ts'

const PATIENCE = { timeout: WAIT_MS, interval: 10 }

/** The code blocks of each section of a page, by its title. */
function sections(page: string): Map<string, string[]> {
  return new Map(
    readFileSync(join(root, page), 'utf8')
      .split(/^#+ /m)
      .map((text) => [
        text.slice(0, text.indexOf('\n')),
        Array.from(text.matchAll(/^```\w+\n(.*?)\n```$/gms), ([, code]) => code!),
      ]),
  )
}

const RUNS = sections('docs/build/consuming.md')
const LOOPS = sections('docs/build/loops.md')
const unused = new Set([...RUNS.values(), ...LOOPS.values()].flat())

function block(title: string, index = 0): string {
  const code = (RUNS.get(title) ?? LOOPS.get(title))?.[index]
  if (code === undefined) throw new Error(`"${title}" has no example ${index}`)
  unused.delete(code)
  return code
}

/**
 * A page's first program, as JavaScript, without the last three lines, which each example replaces. The tests bring their own
 * address and records, which have no keys. first-pages.test.ts runs the whole program.
 */
function preambleOf(title: string): string {
  return block(title)
    .split('\n')
    .slice(0, -3)
    .filter((line) => !/^(const bootstrap|await producer)/.test(line))
    .join('\n')
    .replace(
      /^import .*/,
      'const { Consumer, json, onClientEvent, Producer, SerdeError, string, topic } = millrace',
    )
    .replace(/\{ key: string\(\), value: json<.*>\(\) \}/, '{ value: json() }')
}

const RUNS_PREAMBLE = preambleOf('Consuming')
const LOOPS_PREAMBLE = preambleOf('Consumer loops')
const GO_ON = block('Manual commits')

/** The first lines of the current example's page. */
let preamble: string
let cluster: TestCluster
let billed: unknown[]
let printed: string[]
let consumer: Consumer

beforeEach(async () => {
  cluster = await startCluster({ config: { 'group.min.session.timeout.ms': 100 } })
  billed = []
  printed = []
  await fill('orders', '1', '2', '3')
  return () => cluster.close()
})

async function fill(name: string, ...values: string[]): Promise<void> {
  await cluster.createTopic(name)
  await send(name, ...values)
}

async function send(name: string, ...values: string[]): Promise<void> {
  await using producer = new Producer({ bootstrap: cluster.bootstrap })
  await producer.sendMany(
    name,
    values.map((value) => ({ value })),
  )
}

async function committed(): Promise<number | undefined> {
  await using admin = new Admin({ bootstrap: cluster.bootstrap })
  return (await admin.listGroupOffsets('billing')).find((offset) => offset.topic === 'orders')?.offset
}

/** Runs code behind the page's first lines. `given` has what the code takes from the application. */
function run(code: string, given: object = {}, options: Partial<ConsumerOptions> = {}): Promise<void> {
  class WatchedConsumer extends Consumer {
    constructor(own: ConsumerOptions) {
      super({ ...own, ...options })
    }
  }
  const print = (...words: (string | number)[]): number => printed.push(words.join(' '))
  const scope = {
    millrace: { Consumer: WatchedConsumer, json, onClientEvent, Producer, SerdeError, string, topic },
    bootstrap: cluster.bootstrap,
    console: { log: print, warn: print },
    bill: (value: unknown) => billed.push(value),
    onConsumer: (created: Consumer) => (consumer = created),
    ...given,
  }
  const body = `return (async () => {\n${preamble}\nonConsumer(consumer)\n${code}\n})()`
  const program = compileFunction(body, Object.keys(scope)) as (...values: unknown[]) => Promise<void>
  return program(...Object.values(scope))
}

/** Waits until `check` passes, then closes the example's consumer, which ends its loop. */
async function stopWhen(running: Promise<void>, check: () => unknown): Promise<void> {
  try {
    await Promise.race([running, vi.waitFor(check, PATIENCE)])
    await check()
  } finally {
    await consumer.close()
  }
  await running
}

const hasBilled =
  (...values: number[]) =>
  (): void =>
    expect(billed).toEqual(values)

function example(title: string, index: number, claim: string, test: (code: string) => Promise<void>): void {
  const code = block(title, index)
  it(`${title}: ${claim}`, () => {
    preamble = RUNS.has(title) ? RUNS_PREAMBLE : LOOPS_PREAMBLE
    return test(code)
  })
}

async function valuesOf(name: string): Promise<string[]> {
  return (await cluster.records(name)).map(({ value }) => String(value))
}

/** Serves the example's health check, and passes on a function that asks it. */
async function withServer(
  test: (server: Server, ask: () => Promise<object>) => Promise<void>,
): Promise<void> {
  await using server = createServer().listen(0, '127.0.0.1')
  await once(server, 'listening')
  await test(server, async () => {
    const response = await fetch(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)
    return { code: response.status, ...((await response.json()) as object) }
  })
}

/* ------------------------------------------------ docs/build/consuming.md */

example('Run a handler', 0, 'an order that fails five times waits in a retry topic', async (code) => {
  let failures = 0
  const bill = (value: number): void => {
    if (value === 1) throw new Error(`failure ${++failures}`)
    billed.push(value)
  }
  await stopWhen(run(code, { bill }), async () =>
    expect(await valuesOf('retry.billing.60000')).toEqual(['1']),
  )
  expect({ failures, billed, committed: await committed() }).toEqual({
    failures: 5,
    billed: [2, 3],
    committed: 3,
  })
  await using admin = new Admin({ bootstrap: cluster.bootstrap })
  expect((await admin.listTopics()).map(({ name }) => name)).toEqual(
    expect.arrayContaining(['dlq.billing', 'retry.billing.0', 'retry.billing.3600000']),
  )
})

example('Retries and backoff', 0, 'retries keep the order, and obey `when`', async (code) => {
  await send('orders', '{broken', '5')
  const statuses = [503, 503, 503, 200, 400, 200, 200]
  const bill = (value: number): void => {
    const status = statuses[billed.push(value) - 1]
    if (status !== 200) throw Object.assign(new Error('refused'), { status })
  }
  await stopWhen(run(code, { bill }), hasBilled(1, 1, 1, 1, 2, 3, 5))
  expect(await valuesOf('dlq.billing')).toEqual(['2', '{broken'])
})

example('Circuit breaker', 0, 'an outage makes no dead letter, and a bad message does', async (code) => {
  let checks = 0
  const pool = { query: () => (++checks < 4 ? Promise.reject(new Error('away')) : Promise.resolve()) }
  const bill = (value: number): void => {
    if (checks < 4 || value === 2) throw new Error('not billed')
    billed.push(value)
  }
  await stopWhen(run(code, { bill, pool }), hasBilled(1, 3))
  expect(await valuesOf('dlq.billing')).toEqual(['2'])
})

example('Rate limiting and Retry-After', 0, 'refusals use up no attempts', async (code) => {
  const bill = (value: number): void => {
    if (billed.push(value) < 4) throw Object.assign(new Error('wait'), { status: 429, retryAfter: 0 })
  }
  await stopWhen(run(code, { bill }), hasBilled(1, 1, 1, 1, 2, 3))
})

example('Timeouts', 0, 'a call that hangs is aborted and retried', async (code) => {
  const bill = async (value: number, { signal }: { signal: AbortSignal }): Promise<void> => {
    if (billed.push(value) === 1) await once(new EventEmitter(), 'never', { signal })
  }
  await stopWhen(run(code, { bill }), hasBilled(1, 1, 2, 3))
})

example('Graceful shutdown', 0, 'the running messages are finished and committed', async (code) => {
  const process = new EventEmitter()
  const bill = async (value: number): Promise<void> => {
    if (value === 3) process.emit('SIGTERM')
    await send('orders', '4')
    billed.push(value)
  }
  await run(code, { process, bill })
  expect(billed.length).toBeGreaterThanOrEqual(3)
  expect(await committed()).toBe(billed.length)
})

example('Status and events', 0, 'a failed attempt is counted and reported', (code) =>
  withServer(async (server, ask) => {
    const bill = (value: number): void => {
      if (billed.push(value) === 2) throw new Error('the database is down')
    }
    await stopWhen(run(code, { server, bill }), async () =>
      expect(await ask()).toMatchObject({ code: 200, running: 0, lag: 0, handled: 3, failed: 1 }),
    )
    expect(printed).toEqual(['1 1 retry'])
    expect(await ask()).toMatchObject({ code: 503 })
  }),
)

example('Batch processing', 0, 'only the bad message of a batch is a dead letter', async (code) => {
  const sizes: number[] = []
  const save = (values: number[]): void => {
    sizes.push(values.length)
    if (values.includes(2)) throw new Error('a constraint is violated')
    billed.push(...values)
  }
  await stopWhen(run(code, { save }), hasBilled(1, 3))
  expect(sizes.slice(0, 3)).toEqual([3, 3, 3])
  expect(await valuesOf('dlq.billing')).toEqual(['2'])
})

example('Multiple topics and patterns', 0, 'each message names its topic', async (code) => {
  await fill('refunds', '7')
  const refunded: number[] = []
  const running = run(code, { refund: (value: number) => refunded.push(value) })
  await stopWhen(running, () => expect({ billed, refunded }).toEqual({ billed: [1, 2, 3], refunded: [7] }))
})

example('Multiple topics and patterns', 1, 'a pattern takes the topics that match', async (code) => {
  await Promise.all([fill('orders.eu', '7'), fill('ordersheets', '8')])
  await stopWhen(run(code), () =>
    expect(printed.toSorted()).toEqual(['orders 1', 'orders 2', 'orders 3', 'orders.eu 7']),
  )
})

example('Invalid values in tables', 0, 'a bad value spoils only its key', async (code) => {
  await cluster.createTopic('prices')
  await using producer = new Producer({ bootstrap: cluster.bootstrap })
  await producer.sendMany('prices', [
    { key: 'milk', value: '{broken' },
    { key: 'tea', value: '4' },
  ])
  await run(code)
  expect(printed).toEqual(['4 1', expect.stringContaining('prices-0 at offset 0')])
})

/* ------------------------------------------------ docs/build/loops.md */

example('Read without a group', 0, 'a replay ends, and commits nothing', async (code) => {
  await run(code)
  expect([printed, await committed()]).toEqual([['1', '2', '3'], undefined])
})

example('Automatic commits', 0, 'the message in hand is not committed', async (code) => {
  const bill = async (value: number): Promise<void> => {
    if (value === 3) await vi.waitFor(async () => expect(await committed()).toBe(2), PATIENCE)
    billed.push(value)
  }
  await stopWhen(run(code, { bill }, { commitIntervalMs: 20 }), hasBilled(1, 2, 3))
  expect(await committed()).toBe(3)
})

example('Manual commits', 1, 'an outage that outlasts the session does not end the loop', async (code) => {
  let storedAfterOutage: number | undefined
  const bill = async (value: number): Promise<void> => {
    if (billed.length === 1) storedAfterOutage = await committed()
    if (billed.push(value) === 1) await cluster.kill(1)
  }
  const running = run(`${GO_ON}\n${code}`, { bill }, { sessionTimeoutMs: 4_000, heartbeatIntervalMs: 100 })
  await Promise.race([running, vi.waitFor(() => expect(printed).toContain('PARTITION_LOST'), PATIENCE)])
  await cluster.restart(1)
  await stopWhen(running, async () => expect(await committed()).toBe(3))
  // The first message comes again, unless its commit was still waiting for a connection when the broker returned.
  expect(billed.slice(0, 2)).toEqual(storedAfterOutage === 1 ? [1, 2] : [1, 1])
  expect(new Set(billed)).toEqual(new Set([1, 2, 3]))
})

example('Rebalances', 0, 'onRevoked saves and commits the rest', async (code) => {
  await send('orders', ...Array.from({ length: 100 }, (_, index) => String(index + 4)))
  const saved: number[][] = []
  const readers: { position(partition: object): number | null }[] = []
  const watched = code.replace('for await', 'readers.push(reader)\nfor await')
  const running = run(`${GO_ON}\n${watched}`, { save: (values: number[]) => saved.push(values), readers })
  await stopWhen(running, () => expect(readers[0]?.position({ topic: 'orders', partition: 0 })).toBe(103))
  expect(saved.map(({ length }) => length)).toEqual([100, 3])
  expect(await committed()).toBe(103)
})

example('Shutdown', 0, 'the message in hand is finished and committed', async (code) => {
  const process = new EventEmitter()
  const bill = async (value: number): Promise<void> => {
    if (value === 2) process.emit('SIGTERM')
    await committed()
    billed.push(value)
  }
  await run(code, { process, bill })
  expect(billed).toEqual([1, 2])
  expect(await committed()).toBe(2)
})

example('Error handling', 0, 'a bad value is put aside', async (code) => {
  await cluster.createTopic('dead-orders')
  await send('orders', '{broken', '5')
  await stopWhen(run(code), hasBilled(1, 2, 3, 5))
  expect(await valuesOf('dead-orders')).toEqual(['{broken'])
  expect(await committed()).toBe(5)
})

example('Error handling', 1, 'a new loop gets the message again', async (code) => {
  const bill = (value: number): void => {
    if (billed.push(value) === 2) throw new Error('the database is down')
  }
  await stopWhen(run(code, { bill }), hasBilled(1, 2, 2, 3))
  expect(await committed()).toBe(3)
})

example('Concurrent loops', 0, 'no commit passes the slowest', async (code) => {
  const bill = async (value: number): Promise<void> => {
    if (value === 2) {
      await vi.waitFor(hasBilled(1, 3), PATIENCE)
      await vi.waitFor(async () => expect(await committed()).toBe(1), PATIENCE)
    }
    billed.push(value)
  }
  await stopWhen(run(code, { bill }, { commitIntervalMs: 20 }), hasBilled(1, 3, 2))
  expect(await committed()).toBe(3)
})

example('Node streams', 0, 'only what the sink took is committed', async (code) => {
  const sink = new Writable({
    write: (chunk, _encoding, done) =>
      setImmediate(done, String(chunk) === '2\n' ? new Error('the disk is full') : null),
  })
  await expect(run(code, { sink })).rejects.toThrow('the disk is full')
  expect(await committed()).toBe(1)
})

example('Node streams', 1, 'a close ends the streams, and then commits', async (code) => {
  const chunks: Buffer[] = []
  const file = new Writable({ write: (chunk: Buffer, _encoding, done) => done(void chunks.push(chunk)) })
  const running = run(code, { createGzip, createWriteStream: () => file })
  await stopWhen(running, () => expect(chunks).not.toEqual([]))
  expect([String(gunzipSync(Buffer.concat(chunks))), await committed()]).toEqual(['1\n2\n3\n', 3])
})

example('Health and lag', 0, 'a member is ready while it is in its group', (code) =>
  withServer(async (server, ask) => {
    await stopWhen(run(code, { server }), async () =>
      expect(await ask()).toMatchObject({ code: 200, joined: true, lag: 0, waiting: [] }),
    )
    expect(await ask()).toMatchObject({ code: 503, joined: false, lag: null })
  }),
)

it('every example of the pages has a test', () => {
  expect([...unused]).toEqual([])
})
