/** What happens in a log's directory before the log is opened. */
import { writeStartMarker } from '../files/start-marker.ts'
import { recoverLog } from '../recovery/recovery.ts'
import { type RecoveryReport, reportRecovery } from '../recovery/recovery-report.ts'
import { type LogOptions, recoveryInputOf } from './log-options.ts'

/** Creates the directory if it is missing, and recovers the log unless a worker has done that. @throws DiskError */
export function prepareLogFiles(options: LogOptions): RecoveryReport {
  const { disk, directory } = options
  if (!disk.exists(directory)) disk.mkdir(directory)
  const input = recoveryInputOf(options)
  const recovery = options.recovery ?? recoverLog(disk, input)
  reportRecovery(options.logger, input, recovery)
  // A clean shutdown has checkpointed the start of every log.
  const isStartUnsaved = !input.cleanShutdown && input.logStartOffset === null
  if (isStartUnsaved && recovery.logStartOffset === 0 && recovery.corruption === null)
    writeStartMarker(disk, directory)
  return recovery
}
