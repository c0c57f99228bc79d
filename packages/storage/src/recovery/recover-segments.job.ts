/** Runs recovery as a job of the maintenance pool. */
import { type Job, siblingModuleUrl } from '@millrace/base'
import { nodeDisk } from '@millrace/base/node'
import { parentDirOf } from '../files/file-name.ts'
import { withSpaceReserve } from '../space/reserved-disk.ts'
import { recoverLog } from './recovery.ts'
import type { RecoveryInput } from './recovery-input.ts'
import type { RecoveryReport } from './recovery-report.ts'

export default function run(input: RecoveryInput): RecoveryReport {
  return recoverLog(withSpaceReserve(nodeDisk(), parentDirOf(input.directory)), input)
}

/** Recovers a log in a worker, so that `Log.open` need not scan it. The directory must not be in use meanwhile. */
export const recoverSegments: Job<RecoveryInput, RecoveryReport> = {
  pool: 'maintenance',
  module: siblingModuleUrl('recover-segments.job', import.meta.url),
  run,
}
