/** A worker process: responds to each run with its outcome. SIM_MUTANT names a bug to plant. */
import './with-mutant.ts'
import type { Outcome, Run } from './run.ts'

await import('../../test/rig/disk-platform.ts')
const { execute } = await import('./execute.ts')

// Ctrl-C reaches the workers too. They finish their runs, and end when the parent disconnects.
process.on('SIGINT', () => {})
// A rejection ends this process, which the parent reports.
process.on('message', (run: Run) => void execute(run).then(respond))

function respond(outcome: Outcome): void {
  // The parent may have ended during the run, and then needs neither the outcome nor the error of sending it.
  process.send!(outcome, () => {})
}
