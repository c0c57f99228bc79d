/** Types lines with Tab into a real interactive shell, and reports the arguments with which the shell then calls `millrace`. */
import { execFile } from 'node:child_process'
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { promisify } from 'node:util'
import { shellWord } from '@millrace/base'
import { Admin } from '@millrace/client'
import { startEmbeddedServer } from '@millrace/server'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { FROM_SOURCES } from '../rig/from-sources.ts'
import { PATIENT } from '../rig/patient-settings.ts'
import type { Shell } from '../../packages/cli/src/completion/completion-scripts.ts'
import { MAIN } from '../../packages/cli/test/run-cli.ts'

const START: Readonly<Record<Shell, { readonly command: string; readonly setup: string }>> = {
  bash: { command: 'bash --norc --noprofile', setup: 'eval "$(millrace completion bash)"' },
  zsh: { command: 'zsh -f', setup: 'eval "$(millrace completion zsh)"' },
  fish: { command: 'fish --no-config', setup: 'millrace completion fish | source' },
}

const UNREACHABLE = '127.0.0.1:1'
/** Each begins with its own letter. The backticks come last, because bash calls no completion function after one. */
const ODD_GROUPS = [
  'a b',
  'b$(touch ran)',
  "d'; touch ran; '",
  'e:f=g',
  'f!x"y',
  'g*',
  'h\\i',
  'iü',
  'j`touch ran`',
]

/** Declares the tests for one shell. They need `script` from util-linux. */
export function testCompletionIn(shell: Shell): void {
  let directory = ''
  let bootstrap = ''
  beforeAll(async () => {
    directory = mkdtempSync(join(tmpdir(), 'millrace-completion-'))
    const real = [process.execPath, ...FROM_SOURCES, MAIN].map(shellWord).join(' ')
    const program = `#!/bin/sh\ncase $1 in completion|__complete) exec ${real} "$@";; esac\nprintf '%s\\n' "$@" > called\n`
    mkdirSync(join(directory, 'bin'))
    writeFileSync(join(directory, 'bin', 'millrace'), program, { mode: 0o755 })
    writeFileSync(join(directory, 'prices 2026.csv'), '')
    const server = await startEmbeddedServer({ settings: PATIENT })
    bootstrap = server.bootstrap
    await using admin = new Admin({ bootstrap })
    await admin.createTopics([{ name: 'orders', partitions: 1 }])
    for (const group of ODD_GROUPS)
      await admin.alterGroupOffsets(group, [{ topic: 'orders', partition: 0, offset: 0 }])
    return () => server.close()
  })
  afterAll(() => rmSync(directory, { recursive: true }))

  async function type(line: string, address = bootstrap): Promise<string[]> {
    const { command, setup } = START[shell]
    const PATH = `${join(directory, 'bin')}${delimiter}${process.env['PATH']}`
    const env = {
      ...process.env,
      PATH,
      HOME: directory,
      TERM: 'vt100',
      LC_ALL: 'C.UTF-8',
      MILLRACE_BOOTSTRAP: address,
    }
    rmSync(join(directory, 'called'), { force: true })
    const ended = promisify(execFile)('script', ['-qec', command, '/dev/null'], { cwd: directory, env })
    ended.child.stdin!.write(`${setup}\nmillrace ${line}\nexit\n`)
    await ended
    expect(existsSync(join(directory, 'ran'))).toBe(false)
    return readFileSync(join(directory, 'called'), 'utf8').split('\n').slice(0, -1)
  }

  test.each([
    ['top\tpu\tor\t--dr\t', ['topic', 'purge', 'orders', '--dry-run']],
    ['consume orders --format=ke\t', ['consume', 'orders', '--format=key-value']],
    ['produce orders --file pri\t', ['produce', 'orders', '--file', 'prices 2026.csv']],
    ['produce orders --file=pri\t', ['produce', 'orders', '--file=prices 2026.csv']],
    ['consume pri\t', ['consume', 'pri']],
    ['group describe e:f\t', ['group', 'describe', 'e:f=g']],
    ['group describe "b\t', ['group', 'describe', 'b$(touch ran)']],
    ["group describe 'a \t", ['group', 'describe', 'a b']],
    [
      `group delete ${ODD_GROUPS.map((group) => `${group.charAt(0)}\t`).join('')}`,
      ['group', 'delete', ...ODD_GROUPS],
    ],
  ])(`${shell} completes %j`, async (line, words) => {
    expect(await type(line)).toEqual(words)
  })

  test(`${shell} takes the cluster from the line, and offers no names if it does not respond`, async () => {
    expect(await type(`consume -b ${bootstrap} or\t`, UNREACHABLE)).toEqual([
      'consume',
      '-b',
      bootstrap,
      'orders',
    ])
    expect(await type('consume or\t', UNREACHABLE)).toEqual(['consume', 'or'])
  })

  test.runIf(shell !== 'fish')(`${shell} finds the cluster after the cursor too`, async () => {
    const flag = ` --bootstrap=${bootstrap}`
    const left = '\u001b[D'.repeat(flag.length)
    expect(await type(`consume or${flag}${left}\t`, UNREACHABLE)).toEqual(['consume', 'orders', flag.trim()])
  })
}
