/** The part `idle` of state.ts: what a job with a repartition topic writes while it has no input. */
import { execFileSync } from 'node:child_process'
import { join } from 'node:path'
import { compiledCheckout } from '../../rig/installed-main.ts'
import { Samples } from '../samples.ts'

const PARTITIONS = 12
const MINUTES = 2

export function measureIdleWrites(baseline: string | undefined): void {
  const samples = new Samples()
  const measure = (row: string, job: string, checkout: string): void => {
    const args = [join(import.meta.dirname, 'idle-worker.mjs'), checkout, job, PARTITIONS, MINUTES].map(
      String,
    )
    samples.add(row, JSON.parse(execFileSync(process.execPath, args, { encoding: 'utf8' })))
  }
  const checkout = compiledCheckout()
  for (const job of ['pipeline', 'aggregate-by']) measure(job, job, checkout)
  if (baseline !== undefined) measure(`aggregate-by@${baseline}`, 'aggregate-by', compiledCheckout(baseline))
  samples.print(
    `Offsets per minute of an idle job: one worker, ${PARTITIONS} partitions, default settings, ${MINUTES} minutes of virtual time`,
  )
}
