/** Consumers of records that are only in the bucket, against a plain download of the same objects. */
import type { ObjectStore } from '@millrace/base'
import { openObjectStore } from '@millrace/tiering/node'
import { Catalog } from '../../../packages/tiering/src/index.ts'
import { chooseBackup } from '../../../packages/backup/src/restore/backup-choice.ts'
import type { ObjectEntry } from '../../../packages/tiering/src/layout.ts'
import { Cluster } from '../../rig/cluster.ts'
import { compiled, jsonOf, usageOf } from '../../rig/system.ts'
import { usedSince } from '../cluster-target.ts'
import { Samples, short } from '../samples.ts'
import type { Bucket } from './bucket.ts'
import { type Distance, startDistantServer } from './distant-server.ts'
import { fill, offload, read, secondsOf, TIERED, VALUE } from './topics.ts'

export interface ReadOptions {
  readonly rounds: number
  readonly bytes: number
  readonly distance: Distance
}

const TOPIC = 'old'
/** A broker downloads this many blocks at a time for one reader. */
const CONNECTIONS = 8
const CACHE_BYTES = 128 * 2 ** 20
const ROW = {
  whole: 'download, whole objects',
  download: 'download, in blocks',
  ours: 'our consumer',
  light: 'light consumer',
} as const

export async function measureReads(bucket: Bucket, { rounds, bytes, distance }: ReadOptions): Promise<void> {
  const records = Math.ceil(bytes / VALUE.length)
  // Otherwise a round would find the blocks of the one before it.
  const cacheBytes = Math.max(2 ** 20, Math.min(CACHE_BYTES, Math.floor(bytes / 3)))
  console.log(
    `\nreads: ${short(bytes / 1e6)} MB in one partition, records of 1,000 B, a cache of ${short(cacheBytes / 1e6)} MB; ${rounds} rounds after a warm-up` +
      `\n  a download has ${CONNECTIONS} requests at a time, as a broker has for one reader; it checks nothing, and reuses its memory`,
  )
  const settings = { ...bucket.settings, 'remote.storage.cache.bytes': cacheBytes }
  await using cluster = await Cluster.start({ controllers: 1, brokers: 1, settings })
  await using admin = cluster.admin()
  await admin.createTopics([{ name: TOPIC, partitions: 1, configs: TIERED }])
  await fill(cluster, TOPIC, records)
  await offload(cluster, TOPIC, records)
  const { storeConfig } = bucket
  await compare('directly', cluster, openObjectStore(storeConfig), records, rounds)
  if (storeConfig.endpoint === null) return

  await using distant = await startDistantServer(storeConfig.endpoint, distance)
  await cluster.node(1).stop()
  cluster.node(1).moreArgs = ['--set', `remote.storage.endpoint=${distant.endpoint}`]
  await cluster.startAll()
  const title = `through a proxy: ${distance.latencyMs} ms to the first byte, ${short(distance.connectionBytesPerSecond / 1e6)} MB/s for each connection, ${short(distance.linkBytesPerSecond / 1e6)} MB/s in all`
  await compare(
    title,
    cluster,
    openObjectStore({ ...storeConfig, endpoint: distant.endpoint }),
    records,
    rounds,
  )
}

/** Closes the store. */
async function compare(
  title: string,
  cluster: Cluster,
  store: ObjectStore,
  records: number,
  rounds: number,
): Promise<void> {
  using stack = new DisposableStack()
  stack.defer(() => store.close())
  const objects = await objectsIn(store)
  const catalog = new Catalog(store, CACHE_BYTES)
  const blocks = (await Promise.all(objects.map((object) => catalog.readBlockIndex(object)))).flat()
  const light = [
    compiled('light'),
    'consume',
    cluster.bootstrap,
    TOPIC,
    ...[records, VALUE.length, 1].map(String),
  ]
  const readers = new Map<string, () => Promise<unknown>>([
    [ROW.whole, downloadOf(store, objects)],
    [ROW.download, downloadOf(store, blocks)],
    [ROW.ours, () => read(cluster, TOPIC, records)],
    [ROW.light, () => jsonOf(light)],
  ])
  const pids = [cluster.node(1).pid]
  const gigabytes = (records * VALUE.length) / 1e9
  const samples = new Samples()
  for (let round = -1; round < rounds; round++)
    for (const [row, reader] of readers) {
      const before = pids.map(usageOf)
      const seconds = await secondsOf(reader)
      const cost = usedSince(before, pids).cpuSeconds / gigabytes
      if (round >= 0) samples.add(row, { 'MB/s': (1000 * gigabytes) / seconds, "broker's s/GB": cost })
    }
  samples.print(title)
  const faster = Math.max(samples.median(ROW.whole, 'MB/s'), samples.median(ROW.download, 'MB/s'))
  for (const row of [ROW.ours, ROW.light]) {
    const ratio = samples.median(row, 'MB/s') / faster
    console.log(`  ${row}: ${short(ratio)}× the faster download`)
  }
}

/** The objects of the only topic in the newest backup. */
export async function objectsIn(store: ObjectStore): Promise<ObjectEntry[]> {
  const { image } = await chooseBackup(store, null)
  const [topic] = image.topics.values()
  return Array.fromAsync(new Catalog(store, CACHE_BYTES).listObjects(topic!.partitions[0]!.head!))
}

function downloadOf(
  store: ObjectStore,
  pieces: readonly { readonly key: string; readonly bytes: number; readonly position?: number }[],
): () => Promise<unknown> {
  const bytesMax = pieces.reduce((max, { bytes }) => Math.max(max, bytes), 0)
  const buffers = Array.from({ length: CONNECTIONS }, () => Buffer.alloc(bytesMax))
  return () => {
    const waiting = pieces.values()
    const getInTurn = async (buffer: Buffer): Promise<void> => {
      for (const { key, bytes: length, position = 0 } of waiting)
        await store.get(key, { position, length, into: buffer.subarray(0, length) })
    }
    return Promise.all(buffers.map(getInTurn))
  }
}
