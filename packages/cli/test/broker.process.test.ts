import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import {
  closeSync,
  existsSync,
  mkdtempSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { createServer } from 'node:net'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { text } from 'node:stream/consumers'
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest'
import { threadsOf } from '../../../test/rig/system.ts'
import { WAIT_MS } from '../../../test/rig/time-limits.ts'
import { callCli, runCli } from './run-cli.ts'
import { installedMain } from '../../../test/rig/installed-main.ts'

const MAIN = installedMain()

let folder: string
let data: string
let children: ChildProcess[]

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'millrace-broker-'))
  data = join(folder, 'data')
  children = []
})
afterEach(async () => {
  for (const child of children) {
    if (child.exitCode !== null || child.signalCode !== null) continue
    child.kill('SIGKILL')
    await once(child, 'exit')
  }
  rmSync(folder, { recursive: true })
})

/** Resolves with the line of the log that says that it is ready. */
async function startBroker(
  ...args: string[]
): Promise<{ child: ChildProcess; ready: Record<string, unknown>; stderr: Promise<string> }> {
  const child = spawn(
    process.execPath,
    [MAIN, 'broker', '--data', data, '--listen', '127.0.0.1:0', '--shards', '0', ...args],
    { stdio: ['ignore', 'pipe', 'pipe'] },
  )
  children.push(child)
  const stderr = text(child.stderr)
  for await (const line of createInterface(child.stdout)) {
    const entry = JSON.parse(line) as Record<string, unknown>
    if (entry.msg === 'broker is ready') return { child, ready: entry, stderr }
  }
  throw new Error(`the broker ended before it was ready: ${await stderr}`)
}

function broker(...args: string[]) {
  return runCli(['broker', '--listen', '127.0.0.1:0', '--shards', '0', ...args])
}

describe('millrace broker', () => {
  // Node 22 starts the pool to load the program. Any asynchronous file call before the pool is sized would do the same.
  test.runIf(process.platform === 'linux' && parseInt(process.versions.node) >= 24)(
    "sizes libuv's thread pool for its shards",
    async () => {
      const threads = threadsOf((await startBroker('--shards', '2')).child.pid!)
      expect(threads.filter(({ name }) => name === 'libuv-worker')).toHaveLength(7)
    },
  )

  test('serves, stops cleanly on SIGTERM, and keeps identity and records', async () => {
    const first = await startBroker()
    const bootstrap = String(first.ready.address)
    await callCli(['topic', 'create', 'kept', '--bootstrap', bootstrap])
    writeFileSync(join(folder, 'lines'), 'a\nb\n')
    await callCli(['produce', 'kept', '--file', join(folder, 'lines'), '--bootstrap', bootstrap])
    first.child.kill('SIGTERM')
    expect(await once(first.child, 'exit')).toEqual([0, null])
    expect(existsSync(join(data, '.kafka_cleanshutdown'))).toBe(true)
    expect(existsSync(join(data, '.lock'))).toBe(false)

    const second = await startBroker()
    expect(second.ready).toMatchObject({
      nodeId: first.ready.nodeId,
      clusterId: first.ready.clusterId,
      flush: 'commit',
    })
    const again = await callCli([
      'consume',
      'kept',
      '--exit-at-end',
      '--bootstrap',
      String(second.ready.address),
    ])
    expect(again.stdout).toBe('a\nb\n')
  })

  test('outlives the terminal where it was started with nohup, and not behind a pipe', async () => {
    const log = join(folder, 'nohup.out')
    const out = openSync(log, 'w')
    const args = [MAIN, 'broker', '--data', data, '--listen', '127.0.0.1:0', '--shards', '0']
    const child = spawn(process.execPath, [...args], { stdio: ['ignore', out, out] })
    closeSync(out)
    children.push(child)
    const printed = await vi.waitFor(() => {
      const lines = readFileSync(log, 'utf8')
      expect(lines).toContain('broker is ready')
      return lines
    }, WAIT_MS)
    child.kill('SIGHUP')
    const { code } = await callCli(['topic', 'list', '--bootstrap', /127\.0\.0\.1:\d+/.exec(printed)![0]])
    child.kill('SIGTERM')
    expect([code, ...(await once(child, 'exit'))]).toEqual([0, 0, null])

    const piped = await startBroker()
    piped.child.kill('SIGHUP')
    expect(await once(piped.child, 'exit')).toEqual([0, null])
    expect(existsSync(join(data, '.kafka_cleanshutdown'))).toBe(true)
  })

  test('that stands still keeps no produce from ending with Ctrl-C', async () => {
    const { child, ready } = await startBroker()
    const bootstrap = ['--bootstrap', String(ready.address)]
    await callCli(['topic', 'create', 'unheard', ...bootstrap])
    // An hour: if the records under way were given all of it, this would hang.
    const args = [MAIN, 'produce', 'unheard', '--timeout', '3600000', ...bootstrap]
    const producer = spawn(process.execPath, args)
    children.push(producer)
    producer.stdin.write('x\n')
    await callCli(['consume', 'unheard', '--max', '1', ...bootstrap])
    child.kill('SIGSTOP')
    // More than a pipe holds: some of it has been read when all is written.
    await new Promise((resolve) => producer.stdin.write(`${'y'.repeat(1000)}\n`.repeat(3000), resolve))
    producer.kill('SIGINT')
    expect(await once(producer, 'exit')).toEqual([130, null])
  })

  test('refuses a data folder that another broker serves, and takes it over when that one was killed', async () => {
    const { child } = await startBroker()
    expect(await broker('--data', data)).toEqual({
      code: 1,
      stdout: '',
      stderr: `error: data directory ${data} is in use by process ${child.pid}\nStop that broker first (kill ${child.pid}), or choose another directory with --data.\n`,
    })
    child.kill('SIGKILL')
    await once(child, 'exit')
    expect(existsSync(join(data, '.lock'))).toBe(true)
    await startBroker()
  })

  test('ends when its data folder is removed, rather than acknowledge what no later start finds', async () => {
    const { child } = await startBroker()
    const lines: string[] = []
    createInterface(child.stdout!).on('line', (line) => lines.push(line))
    const exited = once(child, 'exit')
    // One step: a file that the broker writes meanwhile would make a removal fail.
    renameSync(data, join(folder, 'taken-away'))
    expect(await exited).toEqual([70, null])
    await vi.waitFor(() => expect(lines.at(-1)).toContain(`The data directory ${data} is gone`), WAIT_MS)
    expect(existsSync(data)).toBe(false)
  })

  test('says what kept it from leaving its folder in order', async () => {
    const { child, stderr } = await startBroker()
    const exited = once(child, 'exit')
    // One step: the broker may be writing a checkpoint there, which would make a removal fail.
    renameSync(join(data, '__cluster_metadata-0'), join(folder, 'taken-away'))
    child.kill('SIGTERM')
    expect(await exited).toEqual([1, null])
    expect(await stderr).toMatch(
      /^error: stopped, but data directory .* could not be closed cleanly: ENOENT: .*\nCheck the disk .*\n$/,
    )
  })

  test('refuses a port that is in use, and leaves the folder to the next start', async () => {
    const occupant = createServer().listen(0, '127.0.0.1')
    await once(occupant, 'listening')
    const { port } = occupant.address() as AddressInfo
    expect(await runCli(['broker', '--data', data, '--listen', `127.0.0.1:${port}`])).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(
        new RegExp(`^error: address 127.0.0.1:${port} is in use by another process\n.*--listen.*\n$`),
      ),
    })
    occupant.close()
    await startBroker()
  })

  test('refuses the folder of another node or cluster', async () => {
    const { child, ready } = await startBroker('--node-id', '7')
    child.kill('SIGTERM')
    await once(child, 'exit')
    expect((await broker('--data', data)).stderr).toBe(
      `error: data directory ${data} belongs to node 7, but this is node 1\nStart with --node-id 7 to serve it, or choose another directory with --data.\n`,
    )
    const other = await broker('--data', data, '--node-id', '7', '--set', 'cluster.id=AAAAAAAAAAAAAAAAAAAAAw')
    expect(other.stderr).toContain(`belongs to cluster ${String(ready.clusterId)}`)
    expect(existsSync(join(data, '.kafka_cleanshutdown'))).toBe(true)
  })

  test.each([
    [
      'a folder that cannot be',
      ['--data', '/proc/nothing'],
      /^error: data directory \/proc\/nothing cannot be used: .*\n.*--data.*\n$/,
    ],
    [
      'a file as its folder',
      ['--data', import.meta.filename],
      /^error: data directory .* cannot be used: it, or a part of its path, is a file\n.*\n$/,
    ],
    [
      'an open listener',
      ['--listen', '0.0.0.0:0'],
      /^error: listener 0\.0\.0\.0:0 can be reached .*\n.*--allow-insecure.*\n$/,
    ],
    [
      'a host that is not there',
      ['--listen', 'nowhere.invalid:9092', '--allow-insecure'],
      /^error: cannot listen on nowhere\.invalid:9092: .*\n.*\n$/,
    ],
  ])('refuses %s in a line or two', async (_what, args, message) => {
    const { code, stdout, stderr } = await broker('--data', data, '--log-level', 'warn', ...args)
    expect(stderr).toMatch(message)
    expect([code, stdout]).toEqual([1, ''])
  })

  test.each([
    [
      'a setting that does not exist',
      ['--set', 'shrads=1'],
      /^error: --set: Unknown configuration shrads. Did you mean shards\?\n.*\n$/,
    ],
    [
      'a configuration file that is not there',
      ['--config', '/nowhere.yaml'],
      /^error: configuration file \/nowhere\.yaml does not exist\n$/,
    ],
  ])('refuses %s in a line or two', async (_what, args, message) => {
    const { code, stdout, stderr } = await callCli(['broker', '--data', data, ...args])
    expect(stderr).toMatch(message)
    expect([code, stdout]).toEqual([1, ''])
  })

  test('names the line of its configuration file', async () => {
    const file = join(folder, 'millrace.yaml')
    writeFileSync(file, 'shards: 0\nlog.retention.ms: soon\n')
    const { code, stderr } = await callCli(['broker', '--config', file])
    expect(code).toBe(1)
    expect(stderr).toContain(`${file}:2: Invalid value soon for configuration log.retention.ms`)
  })

  test('says what is damaged in its folder instead of starting', async () => {
    const { child } = await startBroker()
    child.kill('SIGTERM')
    await once(child, 'exit')
    for (const name of ['meta.properties', 'meta.properties.copy']) {
      const file = join(data, name)
      writeFileSync(file, readFileSync(file, 'utf8').replace('node.id=1', 'node.id=?'))
    }
    expect(await broker('--data', data)).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(
        /^error: data directory .* is damaged: .*meta\.properties.*\nNothing was changed/,
      ),
    })
  })
})
