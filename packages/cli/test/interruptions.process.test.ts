/** How the processes of `produce` and `consume` end on signals, closed pipes and full disks. */
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import { open } from 'node:fs/promises'
import { type AddressInfo, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { text } from 'node:stream/consumers'
import { startEmbeddedServer } from '@millrace/server'
import { beforeAll, expect, test, vi } from 'vitest'
import { FROM_SOURCES } from '../../../test/rig/from-sources.ts'
import { callCli, MAIN, runCli, wordsOf } from './run-cli.ts'

const cli = (args) => callCli(wordsOf(args))

beforeAll(async () => {
  const server = await startEmbeddedServer()
  vi.stubEnv('MILLRACE_BOOTSTRAP', server.bootstrap)
  return () => server.close()
})

test('a reader that closes the pipe ends consume without an error', async () => {
  await cli('topic create long')
  const input = 'x\n'.repeat(200_000)
  expect(await runCli(['produce', 'long'], { input })).toMatchObject({ code: 0, stderr: '' })
  const child = spawn(process.execPath, [...FROM_SOURCES, MAIN, 'consume', 'long'], {
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  let stderr = ''
  child.stderr.on('data', (chunk: Buffer) => (stderr += chunk.toString()))
  child.stdout.once('data', () => child.stdout.destroy())
  expect(await once(child, 'exit')).toEqual([0, null])
  expect(stderr).not.toContain('at ')
})

test('Ctrl-C ends a produce that waits for input with 130, and what it had read is stored', async () => {
  await cli('topic create typed')
  const child = spawn(process.execPath, [...FROM_SOURCES, MAIN, 'produce', 'typed'])
  const stderr = text(child.stderr)
  child.stdin.write('x\n')
  expect((await cli('consume typed --max 1')).stdout).toBe('x\n')
  child.kill('SIGINT')
  expect(await once(child, 'exit')).toEqual([130, null])
  // On a slow machine, the acknowledgement may come too late.
  expect(await stderr).toMatch(
    /interrupted after (?:1 record was stored\n|0 records were stored; 1 more may)/,
  )
})

test.runIf(process.platform === 'linux')('SIGTERM ends a produce whose named pipe is idle', async () => {
  await cli('topic create piped')
  using directory = mkdtempDisposableSync(join(tmpdir(), 'millrace-pipe-'))
  const pipe = join(directory.path, 'pipe')
  execFileSync('mkfifo', [pipe])
  const child = spawn(process.execPath, [...FROM_SOURCES, MAIN, 'produce', 'piped', '--file', pipe])
  await using writer = await open(pipe, 'w')
  await writer.write('x\n')
  expect((await cli('consume piped --max 1')).stdout).toBe('x\n')
  child.kill('SIGTERM')
  expect(await once(child, 'exit')).toEqual([143, null])
})

test.runIf(process.platform === 'linux')('produce reads a pipe whose writer has already ended', async () => {
  await cli('topic create substituted')
  const command = [process.execPath, ...FROM_SOURCES, MAIN, 'produce', 'substituted', '--file', '/dev/stdin']
  const child = spawn('sh', ['-c', 'echo x | "$@"', 'sh', ...command])
  expect(await once(child, 'exit')).toEqual([0, null])
  expect((await cli('consume substituted --exit-at-end')).stdout).toBe('x\n')
})

test.runIf(process.platform === 'linux')('consume fails if only a part of its last write fits', async () => {
  await cli('topic create large')
  await runCli(['produce', 'large'], { input: 'x'.repeat(5000) })
  using directory = mkdtempDisposableSync(join(tmpdir(), 'millrace-full-'))
  const command = [process.execPath, ...FROM_SOURCES, MAIN, 'consume', 'large', '--exit-at-end']
  const child = spawn(
    'sh',
    ['-c', 'ulimit -f 1; exec "$@" > "$0"', join(directory.path, 'out'), ...command],
    {
      env: { ...process.env, NODE_DISABLE_COMPILE_CACHE: '1' },
    },
  )
  const stderr = text(child.stderr)
  expect(await once(child, 'exit')).toEqual([1, null])
  expect(await stderr).toContain("the output can't be written")
})

test('Ctrl-C ends a command that cannot reach the cluster', async () => {
  const commands = ['consume waiting', 'produce waiting', 'broker decommission 1']
  for (const command of commands) {
    // Takes connections, and never says a word. A shared one could report a late connection of the last command.
    const silent = createServer().listen(0, '127.0.0.1')
    await once(silent, 'listening')
    const { port } = silent.address() as AddressInfo
    const connected = once(silent, 'connection')
    const args = [MAIN, ...command.split(' '), '--bootstrap', `127.0.0.1:${port}`]
    const child = spawn(process.execPath, [...FROM_SOURCES, ...args])
    await connected
    child.kill('SIGINT')
    expect(await once(child, 'exit'), command).toEqual([130, null])
    silent.close()
  }
})

test('a refused record ends a produce that waits for input', async () => {
  await cli('topic create refusing --partitions 1')
  const child = spawn(process.execPath, [...FROM_SOURCES, MAIN, 'produce', 'refusing', '--partition', '1'])
  child.stdin.write('x\n')
  expect(await once(child, 'exit')).toEqual([1, null])
})

test('Ctrl-C ends a waiting consume with 130 and what it had printed', async () => {
  await cli('topic create waiting')
  await runCli(['produce', 'waiting'], { input: 'x\n' })
  const child = spawn(process.execPath, [...FROM_SOURCES, MAIN, 'consume', 'waiting'], {
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  let stdout = ''
  child.stdout.on('data', (chunk: Buffer) => (stdout += chunk.toString()))
  await once(child.stdout, 'data')
  child.kill('SIGINT')
  expect(await once(child, 'exit')).toEqual([130, null])
  expect(stdout).toBe('x\n')
})
