/** A broker's memory after it has served all records of a partition with few objects, and of one with many. */
import { openObjectStore } from '@millrace/base/node'
import { Cluster } from '../../rig/cluster.ts'
import { usageOf } from '../../rig/system.ts'
import { Samples, short } from '../samples.ts'
import { judge } from '../security/goal.ts'
import type { Bucket } from './bucket.ts'
import { objectsIn } from './reads.ts'
import { fill, offload, read, TIERED } from './topics.ts'

const TOPIC = 'objects'
/** With this limit, each record of 1,000 B is a batch and an object. */
const OBJECT_BYTES = 1200
const RATIO_MAX = 1.1

export async function measureMemory(
  bucket: Bucket,
  few: number,
  many: number,
  rounds: number,
): Promise<void> {
  console.log(
    `\nmemory: one partition with objects of one record; in each of ${rounds} rounds, a restarted broker serves ${many} records` +
      '\n  the smaller partition is read several times, so that both heaps have had the same traffic',
  )
  const settings = { ...bucket.settings, 'remote.storage.object.bytes': OBJECT_BYTES }
  await using cluster = await Cluster.start({ controllers: 1, brokers: 1, settings })
  await using admin = cluster.admin()
  await admin.createTopics([{ name: TOPIC, partitions: 1, configs: TIERED }])
  const store = openObjectStore(bucket.storeConfig)
  using stack = new DisposableStack()
  stack.defer(() => store.close())
  const broker = cluster.node(1)
  const samples = new Samples()
  for (const records of [few, many]) {
    await fill(cluster, TOPIC, records === few ? few : many - few, OBJECT_BYTES)
    await offload(cluster, TOPIC, records)
    const objects = (await objectsIn(store)).length
    if (objects !== records) throw new Error(`${records} records have become ${objects} objects`)
    for (let round = 0; round < rounds; round++) {
      await broker.stop()
      await cluster.startAll()
      const idleMb = usageOf(broker.pid).rssMb
      for (let served = 0; served < many; served += records) await read(cluster, TOPIC, records)
      const { rssMb, peakMb } = usageOf(broker.pid)
      samples.add(`${records} objects`, { 'MB before': idleMb, 'MB after': rssMb, 'peak MB': peakMb })
    }
  }
  samples.print("the broker's resident memory")
  for (const column of ['MB before', 'MB after']) {
    const ratio = samples.median(`${many} objects`, column) / samples.median(`${few} objects`, column)
    judge(`${column} the reads: ${short(ratio)}×`, `≤ ${RATIO_MAX}×`, ratio <= RATIO_MAX)
  }
}
