/** The testkit as people install it: a project made from nothing for each test runner, with other people's clients and ours. */
import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { root } from '../rig/broker-process.ts'
import { add, compile, LIKE_NPM, npmEnv, pack, run } from '../rig/installed-packages.ts'

let work: string
const tarballs = pack()

beforeAll(() => {
  work = mkdtempSync(join(tmpdir(), 'millrace-testkit-'))
})

afterAll(() => rmSync(work, { recursive: true, force: true }))

/** @returns its folder */
async function project(name: string, ...packages: readonly string[]): Promise<string> {
  const folder = join(work, name)
  cpSync(join(root, 'test/integration/packed-testkit', name), folder, { recursive: true })
  const files = packages.map(
    (each) => `${each === '@millrace/kafkajs' ? 'kafkajs@' : ''}file:${tarballs.get(each)}`,
  )
  await add(folder, 'pnpm', [...files, ...LIKE_NPM])
  return folder
}

/** @returns what `npm test` prints, whatever comes of it */
async function npmTest(folder: string): Promise<string> {
  // Runners that find another runner's variables take themselves for its children.
  const env = Object.fromEntries(
    Object.entries(npmEnv).filter(([name]) => !/^(NODE_|VITEST|JEST|TEST$)/.test(name)),
  )
  const output = await run('npm', ['test'], { cwd: folder, env: { ...env, NO_COLOR: '1' } }).catch(
    (error: { stdout: string; stderr: string }) => error,
  )
  return output.stdout + output.stderr
}

it.concurrent('Vitest, from TypeScript, with kafkajs', async () => {
  expect(await npmTest(await project('vitest', '@millrace/testkit', 'millrace'))).toMatch(
    /Tests +2 passed \(2\)/,
  )
})

it.concurrent('node --test, from TypeScript, with @platformatic/kafka', async () => {
  const folder = await project('node', '@millrace/testkit', '@millrace/producer-client')
  expect(await npmTest(folder)).toMatch(/pass 3\n.*fail 0/)
  await compile(folder, 'typed.ts')
})

it.concurrent('Jest, from TypeScript and CommonJS, under jsdom and fake timers, with our clients and @millrace/kafkajs', async () => {
  const folder = await project(
    'jest',
    '@millrace/testkit',
    'millrace',
    '@millrace/kafkajs',
    '@millrace/schemas',
  )
  expect(await npmTest(folder)).toMatch(/Tests: +10 passed, 10 total/)
})
