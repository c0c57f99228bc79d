/** A reporter for Vitest that appends each test's result, as a line of JSON, to the file that `RESULTS` names. */
import { appendFileSync } from 'node:fs'
import type { TestModule } from 'vitest/node'

export interface Result {
  /** From the release's root. */
  readonly file: string
  /** Empty for a failure outside the file's tests, such as a missing export. */
  readonly title: string
  /** Null if it passed. */
  readonly failure: string | null
}

interface Failure {
  readonly message?: string
  readonly diff?: string
  readonly cause?: Failure
}

/** `simulate` wraps a failed assertion, whose diff is then in the cause. */
function describe({ message, diff, cause }: Failure): string {
  return [message, diff, cause && describe(cause)].filter(Boolean).join('\n')
}

export default class ResultReporter {
  onTestModuleEnd(module: TestModule): void {
    const add = (title: string, errors: readonly Failure[] | null): void => {
      const failure = errors?.map(describe).join('\n') ?? null
      const result: Result = { file: module.relativeModuleId, title, failure }
      appendFileSync(process.env['RESULTS']!, `${JSON.stringify(result)}\n`)
    }
    for (const test of module.children.allTests('passed')) add(test.fullName, null)
    for (const test of module.children.allTests('failed')) add(test.fullName, test.result().errors ?? [])
    const outside = [module, ...module.children.allSuites()].flatMap((suite) => suite.errors())
    add('', outside.length > 0 ? outside : null)
  }
}
