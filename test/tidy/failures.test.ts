/** What the check prints of failed tests. */
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { failuresIn } from '../../scripts/check/failures.ts'
import { root } from './sources.ts'

it('shows the values that differed, the error of a whole file, and only the start of a long difference', () => {
  const folder = mkdtempSync(join(tmpdir(), 'millrace-failures-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, 'broken.test.js'), `throw new Error('does not load')`)
  writeFileSync(
    join(folder, 'values.test.js'),
    `it('passes', () => {})
    it('runs a tool', () => expect([1, 'x'.repeat(200), 'the ' + 'reason']).toEqual([0, '', '']))
    it('counts', () => expect([...Array(500).keys()]).toEqual([]))`,
  )
  const vitest = join(root, 'node_modules/vitest/vitest.mjs')
  const { stdout, stderr } = spawnSync(process.execPath, [vitest, 'run', '--globals', '--reporter=default'], {
    cwd: folder,
    encoding: 'utf8',
  })
  expect(failuresIn(`${stdout}${stderr}`.split('\n'))).toEqual([
    expect.stringMatching(/broken.test.js.*\nError: does not load/),
    expect.stringMatching(/values.test.js > runs a tool\n.*"the reason"/s),
    expect.stringMatching(/values.test.js > counts\n.*… and \d+ more lines$/s),
  ])
})
