/** Three nodes, each a broker and controller, on which days pass in a minute. */
import { readFileSync, writeFileSync } from 'node:fs'
import { basename, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { transformSync } from 'rolldown/utils'
import { Cluster, type ClusterNode } from '../../../test/rig/cluster.ts'
import { freePort } from '../../../test/rig/free-port.ts'
import { PATIENT } from '../../../test/rig/patient-settings.ts'
import type { Plant } from '../arguments.ts'
import { WatchedNode } from './watched-node.ts'

export const RETENTION_MS = 60_000
export const CONNECTIONS_MAX = 400
const NODE_IDS = [1, 2, 3]
const CHECK_MS = 5000

const SETTINGS = {
  ...PATIENT,
  'broker.heartbeat.interval.ms': 2000,
  'auto.create.topics.enable': false,
  'offsets.topic.num.partitions': 3,
  'transaction.state.log.num.partitions': 2,
  'group.initial.rebalance.delay.ms': 0,

  shards: 3,
  'max.connections': CONNECTIONS_MAX,

  'log.retention.ms': RETENTION_MS,
  'log.roll.ms': 15_000,
  'log.retention.check.interval.ms': CHECK_MS,
  'log.segment.delete.delay.ms': 1000,
  'log.cleaner.backoff.ms': CHECK_MS,
  'log.cleaner.min.cleanable.ratio': 0.01,
  'log.cleaner.delete.retention.ms': 10_000,
  'log.scrub.interval.ms': 60_000,
  'metadata.log.max.snapshot.interval.ms': 20_000,
  'metadata.log.segment.bytes': 16_384,
  // This exceeds the writers' delivery timeout, or a resent batch could be stored twice.
  'producer.id.expiration.ms': 60_000,
  'transactional.id.expiration.ms': 40_000,
  'transaction.remove.expired.transaction.cleanup.interval.ms': CHECK_MS,
  'offsets.retention.minutes': 1,
  'offsets.retention.check.interval.ms': CHECK_MS,
  'connections.max.idle.ms': 20_000,

  // Under this light load, larger pools would still be filling after an hour.
  'buffer.pool.max.bytes': 2 ** 20,
  'log.cleaner.dedupe.buffer.size': 2 ** 20,
  'log.flush.journal.bytes': 2 ** 16,
}

/** @param directory where the nodes' logs go. @param plants the leaks among them go into the first node */
export async function startSoakCluster(
  directory: string,
  plants: readonly Plant[],
): Promise<{ cluster: Cluster; nodes: readonly WatchedNode[] }> {
  const http = new Map<number, string>()
  for (const id of NODE_IDS) http.set(id, `127.0.0.1:${await freePort()}`)
  const probe = preloadOf('memory-probe', directory)
  const leaks = plants.length === 0 ? [] : [`${preloadOf('planted-leaks', directory)}?${plants.join('&')}`]
  const socketOf = (id: number): string => `${basename(directory)}-${id}`
  const cluster = await Cluster.start({
    combined: true,
    ownProcessGroups: true,
    settings: SETTINGS,
    ownSettings: new Map(NODE_IDS.map((id) => [id, { 'http.listeners': http.get(id)! }])),
    preloads: (id) => [`${probe}?${socketOf(id)}`, ...(id === NODE_IDS[0] ? leaks : [])],
  })
  const watch = (node: ClusterNode): WatchedNode =>
    new WatchedNode(node, { httpAddress: http.get(node.id)!, probeSocket: socketOf(node.id), directory })
  return { cluster, nodes: cluster.nodes.map(watch) }
}

/** To load TypeScript, each thread would hold a compiler of over 10 MiB. @returns the URL of a copy in JavaScript */
function preloadOf(name: string, directory: string): string {
  const [source, copy] = [join(import.meta.dirname, `${name}.ts`), join(directory, `${name}.mjs`)]
  writeFileSync(copy, transformSync(source, readFileSync(source, 'utf8')).code)
  return pathToFileURL(copy).href
}
