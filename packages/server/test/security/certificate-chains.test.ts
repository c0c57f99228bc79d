import { copyFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { nodeEnv } from '@millrace/base/node'
import { shownPath, storePath } from '../../../../test/oracle/trust-table/peer.ts'
import { Authority } from '../../../../test/rig/certificates.ts'
import { checkConfig } from '../../src/config/check-config.ts'
import { listenerSecurity } from '../../src/config/listener-security.ts'
import { loadSettings, startEmbeddedServer } from '../../src/embedded-server.ts'
import { loadTls } from '../../src/node/node-certificates.ts'
import { principalSeen, temporaryFolder } from './secured-node.ts'

const root = await Authority.create('Root')
const intermediate = await Authority.create('Intermediate', root)
const foreign = await Authority.create('Foreign')

/** A key, its certificate, and the certificates of `chain`. */
async function keystore(name: string, issuer: Authority, ...chain: Authority[]): Promise<string> {
  const { key, cert } = await issuer.issue([name, '127.0.0.1'])
  return [key, cert, ...chain.map((authority) => authority.cert)].join('\n')
}

function settingsOf(own: string, trusted: string): Record<string, string> {
  return {
    listeners: 'SSL://127.0.0.1:0',
    'ssl.keystore.key': own,
    'ssl.keystore.certificate.chain': own,
    'ssl.truststore.certificates': trusted,
  }
}

async function warningsOf(settings: Record<string, string>): Promise<readonly string[]> {
  const flags = Object.entries(settings).map(([key, value]) => ({ key, value, origin: '--set' }))
  return (await checkConfig({ flags })).warnings
}

test.each<[string, Authority[], Authority, string | null]>([
  ['a whole chain', [intermediate, intermediate], root, null],
  ['a trusted intermediate', [intermediate], intermediate, null],
  ['a missing intermediate', [intermediate], root, 'CN=Intermediate'],
  ['a foreign authority', [foreign, foreign], root, 'CN=Foreign'],
  ['another authority of the same name', [await Authority.create('Root')], root, 'CN=Root'],
])('the check knows whether nodes would trust %s', async (_title, [issuer, ...chain], trusted, missing) => {
  const warnings = await warningsOf(settingsOf(await keystore('node', issuer!, ...chain), trusted.cert))
  expect(warnings).toEqual(missing === null ? [] : [expect.stringMatching(`${missing}.*intermediate`)])
})

test("the check warns if the certificate lacks the controller's name in the list of voters", async () => {
  const warnings = await warningsOf({
    ...settingsOf(await keystore('node', root), root.cert),
    listeners: 'SSL://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093',
    'listener.security.protocol.map': 'CONTROLLER:SSL',
    'ssl.client.auth': 'required',
    'node.id': '1',
    'process.roles': 'broker,controller',
    'controller.quorum.voters': '1@localhost:9093',
  })
  expect(warnings).toContainEqual(expect.stringMatching(/CONTROLLER.* is not for localhost/))
})

test('a renewal without its intermediate is not loaded, but a change of authority is', async () => {
  using folder = temporaryFolder()
  const [own, trusted] = [join(folder.path, 'node.pem'), join(folder.path, 'ca.pem')]
  writeFileSync(own, await keystore('first', intermediate, intermediate))
  writeFileSync(trusted, root.cert)
  const loaded = await loadSettings({ settings: settingsOf(own, trusted) })
  const tls = loadTls(nodeEnv().net, 'SSL', listenerSecurity(loaded, 'SSL', null).tls!)
  const afterWriting = (path: string, text: string): unknown[] => {
    writeFileSync(path, text)
    const { subject, problem } = tls.certificates()
    return [subject, problem]
  }
  expect(afterWriting(own, await keystore('second', intermediate))).toEqual([
    'CN=first',
    expect.stringContaining('intermediate'),
  ])
  expect(afterWriting(own, await keystore('second', intermediate, intermediate))).toEqual(['CN=second', null])
  expect(afterWriting(trusted, `${root.cert}\n${foreign.cert}`)).toEqual(['CN=second', null])
  expect(afterWriting(own, await keystore('third', foreign))).toEqual(['CN=third', null])
  expect(afterWriting(trusted, foreign.cert)).toEqual(['CN=third', null])
  // An authority can always be removed, even the node's own.
  expect(afterWriting(trusted, root.cert)).toEqual(['CN=third', null])
})

test('a renewal that is not meant for servers is not loaded', async () => {
  using folder = temporaryFolder()
  const own = join(folder.path, 'node.pem')
  copyFileSync(shownPath('direct'), own)
  const loaded = await loadSettings({ settings: settingsOf(own, storePath('root.pem')) })
  const tls = loadTls(nodeEnv().net, 'SSL', listenerSecurity(loaded, 'SSL', null).tls!)
  copyFileSync(shownPath('client-only'), own)
  expect(tls.certificates()).toMatchObject({
    subject: 'CN=direct',
    problem: expect.stringContaining('lacks serverAuth'),
  })
})

test("a client's error mentions a missing intermediate", async () => {
  const settings = settingsOf(await keystore('node', intermediate), root.cert)
  await using server = await startEmbeddedServer({ settings })
  expect(await principalSeen({ bootstrap: server.bootstrap, tls: { ca: root.cert } })).toContain(
    'intermediate',
  )
})
