/** The rig keeps test files that run side by side out of each other's way. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, expect, it, vi } from 'vitest'
import { freePort } from '../rig/free-port.ts'
import { buildOnce } from '../rig/shared-folder.ts'
import { runTool, type ToolResult } from '../rig/tool.ts'

let folder: string
beforeEach(() => void (folder = mkdtempSync(join(tmpdir(), 'millrace-rig-'))))
afterEach(() => {
  vi.unstubAllEnvs()
  rmSync(folder, { recursive: true })
})

/** Runs `code` in another process, with a module of the rig as `rig`. */
function elsewhere(module: string, code: string): Promise<ToolResult> {
  const program = `const rig = await import('${import.meta.resolve(`../rig/${module}`)}'); ${code}`
  return runTool(process.execPath, ['--input-type=module', '--eval', program])
}

it.each([0, 96])(
  'no other process gets a port that has no server yet, %i above the base port',
  async (offset) => {
    const port = (await freePort([offset])) + offset
    vi.stubEnv('TEST_PORTS', `${port}-${port + 23}`)
    const { stderr } = await elsewhere('free-port.ts', 'await rig.freePort()')
    expect(stderr).toContain(`no port from ${port} to ${port + 23} is free`)
  },
)

it('processes take turns, also after one was killed in its turn', async () => {
  const path = join(folder, 'count')
  writeFileSync(path, '0')
  await elsewhere(
    'shared-folder.ts',
    `rig.exclusively('${path}', () => process.kill(process.pid, 'SIGKILL'))`,
  )
  const count = `import fs from 'node:fs'
    for (let i = 0; i < 1000; i++)
      rig.exclusively('${path}', () => fs.writeFileSync('${path}', String(Number(fs.readFileSync('${path}')) + 1)))`
  const results = await Promise.all([1, 2, 3].map(() => elsewhere('shared-folder.ts', count)))
  expect(results.map(({ stderr }) => stderr)).toEqual(['', '', ''])
  expect(readFileSync(path, 'utf8')).toBe('3000')
})

it('a folder is built again only after a failed build or a change of the sources', () => {
  const built = join(folder, 'built')
  const sources = join(folder, 'packages/base/src')
  let builds = 0
  const build = (): void => {
    mkdirSync(built)
    if (++builds === 1) throw new Error('the build fails')
  }
  mkdirSync(sources, { recursive: true })
  writeFileSync(join(sources, 'index.ts'), 'one')
  expect(() => buildOnce(built, folder, build)).toThrow('the build fails')
  buildOnce(built, folder, build)
  buildOnce(built, folder, build)
  expect(builds).toBe(2)
  writeFileSync(join(sources, 'index.ts'), 'two')
  buildOnce(built, folder, build)
  expect(builds).toBe(3)
})
