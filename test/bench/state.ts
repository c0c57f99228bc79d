/**
 * State and windows, exactly once, on one Millrace broker. Each application is a process, and its results are checked.
 *
 *   node --conditions=source test/bench/state.ts [--parts count,jobs,idle,store] [--systems millrace,kafka-streams,quix-streams]
 *     [--records 8000000] [--seconds 60] [--count-keys 1000] [--rounds 1] [--store-keys 1000000,10000000]
 *     [--jobs pipeline,process,billing,aggregate,aggregate-by,transform] [--job-records 1000000] [--baseline COMMIT]
 *     [--profile DIRECTORY]
 *
 * `count`: a windowed count by `aggregate`, Kafka Streams and Quix Streams. Each runs until it has committed all
 * `--records`, or for `--seconds`. Needs a JDK, Maven and Python 3 with venv; the first run downloads both libraries.
 * `jobs`: a pipeline of four steps beside Kafka Streams, and every job beside `--baseline`. `--profile` saves CPU profiles.
 * `idle`: the offsets that a job with a repartition topic writes without input.
 * `store`: a transform fills a store, restarts with its disk, restores without it, and is killed under load.
 * Exits with 1 if a result is wrong, if a job clearly needs more CPU than the baseline in three or more rounds,
 * or if a store's restore time grows faster than its keys.
 */
import { cpus } from 'node:os'
import { BrokerProcess } from '../rig/broker-process.ts'
import { compiledCheckout } from '../rig/installed-main.ts'
import { QUICK_COORDINATORS } from '../rig/quick-coordinators.ts'
import { refuseArguments, scriptArguments } from '../rig/script-arguments.ts'
import { requireLinux } from '../rig/system.ts'
import { SYSTEMS } from './state/counters.ts'
import { measureIdleWrites } from './state/idle-writes.ts'
import { measureLargeStores } from './state/large-store.ts'
import { measureStreamJobs } from './state/stream-jobs.ts'
import { JOBS } from './state/visits.ts'
import { measureWindowedCounts } from './state/windowed-count.ts'

const { values: flags } = scriptArguments(import.meta.filename, {
  options: {
    parts: { type: 'string', default: 'count,jobs,idle,store' },
    systems: { type: 'string', default: SYSTEMS.join() },
    records: { type: 'string', default: '8000000' },
    seconds: { type: 'string', default: '60' },
    'count-keys': { type: 'string', default: '1000' },
    rounds: { type: 'string', default: '1' },
    'java-heap-mb': { type: 'string', default: '256' },
    jobs: { type: 'string', default: JOBS.join() },
    'job-records': { type: 'string', default: '1000000' },
    baseline: { type: 'string' },
    profile: { type: 'string' },
    'store-keys': { type: 'string', default: '1000000,10000000' },
    'load-seconds': { type: 'string', default: '5' },
    partitions: { type: 'string', default: '4' },
    'commit-interval-ms': { type: 'string', default: '100' },
  },
})
type Flag = Exclude<keyof typeof flags, 'baseline' | 'profile'>

function wholeNumber(flag: Flag, text = flags[flag]): number {
  if (/^[1-9]\d*$/.test(text)) return Number(text)
  return refuseArguments(import.meta.filename, `--${flag} takes a whole number from 1 on, not '${text}'`)
}

function choices<Name extends string>(flag: Flag, known: readonly Name[]): Name[] {
  const names = flags[flag].split(',') as Name[]
  const unknown = names.find((name) => !known.includes(name))
  if (unknown === undefined) return names
  return refuseArguments(import.meta.filename, `--${flag} takes ${known.join(', ')}, not '${unknown}'`)
}

const parts = choices('parts', ['count', 'jobs', 'idle', 'store'])
const shared = { partitions: wholeNumber('partitions'), commitIntervalMs: wholeNumber('commit-interval-ms') }
const counts = {
  systems: choices('systems', SYSTEMS),
  records: wholeNumber('records'),
  seconds: wholeNumber('seconds'),
  keys: wholeNumber('count-keys'),
  rounds: wholeNumber('rounds'),
  javaHeapMb: wholeNumber('java-heap-mb'),
}
const jobs = {
  jobs: choices('jobs', JOBS),
  phaseRecords: wholeNumber('job-records'),
  baseline: flags.baseline,
  profileDirectory: flags.profile,
}
const stores = {
  keyCounts: flags['store-keys'].split(',').map((text) => wholeNumber('store-keys', text)),
  loadSeconds: wholeNumber('load-seconds'),
}

requireLinux()
compiledCheckout()
console.log(
  `One Millrace broker, flush policy os, RF 1, acks=all, no compression; ${cpus().length} cores shared by all processes\n` +
    `Exactly once, a commit every ${shared.commitIntervalMs} ms, ${shared.partitions} partitions; Node ${process.versions.node}`,
)
for (const part of parts) {
  if (part === 'idle') {
    measureIdleWrites(flags.baseline)
    continue
  }
  await using broker = await BrokerProcess.start({ flush: 'os', config: QUICK_COORDINATORS })
  const { bootstrap } = broker
  if (part === 'count') await measureWindowedCounts({ bootstrap, ...shared, ...counts })
  else if (part === 'jobs') await measureStreamJobs({ bootstrap, ...shared, ...counts, ...jobs })
  else await measureLargeStores({ bootstrap, ...shared, ...stores })
}
