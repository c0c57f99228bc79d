/** Fills and reads the benchmark's topics, and watches their uploads. */
import { randomBytes } from 'node:crypto'
import type { Admin } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import type { Cluster } from '../../rig/cluster.ts'
import { runMillrace } from '../../rig/millrace-run.ts'
import { At, listOffset } from '../../rig/tiered-partition.ts'
import { until } from '../consumer-groups/until.ts'

export const VALUE = randomBytes(1000)
/** Every uploaded record leaves the disk. */
export const TIERED = {
  'remote.storage.enable': 'true',
  'local.retention.ms': '1',
  'file.delete.delay.ms': '0',
}

export async function fill(
  { bootstrap }: Cluster,
  topic: string,
  records: number,
  { value, batchBytesMax } = { value: VALUE, batchBytesMax: 512_000 },
): Promise<void> {
  await using producer = new Producer({ bootstrap, batchBytes: batchBytesMax, batchBytesMax })
  function* all(): Generator<{ value: Buffer }> {
    for (let i = 0; i < records; i++) yield { value }
  }
  await producer.sendMany(topic, all())
}

/** Reads partition 0 from its start, with our consumer's defaults. */
export async function read({ bootstrap }: Cluster, topic: string, records: number): Promise<void> {
  await using consumer = new Consumer({ bootstrap })
  let next = 0
  for await (const batch of consumer.read(topic, { from: 'earliest' }).batches())
    for (const { offset } of batch) {
      if (offset !== next) throw new Error(`${topic} gave offset ${offset} instead of ${next}`)
      if (++next === records) return
    }
}

export async function uploadsOf(
  admin: Admin,
  topic: string,
): Promise<{ bytes: number; lagBytes: number; droppedRecords: number }> {
  const sums = { bytes: 0, lagBytes: 0, droppedRecords: 0 }
  for (const { remote } of (await admin.describeReplicas([topic])).replicas) {
    sums.bytes += remote?.bytes ?? 0
    sums.lagBytes += remote?.lagBytes ?? 0
    sums.droppedRecords += remote?.localStartOffset ?? 0
  }
  return sums
}

export async function backUp({ bootstrap }: Cluster): Promise<void> {
  const { code, output } = await runMillrace(['backup', 'now', '--bootstrap', bootstrap], 1_800_000)
  if (code !== 0) throw new Error(`the backup failed: ${output}`)
}

/** Resolves when partition 0 on broker 1 has its first `records` only in the bucket. */
export async function offload(cluster: Cluster, topic: string, records: number): Promise<void> {
  await backUp(cluster)
  await until(
    `the records of ${topic} have left the disk`,
    async () => (await listOffset(cluster.node(1).port, topic, At.localStart)).offset >= records,
  )
}

export async function secondsOf(work: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now()
  await work()
  return (performance.now() - startMs) / 1000
}
