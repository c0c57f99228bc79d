/** The commands of the installation page work with every package manager. install.test.ts runs only pnpm. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Producer, string, topic } from '@millrace/producer-client'
import { afterAll, describe, expect, it } from 'vitest'
import { accepts } from '../rig/broker-process.ts'
import { freePort } from '../rig/free-port.ts'
import { add, compile, npmEnv, pack, run } from '../rig/installed-packages.ts'
import { NPM_11, NPM_12, pathWithNpm } from '../rig/npm-versions.ts'
import { TEST_MS, WAIT_MS } from '../rig/time-limits.ts'
import {
  InstallationPage,
  type Installer,
  PNPM,
  README_PROGRAM,
  runProgram,
  SOURCES,
} from './installation-page.ts'

const NPMS: Installer[] = [NPM_11, NPM_12].map((version) => ({
  name: `npm ${version}`,
  add: 'npm install',
  env: { ...npmEnv, PATH: pathWithNpm(version) },
}))
const YARN: Installer = { name: 'yarn', add: 'npx -y yarn@1.22.22 add', env: npmEnv }

const tarballs = pack()
const work = mkdtempSync(join(tmpdir(), 'millrace-installers-'))
const page = new InstallationPage(work)

afterAll(() => rmSync(work, { recursive: true, force: true }))

describe.each([...NPMS, PNPM, YARN])('$name', (installer) => {
  describe.each(installer === YARN ? (['a clone'] as const) : SOURCES)('from %s', (from) => {
    it("the README's program compiles and runs", async () => {
      expect(await runProgram(await page.application(installer, from), README_PROGRAM)).toBe('ada 1200\n')
    })

    it('an embedded server and its schema registry run', async () => {
      const cwd = await page.application(installer, from)
      await compile(cwd, 'embedded.ts')
      expect((await run(process.execPath, ['embedded.js'], { cwd })).stdout).toBe('SFO BOS 13 0 CONFIG\n')
      const { stdout } = await run(process.execPath, ['schema-libraries.cjs', 'import', 'millrace'], { cwd })
      expect(stdout).toBe('idle:\nused: @bufbuild ajv protobufjs\n')
    })
  })

  it('kafkajs keeps its node_modules directory', async () => {
    const cwd = await page.application(installer, 'a clone')
    const command = `${installer.add} kafkajs@file:${tarballs.get('@millrace/kafkajs')}`
    await run('sh', ['-c', command], { cwd, env: installer.env })
    const { stdout } = await run(process.execPath, ['-p', "require('kafkajs').Kafka.name"], { cwd })
    // The class of the hook files, which has the name of kafkajs's own.
    expect(stdout).toBe('Client\n')
  })
})

describe.each(NPMS)('$name', (npm) => {
  it.each(SOURCES)('from %s, it installs neither an install script nor OpenTelemetry', async (from) => {
    const cwd = await page.application(npm, from)
    expect(readFileSync(join(cwd, 'package-lock.json'), 'utf8')).not.toContain('hasInstallScript')
    expect(existsSync(join(cwd, 'node_modules/@opentelemetry'))).toBe(false)
  })

  it('`npm ci` repeats an install from git', async () => {
    const cwd = await page.application(npm, 'git')
    await run('npm', ['ci', '--prefer-offline'], { cwd, env: npm.env })
    expect(existsSync(join(cwd, 'node_modules/.bin/millrace'))).toBe(true)
  })

  it('npx starts a broker from git, which serves a client that has msgpackr', async () => {
    const port = await freePort()
    const bootstrap = `127.0.0.1:${port}`
    const cwd = mkdtempSync(join(work, 'npx-'))
    const [command] = page.commands('git', 'npx')
    const npx = spawn('sh', ['-c', `exec ${command} --listen ${bootstrap} --data data`], {
      cwd,
      env: { ...npm.env, npm_config_prefer_offline: 'true' },
      stdio: ['ignore', 'ignore', 'inherit'],
      detached: true,
    })
    const exited = once(npx, 'exit')
    try {
      await expect.poll(async () => npx.exitCode !== null || accepts(port), { timeout: TEST_MS }).toBe(true)
      expect(npx.exitCode).toBeNull()
      await using producer = new Producer({ bootstrap, wire: 'native', deliveryTimeoutMs: WAIT_MS })
      expect(await producer.send(topic('flights', { value: string() }), { value: 'BOS' })).toMatchObject({
        offset: 0,
      })
    } finally {
      // npx puts a process between itself and the broker; the group has them all.
      if (npx.exitCode === null) process.kill(-npx.pid!, 'SIGTERM')
      await exited
    }
  })
})

it("the testkit's tarball works beside an install from git", async () => {
  const cwd = await page.application(PNPM, 'git')
  await add(cwd, 'pnpm', [`file:${tarballs.get('@millrace/testkit')}`])
  const program = `import { startCluster } from '@millrace/testkit'\n${README_PROGRAM.replace('startCluster,', '')}`
  expect(await runProgram(cwd, program)).toBe('ada 1200\n')
})
