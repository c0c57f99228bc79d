import { execFileSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { expect, test } from 'vitest'

const MODULE = fileURLToPath(new URL('../../src/node/platform.ts', import.meta.url))

/** In a process of its own that starts with these limits. */
function openFilesMaxWith(limits: string): number {
  const program = `import { openFilesMax } from ${JSON.stringify(MODULE)}; console.log(openFilesMax())`
  const node = [process.execPath, '--input-type=module', '--eval', program]
  return Number(execFileSync('sh', ['-c', `${limits} && exec "$@"`, 'sh', ...node], { encoding: 'utf8' }))
}

test.runIf(process.platform === 'linux')('a process may open as many files as its hard limit allows', () => {
  expect(openFilesMaxWith('ulimit -Sn 100 && ulimit -Hn 1000')).toBe(1000)
  expect(openFilesMaxWith('ulimit -n 700')).toBe(700)
})
