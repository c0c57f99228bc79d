/** The schemas are what pydantic 2, Valibot 1.6 and ArkType 3.0 print for everyday changes. zod is tested in `schemas`. */
import { readFileSync } from 'node:fs'
import { expect, test } from 'vitest'
import { backward } from './changes.ts'

interface Change {
  readonly name: string
  /** The verdicts for the change and for its reverse. */
  readonly passes: [boolean, boolean]
  readonly older: object
  readonly newer: object
}

const lines = readFileSync(new URL('library-changes.ndjson', import.meta.url), 'utf8')
  .trim()
  .split('\n')

test.each(lines.map((line) => JSON.parse(line) as Change))(
  '$name gets the expected verdict',
  ({ older, newer, passes }) => {
    const findings = [backward(older, newer, 'LENIENT'), backward(newer, older, 'LENIENT')]
    expect(findings.map((each) => each.length === 0)).toEqual(passes)
  },
)
