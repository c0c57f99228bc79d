/** Data directories of earlier releases (test/released) open with their content unchanged. */
import { readdirSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { root } from '../rig/broker-process.ts'
import { installedMain } from '../rig/installed-main.ts'
import { findTool, runTool } from '../rig/tool.ts'

const folder = join(root, 'test/released')
const names = readdirSync(folder).flatMap((file) => /^(.+)\.tar\.zst$/.exec(file)?.[1] ?? [])
const hasTools = ['kcat', 'jq', 'zstd'].every((tool) => findTool(tool, tool) !== null)

it('there is something of every release', () =>
  expect([...new Set(names.map((name) => name.split('-')[0]))]).toEqual(
    expect.arrayContaining(['89368c1', '729e1df', '7b65888', '3845457', '3463568', 'b3f5ff9']),
  ))

it.runIf(hasTools).each(names)('%s opens whole', async (name) => {
  // A stored cluster has fixed ports, so two checkouts must take turns.
  const { code, stdout, stderr } = await runTool('flock', [
    join(tmpdir(), `millrace-released-${name}.lock`),
    'env',
    `MAIN=${installedMain()}`,
    join(folder, 'open-old-data'),
    name,
  ])
  expect([code, stdout.toString(), stderr]).toEqual([
    0,
    expect.stringMatching(/^opened 1 of 1, \d{2,} records the same/),
    '',
  ])
})
