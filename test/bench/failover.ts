/**
 * How long writes to a partition stall when its leader fails: from the signal to the next acknowledged record
 * (acks=all, RF 3, min.insync.replicas 2), on Millrace (3 controllers + 3 brokers as processes, every record on the
 * disks of all in-sync replicas) and on Apache Kafka (3 combined nodes). Every acknowledged record is read back in the
 * end.
 *
 *   node --conditions=source test/bench/failover.ts [--rounds 50] [--signal SIGKILL|SIGSTOP|SIGTERM] [--rolling]
 *     [--client native|librdkafka] [--systems millrace,kafka] [--kafka-rounds 3]
 *
 * --rolling: instead, in each round all brokers are stopped (SIGTERM) and started one after another under a steady load
 * of 200 records/s: errors that reached the application, and for how long nothing was acknowledged.
 */
import { execFile } from 'node:child_process'
import { readFileSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { promisify } from 'node:util'
import type { Admin } from '@millrace/client'
import { NEWEST_KAFKA } from '../rig/java.ts'
import { root } from '../rig/broker-process.ts'
import { scriptArguments } from '../rig/script-arguments.ts'
import {
  allInSync,
  createFailoverTopic,
  type FailoverTarget as Target,
  millraceTarget,
  signalLeaders,
  TOPIC,
} from './leader-failure.ts'
import { countLost, LibrdkafkaSender, NativeSender, type SteadySender } from './steady-sender.ts'
import { check } from './verdict.ts'

const run = promisify(execFile)
const KAFKA_PORT = 19992

const { values: flags } = scriptArguments(import.meta.filename, {
  options: {
    rounds: { type: 'string', default: '50' },
    'kafka-rounds': { type: 'string', default: '3' },
    signal: { type: 'string', default: 'SIGKILL' },
    rolling: { type: 'boolean', default: false },
    client: { type: 'string', default: 'native' },
    systems: { type: 'string', default: 'millrace,kafka' },
  },
})
const signal = flags.signal as NodeJS.Signals

async function kafka(): Promise<Target> {
  const data = join(root, '.cache/kafka-failover')
  const env = { ...process.env, KAFKA_PORT: String(KAFKA_PORT), KAFKA_DATA: data }
  const script = join(root, 'scripts/kafka')
  const { stdout } = await run(script, ['up', '--nodes', '3'], { env })
  const pidOf = (id: number): number => Number(readFileSync(join(data, `node${id}/pid`), 'utf8'))
  return {
    name: `Apache Kafka ${NEWEST_KAFKA}, 3 combined nodes`,
    client: { bootstrap: stdout.trim(), wire: 'kafka' },
    pauseMs: 15_000,
    pidOf,
    async stop(id) {
      const pid = pidOf(id)
      // After SIGKILL it is gone already.
      if (isAlive(pid)) process.kill(pid, 'SIGTERM')
      while (isAlive(pid)) await delay(20)
    },
    async revive(id) {
      await run(script, ['start-node', String(id)], { env })
    },
    async [Symbol.asyncDispose]() {
      await run(script, ['down'], { env })
      rmSync(data, { recursive: true, force: true })
    },
  }
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0)
    return true
  } catch {
    // there is no such process any more, which is the answer
    return false
  }
}

/** @returns for each restart of a broker, the longest time without an acknowledgement */
async function restartInTurn(
  target: Target,
  admins: readonly Admin[],
  sender: SteadySender,
  rounds: number,
): Promise<number[]> {
  const stallsMs: number[] = []
  for (let round = 0; round < rounds; round++) {
    const { replicas } = await allInSync(admins)
    for (const id of replicas) {
      sender.takeLongestSilenceMs()
      await target.stop(id)
      await target.revive(id)
      await sender.nextAcknowledged()
      await allInSync(admins)
      stallsMs.push(sender.takeLongestSilenceMs())
    }
  }
  return stallsMs
}

async function measure(target: Target, rounds: number): Promise<void> {
  await using clients = new AsyncDisposableStack()
  const admins = await createFailoverTopic(target, clients)
  const sender = newSender(target)
  const pauses = flags.rolling
    ? await restartInTurn(target, admins, sender, rounds)
    : await signalLeaders(target, admins, sender, rounds, signal)
  await sender.stop()
  await allInSync(admins)
  report(target, pauses)
  const lost = await countLost(target.client, TOPIC, sender.acknowledged)
  const { twice } = lost
  console.log(
    `${target.name}: ${sender.acknowledged.size} records acknowledged, ${sender.errors.length} errors reached the ` +
      `application, ${lost.values.length} lost, ${twice} stored more than once`,
  )
  if (sender.errors.length > 0) console.log(`  ${[...new Set(sender.errors)].slice(0, 5).join('\n  ')}`)
  check(lost.values.length === 0, `lost: ${lost.values.slice(0, 20).join(', ')}`)
}

function newSender({ client }: Target): SteadySender {
  if (flags.client === 'librdkafka') return new LibrdkafkaSender(String(client.bootstrap), TOPIC)
  return new NativeSender(client, TOPIC)
}

function report({ name }: Target, pausesMs: readonly number[]): void {
  const sorted = [...pausesMs].sort((a, b) => a - b)
  const [p50, p99, max] = [percentile(sorted, 50), percentile(sorted, 99), sorted.at(-1) ?? Number.NaN]
  const what = flags.rolling
    ? `${sorted.length} brokers restarted in turn, nothing acknowledged for`
    : `${sorted.length} × ${signal} to the leader, next acknowledged record after`
  console.log(
    `${name}, ${flags.client} client: ${what} p50 ${p50.toFixed(0)} ms, p99 ${p99.toFixed(0)} ms, longest ${max.toFixed(0)} ms`,
  )
}

/** Nearest rank. */
function percentile(sorted: readonly number[], percent: number): number {
  return sorted[Math.max(0, Math.ceil((percent / 100) * sorted.length) - 1)] ?? Number.NaN
}

async function main(): Promise<void> {
  if (!['native', 'librdkafka'].includes(flags.client))
    throw new Error(`no client '${flags.client}'; there are: native, librdkafka`)
  const systems = new Map<string, { start: () => Promise<Target>; rounds: number }>([
    ['millrace', { start: millraceTarget, rounds: Number(flags.rounds) }],
    ['kafka', { start: kafka, rounds: Number(flags['kafka-rounds']) }],
  ])
  for (const name of flags.systems.split(',')) {
    const system = systems.get(name)
    if (system === undefined)
      throw new Error(`no system '${name}'; there are: ${[...systems.keys()].join(', ')}`)
    await using target = await system.start()
    await measure(target, system.rounds)
  }
}

await main()
