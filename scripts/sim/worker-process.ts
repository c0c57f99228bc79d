/** A process that executes runs, one at a time. It is kept for many, because a new one runs at half speed for ten seconds. */
import { type ChildProcess, fork } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { FROM_SOURCES } from '../../test/rig/from-sources.ts'
import { MUTANT_VARIABLE } from '../../test/sim/mutants/mutant-hook.ts'
import { argumentsOf, type Outcome, type Run } from './run.ts'

const WORKER = fileURLToPath(new URL('run.worker.ts', import.meta.url))
/** Node checks each entry against its source, so a planted bug never reaches another run through this cache. */
const COMPILE_CACHE = fileURLToPath(new URL('../../.cache/compiled', import.meta.url))

export class WorkerProcess implements Disposable {
  readonly #mutant: string
  readonly #flags: readonly string[]
  #child: ChildProcess | null = null
  #last: Promise<unknown> = Promise.resolve()

  /** @param mutant the id of a bug to plant, or '' for none. Default: the one that this process has */
  constructor(mutant?: string) {
    this.#mutant = mutant ?? process.env[MUTANT_VARIABLE] ?? ''
    // A hunt expects its failures, so it saves the replay that captures their stack traces.
    this.#flags = mutant ? ['--stack-trace-limit=0'] : []
  }

  /** @throws Error if the process ends before the run does */
  execute(run: Run): Promise<Outcome> {
    const outcome = this.#last.then(() => this.#send(run))
    this.#last = outcome
    return outcome
  }

  [Symbol.dispose](): void {
    if (this.#child?.connected) this.#child.disconnect()
  }

  #send(run: Run): Promise<Outcome> {
    const child = (this.#child ??= fork(WORKER, {
      execArgv: [...FROM_SOURCES, ...this.#flags],
      env: { NODE_COMPILE_CACHE: COMPILE_CACHE, ...process.env, [MUTANT_VARIABLE]: this.#mutant },
    }))
    return new Promise((resolve, reject) => {
      const onExit = (code: number | null, signal: string | null): void => {
        const bug = this.#mutant === '' ? '' : ` with ${this.#mutant}`
        reject(new Error(`the worker${bug} ended with ${signal ?? `code ${code}`} in ${argumentsOf(run)}`))
      }
      child.once('exit', onExit).once('message', (outcome: Outcome) => {
        child.off('exit', onExit)
        resolve(outcome)
      })
      child.send(run)
    })
  }
}
