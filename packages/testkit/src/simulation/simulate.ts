/**
 * Runs a test, its applications and a cluster in virtual time.
 *
 * Invariants: the same code, options and seed give the same run; after a run the globals are as they were, and all its
 * processes are dead.
 */
import { randomInt } from 'node:crypto'
import {
  flag,
  formatBootstrapServers,
  int,
  isSimulating,
  type Logger,
  type OptionTable,
  withDefault,
} from '@millrace/base'
import { silentLog } from '@millrace/base/node'
import { platform } from '@millrace/base/node/platform'
import { resolveOptions } from '@millrace/client'
import { type LoadedConfig, preloadInlineShard, preloadRegistry, registryStarts } from '@millrace/server'
import { simulate as simulateWorld, Violation, type World } from '@millrace/sim'
import { CLUSTER_OPTIONS } from '../cluster/cluster-options.ts'
import { nodeIdsWithRole, loadNodeConfig, buildNodeConfigs, planNodeRoles } from '../cluster/node-configs.ts'
import { duration } from '../cluster/number-checks.ts'
import { FetchTracker } from '../cluster/fetch-tracker.ts'
import { RunTracker } from '../cluster/run-tracker.ts'
import type { StartOptions } from '../cluster/start-cluster.ts'
import { watchRealWorld } from '../globals/real-world-watch.ts'
import { installVirtualGlobals } from '../globals/virtual-globals.ts'
import { RunningSimulation, type SimulationInfo } from './running-simulation.ts'
import { hostOf, SimMachines } from './sim-machines.ts'
import { SimulationError } from './simulation-error.ts'
import type { SimulateOptions, Simulation } from './simulation.ts'

interface ClusterPlan extends Omit<SimulationInfo, 'seed'> {
  readonly nodes: readonly { readonly id: number; readonly config: LoadedConfig }[]
  readonly logger: Logger
  readonly hasRegistry: boolean
}

type TestFunction = (sim: Simulation) => unknown

const SEED_COUNT = 2 ** 32
const PORT = 9092
const END_GRACE_MS = 0.001

const SIMULATE_OPTIONS = {
  ...CLUSTER_OPTIONS,
  seed: int(0, SEED_COUNT - 1),
  runs: int(1, SEED_COUNT, 1),
  timeLimitMs: withDefault(duration(1), 600_000),
  // Options that are shared with `startCluster` may have `secure: false`.
  secure: flag(),
} satisfies OptionTable<SimulateOptions & StartOptions>

const DEFAULTS = {
  // Needed because the simulated hosts are not loopback addresses.
  'allow.insecure': true,
  // A broker that starts during a fault must keep trying to register until the fault ends.
  'initial.broker.registration.timeout.ms': 2 ** 31 - 1,
} as const

/**
 * Starts a cluster in virtual time and calls `test`. Millrace's clients, timers, dates and random numbers are simulated there.
 *
 * @example
 * ```ts
 * await simulate({ seed: 7, brokers: 3 }, async (sim) => {
 *   sim.start('billing', () => runBilling(sim.bootstrap))
 *   await Promise.all([sendOrders(sim.bootstrap, 100), sim.chaos()])
 *   await sim.waitForRecords('invoices', 100)
 * })
 * ```
 * @throws SimulationError with the seed of the run that failed; StartupError for a configuration that can't work
 */
export async function simulate(options: SimulateOptions, test: (sim: Simulation) => unknown): Promise<void> {
  if (typeof options !== 'object' || typeof test !== 'function')
    throw new TypeError('simulate takes options and a function: simulate({ seed: 7 }, async (sim) => { … })')
  if (!platform.controlsEventLoop) {
    throw new Error(
      `simulate needs Node, because virtual time takes over its event loop; this is ${platform.runtime}. ` +
        'Run this test with Node, or use startCluster',
    )
  }
  if (isSimulating()) throw new Error("a simulation can't start inside another one")
  if ('secure' in options && options.secure !== false && options.secure !== undefined) {
    throw new TypeError(
      "simulate can't run a secured cluster, because TLS does not run in virtual time. " +
        'Test authentication and ACLs with startCluster({ secure: true })',
    )
  }
  const { runs, timeLimitMs } = resolveOptions('simulate', SIMULATE_OPTIONS, options)
  const { seed = randomInt(SEED_COUNT) } = options
  const cluster = await planCluster(options)
  await preloadInlineShard()
  if (cluster.hasRegistry) await preloadRegistry()
  for (let i = 0; i < runs; i += 1) {
    const worldOptions = { seed: (seed + i) % SEED_COUNT, hasApplications: true, logLinesMax: 0 }
    await simulateWorld(worldOptions, (world) => runSimulation(world, cluster, test, timeLimitMs))
  }
}

async function planCluster(options: SimulateOptions): Promise<ClusterPlan> {
  const plan = planNodeRoles(options).map((role) => ({ ...role, listen: `${hostOf(role.id)}:${PORT}` }))
  const nodes = buildNodeConfigs(plan, { ...DEFAULTS, ...options.config, ...options.settings }, '/data')
  return {
    brokers: nodeIdsWithRole(plan, 'broker'),
    controllers: nodeIdsWithRole(plan, 'controller'),
    bootstrap: formatBootstrapServers(plan),
    nodes: await Promise.all(
      nodes.map(async (node) => ({ id: node.id, config: await loadNodeConfig(node, { isSimulated: true }) })),
    ),
    logger: options.log ?? silentLog,
    hasRegistry: options.schemaRegistry === true,
  }
}

function runSimulation(world: World, cluster: ClusterPlan, test: TestFunction, timeLimitMs: number): void {
  const { seed, scheduler } = world
  const fetchTracker = new FetchTracker(cluster.bootstrap)
  const runTracker = new RunTracker()
  const startsBefore = registryStarts()
  const progress = { hasPassed: false }
  const machines: SimMachines = new SimMachines(world, async () => {
    await Promise.all(
      cluster.nodes.map(({ id, config }) => machines.addNode(id, config, cluster.logger).started),
    )
    await machines.test.sleep(0)
    try {
      await test(new RunningSimulation({ ...cluster, seed }, machines, fetchTracker, runTracker))
    } finally {
      // Wait a moment, so that if an application has failed at this same instant, its error is reported first.
      await machines.test.sleep(END_GRACE_MS)
    }
    progress.hasPassed = true
  })
  const restoreGlobals = installVirtualGlobals(() => machines.callingProcess())
  const watch = watchRealWorld((error) => scheduler.reportViolation('banned-call', error.message, error))
  try {
    while (!progress.hasPassed) if (!scheduler.step(timeLimitMs)) throw createTimeLimitError(timeLimitMs)
  } catch (error) {
    const { node, cause } = error instanceof Violation ? error : { node: null, cause: error }
    const where = machines.findByHost(node)?.label ?? null
    const failed = {
      seed,
      atMs: world.nowMs,
      where,
      timeline: machines.timeline,
      openWaits: watch.describePendingJobs(),
      lacksRegistry: !cluster.hasRegistry && registryStarts() > startsBefore,
    }
    throw new SimulationError(failed, cause ?? error)
  } finally {
    watch.end()
    restoreGlobals()
    fetchTracker.close()
    runTracker.close()
    for (const node of world.nodes) node.kill()
  }
}

function createTimeLimitError(timeLimitMs: number): Error {
  return new Error(
    `the test has not ended after ${timeLimitMs / 1000} s of virtual time. If it needs more, raise timeLimitMs. ` +
      'Or it waits for the real world, which stands still in a simulation: import(), asynchronous crypto or zlib, ' +
      "the test runner's polling, or a client or promise that was created before simulate",
  )
}
