/** The published clients in workerd, the runtime of Cloudflare Workers, bundled by Wrangler. */
import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { install, LIKE_NPM, pack } from '../rig/installed-packages.ts'
import { npmProgram } from './downloads.ts'
import { runOn, VERSIONS } from './platforms.ts'

const tarballs = pack()
const cwd = mkdtempSync(join(tmpdir(), 'millrace-workers-'))
const ORDER = ['{"cents":1200}']
const ALL_CODECS = [true, true, true, true, true]

beforeAll(async () => {
  const ours = ['millrace', '@millrace/producer-client', '@millrace/kafkajs', '@millrace/testkit']
  const files = ours.map((name) => `file:${tarballs.get(name)}`)
  await install(cwd, 'pnpm', [...files, `wrangler@${VERSIONS.wrangler}`, ...LIKE_NPM])
  cpSync(join(import.meta.dirname, 'workers'), cwd, { recursive: true })
})
afterAll(() => rmSync(cwd, { recursive: true }))

describe.each(['2025-09-15', '2027-01-01'])('with the compatibility date %s', (date) => {
  let outcomes: Record<string, unknown>

  beforeAll(async () => {
    const workerd = npmProgram('@cloudflare/workerd-linux-64', VERSIONS.workerd, 'bin/workerd')
    outcomes = JSON.parse((await runOn('linux', ['drive.mjs', workerd, date], { cwd })).stdout)
  })

  it('the clients send and read over TLS with SCRAM and PLAIN, on both wires and with all codecs', () => {
    expect(outcomes).toMatchObject({
      send: [0, 1],
      read: ORDER,
      plain: ORDER,
      codecs: ALL_CODECS,
      kafkajs: '0',
    })
  })

  it('the clients send and read in plaintext', () => {
    expect(outcomes['plaintext']).toEqual([0, ALL_CODECS])
  })

  it('transactions commit and abort', () => {
    expect(outcomes['transactions']).toEqual(['1', '2'])
  })

  it("a group's run continues where the previous request has committed", () => {
    expect(outcomes['group']).toEqual([[0], [1]])
  })

  it("concurrent requests don't use each other's connections", () => {
    const { offsets, reads } = outcomes['parallel'] as { offsets: number[]; reads: unknown[] }
    expect(new Set(offsets)).toEqual(new Set(Array(20).keys()))
    expect(reads).toEqual(Array(20).fill(ORDER))
    expect(outcomes['readAfterKeep']).toEqual(['2'])
  })

  it('a client of another request or of the global scope fails with the remedy', () => {
    expect(outcomes['keep']).toBe('3')
    expect(outcomes['reuse']).toEqual(Array(8).fill(expect.stringMatching(/can't share.*await using/)))
    expect(outcomes['globalScope']).toHaveProperty(
      'message',
      expect.stringMatching(/global scope.*await using/),
    )
  })

  it('a Durable Object keeps its client between requests', () => {
    expect(outcomes['durableObject']).toEqual([0, 1])
  })

  it.each([
    ['ownCa', 'CONFIG', 'Cloudflare Workers does not enforce tls.ca'],
    ['wrongPassword', 'SASL', 'password'],
    ['wrongHostname', 'CONNECTION', 'a certificate from a public CA, for this host name'],
    ['unknownCa', 'CONNECTION', 'a certificate from a public CA, for this host name'],
    ['missingTls', 'TLS', 'this port speaks TLS'],
    ['needlessTls', 'TLS', 'this port has no TLS'],
    ['noBroker', 'CONNECTION', 'nothing listens there'],
  ])('%s fails with %s: %s', (check, code, text) => {
    expect(outcomes[check]).toMatchObject({ code, message: expect.stringContaining(text) })
  })
})
