/** The committed addons are what their sources compile to, on every platform. */
import { cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it, onTestFinished } from 'vitest'
import { root } from '../rig/broker-process.ts'
import { runTool } from '../rig/tool.ts'

const SCRIPT = join(root, 'scripts/native')
const COMMITTED = join(root, 'packages/base/native')

it('a rebuild gives the bytes of every committed addon', async () => {
  const { code, stdout, stderr } = await runTool(SCRIPT, ['--check'])
  expect(stdout.toString().trimEnd().split('\n'), stderr).toEqual(
    ['crc32c-linux-arm64', 'crc32c-linux-x64', 'sendfile-linux-arm64', 'sendfile-linux-x64'].map(
      (addon) => `identical  ${COMMITTED}/${addon}.node`,
    ),
  )
  expect(code, stderr).toBe(0)
})

it('an installed addon with one changed bit fails the comparison, and so does a directory without addons', async () => {
  const work = mkdtempSync(join(tmpdir(), 'millrace addons '))
  onTestFinished(() => rmSync(work, { recursive: true }))
  const [installed, empty] = [join(work, 'node_modules/millrace/dist'), join(work, 'empty')]
  cpSync(COMMITTED, installed, { recursive: true })
  const changed = join(installed, 'sendfile-linux-arm64.node')
  const bytes = readFileSync(changed)
  bytes[bytes.length >> 1] ^= 1
  writeFileSync(changed, bytes)
  mkdirSync(empty)

  const different = await runTool(SCRIPT, ['--check', join(work, 'node_modules')])
  expect(different.stdout.toString().match(/^DIFFERENT.*/gm), different.stderr).toEqual([
    `DIFFERENT  ${changed}`,
  ])
  expect(different.code).toBe(1)
  expect(await runTool(SCRIPT, ['--check', empty])).toMatchObject({
    code: 1,
    stderr: `No addon of Millrace is below ${empty}\n`,
  })
})
