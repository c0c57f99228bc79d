/** `consumer.work` against Apache Kafka, which archives a record at the delivery limit. */
import { once } from 'node:events'
import { spawn } from 'node:child_process'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { Admin } from '@millrace/client'
import { Consumer, string, topic } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { afterAll, beforeAll, describe, it } from 'vitest'
import { callCli } from '../../packages/cli/test/run-cli.ts'
import { javaWorks } from '../oracle/comparison.ts'
import { FROM_SOURCES } from '../rig/from-sources.ts'
import { KafkaCluster } from '../rig/kafka-cluster.ts'

const LOCK_MS = 3000
const numbers = (count) => Array.from({ length: count }, (_, index) => index)
const sorted = (values) => [...values].map(Number).sort((one, other) => one - other)

describe.runIf(javaWorks()).concurrent('work on Apache Kafka', () => {
  let kafka, bootstrap, admin, producer

  beforeAll(async () => {
    const settings = {
      'share.coordinator.state.topic.replication.factor': 1,
      'share.coordinator.state.topic.min.isr': 1,
      'share.coordinator.state.topic.num.partitions': 1,
      'offsets.topic.num.partitions': 1,
      'group.initial.rebalance.delay.ms': 0,
      'group.share.min.record.lock.duration.ms': 1000,
    }
    kafka = await KafkaCluster.start({ name: 'work', nodes: 1, settings })
    bootstrap = `127.0.0.1:${kafka.port(1)}`
    admin = new Admin({ bootstrap })
    producer = new Producer({ bootstrap })
  })

  afterAll(async () => {
    await Promise.all([admin?.close(), producer?.close()])
    await kafka?.[Symbol.asyncDispose]()
  })

  /** Creates a topic with `count` jobs, whose values are their numbers. Its group has the same name. */
  async function queue(name, count, partitions = 1) {
    const jobs = topic(name, { value: string() })
    const send = (values) =>
      producer.sendMany(
        jobs,
        values.map((value) => ({ value: String(value), partition: value % partitions })),
      )
    await admin.createTopics([{ name, partitions, replicationFactor: 1 }])
    await send(numbers(count))
    const events = []
    const consumer = new Consumer({ bootstrap, group: name, onEvent: (event) => events.push(event) })
    const named = (eventName) => events.filter((event) => event.name === eventName)
    return { jobs, send, consumer, named, [Symbol.asyncDispose]: () => consumer.close() }
  }

  it('the command line counts and resets a queue, and shows what Kafka does not report as unknown', async ({
    expect,
  }) => {
    const cli = async (line) => {
      const { stdout, stderr } = await callCli([...line.split(' '), '--bootstrap', bootstrap])
      return stdout + stderr
    }
    {
      await using rig = await queue('counted', 5)
      const run = rig.consumer.work(rig.jobs, () => undefined)
      await expect.poll(() => run.status().handled).toBe(5)
      await expect
        .poll(() => cli('group describe counted'))
        .toMatch(/^counted +counted +1 +0 +\? +0 +0 +0\+\? +-$/m)
    }
    await expect.poll(() => cli('group list')).toMatch(/^counted +Empty +share/m)
    expect(await cli('group reset-offsets counted --to 2 --execute')).toContain(
      'continues from these offsets',
    )
    await expect.poll(() => cli('queue list counted')).toMatch(/^counted +counted +0 +3 +\? /m)
    expect(await cli('group delete-offsets counted --topic counted')).toContain('deleted 1 offset')
    expect(await cli('group delete counted')).toMatch(/removed the config of group counted/)
  })

  it('counts and lists jobs without claiming a state that Kafka does not report', async ({ expect }) => {
    await using rig = await queue('listed', 4)
    const jobs = rig.consumer.jobs(rig.jobs)
    expect(await jobs.counts()).toEqual({ waiting: 4, active: null, delayed: 0, failed: 0 })
    const [release, last] = [Promise.withResolvers(), Promise.withResolvers()]
    const waits = { 1: release.promise, 3: last.promise }
    rig.consumer.work(rig.jobs, ({ value }) => waits[value], { concurrency: 2 })
    try {
      // Kafka reports the start offset from before its last write, so job 0 must finish in an earlier one.
      await expect.poll(() => jobs.counts()).toMatchObject({ waiting: 2 })
      last.resolve()
      await expect.poll(() => jobs.counts()).toEqual({ waiting: 1, active: null, delayed: 0, failed: 0 })
      const listed = await jobs.list({ state: 'waiting' })
      expect(listed.map(({ value, state }) => `${value} ${state}`)).toEqual([
        '1 unknown',
        '2 unknown',
        '3 unknown',
      ])
      await expect(jobs.list({ state: 'active' })).rejects.toMatchObject({ code: 'UNSUPPORTED_VERSION' })
      expect(await jobs.get('listed/0/0')).toBeNull()
      expect(await jobs.get('listed/0/1')).toMatchObject({ state: 'unknown' })
    } finally {
      last.resolve()
      release.resolve()
    }
  })

  it('handles each job once, retries through a topic, and redrives dead letters to their source', async ({
    expect,
  }) => {
    await using rig = await queue('mail', 300, 3)
    const done = []
    let isFixed = false
    const handler = ({ value }, { number }) => {
      if ((value === '7' && number < 3) || (value === '8' && !isFixed)) throw new Error('no')
      done.push(value)
    }
    const run = rig.consumer.work(rig.jobs, handler, {
      concurrency: 16,
      retry: { attempts: 2, backoffMs: 1, delaysMs: [100] },
    })
    await run.ready
    await expect.poll(() => run.status()).toMatchObject({ handled: 299, delayed: 2, deadLettered: 1 })
    isFixed = true
    expect(await rig.consumer.redrive({ to: 'source' })).toEqual({ sent: 1 })
    await expect.poll(() => rig.named('acknowledged').length).toBe(301)
    expect(sorted(done)).toEqual(numbers(300))
    expect(rig.named('lock-lost')).toEqual([])
    await run.close()
    expect((await admin.describeGroups(['mail']))[0].members).toEqual([])
  })

  it('schedules a long backoff, and takes prioritized topics in order', async ({ expect }) => {
    await using rig = await queue('ranked', 20)
    await using urgent = await queue('ranked.urgent', 20)
    const started = []
    const handler = ({ topic: name, value }, { number }) => {
      started.push(name)
      if (name === 'ranked' && value === '19' && number === 1) throw new Error('no')
    }
    const run = rig.consumer.work([urgent.jobs, rig.jobs], handler, {
      prioritized: true,
      retry: { backoffMs: 5000 },
    })
    await expect.poll(() => run.status()).toMatchObject({ handled: 40, delayed: 1 })
    expect(started.lastIndexOf('ranked.urgent')).toBeLessThan(25)
    await rig.consumer.jobs(rig.jobs).pause()
    await rig.send([20])
    await sleep(2000)
    expect(run.status().handled).toBe(40)
    await rig.consumer.jobs(rig.jobs).resume()
    await expect.poll(() => run.status().handled).toBe(41)
  })

  it('renews the lock of a slow job, while other jobs pass it', async ({ expect }) => {
    await admin.alterConfigs([
      { type: 'group', name: 'slow', set: { 'share.record.lock.duration.ms': String(LOCK_MS) } },
    ])
    await using rig = await queue('slow', 50)
    const done = []
    const handler = async ({ value }, { signal }) => {
      if (value === '0') await sleep(2.5 * LOCK_MS, null, { signal })
      done.push(value)
    }
    await rig.consumer.work(rig.jobs, handler, { concurrency: 2 }).ready
    await expect.poll(() => rig.named('acknowledged').length).toBe(50)
    expect(done.at(-1)).toBe('0')
    expect(rig.named('lock-lost')).toEqual([])
  })

  it("starts at the end with from: 'latest', and skips markers and aborted records", async ({ expect }) => {
    await using rig = await queue('late', 5)
    await using writer = new Producer({ bootstrap, transactionalId: 'late' })
    const done = []
    await rig.consumer.work(rig.jobs, ({ value }) => done.push(value), { from: 'latest' }).ready
    const aborted = writer.transaction(async (tx) => {
      await tx.send(rig.jobs, { value: 'aborted' })
      throw new Error('abort')
    })
    await expect(aborted).rejects.toThrow('abort')
    await writer.transaction((tx) => tx.send(rig.jobs, { value: 'committed' }))
    await rig.send([9])
    await expect.poll(() => done).toEqual(['committed', '9'])
    await expect.poll(async () => (await admin.listGroupOffsets('late'))[0].share.lag).toBe(0)
  })

  it('dead-letters only the job that kills its process, and loses none at the delivery limit', async ({
    expect,
  }) => {
    await queue('fatal', 8).then(({ consumer }) => consumer.close())
    const worker = join(import.meta.dirname, 'handlers/crashing-worker.ts')
    const done = new Set()
    let crashes = 0
    for (; ; crashes++) {
      const child = spawn(process.execPath, [...FROM_SOURCES, worker, bootstrap, 'fatal'], {
        stdio: ['ignore', 'pipe', 'inherit'],
      })
      child.stdout.on('data', (text) => {
        for (const line of String(text).trim().split('\n')) done.add(line)
        if (done.size === 8) child.kill('SIGTERM')
      })
      const [, signal] = await once(child, 'close')
      if (signal !== 'SIGKILL') break
    }
    expect(done).toEqual(new Set(['0', '1', '2', '4', '5', '6', '7', 'dead letter 3']))
    expect(crashes).toBe(5)
  })
})
