import { X509Certificate } from 'node:crypto'
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ErrorCode } from '@millrace/protocol'
import { expect, test } from 'vitest'
import { WAIT_MS } from '../../../../test/rig/time-limits.ts'
import { Admin, type ClientOptions, Cluster } from '../../../client/src/index.ts'
import { startEmbeddedServer } from '../../src/embedded-server.ts'
import { Visitor } from '../http/visitor.ts'
import { CA, keptLog, SSL_NODE, store, temporaryFolder } from '../security/secured-node.ts'

const POLL = { timeout: WAIT_MS, interval: 250 }
const login = (username: string) => ({ mechanism: 'scram-sha-256', username, password: 'secret' }) as const

/** The values of one metric, by their labels. */
async function samples(visitor: Visitor, name: string): Promise<[labels: string, value: number][]> {
  const [, text] = await visitor.ask('/metrics')
  const lines = text.matchAll(new RegExp(String.raw`^${name}\{(.*)\} (\S+)$`, 'gm'))
  return Array.from(lines, ([, labels, value]) => [labels!, Number(value)])
}

test("the metrics give each certificate's expiry once, and follow a replaced file", async () => {
  using folder = temporaryFolder()
  const [own, trusted] = [join(folder.path, 'own.pem'), join(folder.path, 'trusted.pem')]
  copyFileSync(store('node.pem'), own)
  writeFileSync(trusted, readFileSync(CA, 'utf8').repeat(2))
  const files = { 'ssl.keystore.location': own, 'ssl.truststore.location': trusted }
  const settings = { ...SSL_NODE, ...files, 'http.listeners': 'HTTPS://127.0.0.1:0' }
  await using server = await startEmbeddedServer({ settings, log: keptLog() })
  const expiries = () =>
    samples(new Visitor(server.httpUrl!), 'millrace_certificate_expiry_timestamp_seconds')
  const sampleOf = (listener: string, kind: string, file: string) => {
    const { serialNumber, validToDate } = new X509Certificate(readFileSync(file))
    const labels = new RegExp(`^listener="${listener}",kind="${kind}",subject=".+",serial="${serialNumber}"$`)
    return [expect.stringMatching(labels), validToDate.getTime() / 1000]
  }
  const before = await expiries()
  expect(new Map(before).size).toBe(before.length)
  for (const listener of ['SSL', 'HTTPS']) {
    expect(before).toContainEqual(sampleOf(listener, 'certificate', own))
    expect(before).toContainEqual(sampleOf(listener, 'authority', CA))
  }
  copyFileSync(store('server-only.pem'), own)
  await expect.poll(expiries, POLL).toContainEqual(sampleOf('SSL', 'certificate', own))
  expect(await expiries()).not.toContainEqual(sampleOf('SSL', 'certificate', store('node.pem')))
})

test('the metrics and the dashboard name the clients that the end of a transition would lock out', async () => {
  const settings = {
    ...SSL_NODE,
    listeners: 'SASL_SSL://127.0.0.1:0',
    shards: 2,
    'http.listeners': '127.0.0.1:0',
    'security.transition': 'prefer',
    'authorizer.class.name': 'StandardAuthorizer',
    'super.users': 'User:admin',
    'initial.user.name': 'admin',
    'initial.user.password': 'secret',
  }
  await using server = await startEmbeddedServer({ settings, log: keptLog() })
  const { bootstrap } = server
  const [tls, sasl] = [{ ca: CA }, login('admin')]
  const clients: Record<string, Partial<ClientOptions>> = {
    moved: { tls, sasl },
    old: {},
    'no-login': { tls },
    'no-tls': { sasl },
  }
  for (const [clientId, options] of Object.entries(clients)) {
    await using admin = new Admin({ bootstrap, clientId, ...options })
    await admin.listTopics()
  }
  const expected = [
    ['no-login', 'login'],
    ['no-tls', 'tls'],
    ['old', 'tls+login'],
  ]
  const visitor = new Visitor(server.httpUrl!)
  const seen = await samples(visitor, 'millrace_security_transition_client_last_seen_timestamp_seconds')
  expect(seen.map(([labels]) => labels).toSorted()).toEqual(
    expected.map(
      ([id, lacks]) => `listener="SASL_SSL",client_id="${id}",address="127.0.0.1",lacks="${lacks}"`,
    ),
  )
  expect(await samples(visitor, 'millrace_security_transition')).toEqual([['listener="SASL_SSL"', 1]])

  await visitor.logIn({ user: 'admin', password: 'secret' })
  const { cluster } = (await visitor.watch((update) => update.cluster.nodeSecurity !== null)).at(-1)!
  const listed = cluster.nodeSecurity!.transitionClients.map(({ clientId, lacks }) => [clientId, lacks])
  expect(new Set(listed)).toEqual(new Set(expected))
  expect(cluster.problems).toContainEqual(expect.objectContaining({ id: 'transition', level: 'warning' }))

  await using admin = new Admin({ bootstrap, tls, sasl })
  await admin.setScramUsers([{ name: 'ann', password: 'secret' }])
  const ann = new Cluster({ bootstrap, tls, sasl: login('ann') })
  const answer = await ann.requestAny('DescribeCluster', { includeSecurity: true }).finally(() => ann.close())
  expect(answer).toMatchObject({ errorCode: ErrorCode.CLUSTER_AUTHORIZATION_FAILED, security: null })
})
