/** What is particular to `groupProtocol: 'consumer'` (KIP-848), against Millrace and Apache Kafka. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { Admin } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import type { ConsumerOptions, SubscribeOptions } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { root } from '../rig/broker-process.ts'
import { WAIT_MS } from '../rig/time-limits.ts'

const WAIT = { timeout: WAIT_MS, interval: 20 }
const PARTITIONS = 6

let bootstrap: string
let running: AsyncDisposableStack
let admin: Admin
let producer: Producer
/** The case's topic and group. */
let name: string
let cases = 0
let sent: number[]
let got: number[]
let warnings: string[]

/** @param address of a broker with `QUICK_CONSUMER_GROUPS` */
export function consumerProtocolCases(address: () => string, isKafka: boolean): void {
  beforeEach(async () => {
    bootstrap = address()
    running = new AsyncDisposableStack()
    admin = running.use(new Admin({ bootstrap }))
    producer = running.use(new Producer({ bootstrap }))
    name = `kip-${++cases}`
    ;[sent, got, warnings] = [[], [], []]
    await create(name)
  })
  afterEach(() => running.disposeAsync())
  rebalances(isKafka)
  subscriptions()
  transactions()
}

const create = (topic: string) => admin.createTopics([{ name: topic, partitions: PARTITIONS }])

/** Sends one record to each partition. */
async function send(topic = name): Promise<void> {
  const values = Array.from({ length: PARTITIONS }, () => sent.push(sent.length) - 1)
  await producer.sendMany(
    topic,
    values.map((value, partition) => ({ value: String(value), partition })),
  )
}

const allReadOnce = () => vi.waitFor(() => expect(got.toSorted((a, b) => a - b)).toEqual(sent), WAIT)

function consumer(options: Partial<ConsumerOptions> = {}): Consumer {
  const log = {
    debug() {},
    info() {},
    error() {},
    warn: (_: object, text: string) => void warnings.push(text),
  }
  return running.use(new Consumer({ bootstrap, group: name, groupProtocol: 'consumer', log, ...options }))
}

function member(
  options: Partial<ConsumerOptions> = {},
  topics: string | RegExp | (string | RegExp)[] = name,
  how: SubscribeOptions = {},
) {
  const reader = consumer(options).subscribe(topics, how)
  void Array.fromAsync(reader, ({ value }) => got.push(Number(value)))
  return reader
}

const eachHas = (count: number, ...members: { partitions: readonly unknown[] }[]) =>
  vi.waitFor(() => members.forEach(({ partitions }) => expect(partitions).toHaveLength(count)), WAIT)

function rebalances(isKafka: boolean): void {
  it.each(['cooperative-sticky', 'range'] as const)(
    'switches a running group from %s and back, and reads each record once',
    async (assignor) => {
      const classic = { groupProtocol: 'classic', assignors: [assignor], heartbeatIntervalMs: 200 } as const
      // The leader sees a topic appear, as that of a run with retry topics does.
      const topics = new RegExp(`^${name}(-late)?$`)
      const members = [member(classic, topics)]
      await eachHas(6, ...members)
      await create(`${name}-late`)
      members.push(member(classic, topics))
      await eachHas(6, ...members)
      for (const options of [{}, {}, classic, classic]) {
        members.push(member(options, topics))
        await Promise.all([send(), eachHas(4, ...members)])
        // When the group turns classic again, Kafka refuses the members that have not reached its epoch.
        if (isKafka && options === classic)
          await expect.poll(async () => (await admin.describeGroups([name]))[0]!.state, WAIT).toBe('Stable')
        await Promise.all([send(), members.shift()!.close()])
      }
      await allReadOnce()
      expect(warnings).toEqual([])
    },
  )

  it("makes a static member's successor wait for it, and gives it the same partitions", async () => {
    const [first, other] = [member({ groupInstanceId: 'a' }), member()]
    await eachHas(3, first, other)
    const { partitions } = first
    const successor = member({ groupInstanceId: 'a' })
    await vi.waitFor(() => expect(warnings.join()).toContain('its own groupInstanceId'), WAIT)
    expect(JSON.stringify(successor.status())).toContain('does not admit this member yet')
    await Promise.all([send(), first.close()])
    await successor.connect()
    expect(new Set(successor.partitions)).toEqual(new Set(partitions))
    await allReadOnce()
  })

  it.for([
    ['classic', 'consumer'],
    ['consumer', 'classic'],
  ] as const)('lets a static %s member give way to its %s successor', async ([from, to]) => {
    // Kafka can't tell the old member that it is displaced once the group has turned classic.
    await create(`${name}-other`)
    await member({}, `${name}-other`).connect()
    // The old member learns of it by a commit, before its next heartbeat.
    const slow = from === 'classic' && { heartbeatIntervalMs: 10_000 }
    const old = consumer({ groupInstanceId: 'a', groupProtocol: from, ...slow }).subscribe(name)
    const ending = Array.fromAsync(old).catch((error: unknown) => error)
    await eachHas(6, old)
    const successor = member({ groupInstanceId: 'a', groupProtocol: to })
    await successor.connect()
    await send()
    expect(await ending).toMatchObject({ code: 'FENCED_INSTANCE_ID' })
    await eachHas(6, successor)
  })

  it('keeps a blocked member through several epochs, and tells it the assignment that it has missed', async () => {
    await create(`${name}-other`)
    const [leaver, watcher] = [member(), member({}, `${name}-other`)]
    const program = join(root, 'test/integration/blocked-member.ts')
    const child = spawn(process.execPath, ['--conditions=source', program, bootstrap, name])
    running.defer(() => void child.kill('SIGKILL'))
    const lines: string[] = []
    const output = createInterface(child.stdout).on('line', (line) => lines.push(line))
    await once(output, 'line')
    await Promise.all([leaver.close(), watcher.close()])
    // Members of another topic raise the epoch again and again.
    await vi.waitFor(
      async () => {
        await using passing = member({}, `${name}-other`)
        await passing.connect()
        expect(lines.length).toBeGreaterThan(1)
      },
      { ...WAIT, interval: 700 },
    )
    expect(lines).toEqual(['assigned 3', 'assigned 3'])
  })
}

function subscriptions(): void {
  it("keeps a RegExp's meaning, and waits for its first topic", async () => {
    const reader = member({}, new RegExp(`(?<=${name}-)(.)\\1`, 'i'), { from: 'latest' })
    await reader.connect()
    await Promise.all([create(`${name}-xX-eu`), create(`${name}-xy`)])
    await send(`${name}-xX-eu`)
    await allReadOnce()
    expect(reader.partitions).toHaveLength(PARTITIONS)
  })

  it.each(['consumer', 'classic'] as const)(
    'reads a topic that was created again once from its beginning, beside a %s member',
    async (groupProtocol) => {
      const members = [member(), member({ groupProtocol })]
      await Promise.all([send(), eachHas(3, ...members)])
      await allReadOnce()
      await Promise.all(members.map((reader) => reader.commit()))
      await admin.deleteTopics([name])
      await create(name)
      producer = running.use(new Producer({ bootstrap }))
      await send()
      await allReadOnce()
    },
  )

  it.each(['consumer', 'classic'] as const)(
    "with from: 'latest', a %s member skips nothing in partitions that appeared just before it",
    async (groupProtocol) => {
      const topics = new RegExp(`^${name}(-late)?$`)
      await producer.send(name, { value: '-1' })
      const first = member({}, topics, { from: 'latest' })
      await vi.waitFor(async () => expect(await admin.listGroupOffsets(name)).toHaveLength(PARTITIONS), WAIT)
      await first.close()
      await member({}, /^nothing$/).connect()
      await Promise.all([
        create(`${name}-late`),
        admin.createPartitions([{ name, totalPartitions: PARTITIONS + 1 }]),
      ])
      producer = running.use(new Producer({ bootstrap }))
      await producer.send(name, { value: String(sent.push(0) - 1), partition: PARTITIONS })
      await send(`${name}-late`)
      member({ groupProtocol }, [name, topics], { from: 'latest' })
      await allReadOnce()
    },
  )

  it('chooses an assignor of the brokers, and says what to do about an unknown one', async () => {
    await member({ serverAssignor: 'range' }).connect()
    expect(await admin.describeGroups([name])).toMatchObject([{ assignor: 'range' }])
    await expect(consumer({ serverAssignor: 'fair' }).subscribe(name).connect()).rejects.toThrow(
      /Set serverAssignor.*UNSUPPORTED_ASSIGNOR/,
    )
  })
}

function transactions(): void {
  it("commits a transaction's offsets although the member's epoch has risen since they were taken", async () => {
    await send()
    await create(`${name}-other`)
    await using writer = new Producer({ bootstrap, transactionalId: name })
    const reader = consumer().subscribe(name, { commit: 'manual', unfinished: 'done' })
    for await (const message of reader) {
      const offsets = reader.offsets(message)
      await member({}, `${name}-other`).connect()
      await vi.waitUntil(() => reader.offsets().generationId > offsets.generationId, WAIT)
      await writer.transaction((tx) => tx.addOffsets(offsets))
      break
    }
    await vi.waitFor(
      async () =>
        expect(await admin.listGroupOffsets(name)).toContainEqual(
          expect.objectContaining({ topic: name, offset: 1 }),
        ),
      WAIT,
    )
  })

  it('transforms each record once while members are replaced', async () => {
    const out = `${name}-out`
    await create(out)
    const start = () =>
      consumer().transform(name, ({ value }, output) => {
        got.push(Number(value))
        output.send(out, { value })
      })
    const runs = [start(), start()]
    for (let round = 0; round < 6; round++) {
      runs.push(start())
      await Promise.all([send(), runs.at(-1)!.ready])
      await allReadOnce()
      await Promise.all([send(), runs.shift()!.close()])
    }
    await allReadOnce()
    await Promise.all(runs.map((run) => run.close()))
    got = []
    member({ group: out, isolationLevel: 'read_committed' }, out)
    await allReadOnce()
  })
}
