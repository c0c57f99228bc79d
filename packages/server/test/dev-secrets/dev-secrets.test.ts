import { X509Certificate } from 'node:crypto'
import { chmodSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { hasFileModes } from '../../../../test/rig/machine-features.ts'
import { prepareDevSecrets } from '../../src/dev-secrets/dev-secrets.ts'
import { temporaryFolder } from '../security/secured-node.ts'

const DAY_MS = 86_400_000

function filesIn(folder: string): Record<string, string> {
  return Object.fromEntries(
    readdirSync(folder).map((name) => [name, readFileSync(join(folder, name), 'utf8')]),
  )
}

test('secrets are made once, are for their owner alone, and appear in no setting', async () => {
  using parent = temporaryFolder()
  const folder = join(parent.path, 'secrets')
  const { admin, node, settings } = await prepareDevSecrets(folder)
  const files = filesIn(folder)
  chmodSync(join(folder, 'node.pem'), 0o644)
  expect(await prepareDevSecrets(folder)).toMatchObject({ admin, node, replaced: [] })
  expect(filesIn(folder)).toEqual(files)
  const isShared = (name: string): boolean =>
    hasFileModes && (statSync(join(folder, name)).mode & 0o077) !== 0
  expect(['.', ...Object.keys(files)].filter((name) => name !== 'ca.pem' && isShared(name))).toEqual([])
  expect(files['ca.pem']).not.toContain('PRIVATE')
  expect(admin.password).not.toBe(node.password)
  expect(JSON.stringify(settings())).not.toMatch(new RegExp(`${admin.password}|${node.password}`))
})

test.each([
  ['has expired', 400, [], ['node.pem']],
  ['expires soon', 350, [], ['node.pem']],
  ['lacks a host', 0, ['broker-1', '10.0.0.7'], ['node.pem']],
  ['has an expired authority', 4000, [], ['authority.pem', 'node.pem']],
])('a certificate that %s is renewed, and the passwords stay', async (_title, ageDays, hosts, replaced) => {
  using folder = temporaryFolder()
  const old = await prepareDevSecrets(folder.path, { nowMs: Date.now() - ageDays * DAY_MS })
  const renewed = await prepareDevSecrets(folder.path, { hosts })
  expect(renewed).toMatchObject({ admin: old.admin, replaced })
  expect(renewed.ca === old.ca).toBe(!replaced.includes('authority.pem'))
  const certificate = new X509Certificate(filesIn(folder.path)['node.pem']!)
  expect(certificate.verify(new X509Certificate(renewed.ca).publicKey)).toBe(true)
  expect(certificate.validToDate.getTime()).toBeGreaterThan(Date.now() + 300 * DAY_MS)
  for (const host of ['localhost', ...hosts]) expect(certificate.subjectAltName).toContain(host)
})

test('damaged files are replaced and named', async () => {
  using folder = temporaryFolder()
  const { ca } = await prepareDevSecrets(folder.path)
  for (const name of ['node.pem', 'admin.password', 'ca.pem']) writeFileSync(join(folder.path, name), '')
  expect((await prepareDevSecrets(folder.path)).replaced).toEqual(['node.pem', 'admin.password'])
  expect(filesIn(folder.path)['ca.pem']).toBe(ca)
})
