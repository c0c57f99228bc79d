/**
 * Kafka 4's groups (KIP-848) on one node of Millrace and of Apache Kafka, in one run, with default settings on both.
 *
 *   node --conditions=source test/bench/consumer-groups.ts [--parts roll,kill,patterns,settle] [--client java|millrace]
 *     [--systems kafka,millrace-commit] [--members 20] [--stop-first] [--crowd 1000] [--rounds 2]
 *
 *   roll      `--members` consumers are replaced one by one under load: how long partitions pause. A consumer closes when
 *             its successor reads; with `--stop-first`, the successor starts the moment that it has closed
 *   kill      one of two consumers is killed: the time until its partitions are read again
 *   patterns  invalid and slow patterns: the time of the answers
 *   settle    `--crowd` members join, and a tenth of that, `--rounds` times: the broker's CPU until the group has settled
 *
 * The first two parts use `--client`; the others use members that only send heartbeats. Takes about 9 minutes. Needs a
 * JDK, and a limit of at least 15,000 open files. Exits with 1 if Millrace accepts an invalid pattern, or if the CPU
 * for settling grows faster than the group.
 */
import { availableParallelism } from 'node:os'
import { setTimeout as delay } from 'node:timers/promises'
import { seededRng } from '@millrace/base'
import { Admin } from '@millrace/client'
import { refuseArguments, scriptArguments } from '../rig/script-arguments.ts'
import { requireLinux, type RunningSystem, systemsNamed, usageOf } from '../rig/system.ts'
import { LightGroup } from './consumer-groups/light-group.ts'
import { type Client, ReadTopic, RECORD_BYTES, SEND_EVERY_MS } from './consumer-groups/read-topic.ts'
import { Samples, short } from './samples.ts'
import { check, checkGrowth } from './verdict.ts'

/** Partitions for each consumer, and for each member of a crowd. */
const [SHARE, CROWD_SHARE] = [3, 10]
const CROWD_TOPICS = 10
/** A crowd's members start evenly within this time. */
const ARRIVAL_MS = 2000
const REST_MS = 3000
const STEP_REST_MS = 200
/** Millrace asks for more frequent heartbeats for 30 s after a change. A kill in that time would flatter it. */
const UNSETTLED_MS = 33_000
const LONG_NAMES = 200

const INVALID_PATTERNS = { unclosed: '(orders', lookahead: '(?=a)a' }
const SLOW_PATTERNS = {
  backtracking: '((a|b|ab)*)*c',
  'many repeats': '(a{1000}){100}',
  'many paths': '(.*a.{40}|.*){100}c',
}

const { values: flags } = scriptArguments(import.meta.filename, {
  options: {
    parts: { type: 'string', default: 'roll,kill,patterns,settle' },
    client: { type: 'string', default: 'java' },
    systems: { type: 'string', default: 'kafka,millrace-commit' },
    members: { type: 'string', default: '20' },
    'stop-first': { type: 'boolean', default: false },
    crowd: { type: 'string', default: '1000' },
    rounds: { type: 'string', default: '2' },
  },
})
const client = flags.client as Client
const crowd = Number(flags.crowd)

interface Part {
  readonly title: string
  measure(system: RunningSystem, samples: Samples): Promise<void>
  /** Prints ratios and runs checks. @param name the name of a Millrace among the systems */
  report?(name: string, samples: Samples): void
}

const upTo = (length: number): number[] => Array.from({ length }, (_, index) => index)

/** Returns when every partition answers, so that no later figure includes the making of logs. */
async function createTopics(
  { bootstrap }: RunningSystem,
  names: readonly string[],
  partitions: number,
): Promise<void> {
  await using admin = new Admin({ bootstrap, wire: 'kafka' })
  const options = { timeoutMs: 120_000 }
  await admin.createTopics(
    names.map((name) => ({ name, partitions })),
    options,
  )
  const ends = names.flatMap((topic) =>
    upTo(partitions).map((partition) => ({ topic, partition, at: 'latest' as const })),
  )
  await admin.listOffsets(ends, options)
}

function pauseFigures(pausesMs: readonly number[]): Record<string, number> {
  const sorted = pausesMs.toSorted((a, b) => a - b)
  return {
    'median ms': sorted[sorted.length >> 1] ?? Number.NaN,
    'p99 ms': sorted[Math.floor(0.99 * sorted.length)] ?? Number.NaN,
    'max ms': sorted.at(-1) ?? Number.NaN,
    count: sorted.length,
  }
}

const roll: Part = {
  title:
    `${flags.members} consumers (${client}) with ${SHARE} partitions each are replaced, ${flags['stop-first'] ? 'stop' : 'start'} first.\n` +
    `Each partition gets ${RECORD_BYTES} B every ${SEND_EVERY_MS} ms, acks=all. The longest gap of each partition in each step:`,
  async measure(system, samples) {
    const members = upTo(Number(flags.members))
    await createTopics(system, ['rolled'], SHARE * members.length)
    await using topic = new ReadTopic(system.bootstrap, 'rolled', SHARE * members.length)
    const { stdin } = topic.startProcess(client, members)
    const pausesAfter = async (restMs: number) => {
      await topic.sharedBy(members)
      await delay(restMs)
      await topic.sharedBy(members)
      return topic.takePauses()
    }
    await pausesAfter(2 * REST_MS)
    samples.add(`${system.name}: at rest`, pauseFigures((await pausesAfter(REST_MS)).stayed))
    const steps = []
    for (const old of upTo(members.length)) {
      const successor = members.length + old
      members.push(successor)
      if (flags['stop-first']) stdin!.write(`stop ${old}\nstart ${successor}\n`)
      else {
        stdin!.write(`start ${successor}\n`)
        steps.push(await pausesAfter(STEP_REST_MS))
        stdin!.write(`stop ${old}\n`)
      }
      members.shift()
      steps.push(await pausesAfter(STEP_REST_MS))
    }
    for (const kind of ['stayed', 'moved'] as const)
      samples.add(`${system.name}: ${kind}`, pauseFigures(steps.flatMap((step) => step[kind])))
  },
  report(name, samples) {
    for (const column of ['median ms', 'max ms']) printRatio(samples, name, 'moved', column)
  },
}

const kill: Part = {
  title: `From kill -9 of one of two consumers (${client}) until the other reads all partitions:`,
  async measure(system, samples) {
    await createTopics(system, ['killed'], 2 * SHARE)
    await using topic = new ReadTopic(system.bootstrap, 'killed', 2 * SHARE)
    topic.startProcess(client, [0])
    const victim = topic.startProcess(client, [1])
    await topic.sharedBy([0, 1])
    if (system.name !== 'kafka') await delay(UNSETTLED_MS)
    victim.kill('SIGKILL')
    const killedMs = performance.now()
    await topic.sharedBy([0])
    samples.add(system.name, { ms: performance.now() - killedMs })
  },
}

const patterns: Part = {
  title: `Patterns over ${LONG_NAMES} topics with names of 200 characters, until a refusal or an assignment:`,
  async measure(system, samples) {
    const random = seededRng(1)
    const names = upTo(LONG_NAMES).map(() =>
      upTo(200)
        .map(() => 'ab'[random.below(2)])
        .join(''),
    )
    await createTopics(system, [...names, 'wanted'], 1)
    for (const [kind, pattern] of Object.entries({
      ordinary: 'orders-.*',
      ...INVALID_PATTERNS,
      ...SLOW_PATTERNS,
    })) {
      await using group = await LightGroup.open(system.port)
      const startedMs = performance.now()
      group.join({ subscribedTopicRegex: `wanted|${pattern}` })
      await group.settled(1)
      samples.add(`${system.name}: ${kind}`, {
        refused: Number(group.isRefused),
        'slowest answer ms': group.slowestAnswerMs,
        'outcome ms': performance.now() - startedMs,
      })
    }
  },
  report(name, samples) {
    for (const kind of Object.keys(INVALID_PATTERNS))
      check(samples.median(`${name}: ${kind}`, 'refused') === 1, `${name} accepts the pattern '${kind}'`)
  },
}

function cpuMsOf({ pid }: RunningSystem): number {
  const { userSeconds, systemSeconds } = usageOf(pid)
  return 1000 * (userSeconds + systemSeconds)
}

async function settleOnce(system: RunningSystem, topics: string[]): Promise<Record<string, number>> {
  const members = (crowd * topics.length) / CROWD_TOPICS
  await using group = await LightGroup.open(system.port)
  // The members of the last group have just left, and that work must not count.
  await delay(1000)
  const [startedMs, cpuMs] = [performance.now(), cpuMsOf(system)]
  for (const index of upTo(members))
    group.join({ subscribedTopicNames: topics }, (ARRIVAL_MS * index) / members)
  await group.settled(CROWD_SHARE)
  return {
    'CPU ms': cpuMsOf(system) - cpuMs,
    'settled ms': performance.now() - startedMs,
    heartbeats: group.heartbeats,
    'partitions handed out': group.grants,
    'slowest answer ms': group.slowestAnswerMs,
  }
}

const settle: Part = {
  title: `Members with ${CROWD_SHARE} partitions each join within ${ARRIVAL_MS} ms, after one round to warm up:`,
  async measure(system, samples) {
    const topics = upTo(CROWD_TOPICS).map((index) => `crowded-${index}`)
    // One by one, because Kafka limits the partitions of a request.
    for (const topic of topics) await createTopics(system, [topic], (crowd * CROWD_SHARE) / CROWD_TOPICS)
    samples.add(`${system.name}: warm-up`, await settleOnce(system, topics))
    for (let round = 0; round < Number(flags.rounds); round++) {
      samples.add(`${system.name}: ${crowd} members`, await settleOnce(system, topics))
      samples.add(
        `${system.name}: ${crowd / 10} members`,
        await settleOnce(system, topics.slice(0, CROWD_TOPICS / 10)),
      )
    }
    const cpuMs = cpuMsOf(system)
    await delay(REST_MS)
    samples.add(`${system.name}: no members`, {
      'CPU ms a second': (1000 * (cpuMsOf(system) - cpuMs)) / REST_MS,
    })
  },
  report(name, samples) {
    const cpuMs = (members: number): number => samples.median(`${name}: ${members} members`, 'CPU ms')
    printRatio(samples, name, `${crowd} members`, 'CPU ms')
    checkGrowth(`the CPU of ${name}`, cpuMs(crowd) / cpuMs(crowd / 10), 10)
  },
}

/** Prints nothing if Kafka did not run. */
function printRatio(samples: Samples, name: string, row: string, column: string): void {
  const ratio = samples.median(`${name}: ${row}`, column) / samples.median(`kafka: ${row}`, column)
  if (!Number.isNaN(ratio)) console.log(`  ${name} ÷ kafka, ${row}, ${column}: ${short(ratio)}×`)
}

function chosenParts(): Part[] {
  const refuse = (problem: string): never => refuseArguments(import.meta.filename, problem)
  if (!['java', 'millrace'].includes(client)) refuse('--client is java or millrace')
  if (!(crowd > 0 && crowd % 10 === 0)) refuse('--crowd is a multiple of 10')
  if (!(Number.isInteger(Number(flags.members)) && Number(flags.members) > 1))
    refuse('--members is a whole number from 2')
  if (!(Number(flags.rounds) >= 1)) refuse('--rounds is at least 1')
  const parts = new Map(Object.entries({ roll, kill, patterns, settle }))
  return [...new Set(flags.parts.split(','))].map(
    (name) => parts.get(name) ?? refuse(`there is no part '${name}'`),
  )
}

async function main(): Promise<void> {
  requireLinux()
  const results = new Map(chosenParts().map((part) => [part, new Samples()]))
  const systems = systemsNamed(flags.systems)
  for (const system of systems) {
    const running = await system.start()
    try {
      for (const [part, samples] of results) await part.measure(running, samples)
    } finally {
      await running.stop()
    }
  }
  console.log(
    `One node, RF 1, ${availableParallelism()} cores. Only "millrace commit" flushes before it answers.`,
  )
  for (const [part, samples] of results) {
    samples.print(part.title)
    for (const { name } of systems.filter((system) => system.name !== 'kafka')) part.report?.(name, samples)
  }
}

await main()
