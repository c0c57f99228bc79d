/** A Vitest reporter that sends the check, which is its parent process, a line of progress after each test file. */
import type { Reporter, TestModule, TestSpecification } from 'vitest/node'

const NAMED_FAILURES_MAX = 3

export default class ProgressReporter implements Reporter {
  #total = 0
  #done = 0
  readonly #failed: string[] = []

  onTestRunStart(files: readonly TestSpecification[]): void {
    this.#total = files.length
  }

  onTestModuleEnd(file: TestModule): void {
    this.#done++
    if (!file.ok()) this.#failed.push(file.relativeModuleId)
    const names = this.#failed.slice(-NAMED_FAILURES_MAX).join(', ')
    const failures = names === '' ? '' : `, ${this.#failed.length} with failures (${names})`
    process.send?.(`${this.#done} of ${this.#total} files${failures}`)
  }
}
