/** The README's commands as a laptop's user runs them: not as root, with empty caches, in a fresh clone. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { root } from '../rig/broker-process.ts'
import { commitWorkingTree } from '../rig/commit-working-tree.ts'
import { run } from '../rig/installed-packages.ts'
import { requireRoot, withOwnProcesses } from './namespaces.ts'

/** No account needs to have this id. */
const USER = 4242
const CERTIFICATE_VARIABLES = ['NODE_EXTRA_CA_CERTS', 'SSL_CERT_FILE', 'SSL_CERT_DIR']

let home: string
let clone: string
let env: NodeJS.ProcessEnv

beforeAll(async () => {
  home = mkdtempSync(join(tmpdir(), 'millrace Zoë Müller '))
  requireRoot()
  clone = join(home, 'millrace')
  await run('git', [
    'clone',
    '--config',
    'core.autocrlf=true',
    commitWorkingTree(join(home, 'origin')),
    clone,
  ])
  mkdirSync(join(home, 'tmp'))
  await run('chown', ['--recursive', `${USER}:${USER}`, home])
  const registry = (await run('npm', ['config', 'get', 'registry'])).stdout.trim()
  env = {
    ...Object.fromEntries(CERTIFICATE_VARIABLES.map((name) => [name, process.env[name]])),
    // The user has the machine's Node, and none of this checkout's tools.
    PATH: process.env['PATH']!.split(':')
      .filter((path) => !path.includes('node_modules'))
      .join(':'),
    HOME: home,
    TMPDIR: join(home, 'tmp'),
    npm_config_registry: registry,
    pnpm_config_registry: registry,
    npm_config_audit: 'false',
    npm_config_update_notifier: 'false',
    pnpm_config_update_notifier: 'false',
  }
})

afterAll(() => rmSync(home, { recursive: true, force: true }))

describe('in a path with a space and an accent, cloned with core.autocrlf=true', () => {
  it.for([
    ['example readme', 'ada 1200'],
    ['demo', 'verified'],
  ])('`%s` passes', async ([script, printed], { signal }) => {
    const [line] = new RegExp(`^npx -y \\S+ ${script}`, 'm').exec(
      readFileSync(join(root, 'README.md'), 'utf8'),
    )!
    const [program, ...args] = withOwnProcesses(
      [],
      `setpriv --reuid=${USER} --regid=${USER} --clear-groups ${line} >&2`,
    )
    // Both streams go to stderr, because the message of a failure includes that one.
    const { stderr } = await run(program, args, { cwd: clone, env, signal, killSignal: 'SIGKILL' })
    expect(stderr).toContain(printed)
  })
})
