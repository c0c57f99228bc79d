/** Executes many runs in worker processes, and prints their violations as they come. */
import { argumentsOf, type Outcome, type Run } from './run.ts'
import { WorkerProcess } from './worker-process.ts'

/** Ctrl-C ends the batch after the current runs. @returns the outcomes in the order of the runs */
export async function runBatch(runs: Iterable<Run>, workers: number): Promise<Outcome[]> {
  const queue = runs[Symbol.iterator]()
  const outcomes: Outcome[] = []
  const startedMs = performance.now()
  let [started, done, minutesTold, isStopped] = [0, 0, 0, false]
  const work = async (): Promise<void> => {
    using worker = new WorkerProcess()
    for (let next = queue.next(); !next.done && !isStopped; next = queue.next()) {
      const at = started++
      const { run, violation } = (outcomes[at] = await worker.execute(next.value))
      if (violation !== null) console.log(`pnpm sim ${argumentsOf(run)}: ${violation.message}`)
      done += 1
      const minutes = Math.floor((performance.now() - startedMs) / 60_000)
      if (minutes > minutesTold) console.log(`${minutes} min: ${done} runs`)
      minutesTold = minutes
    }
  }
  // A package manager passes on the signal that the terminal has sent already.
  const stop = (): void => void (isStopped = true)
  process.on('SIGINT', stop).on('SIGTERM', stop)
  try {
    await Promise.all(Array.from({ length: workers }, work))
  } finally {
    process.off('SIGINT', stop).off('SIGTERM', stop)
  }
  return outcomes
}
