/** Flips one bit in a running broker's segment, and waits until the scrubber has found it and the broker has repaired it. */
import { closeSync, openSync, readFileSync, writeSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import type { Admin } from '@millrace/client'
import type { DemoNode } from './dev-cluster.ts'
import { count, step } from './report.ts'

const REPAIR_TIMEOUT_MS = 120_000

/** @throws Error if the segment does not get its bytes back */
export async function corruptAndRepair(
  admin: Admin,
  { id: nodeId, data }: DemoNode,
  topic: string,
): Promise<void> {
  const path = join(data, `${topic}-0`, `${'0'.repeat(20)}.log`)
  const intact = readFileSync(path)
  const position = Math.floor(intact.length / 2)
  const file = openSync(path, 'r+')
  writeSync(file, Buffer.of(intact[position]! ^ 1), 0, 1, position)
  closeSync(file)
  step(`broker ${nodeId}'s disk corrupted`, `one bit flipped in ${topic}-0, at byte ${count(position)}`)

  const startedMs = performance.now()
  await admin.startScrub({ nodeId, topic })
  while (performance.now() - startedMs < REPAIR_TIMEOUT_MS) {
    await delay(50)
    const { repaired, copiedBytes } = (await admin.describeScrub({ nodeId })).nodes[0]!.partitions
    if (repaired === 0 || !readFileSync(path).equals(intact)) continue
    const tookMs = (performance.now() - startedMs).toFixed(0)
    return step(
      'scrubbed and repaired',
      `in ${tookMs} ms; ${count(copiedBytes)} of ${count(intact.length)} bytes copied from another replica`,
    )
  }
  throw new Error(`${path} was not repaired`)
}
