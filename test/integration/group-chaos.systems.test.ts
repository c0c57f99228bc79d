/**
 * Six processes, each a member of every group, and the brokers under them are killed at random while records come in:
 * each is read in every group, and none again once its commit was acknowledged. `GROUP_RUNS=10 GROUP_COUNT=10` runs a
 * longer test.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'
import { seededRng } from '@millrace/base'
import type { Rng } from '@millrace/base'
import { Producer } from '@millrace/producer-client'
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest'
import { FROM_SOURCES } from '../rig/from-sources.ts'
import { root } from '../rig/broker-process.ts'
import { Cluster } from '../rig/cluster.ts'
import { PATIENT } from '../rig/patient-settings.ts'
import { QUICK_COORDINATORS } from '../rig/quick-coordinators.ts'
import { WAIT_MS } from '../rig/time-limits.ts'

const RUNS = Number(process.env['GROUP_RUNS'] ?? 1)
/** At a time, over the same processes and brokers. */
const GROUPS = Number(process.env['GROUP_COUNT'] ?? 3)
const FIRST_SEED = Number(process.env['GROUP_SEED'] ?? 1)
const MEMBERS = 6
const PARTITIONS = 12
/** For each group. */
const RECORDS = 600
const KILLS = 8

interface Report {
  readonly name: string
  readonly kind: 'read' | 'committed'
  readonly partition: number
  readonly offset: number
  readonly atMs: number
}

let cluster: Cluster
beforeAll(async () => {
  cluster = await Cluster.start({ settings: { ...PATIENT, ...QUICK_COORDINATORS } })
})
afterAll(() => cluster[Symbol.asyncDispose]())
/** Where a broker did not come back, its own words say why. */
afterEach(({ task }) => {
  if (task.result?.state !== 'fail') return
  for (const { id, alive, endedByItself, output } of cluster.brokers)
    console.log(`broker ${id}: alive ${alive}, ended by itself ${endedByItself}\n${output.slice(-3000)}`)
})

class Members implements AsyncDisposable {
  /** By group. */
  readonly reports = new Map<string, Report[]>()
  readonly #args: readonly string[]
  readonly #members = new Set<ChildProcess>()

  constructor(names: readonly string[]) {
    const program = join(root, 'test/integration/reporting-member.ts')
    this.#args = [...FROM_SOURCES, program, cluster.bootstrap, ...names]
    for (const name of names) this.reports.set(name, [])
  }

  start(): void {
    const child = spawn(process.execPath, this.#args, { stdio: ['ignore', 'pipe', 'ignore'] })
    this.#members.add(child)
    createInterface(child.stdout).on('line', (line) => {
      // The last one may be cut off.
      if (!line.endsWith('}')) return
      const report = JSON.parse(line) as Report
      this.reports.get(report.name)!.push(report)
    })
  }

  async killOne(random: Rng): Promise<void> {
    const child = [...this.#members][random.below(this.#members.size)]!
    this.#members.delete(child)
    child.kill('SIGKILL')
    await once(child, 'close')
  }

  async [Symbol.asyncDispose](): Promise<void> {
    while (this.#members.size > 0) await this.killOne(seededRng(1))
  }
}

/** What was read although an earlier acknowledged commit lies behind it. */
function repeated(reports: readonly Report[]): Report[] {
  const committed = new Map<number, number>()
  return reports
    .toSorted((one, other) => one.atMs - other.atMs)
    .filter(({ kind, partition, offset }) => {
      const end = committed.get(partition) ?? 0
      if (kind === 'read') return offset < end
      committed.set(partition, Math.max(end, offset))
      return false
    })
}

function readCount(reports: readonly Report[]): number {
  const places = reports.filter(({ kind }) => kind === 'read').map((one) => `${one.partition}-${one.offset}`)
  return new Set(places).size
}

async function killAtRandom(members: Members, random: Rng): Promise<void> {
  for (let kill = 0; kill < KILLS; kill++) {
    await delay(100 + random.below(500))
    if (random.below(3) > 0) {
      await members.killOne(random)
      members.start()
      continue
    }
    // One at a time: two of three replicas are needed to acknowledge.
    await cluster.allBrokersKnown()
    const node = cluster.brokers[random.below(cluster.brokers.length)]!
    await node.kill()
    await delay(random.below(1000))
    await node.spawn()
  }
}

const seeds = Array.from({ length: RUNS }, (_, run) => FIRST_SEED + run)

it.each(seeds)(
  'groups read everything, and nothing below a commit, whoever is killed (GROUP_SEED=%i)',
  async (seed) => {
    const random = seededRng(seed)
    const names = Array.from({ length: GROUPS }, (_, group) => `chaos-${seed}-${group}`)
    await using admin = cluster.admin()
    await admin.createTopics(names.map((name) => ({ name, partitions: PARTITIONS, replicationFactor: 3 })))
    await using members = new Members(names)
    for (let member = 0; member < MEMBERS; member++) members.start()
    await using producer = new Producer({ bootstrap: cluster.bootstrap })
    const sending = (async () => {
      for (let value = 0; value < RECORDS; value++) {
        const record = { value: String(value), partition: value % PARTITIONS }
        await Promise.all(names.map((name) => producer.send(name, record)))
        if (value % 5 === 0) await delay(20)
      }
    })()
    await killAtRandom(members, random)
    await sending
    const counts = () => [...members.reports.values()].map(readCount)
    await vi.waitFor(() => expect(counts()).toEqual(names.map(() => RECORDS)), {
      timeout: WAIT_MS,
      interval: 200,
    })
    expect([...members.reports.values()].flatMap(repeated)).toEqual([])
  },
)
