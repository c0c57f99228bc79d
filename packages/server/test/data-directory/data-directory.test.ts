import { existsSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { claimDataDirectory } from '../../src/data-directory/data-directory.ts'
import { hasSymlinks } from '../../../../test/rig/machine-features.ts'

let dir: string
beforeEach(() => {
  dir = mkdtempSync(join(tmpdir(), 'millrace-folder-'))
})
afterEach(() => rmSync(dir, { recursive: true }))

test('a folder that another process makes at the same time is taken as if it had been there', () => {
  // `new/..` is not there when it is looked for, and is when it is to be made.
  claimDataDirectory(`${dir}/new/../data`).release()
  expect(existsSync(join(dir, 'data'))).toBe(true)
})

test('a file in the way is said to be one', () => {
  writeFileSync(join(dir, 'file'), '')
  for (const path of ['file', 'file/data']) {
    expect(() => claimDataDirectory(join(dir, path))).toThrow(/is a file$/)
  }
})

test.runIf(hasSymlinks)('a link that leads nowhere is no folder', () => {
  symlinkSync(join(dir, 'nowhere'), join(dir, 'link'))
  expect(() => claimDataDirectory(join(dir, 'link'))).toThrow(/cannot be used/)
})
