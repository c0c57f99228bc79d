import { spawnSync } from 'node:child_process'
import { pbkdf2, pbkdf2Sync } from 'node:crypto'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { promisify } from 'node:util'
import { gzip, gzipSync } from 'node:zlib'
import { expect, it } from 'vitest'
import { volumeTest } from '../../../../test/rig/volume.ts'
import { simulate } from '../../src/index.ts'

const realSetTimeout = setTimeout

it.each<[string, () => Promise<unknown>]>([
  ['waits for a real file', () => readFile(import.meta.filename)],
  ['sets a real timer', () => new Promise((resolve) => realSetTimeout(resolve, 1))],
])('an application that %s fails the run at that line', async (problem, main) => {
  const run = simulate({ seed: 1 }, async (sim) => {
    sim.start('app', main)
    await sim.sleep(1000)
  })
  await expect(run).rejects.toMatchObject({
    message: expect.stringContaining(`in app: the code ${problem}`),
    cause: { stack: expect.stringMatching(/^.*\n.*real-world-watch\.test\.ts/) },
  })
})

it('a request to a real server fails the run', async () => {
  await using server = createServer((_, response) => response.end()).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  let request: Promise<Response> | undefined
  await expect(simulate({ seed: 1 }, () => (request = fetch(url)))).rejects.toThrow('uses the real network')
  await request
})

it.each<[string, () => Promise<unknown>]>([
  ['HASHREQUEST', () => crypto.subtle.digest('SHA-256', new Uint8Array(3))],
  ['PBKDF2REQUEST', () => promisify(pbkdf2)('a', 'b', 1, 8, 'sha256')],
  ['asynchronous zlib', () => promisify(gzip)('a')],
])('a run that hangs names the open %s and its line, and no synchronous call', async (wait, begin) => {
  const run = simulate({ seed: 1, timeLimitMs: 20_000 }, async () => {
    gzipSync(pbkdf2Sync('a', 'b', 1, 8, 'sha256'))
    await begin()
  })
  const message = await run.then(String, (error: Error) => error.message)
  expect(message.split('\n').filter((line) => line.startsWith('Still open'))).toEqual([
    expect.stringMatching(new RegExp(`${wait}.* at .*real-world-watch\\.test\\.ts`)),
  ])
})

volumeTest('a default pino logger writes to standard output', () => {
  const program = `
    import pino from 'pino'
    import { simulate } from '${new URL('../../src/index.ts', import.meta.url).href}'
    const log = pino()
    await simulate({ seed: 1 }, async (sim) => {
      for (const message of ['one', 'two']) await sim.sleep(10).then(() => log.info(message))
    })
    log.info('three')`
  const args = ['--conditions=source', '--input-type=module', '-e', program]
  const { stdout, stderr, status } = spawnSync(process.execPath, args, { encoding: 'utf8' })
  expect(status, stderr).toBe(0)
  expect(stdout.match(/(?<="msg":")\w+/g)).toEqual(['one', 'two', 'three'])
})

it('synchronous calls are allowed', () =>
  simulate({ seed: 1 }, () => expect(readFileSync(import.meta.filename, 'utf8')).toContain('simulate')))
