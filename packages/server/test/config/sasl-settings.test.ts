import { expect, test } from 'vitest'
import { type NodeConfig, nodeConfig } from '../../src/config/node-config.ts'
import { loadSettings } from '../../src/embedded-server.ts'

type Settings = Readonly<Record<string, string | number>>

const URL_KEY = 'sasl.oauthbearer.jwks.endpoint.url'
const BEARER = {
  'sasl.enabled.mechanisms': 'OAUTHBEARER',
  [URL_KEY]: 'https://issuer.example/keys',
  'sasl.oauthbearer.expected.issuer': 'https://issuer.example',
  'sasl.oauthbearer.expected.audience': 'millrace',
}
const plain = (options: string): Settings => ({
  'sasl.enabled.mechanisms': 'PLAIN',
  'listener.name.sasl_plaintext.plain.sasl.jaas.config': `org.apache.kafka.common.security.plain.PlainLoginModule required ${options};`,
})

async function config(settings: Settings): Promise<NodeConfig> {
  return nodeConfig(
    await loadSettings({ settings: { listeners: 'SASL_PLAINTEXT://127.0.0.1:0', ...settings } }),
  )
}

test("a listener's users and sessions come from the keys with its prefix", async () => {
  const { broker } = await config({
    ...plain(String.raw`username="x" user_ann="a \"b\"; c\\" user_bo@b.org='p=q' "user_c d"=bare`),
    'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-512',
    'sasl.jaas.config': 'PlainLoginModule required user_other="x";',
    'listener.name.sasl_plaintext.scram-sha-512.connections.max.reauth.ms': 5000,
  })
  expect(broker?.listener.security?.sasl).toMatchObject({
    plainUsers: new Map([
      ['ann', 'a "b"; c\\'],
      ['bo@b.org', 'p=q'],
      ['c d', 'bare'],
    ]),
    sessionMsMax: new Map([['SCRAM-SHA-512', 5000]]),
  })
})

test.each([
  'file:///etc/millrace/keys.json',
  'http://127.0.0.1:8080/keys',
  'http://localhost/keys',
  'http://[::1]/keys',
])('the key set may be %s', async (url) => {
  const { broker } = await config({ ...BEARER, [URL_KEY]: url })
  expect(broker?.listener.security?.sasl?.bearer?.keySetUrl).toBe(url)
})

test.each<[Settings, string]>([
  [{ 'sasl.enabled.mechanisms': 'GSSAPI' }, 'there is no Kerberos'],
  [{ 'sasl.enabled.mechanisms': 'GSSAPI,PLAIN' }, 'is not one of'],
  [{ 'sasl.enabled.mechanisms': '' }, 'at least one mechanism'],
  [plain('user_ann="canary'), "can't be read"],
  [plain('user_ann=""'), 'give user_ann a password'],
  [{ 'sasl.server.callback.handler.class': 'com.acme.Ldap' }, "Java classes can't be run"],
  [{ 'sasl.enabled.mechanisms': 'OAUTHBEARER' }, 'Unsecured tokens are not supported'],
  [{ ...BEARER, 'sasl.oauthbearer.expected.issuer': '' }, 'needs sasl.oauthbearer.expected.issuer'],
  [{ ...BEARER, 'sasl.oauthbearer.expected.audience': '' }, 'needs sasl.oauthbearer.expected.audience'],
  [{ ...BEARER, 'sasl.oauthbearer.clock.skew.seconds': 31 }, 'no more than 30'],
  [{ ...BEARER, [URL_KEY]: 'http://issuer.example/keys' }, 'use https://'],
  [{ ...BEARER, [URL_KEY]: 'http://127.0.0.1.issuer.example/keys' }, 'use https://'],
  [{ ...BEARER, [URL_KEY]: 'https://ann:canary@issuer.example/keys' }, 'leave out the user'],
  [{ 'initial.user.name': 'admin' }, 'needs initial.user.password'],
  [{ 'initial.user.password': 'canary' }, 'needs initial.user.name'],
  [
    {
      'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-256',
      'sasl.node.username': 'admin',
      'sasl.node.password': 'canary',
      'initial.user.name': 'admin',
      'initial.user.password': 'canary2',
    },
    'choose another name',
  ],
])('%j is refused, without its secret', async (settings, remedy) => {
  const error = (await config(settings).catch((reason: unknown) => reason)) as Error
  expect(error.message).toContain(remedy)
  expect(error.message).not.toContain('canary')
})
