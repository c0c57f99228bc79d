/** Stores the id and addresses of an in-process cluster, because controllers must keep their addresses on restart. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { formatEndpoint, NetError, randomUuid } from '@millrace/base'
import { nodeEnv } from '@millrace/base/node'
import { type ClaimedPort, claimPort } from '@millrace/net'

interface StoredAddresses {
  readonly clusterId: string
  /** `host:port` by node id. */
  readonly addresses: Readonly<Record<string, string>>
}

export interface ClusterAddresses extends StoredAddresses {
  /** The nodes that had no address before. */
  readonly newIds: readonly number[]
  /** The ports of `addresses`. */
  readonly ports: readonly number[]
  /** `host:port` of the schema registry by node id. These are not stored. */
  readonly registries: ReadonlyMap<number, string>
  /** Releases the ports. Until then they stay reserved, even while their nodes are down. */
  readonly release: () => void
}

const HOST = '127.0.0.1'
const CLUSTER_FILE = 'cluster.json'

/**
 * Reuses the stored addresses, and chooses and stores the missing ones.
 * @param chooseAgain nodes that get a new address even if one is stored
 * @param withRegistry nodes that need a second port, for the schema registry
 */
export async function claimAddresses(
  dir: string,
  ids: readonly number[],
  chooseAgain: readonly number[],
  withRegistry: readonly number[],
): Promise<ClusterAddresses> {
  const { net, entropy } = nodeEnv()
  const file = join(dir, CLUSTER_FILE)
  const known = existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as StoredAddresses) : null
  const addresses = { ...known?.addresses }
  const newIds = ids.filter((id) => addresses[id] === undefined || chooseAgain.includes(id))
  const claims: ClaimedPort[] = []
  const release = (): void => claims.splice(0).forEach((claim) => claim.release())
  const claimFreePort = async (): Promise<string> => {
    const claim = await claimPort(net, { host: HOST, port: 0 })
    claims.push(claim)
    return formatEndpoint({ host: HOST, port: claim.port })
  }
  try {
    for (const id of ids.filter((each) => !newIds.includes(each))) {
      try {
        claims.push(await claimPort(net, { host: HOST, port: portOf(addresses[id]!) }))
      } catch (error) {
        // Ignore a port that is in use: the node reports it when it starts, with advice.
        if (!(error instanceof NetError)) throw error
      }
    }
    for (const id of newIds) addresses[id] = await claimFreePort()
    const registries = new Map<number, string>()
    for (const id of withRegistry) registries.set(id, await claimFreePort())
    const stored: StoredAddresses = { clusterId: known?.clusterId ?? randomUuid(entropy), addresses }
    mkdirSync(dir, { recursive: true })
    writeFileSync(file, `${JSON.stringify(stored, null, 2)}\n`)
    return { ...stored, newIds, ports: Object.values(addresses).map(portOf), registries, release }
  } catch (error) {
    release()
    throw error
  }
}

function portOf(address: string): number {
  return Number(address.split(':').at(-1))
}
