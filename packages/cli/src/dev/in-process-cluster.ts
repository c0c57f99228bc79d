/** Runs a development cluster in this process. It starts faster and uses less memory, but its nodes can't be killed. */
import { CliError } from '../program/cli-error.ts'
import type { DevCluster, DevNode } from './dev-cluster.ts'
import type { DevDirectory } from './dev-directory.ts'
import type { DevState } from './dev-plan.ts'
import { httpListenerSettings, LAPTOP_SETTINGS } from './node-command.ts'
import type { SettingsByNode } from './registry-listener.ts'

/** @throws CliError if the cluster cannot start */
export async function startInProcess(
  dir: DevDirectory,
  state: DevState,
  settings: ReadonlyMap<string, string>,
  settingsByNode: SettingsByNode,
): Promise<DevCluster> {
  const { startCluster, StartupError } = await import('@millrace/server')
  try {
    const cluster = await startCluster({
      controllers: state.nodes.filter(({ role }) => role === 'controller').length,
      brokers: state.nodes.filter(({ role }) => role === 'broker').length,
      data: dir.path,
      settingsByNode,
      // Flush on commit, as a multi-process cluster does. By default, `startCluster` leaves flushing to the OS.
      settings: {
        'flush.policy': 'commit',
        ...LAPTOP_SETTINGS,
        ...httpListenerSettings(0),
        ...Object.fromEntries(settings),
      },
    })
    const nodes = cluster.nodes.map(({ id, role, listen, data, server }): DevNode => ({
      id,
      role,
      listen,
      data,
      pid: process.pid,
      http: server?.httpUrl ?? null,
      schemaRegistryUrl: server?.schemaRegistryUrl ?? null,
    }))
    return {
      bootstrap: cluster.bootstrap,
      nodes: () => nodes,
      stop: async () => {
        await cluster.close()
        return true
      },
    }
  } catch (error) {
    if (error instanceof StartupError) throw new CliError(error.code, error.message, error.hint)
    throw error
  }
}
