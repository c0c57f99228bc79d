import { randomBytes } from 'node:crypto'
import { randomUuid } from '@millrace/base'
import type { Command } from 'commander'
import { CliError } from '../program/cli-error.ts'
import { defineCommand } from '../program/command.ts'
import { type DevCluster, type NodeEvents, ProcessCluster } from '../dev/dev-cluster.ts'
import { DevDirectory } from '../dev/dev-directory.ts'
import {
  BASE_PORT_MAX,
  formatBootstrap,
  choosePorts,
  DEFAULT_BASE_PORT,
  DEFAULT_NODES_PER_ROLE,
  type DevState,
  assignClusterId,
  type PortChange,
  nodeName,
  planCluster,
} from '../dev/dev-plan.ts'
import type { DevScreen } from '../dev/dev-screen.ts'
import type { DevSecurity } from '../dev/dev-security.ts'
import { findFreePort, isPortFree } from '../dev/free-port.ts'
import type { Readiness } from '../dev/readiness.ts'
import { planRegistryListener } from '../dev/registry-listener.ts'
import { integerParser, collectKeyValue } from '../options/options.ts'
import { stopWithParentOption, watchParent } from '../program/parent-channel.ts'

interface Options {
  readonly controllers?: number
  readonly brokers?: number
  readonly data?: string | true
  readonly basePort?: number
  readonly inProcess?: true
  readonly stopWithParent?: true
  readonly secure?: boolean
  readonly set?: ReadonlyMap<string, string>
}

const DEFAULT_DATA_DIR = './millrace-data'
const START_TIMEOUT_MS = 60_000
/** Controller ports start 100 above the broker ports, so this limit keeps the two ranges apart. */
const NODES_MAX = 99

export default defineCommand<Options>({
  examples: [
    'millrace dev',
    'millrace dev --secure',
    'millrace dev --controllers 1 --brokers 1 --data',
    'millrace dev --data ./cluster',
  ],
  interruptible: true,

  configure: addOptions,

  async run({ options, output, signal: interrupt }) {
    using parent = options.stopWithParent === true ? watchParent() : null
    const signal = parent === null ? interrupt : AbortSignal.any([interrupt, parent.signal])
    // Keep running if the reader of standard output goes away (`millrace dev | head`), as a broker does. This also lets
    // the command clean up after the terminal has closed.
    process.stdout.removeAllListeners('error').on('error', () => {})
    using dir = await DevDirectory.claim(options.data === true ? DEFAULT_DATA_DIR : (options.data ?? null))
    const { state, moved, settings, security, isOpened } = await prepareCluster(dir, options)
    const startedMs = performance.now()
    let screen: DevScreen | null = null
    const failed = new AbortController()
    const checkDirExists = (): boolean => {
      if (dir.isGone) failed.abort(directoryRemovedError(dir.path))
      return !dir.isGone
    }
    const cluster = await startCluster(dir, state, settings, options.inProcess === true, {
      onNodeExit(node, exit) {
        // A node that fails to start would fail again, so don't restart it.
        if (screen?.isReady !== true) failed.abort(nodeStartError(nodeName(node), exit.lastLines))
        else if (checkDirExists()) screen.onNodeExit(node, exit)
      },
      // Don't restart a node if the cluster's directory has been deleted. This repeats the check in `onNodeExit`, because the
      // deletion may not have finished when the node exited.
      mayRestart: checkDirExists,
    })
    try {
      // Import these modules only now: they load the client library, which would delay the start of the nodes.
      const [{ DevScreen: Screen }, { whenReady }, { watchCluster }] = await Promise.all([
        import('../dev/dev-screen.ts'),
        import('../dev/readiness.ts'),
        import('../dev/cluster-watch.ts'),
      ])
      screen = new Screen(output, dir, cluster)
      for (const port of moved) screen.onPortChanged(port)
      for (const file of security?.replaced ?? []) screen.onSecretReplaced(file)
      if (isOpened) screen.onSecurityDisabled()
      const end = AbortSignal.any([signal, failed.signal])
      const { bootstrap } = cluster
      const { isAdminRestored } = await waitUntilReady(end, (...rest) =>
        whenReady(bootstrap, security, ...rest),
      )
      if (isAdminRestored) screen.onAdminRestored(security!.admin.username)
      screen.onReady(state.clusterId, performance.now() - startedMs, security?.access ?? null)
      await watchCluster({ bootstrap, ...security?.client }, end, (report) => screen?.show(report))
      failed.signal.throwIfAborted()
    } catch (error) {
      // A request to stop during the start is not a failure.
      if (!signal.aborted || error !== signal.reason) throw error
    } finally {
      screen?.onStopping()
      const clean = await cluster.stop()
      // An interrupt is the normal way to end this command.
      if (signal.aborted) process.exitCode = clean ? 0 : 1
      screen?.onStopped(clean)
    }
  },
})

function addOptions(command: Command): void {
  command
    .option(
      '--controllers <count>',
      `controllers (default: ${DEFAULT_NODES_PER_ROLE})`,
      integerParser(1, NODES_MAX),
    )
    .option('--brokers <count>', `brokers (default: ${DEFAULT_NODES_PER_ROLE})`, integerParser(1, NODES_MAX))
    .option(
      '--data [dir]',
      `keep the cluster in this directory (${DEFAULT_DATA_DIR} when none is named); without this option the data is deleted on exit`,
    )
    .option(
      '--base-port <port>',
      `port of broker 1; broker 2 gets the next one, and controller 101 this port + 100 (default: ${DEFAULT_BASE_PORT})`,
      integerParser(1024, BASE_PORT_MAX),
    )
    .option(
      '--secure',
      'use TLS, authentication and ACLs, with generated secrets; the data directory remembers this',
    )
    .option('--no-secure', 'turn security off in a cluster that last ran with --secure')
    .option('--in-process', 'run all nodes in this process instead of one for each')
    .option('--set <key=value>', 'set any config key on every node; repeatable', collectKeyValue)
    .addOption(stopWithParentOption())
    .addHelpText(
      'after',
      [
        '\nA second run with the same directory is the same cluster, with its data and its ports. Its nodes are brokers 1, 2, …',
        'and controllers 101, 102, …, with data in DIR/broker-1 and so on, and logs in DIR/logs. Ctrl-C stops all of them.',
        'A copy of the directory that runs on other ports becomes a separate cluster with a new id.',
        'With --set http.listeners=HOST:PORT, broker 1 gets that port, and the other brokers and the controllers the next ones.',
        'Broker 1 serves the schema registry on port 8081, or the next free one; --set schema.registry.listeners= turns that off.',
      ].join('\n'),
    )
}

interface ClusterSetup {
  readonly state: DevState
  readonly moved: readonly PortChange[]
  /** Config overrides that apply to every node. */
  readonly settings: ReadonlyMap<string, string>
  /** Null for an unsecured cluster. */
  readonly security: DevSecurity | null
  /** Whether this run turns security off in a cluster that was secured before. */
  readonly isOpened: boolean
}

/** Chooses the nodes and their ports, and saves that state in the data directory before any node starts. */
async function prepareCluster(dir: DevDirectory, options: Options): Promise<ClusterSetup> {
  const newId = randomUuid({ bytes: (length) => randomBytes(length) })
  const { controllers = null, brokers = null, basePort = null } = options
  const known = dir.readState()
  if (known !== null) await dir.applyClusterId(known)
  const planned = planCluster(known, { controllers, brokers, basePort }, newId)
  const { nodes, moved } = await choosePorts(planned.nodes, isPortFree, findFreePort)
  const state = assignClusterId(known, nodes, newId)
  dir.writeState(state)
  await dir.applyClusterId(state)
  const wasSecured = dir.isSecured
  dir.markSecured(options.secure ?? wasSecured)
  const security = dir.isSecured ? await setUpSecurity(dir, state) : null
  const own = Object.fromEntries(options.set ?? [])
  const settings = new Map(Object.entries(security?.settings(own) ?? own))
  return { state, moved, settings, security, isOpened: wasSecured && security === null }
}

async function setUpSecurity(dir: DevDirectory, { nodes }: DevState): Promise<DevSecurity> {
  const { prepareSecurity } = await import('../dev/dev-security.ts')
  return await prepareSecurity(dir.secretsDir, formatBootstrap(nodes))
}

async function startCluster(
  dir: DevDirectory,
  state: DevState,
  settings: ReadonlyMap<string, string>,
  inProcess: boolean,
  events: NodeEvents,
): Promise<DevCluster> {
  const registry = await planRegistryListener(state.nodes, settings, dir.isSecured, isPortFree)
  if (!inProcess) return new ProcessCluster(dir, state, settings, registry, events)
  const { startInProcess } = await import('../dev/in-process-cluster.ts')
  return await startInProcess(dir, state, settings, registry)
}

async function waitUntilReady(
  signal: AbortSignal,
  whenReady: (signal: AbortSignal, onFailure: (error: Error) => void) => Promise<Readiness>,
): Promise<Readiness> {
  let lastFailure = ''
  const limit = AbortSignal.timeout(START_TIMEOUT_MS)
  try {
    return await whenReady(AbortSignal.any([signal, limit]), ({ message }) => (lastFailure = `: ${message}`))
  } catch (error) {
    signal.throwIfAborted()
    if (!limit.aborted) throw error
    throw new CliError(
      'DEV_NOT_READY',
      `not all brokers were ready after ${START_TIMEOUT_MS / 1000} s${lastFailure}`,
      'The logs of the nodes are in DIR/logs. If ports had to change since the last run, free the old ones and start again.',
    )
  }
}

function directoryRemovedError(path: string): CliError {
  return new CliError(
    'DATA_FOLDER_GONE',
    `directory ${path} was removed while the cluster ran`,
    'The cluster is gone with it. Run `millrace dev` again for a new one.',
  )
}

function nodeStartError(name: string, lastLines: readonly string[]): CliError {
  const lines = lastLines.map((line) => `  ${line}`).join('\n')
  return new CliError('DEV_NODE_FAILED', `${name} does not start:\n${lines}`, null)
}
