/** Twenty processes of `consumer.work` share one partition, while workers and brokers are killed. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Consumer, readFailure } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { expect, it, onTestFinished } from 'vitest'
import { Cluster } from '../rig/cluster.ts'
import { FROM_SOURCES } from '../rig/from-sources.ts'
import { PATIENT_CLIENT, PATIENT } from '../rig/patient-settings.ts'

const WORKER = join(import.meta.dirname, 'handlers/queue-worker.ts')
const WORKER_COUNT = 20
/** Together, more than the 2,000 in-flight records after which Kafka would wait for the slow job. */
const JOBS_PER_ROUND = 700
const ROUNDS = 4
const isBad = (offset) => offset % 250 === 100

function startWorkers(bootstrap) {
  const directory = mkdtempSync(join(tmpdir(), 'millrace-workers-'))
  const [journal, slowEnd] = [join(directory, 'journal'), join(directory, 'slow-end')]
  writeFileSync(journal, '')
  const failures = []
  const start = () =>
    spawn(process.execPath, [...FROM_SOURCES, WORKER, bootstrap, journal, slowEnd], {
      stdio: ['ignore', 'inherit', 'inherit'],
    }).on('exit', (code) => code !== null && failures.push(code))
  const children = Array.from({ length: WORKER_COUNT }, start)
  onTestFinished(() => {
    for (const child of children) child.kill('SIGKILL')
    rmSync(directory, { recursive: true })
  })
  return {
    children,
    async replace(child) {
      child.kill('SIGKILL')
      await once(child, 'exit')
      children[children.indexOf(child)] = start()
    },
    endSlowJob: () => writeFileSync(slowEnd, ''),
    lines(kind) {
      expect(failures, 'exit codes of workers that ended by themselves').toEqual([])
      const lines = readFileSync(journal, 'utf8').split('\n').slice(0, -1)
      return lines
        .map((line) => line.split(' '))
        .filter(([what]) => what === kind)
        .map(([, offset, atUs, pid]) => ({ offset: Number(offset), atUs: Number(atUs), pid: Number(pid) }))
    },
  }
}

async function originsIn(consumer, name) {
  const copies = await Array.fromAsync(consumer.read(name, { from: 'earliest', until: 'end' }))
  return new Set(copies.map(({ headers }) => readFailure(headers).failure.origin.offset))
}

it('20 workers on one partition lose no job, repeat none after its confirmation, and overtake a slow one', async () => {
  const settings = { ...PATIENT, 'offsets.topic.num.partitions': 1 }
  await using cluster = await Cluster.start({ controllers: 1, settings })
  const options = { bootstrap: cluster.bootstrap, ...PATIENT_CLIENT }
  await using admin = cluster.admin()
  await using producer = new Producer(options)
  await using reader = new Consumer(options)
  const configs = { 'min.insync.replicas': '2' }
  await admin.createTopics([{ name: 'jobs', partitions: 1, replicationFactor: 3, configs }])
  const workers = startWorkers(cluster.bootstrap)
  await expect.poll(() => workers.lines('ready').length).toBe(WORKER_COUNT)
  const doneOffsets = () => new Set(workers.lines('done').map(({ offset }) => offset))
  const startedMs = performance.now()
  let [sent, workerKills, brokerKills] = [0, 0, 0]

  for (let round = 0; round < ROUNDS; round++) {
    const offsets = Array.from({ length: JOBS_PER_ROUND }, () => sent++)
    const valueOf = (offset) => (offset === 0 ? 'slow' : isBad(offset) ? 'bad' : 'job')
    await producer.sendMany(
      'jobs',
      offsets.map((offset) => ({ value: valueOf(offset) })),
    )
    await expect.poll(() => doneOffsets().has(offsets[50])).toBe(true)
    // Five kills of the slow job's worker would make it a dead letter.
    const slowPid = workers.lines('started').findLast(({ offset }) => offset === 0).pid
    const victims = workers.children.filter(({ pid }) => pid !== slowPid).slice(2 * round, 2 * round + 2)
    for (const victim of victims) await workers.replace(victim)
    workerKills += victims.length
    if (round % 2 === 1) continue
    const [{ partitions }] = await admin.describeTopics([round === 0 ? 'jobs' : '__consumer_offsets'])
    await cluster.node(partitions[0].leader).kill()
    brokerKills++
    await expect.poll(() => doneOffsets().has(offsets.at(-1))).toBe(true)
    await cluster.startAll()
    await expect
      .poll(async () =>
        (await admin.describeTopics(['jobs', '__consumer_offsets'])).map(
          (each) => each.partitions[0].isr.length,
        ),
      )
      .toEqual([3, 3])
  }

  const all = Array.from({ length: sent }, (_, offset) => offset)
  const unfinished = async () => {
    const [done, dead] = [doneOffsets(), await originsIn(reader, 'dlq.queue')]
    return all.filter((offset) => !done.has(offset) && !dead.has(offset))
  }
  await expect.poll(unfinished).toEqual([0])
  const seconds = (performance.now() - startedMs) / 1000
  workers.endSlowJob()
  await expect.poll(unfinished).toEqual([])
  await expect
    .poll(async () => (await admin.listGroupOffsets('queue'))[0].share)
    .toMatchObject({ lag: 0, discardedCount: 0 })

  const hasCopies = (await admin.listTopics()).some(({ name }) => name === 'retry.queue.jobs.jobs')
  const dead = await originsIn(reader, 'dlq.queue')
  const moved = hasCopies ? await originsIn(reader, 'retry.queue.jobs.jobs') : new Set()
  const confirmedAtUs = new Map(
    workers
      .lines('confirmed')
      .toReversed()
      .map(({ offset, atUs }) => [offset, atUs]),
  )
  const starts = workers.lines('started')
  const repeated = starts.filter(
    ({ offset, atUs }) => !moved.has(offset) && atUs > (confirmedAtUs.get(offset) ?? Infinity),
  )
  const done = workers.lines('done')
  console.log(
    `${sent} jobs in ${seconds.toFixed(1)} s on ${new Set(starts.map(({ pid }) => pid)).size} processes, with ${workerKills} workers and ${brokerKills} brokers killed: ` +
      `${doneOffsets().size} done, ${dead.size} dead letters, ${done.length - doneOffsets().size} done twice, ${workers.lines('lost').length} locks lost, ` +
      `${moved.size} copied for another attempt, ${confirmedAtUs.size} confirmed, ${repeated.length} delivered after their confirmation`,
  )
  expect(repeated).toEqual([])
  expect([...dead].sort((one, other) => one - other)).toEqual(all.filter(isBad))
  expect(new Set(done.map(({ pid }) => pid)).size).toBeGreaterThanOrEqual(WORKER_COUNT)
})
