/**
 * The part `jobs` of state.ts: a pipeline beside the same topology in Kafka Streams, and every job beside an older commit.
 *
 * One stage of a job can run far ahead of the next, so no offset shows the job's progress. Instead, each job finishes a warm-up
 * phase, and is then timed over a whole second phase, which one transaction makes visible at once.
 */
import { mkdtempDisposableSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Admin } from '@millrace/client'
import { Consumer, string, topic } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { parseCommitMetadata } from '@millrace/protocol'
import { compiledCheckout } from '../../rig/installed-main.ts'
import { WAIT_MS } from '../../rig/time-limits.ts'
import { Samples, short } from '../samples.ts'
import { Application, committedOffsets } from './application.ts'
import { installCounter, type System } from './counters.ts'
import { type Job, VALUE_BYTES, Visits, WINDOW_MS } from './visits.ts'

const RATE = 'records/s'
const CPU = 'CPU µs/record'
/** The last second of a phase stays in a buffer until the next phase. */
const BUFFERED_MS = 2000

interface JobPlan {
  readonly bootstrap: string
  readonly partitions: number
  readonly commitIntervalMs: number
  readonly jobs: readonly Job[]
  readonly systems: readonly System[]
  readonly baseline: string | undefined
  readonly phaseRecords: number
  readonly keys: number
  readonly rounds: number
  readonly javaHeapMb: number
  /** Receives a CPU profile of each Millrace worker. */
  readonly profileDirectory: string | undefined
}

interface Contender {
  readonly name: string
  readonly job: Job
  readonly command: readonly string[]
}

function contendersOf(plan: JobPlan, directory: string): Contender[] {
  const { baseline, profileDirectory } = plan
  const millrace = (name: string, job: Job, checkout: string): Contender => {
    const flags =
      profileDirectory === undefined ? [] : ['--cpu-prof', `--cpu-prof-dir=${join(profileDirectory, name)}`]
    return {
      name,
      job,
      command: [process.execPath, ...flags, join(import.meta.dirname, 'job-worker.mjs'), checkout, job],
    }
  }
  const [current, older] = [compiledCheckout(), baseline === undefined ? null : compiledCheckout(baseline)]
  return plan.jobs.flatMap((job) => {
    const ours = millrace(job, job, current)
    const releases = older === null ? [ours] : [ours, millrace(`${job}@${baseline}`, job, older)]
    if (job !== 'pipeline' || !plan.systems.includes('kafka-streams')) return releases
    const { command, conditions } = installCounter('kafka-streams', directory, plan.javaHeapMb)
    console.log(`kafka-streams: ${conditions}`)
    return [...releases, { name: 'kafka-streams', job, command }]
  })
}

/** Waits until the group has committed all of its input, and then all that this has added to its repartition topic. */
async function finishPhase(
  application: Application,
  admin: Admin,
  group: string,
  partitions: number,
): Promise<void> {
  const finish = async (name: string): Promise<void> => {
    const ends = await admin.listOffsets(
      Array.from({ length: partitions }, (_, partition) => ({
        topic: name,
        partition,
        at: 'latest' as const,
      })),
    )
    await application.until(async () => {
      const committed = await committedOffsets(admin, group, name)
      // A commit need not pass the last transaction marker.
      return ends.every(({ partition, offset }) => (committed.get(partition) ?? 0) >= offset - 1)
    })
  }
  await finish(`${group}-visits`)
  for (const { name } of await admin.listTopics())
    if (name.startsWith(`store.${group}._by`) || name === `${group}-page-repartition`) await finish(name)
}

/** Waits until the steps after the change of key have released the records that they had buffered up to this time. */
function finishBuffers(
  application: Application,
  admin: Admin,
  group: string,
  outputMs: number,
): Promise<void> {
  return application.until(async () =>
    (await admin.listGroupOffsets(group))
      .filter(({ topic: name }) => name.startsWith(`store.${group}._by`))
      .every(({ metadata }) => (parseCommitMetadata(metadata).watermark?.outputMs ?? -Infinity) >= outputMs),
  )
}

async function measure({ name, job, command }: Contender, group: string, directory: string, plan: JobPlan) {
  const { bootstrap, partitions, commitIntervalMs, phaseRecords } = plan
  await using admin = new Admin({ bootstrap })
  await using producer = new Producer({
    bootstrap,
    transactionalId: `${group}-input`,
    transactionTimeoutMs: WAIT_MS,
  })
  await using consumer = new Consumer({ bootstrap })
  const [input, output, prices] = [`${group}-visits`, `${group}-results`, `${group}-prices`]
  await admin.createTopics([input, output, prices].map((each) => ({ name: each, partitions })))
  const visits = new Visits(job, plan)
  await producer.transaction((tx) => tx.sendMany(prices, visits.prices()))
  await producer.transaction((tx) => tx.sendMany(input, visits.nextPhase()))

  const args = [
    bootstrap,
    group,
    input,
    output,
    join(directory, group),
    commitIntervalMs,
    WINDOW_MS,
    visits.graceMs,
  ]
  await using application = new Application([...command, ...args.map(String)])
  const finish = async (): Promise<void> => {
    await finishPhase(application, admin, group, partitions)
    if (job === 'process' || job === 'billing')
      await finishBuffers(application, admin, group, visits.lastMs - visits.graceMs - BUFFERED_MS)
  }
  await finish()
  await producer.transaction((tx) => tx.sendMany(input, visits.nextPhase()))
  const [startMs, before] = [performance.now(), application.usage]
  await finish()
  const [seconds, after] = [(performance.now() - startMs) / 1000, application.usage]

  await producer.transaction((tx) => tx.sendMany(input, visits.closing()))
  const results = topic(output, { key: string(), value: string() })
  for await (const { key, value } of consumer.read(results, {
    from: 'earliest',
    signal: AbortSignal.timeout(WAIT_MS),
  })) {
    visits.accountFor(key, value)
    if (visits.isAccountedFor) break
  }
  if (!visits.isAccountedFor) throw new Error(`${name} has not written all results`)
  if (name !== 'kafka-streams') await application.stop()
  const cpuSeconds = after.userSeconds + after.systemSeconds - before.userSeconds - before.systemSeconds
  return {
    [RATE]: phaseRecords / seconds,
    [CPU]: (1e6 * cpuSeconds) / phaseRecords,
    'peak RSS MB': after.peakMb,
  }
}

export async function measureStreamJobs(plan: JobPlan): Promise<void> {
  using directory = mkdtempDisposableSync(join(tmpdir(), 'millrace-bench-'))
  const contenders = contendersOf(plan, directory.path)
  const samples = new Samples()
  for (let round = 1; round <= plan.rounds; round++)
    for (const [index, contender] of contenders.entries())
      samples.add(contender.name, await measure(contender, `job-${round}-${index}`, directory.path, plan))
  samples.print(
    `Stream jobs: ${plan.phaseRecords} records of ${VALUE_BYTES} B over ${plan.keys} keys, after as many for warm-up. Rounds: ${plan.rounds}\n` +
      "The pipeline and Kafka Streams filter out a tenth, map, change the key, and count in windows. CPU is the worker's alone",
  )
  for (const { name, job } of contenders.filter((each) => each.name !== each.job)) {
    const ratios = [RATE, CPU].map((column) => `${column} ${short(samples.medianRatio(job, name, column))}×`)
    console.log(`  ${job} ÷ ${name}: ${ratios.join(', ')}`)
    if (name !== 'kafka-streams') samples.checkCost(job, name, CPU)
  }
}
