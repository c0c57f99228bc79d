/**
 * Runs the passes of a compaction as jobs of the maintenance pool. A job takes paths and offsets and returns a report.
 */
import { type Clock, type Disk, type Job, moduleBeside } from '@millrace/base'
import { nodeClock, nodeDisk } from '@millrace/base/node'
import { AbandonedCleaningError } from './cleaning-error.ts'
import { type CopiedRecords, copyRecords, type CopyRecordsTask } from './copy-records.ts'
import { KeyMap } from './key-map.ts'
import { mapKeys, type MapKeysTask, type MappedKeys } from './map-keys.ts'

export type CleaningTask = MapKeysTask | CopyRecordsTask

export interface CleaningJob {
  readonly task: CleaningTask
  /** `log.cleaner.io.max.bytes.per.second` */
  readonly bytesPerSecondMax: number
}

/**
 * Runs one pass in slices. After each slice it yields the milliseconds that the caller must wait to keep to the rate.
 * @throws DiskError, DamagedSourceError, AbandonedCleaningError
 */
export function* cleaningSteps(
  { disk, clock }: { readonly disk: Disk; readonly clock: Clock },
  { task, bytesPerSecondMax }: CleaningJob,
): Generator<number, MappedKeys | CopiedRecords> {
  const map = new KeyMap(task.memory)
  const steps = task.kind === 'map-keys' ? mapKeys(disk, task) : copyRecords(disk, task)
  try {
    for (;;) {
      if (map.isAbandoned) throw new AbandonedCleaningError('the log is no longer in use')
      const startedMs = clock.monoMs()
      const step = steps.next()
      if (step.done === true) return step.value
      yield Math.max(0, startedMs + Math.floor((1000 * step.value) / bytesPerSecondMax) - clock.monoMs())
    }
  } finally {
    steps.return(undefined as never)
  }
}

export default function run(job: CleaningJob): MappedKeys | CopiedRecords {
  const map = new KeyMap(job.task.memory)
  const steps = cleaningSteps({ disk: nodeDisk(), clock: nodeClock }, job)
  for (;;) {
    const step = steps.next()
    if (step.done === true) return step.value
    map.rest(step.value)
  }
}

export const cleanSegments: Job<CleaningJob, MappedKeys | CopiedRecords> = {
  pool: 'maintenance',
  module: moduleBeside('clean-segments.job', import.meta.url),
  run,
}
