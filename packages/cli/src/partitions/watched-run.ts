/** A run of reassignments with its progress on the terminal. */
import type { Admin } from '@millrace/client'
import type { Output } from '../terminal/output.ts'
import { ProgressBar } from '../terminal/progress-bar.ts'
import { formatCount, plural } from '../terminal/units.ts'
import type { Reassignment } from './reassignment-file.ts'
import { runReassignments, type RunProgress } from './reassignment-run.ts'

const INTERRUPTED =
  'Moves that have started continue: `millrace partition list --moving` shows them, `partition reassign --cancel` cancels them.'

export interface WatchOptions {
  readonly label: string
  readonly concurrency: number
  readonly output: Output
  readonly signal: AbortSignal
}

/** @throws like `runReassignments`. After Ctrl-C, moves that have started continue, and a note says so. */
export async function watchReassignments(
  admin: Admin,
  moves: readonly Reassignment[],
  { label, concurrency, output, signal }: WatchOptions,
): Promise<void> {
  using bar = new ProgressBar(label, output.format === 'text')
  try {
    await runReassignments(admin, moves, {
      concurrency,
      signal,
      onProgress: (progress) => bar.update(progress.done / progress.total, () => progressText(progress)),
    })
  } catch (error) {
    if (!signal.aborted) throw error
    bar.clear()
    output.note(INTERRUPTED)
    throw signal.reason
  }
}

function progressText({ done, total, lag }: RunProgress): string {
  const copying = lag === null || lag === 0 ? '' : `, ${plural(lag, 'record')} to copy`
  return `${formatCount(done)} of ${plural(total, 'partition')}${copying}`
}
