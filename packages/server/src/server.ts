/** Starts a node in the real environment, with a data directory locked against other processes. */
import type { Env, Logger } from '@millrace/base'
import { nodeEnv } from '@millrace/base/node'
import { withObjectStore } from '@millrace/tiering/node'
import { dataDirectory } from './config/broker-config.ts'
import { httpAccess } from './config/http-access.ts'
import { type HttpListenerConfig, httpListeners, registryListeners } from './config/http-listeners.ts'
import type { LoadedConfig } from './config/load-config.ts'
import { nodeConfig } from './config/node-config.ts'
import { claimDataDirectory } from './data-directory/data-directory.ts'
import { isLockSocketActive, listenOnLockSocket } from './data-directory/data-directory-socket.ts'
import type { NodeHttp } from './http/node-http.ts'
import { openRegistryHttp } from './http/open-registry-http.ts'
import type { RegistryHttp } from './http/registry-http.ts'
import { type NodeView, type RunningNode, type StartOptions, startNode } from './node/node.ts'
import { requireNoForeignData } from './data-directory/foreign-data.ts'

/** A node that has the role of a broker. */
export interface RunningServer extends RunningNode {
  readonly bootstrap: string
}

export interface ProcessOptions extends StartOptions {
  /** Called with the HTTP address and URL as soon as the HTTP listener is open, before the node itself starts. */
  readonly onHttp?: ((address: string, url: string) => void) | undefined
  /** Like `onHttp`, for the URL of the schema registry. */
  readonly onSchemaRegistry?: ((url: string) => void) | undefined
}

/** @throws StartupError for a bad configuration, data directory, address or cluster; the signal's reason if aborted */
export async function startConfiguredNode(
  loaded: LoadedConfig,
  logger: Logger,
  options: ProcessOptions = {},
): Promise<RunningNode> {
  // Report configuration errors before touching the directory.
  nodeConfig(loaded)
  const listeners = httpListeners(loaded)
  registryListeners(loaded)
  const dataDir = dataDirectory(loaded)
  const lock = claimDataDirectory(dataDir, await isLockSocketActive(dataDir))
  const closeLockSocket = await listenOnLockSocket(dataDir)
  let http: NodeHttp | null = null
  let registry: RegistryHttp | null = null
  let hasHung = false
  const release = async (): Promise<void> => {
    await registry?.close()
    await http?.close()
    // A step that hangs may still write to the directory, so no other node may open it.
    if (hasHung) return
    await closeLockSocket()
    lock.release()
  }
  try {
    requireNoForeignData(dataDir)
    // Open HTTP first, so that health checks get a response during a long startup.
    const env = withObjectStore(nodeEnv({ log: logger }))
    http = await openHttp(listeners, env, loaded)
    if (http !== null) options.onHttp?.(http.addresses[0]!, http.urls[0]!)
    registry = await openRegistryHttp(env, loaded)
    if (registry !== null) options.onSchemaRegistry?.(registry.url)
    const onParts = (view: NodeView): void => {
      http?.attachNode(view)
      registry?.watch(view)
      options.onParts?.(view)
    }
    const node = await startNode(env, loaded, { ...options, onParts, onHung: () => (hasHung = true) })
    http?.onStarted(node.bootstrap)
    const close = async (): Promise<void> => {
      http?.onStopping()
      try {
        await node.close()
      } finally {
        await release()
      }
    }
    const httpListener = http?.addresses[0] ?? null
    return {
      ...node,
      httpListener,
      httpUrl: http?.urls[0] ?? null,
      schemaRegistryUrl: registry?.url ?? null,
      close,
      [Symbol.asyncDispose]: close,
    }
  } catch (error) {
    await release()
    throw error
  }
}

async function openHttp(
  listeners: readonly HttpListenerConfig[],
  env: Env,
  loaded: LoadedConfig,
): Promise<NodeHttp | null> {
  if (listeners.length === 0) return null
  const { NodeHttp } = await import('./http/node-http.ts')
  return await NodeHttp.open(listeners, env, httpAccess(loaded))
}

export function hasBrokerRole(node: RunningNode): node is RunningServer {
  return node.bootstrap !== null
}
