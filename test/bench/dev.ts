/**
 * `millrace dev` beside three servers at full speed, and what happens when a load needs more buffers than the pool holds.
 *
 *   node --conditions=source test/bench/dev.ts [--rounds 3] [--systems servers,large-pool,dev] [--scale 1]
 *
 * Each system has three controllers and three brokers. `servers` has the default settings, and `large-pool` a buffer pool
 * that never runs out. With `@COMMIT`, a system runs as it was then. Load: test/bench/light.c writes records of 1 KB with
 * acks=all and RF 3, on one connection for each partition. The rounds are interleaved, after one that warms up. Memory is
 * the private memory of all six nodes.
 */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { setTimeout as delay } from 'node:timers/promises'
import { Cluster } from '../rig/cluster.ts'
import { DEV_OFFSETS, freePort } from '../rig/free-port.ts'
import { installedMain } from '../rig/installed-main.ts'
import { refuseArguments, scriptArguments } from '../rig/script-arguments.ts'
import { compiled, jsonOf, requireLinux, touchFreeMemory, usageOf } from '../rig/system.ts'
import { newTopic, type Target, usedSince } from './cluster-target.ts'
import { Samples, short } from './samples.ts'

const CONNECTIONS = [3, 60]
const RECORD_BYTES = 1024
const RECORDS = 240_000
/** Each system, and the one that it is compared with. */
const PAIRS = [
  ['dev', 'servers'],
  ['servers', 'large-pool'],
] as const

const { values: flags } = scriptArguments(import.meta.filename, {
  options: {
    rounds: { type: 'string', default: '3' },
    systems: { type: 'string', default: 'servers,large-pool,dev' },
    scale: { type: 'string', default: '1' },
    'rest-seconds': { type: 'string', default: '10' },
  },
})

async function startDev(main: string): Promise<Target> {
  const port = String(await freePort(DEV_OFFSETS))
  const child = spawn(process.execPath, [main, 'dev', '--base-port', port, '--output', 'json'], {
    stdio: ['ignore', 'pipe', 'ignore'],
  })
  const exit = once(child, 'exit')
  for await (const line of createInterface(child.stdout)) {
    const { bootstrap, nodes } = JSON.parse(line) as {
      bootstrap: string
      nodes: { pid: number; role: string }[]
    }
    return {
      client: { bootstrap },
      pids: nodes.map(({ pid }) => pid),
      brokerPids: nodes.filter(({ role }) => role === 'broker').map(({ pid }) => pid),
      async [Symbol.asyncDispose]() {
        child.kill('SIGTERM')
        await exit
      },
    }
  }
  throw new Error('millrace dev ended before it was ready')
}

async function start(system: string): Promise<Target> {
  const [name, commit] = system.split('@')
  const main = installedMain(commit)
  if (name === 'dev') return startDev(main)
  const settings = name === 'large-pool' ? { 'buffer.pool.max.bytes': String(2 ** 30) } : {}
  // As in `dev`, each node gets a session of its own. Linux may share the cores by session.
  const cluster = await Cluster.start({ main, settings, ownProcessGroups: true })
  return {
    client: { bootstrap: cluster.bootstrap },
    pids: cluster.nodes.map(({ pid }) => pid),
    brokerPids: cluster.brokers.map(({ pid }) => pid),
    [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
  }
}

async function write(target: Target, light: string, topic: string, connections: number) {
  await using made = new AsyncDisposableStack()
  made.use(await newTopic(target, topic, connections))
  const wanted = Math.round(RECORDS * Number(flags.scale))
  await touchFreeMemory(3 * wanted * RECORD_BYTES)
  const load = [wanted, RECORD_BYTES, connections, 'acks', 'all'].map(String)
  const command = [light, 'produce', target.client.bootstrap, topic, ...load]
  const before = target.pids.map(usageOf)
  const { records, seconds } = await jsonOf<{ records: number; seconds: number }>(command)
  const { userSeconds, cpuSeconds } = usedSince(before, target.pids)
  const gigabytes = (records * RECORD_BYTES) / 1e9
  return {
    'MB/s': (1000 * gigabytes) / seconds,
    'user s/GB': userSeconds / gigabytes,
    'with system': cpuSeconds / gigabytes,
    'memory MB': privateMb(target),
  }
}

function privateMb({ pids }: Target): number {
  return pids.reduce((sum, pid) => sum + usageOf(pid).privateMb, 0)
}

function printRatios(samples: Samples, system: string, other: string): void {
  for (const connections of CONNECTIONS) {
    const rate = (name: string): number => samples.median(`${connections} connections, ${name}`, 'MB/s')
    const share = rate(system) / rate(other)
    console.log(`  ${system} ÷ ${other}, ${connections} connections: rate ${short(share)}×`)
  }
}

async function main(): Promise<void> {
  requireLinux()
  const systems = flags.systems.split(',')
  const unknown = systems.find((system) => !/^(servers|large-pool|dev)(@.+)?$/.test(system))
  if (unknown !== undefined) refuseArguments(import.meta.filename, `there is no system '${unknown}'`)
  const light = compiled('light')
  await using running = new AsyncDisposableStack()
  const targets = new Map<string, Target>()
  for (const system of systems) targets.set(system, running.use(await start(system)))
  const samples = new Samples()
  const rest = async (column: string): Promise<void> => {
    await delay(1000 * Number(flags['rest-seconds']))
    for (const [name, target] of targets) samples.add(`at rest, ${name}`, { [column]: privateMb(target) })
  }
  await rest('MB before the load')
  const order = [...targets]
  for (let round = 0; round <= Number(flags.rounds); round++) {
    // The systems take turns at going first.
    order.push(order.shift()!)
    for (const connections of CONNECTIONS) {
      for (const [name, target] of order) {
        const figures = await write(target, light, `load-${round}-${connections}`, connections)
        if (round > 0) samples.add(`${connections} connections, ${name}`, figures)
      }
    }
  }
  await rest('after it')
  samples.print('records of 1 KB in batches of 1 MB, acks=all, RF 3, flush.policy=commit')
  for (const [system, other] of PAIRS)
    if (targets.has(system) && targets.has(other)) printRatios(samples, system, other)
}

await main()
