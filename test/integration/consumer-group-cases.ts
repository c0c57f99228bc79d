/** Our consumer in groups, against Millrace and Apache Kafka: members come, go and die, and every record is processed. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { Admin } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import type { ConsumerOptions, GroupReader, SubscribeOptions } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest'
import { root } from '../rig/broker-process.ts'
import { WAIT_MS } from '../rig/time-limits.ts'
import { findKcat } from '../rig/tool.ts'
import { consumerProtocolCases } from './consumer-protocol-cases.ts'

const kcat = findKcat()
const PARTITIONS = 6
const WAIT = { timeout: WAIT_MS, interval: 20 }

type Raw = Buffer | null

let bootstrap: string
let producer: Producer
let names = 0
let protocol: Partial<ConsumerOptions> = { heartbeatIntervalMs: 200 }

/** Call it once in a file. @param start gives its broker to `running`, and returns the broker's address */
export function consumerGroupCases(
  start: (running: AsyncDisposableStack) => Promise<string>,
  { isKafka = false } = {},
): void {
  const running = new AsyncDisposableStack()
  beforeAll(async () => {
    bootstrap = await start(running)
    producer = running.use(new Producer({ bootstrap }))
  })
  afterAll(() => running.disposeAsync())

  handovers()
  commits()
  troubledMembers()
  strategies()
  administration()
  describe('with the consumer protocol', () => {
    beforeAll(() => void (protocol = { groupProtocol: 'consumer' }))
    handovers()
    commits()
    consumerProtocolCases(() => bootstrap, isKafka)
  })
}

/** A topic of its own, and a group for it. */
async function fresh(): Promise<{ topic: string; group: string }> {
  const id = ++names
  await using admin = new Admin({ bootstrap })
  await admin.createTopics([{ name: `topic-${id}`, partitions: PARTITIONS, replicationFactor: 1 }])
  return { topic: `topic-${id}`, group: `group-${id}` }
}

/** Values that no other record has. */
async function send(topic: string, from: number, to: number): Promise<void> {
  const values = Array.from({ length: to - from }, (_, index) => from + index)
  await producer.sendMany(
    topic,
    values.map((value) => ({ value: String(value), partition: value % PARTITIONS })),
  )
}

class Member {
  readonly consumer: Consumer
  readonly reader: GroupReader<Raw, Raw>
  readonly values: number[] = []
  readonly done: Promise<void>

  constructor(
    { topic, ...options }: Omit<ConsumerOptions, 'bootstrap'> & { topic: string },
    subscribe: SubscribeOptions = {},
    process: (value: number, member: Member) => Promise<void> | void = () => {},
  ) {
    this.consumer = new Consumer({ bootstrap, ...protocol, ...options })
    this.reader = this.consumer.subscribe(topic, subscribe)
    this.done = this.#run(process)
  }

  async #run(process: (value: number, member: Member) => Promise<void> | void): Promise<void> {
    for await (const { value } of this.reader) {
      await process(Number(value), this)
      this.values.push(Number(value))
    }
  }
}

const sorted = (...members: { values: number[] }[]) =>
  members.flatMap(({ values }) => values).sort((one, other) => one - other)
const range = (count: number) => Array.from({ length: count }, (_, value) => value)

function handovers(): void {
  it('shares the partitions among members that come and go, and processes each record once', async () => {
    const { topic, group } = await fresh()
    await send(topic, 0, 300)
    const first = new Member({ topic, group })
    await vi.waitFor(() => expect(first.values).toHaveLength(300), WAIT)
    const second = new Member({ topic, group })
    const third = new Member({ topic, group })
    const members = [first, second, third]
    await vi.waitFor(
      () => expect(members.map(({ reader }) => reader.partitions.length)).toEqual([2, 2, 2]),
      WAIT,
    )
    await send(topic, 300, 600)
    await vi.waitFor(() => expect(sorted(...members)).toEqual(range(600)), WAIT)
    expect(second.values).toHaveLength(100)
    await first.consumer.close()
    await first.done
    await vi.waitFor(
      () => expect(second.reader.partitions.length + third.reader.partitions.length).toBe(6),
      WAIT,
    )
    await send(topic, 600, 900)
    await vi.waitFor(() => expect(sorted(...members)).toEqual(range(900)), WAIT)
    await Promise.all([second.consumer.close(), third.consumer.close()])
  })

  it('goes on where the group has got to, also when the last member was closed in the middle of a message', async () => {
    const { topic, group } = await fresh()
    await send(topic, 0, 100)
    const first = new Member({ topic, group }, {}, async (value, member) => {
      if (member.values.length === 49) void member.consumer.close()
      if (value % 7 === 0) await new Promise((resolve) => setTimeout(resolve, 1))
    })
    await first.done
    expect(first.values).toHaveLength(50)
    const second = new Member({ topic, group })
    await vi.waitFor(() => expect(sorted(first, second)).toEqual(range(100)), WAIT)
    await second.consumer.close()
  })

  it('gives what a failed loop had in hand once more, and nothing else', async () => {
    const { topic, group } = await fresh()
    await send(topic, 0, 60)
    const first = new Member({ topic, group }, {}, (_value, { values }) => {
      if (values.length === 20) throw new Error('the service is down')
    })
    await expect(first.done).rejects.toThrow('the service is down')
    await first.consumer.close()
    const second = new Member({ topic, group })
    await vi.waitFor(() => expect(sorted(first, second)).toEqual(range(60)), WAIT)
    await second.consumer.close()
  })
}

function commits(): void {
  it('commits by hand only, where that was asked for', async () => {
    const { topic, group } = await fresh()
    await send(topic, 0, 60)
    const byHand = { commit: 'manual' } as const
    const first = new Member({ topic, group }, byHand)
    await vi.waitFor(() => expect(first.values).toHaveLength(60), WAIT)
    await first.consumer.close()
    const second = new Member({ topic, group }, byHand)
    await vi.waitFor(() => expect(second.values).toHaveLength(60), WAIT)
    await second.reader.commit()
    await second.consumer.close()
    await send(topic, 60, 61)
    const third = new Member({ topic, group }, byHand)
    await vi.waitFor(() => expect(third.values).toEqual([60]), WAIT)
    await third.consumer.close()
  })

  it('does not take back what was committed before a loop was left', async () => {
    const { topic, group } = await fresh()
    await send(topic, 0, 60)
    const consumer = new Consumer({ bootstrap, group, ...protocol })
    const reader = consumer.subscribe(topic)
    const first = { values: [] as number[] }
    for await (const message of reader) {
      first.values.push(Number(message.value))
      if (first.values.length < 20) continue
      await reader.commit(message)
      break
    }
    await consumer.close()
    const second = new Member({ topic, group })
    await vi.waitFor(() => expect(sorted(first, second)).toEqual(range(60)), WAIT)
    await second.consumer.close()
  })
}

function troubledMembers(): void {
  it('keeps a member that computes for longer than its session, and its partitions', async () => {
    const { topic, group } = await fresh()
    await send(topic, 0, 6)
    const lost: unknown[] = []
    const member = new Member(
      { topic, group, sessionTimeoutMs: 6000 },
      { onLost: (partitions) => void lost.push(partitions) },
      (value) => {
        // Blocks this thread as a computation does.
        if (value === 0) Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 9000)
      },
    )
    await vi.waitFor(() => expect(sorted(member)).toEqual(range(6)), WAIT)
    await member.reader.commit()
    expect(lost).toEqual([])
    await member.consumer.close()
  })

  it('gives the partitions of an application that is stuck to others, and tells it so', async () => {
    const { topic, group } = await fresh()
    await send(topic, 0, 6)
    const told: string[] = []
    const release = Promise.withResolvers<void>()
    const stuck = new Member(
      { topic, group, maxPollIntervalMs: 1000 },
      { onLost: (partitions) => void told.push(`${partitions.length} lost`) },
      () => release.promise,
    )
    await vi.waitFor(() => expect(told).toEqual(['6 lost']), WAIT)
    const other = new Member({ topic, group })
    await vi.waitFor(() => expect(new Set(other.values).size).toBeGreaterThanOrEqual(3), WAIT)
    release.resolve()
    await vi.waitFor(() => expect(new Set(sorted(stuck, other))).toEqual(new Set(range(6))), WAIT)
    await Promise.all([stuck.consumer.close(), other.consumer.close()])
  })

  it('reads on for a member that was killed', async () => {
    const { topic, group } = await fresh()
    const program = join(root, 'test/integration/group-member.ts')
    const child = spawn(process.execPath, ['--conditions=source', program, bootstrap, group, topic])
    const killed = { values: [] as number[] }
    createInterface(child.stdout).on('line', (line) => killed.values.push(Number(line)))
    await send(topic, 0, 60)
    await vi.waitFor(() => expect(killed.values).toHaveLength(60), WAIT)
    const second = new Member({ topic, group })
    await vi.waitFor(() => expect(second.reader.partitions).toHaveLength(3), WAIT)
    child.kill('SIGKILL')
    await once(child, 'close')
    await send(topic, 60, 120)
    await vi.waitFor(() => expect(new Set(sorted(killed, second))).toEqual(new Set(range(120))), WAIT)
    await second.consumer.close()
  })

  it('ends its loop with the signal, and leaves the group before', async () => {
    const { topic, group } = await fresh()
    await send(topic, 0, 60)
    const stop = new AbortController()
    const first = new Member({ topic, group }, { signal: stop.signal }, (_value, { values }) => {
      if (values.length === 9) stop.abort()
    })
    await first.done
    expect(first.values).toHaveLength(10)
    const second = new Member({ topic, group })
    await vi.waitFor(() => expect(sorted(first, second)).toEqual(range(60)), WAIT)
    await Promise.all([first.consumer.close(), second.consumer.close()])
  })
}

function strategies(): void {
  it.runIf(kcat !== null)('shares a group with librdkafka, in both of its strategies', async () => {
    for (const assignor of ['range', 'roundrobin'] as const) {
      const { topic, group } = await fresh()
      const flags = [
        '-b',
        bootstrap,
        '-X',
        `partition.assignment.strategy=${assignor}`,
        '-u',
        '-G',
        group,
        topic,
      ]
      const child = spawn(kcat!, ['-X', 'auto.offset.reset=earliest', ...flags])
      const other = { values: [] as number[] }
      createInterface(child.stdout).on('line', (line) => other.values.push(Number(line)))
      const ours = new Member({ topic, group, assignors: [assignor] })
      await vi.waitFor(() => expect(ours.reader.partitions).toHaveLength(3), WAIT)
      await send(topic, 0, 120)
      await vi.waitFor(() => expect(sorted(ours, other)).toEqual(range(120)), WAIT)
      expect(ours.values).toHaveLength(60)
      child.kill('SIGTERM')
      await once(child, 'close')
      await ours.consumer.close()
    }
  })

  it('says what to do where the members have no strategy in common', async () => {
    const { topic, group } = await fresh()
    const first = new Member({ topic, group, assignors: ['range'] })
    await vi.waitFor(() => expect(first.reader.partitions).toHaveLength(6), WAIT)
    const second = new Member({ topic, group })
    await expect(second.done).rejects.toThrow(/offers cooperative-sticky.*assignors/s)
    await Promise.all([first.consumer.close(), second.consumer.close()])
  })
}

function administration(): void {
  it('is described, sent back, and deleted by the admin client', async () => {
    const { topic, group } = await fresh()
    await send(topic, 0, 60)
    await using admin = new Admin({ bootstrap })
    const place = { topic, partition: 0 }
    const back = [{ ...place, offset: 4 }]
    const first = new Member({ topic, group, clientId: 'reader' })
    await vi.waitFor(() => expect(first.values).toHaveLength(60), WAIT)
    await first.reader.commit()
    const [described] = await admin.describeGroups([group])
    expect(described).toMatchObject({
      group,
      state: 'Stable',
      protocolType: 'consumer',
      assignor: 'cooperative-sticky',
    })
    expect(described!.members).toMatchObject([{ clientId: 'reader', groupInstanceId: null }])
    expect(described!.members[0]!.partitions).toHaveLength(PARTITIONS)
    expect((await admin.listGroups()).find((listed) => listed.group === group)).toMatchObject({
      state: 'Stable',
    })
    await expect(admin.alterGroupOffsets(group, back)).rejects.toThrow(
      /the group has members: stop them first/,
    )
    await expect(admin.deleteGroups([group])).rejects.toThrow(/the group has members: stop them first/)
    await first.consumer.close()
    expect(await admin.listGroupOffsets(group)).toHaveLength(PARTITIONS)
    expect((await admin.listGroupOffsets(group))[0]).toEqual({
      ...place,
      offset: 10,
      metadata: expect.stringMatching(/^topic:.{8}:.{22}$/),
    })
    await admin.alterGroupOffsets(group, back)
    const second = new Member({ topic, group })
    await vi.waitFor(() => expect(second.values).toEqual([24, 30, 36, 42, 48, 54]), WAIT)
    await second.consumer.close()
    await admin.deleteGroupOffsets(group, [place])
    expect(await admin.listGroupOffsets(group)).toHaveLength(PARTITIONS - 1)
    await admin.deleteGroups([group])
    expect(await admin.listGroupOffsets(group)).toEqual([])
    await expect(admin.describeGroups([group])).rejects.toThrow('GROUP_ID_NOT_FOUND')
  })
}
