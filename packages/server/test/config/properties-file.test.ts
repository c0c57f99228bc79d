import { chmodSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { inspect } from 'node:util'
import { afterAll, expect, test } from 'vitest'
import { hasFileModes } from '../../../../test/rig/machine-features.ts'
import { checkConfig } from '../../src/config/check-config.ts'
import { loadConfig } from '../../src/config/load-config.ts'
import { store, temporaryFolder } from '../security/secured-node.ts'

const folder = temporaryFolder()
afterAll(() => folder[Symbol.dispose]())

function file(content: string, name = 'server.properties', mode = 0o600): string {
  const path = join(folder.path, name)
  writeFileSync(path, content)
  chmodSync(path, mode)
  return path
}

const SINGLE_NODE = `# One node, as Kafka 4 has it
process.roles=broker,controller
broker.id = 7
controller.quorum.bootstrap.servers=localhost:9093
listeners=PLAINTEXT://localhost:9092,\\
  CONTROLLER://localhost:9093
controller.listener.names=CONTROLLER
num.io.threads=8
log.retention.hours: 24
ssl.keymanager.algorithm=SunX509
`

test.each(['server.properties', 'kafka.conf'])(
  "%s gives Kafka's keys, and one warning for the others",
  async (name) => {
    const configFile = file(SINGLE_NODE.replaceAll('\n', ' \r\n'), name)
    const { settings, listeners, warnings } = await checkConfig({ configFile })
    expect(settings).toContainEqual({ key: 'node.id', value: '7', origin: `${configFile}:3` })
    expect(settings).toContainEqual({ key: 'log.retention.hours', value: '24', origin: `${configFile}:9` })
    expect(listeners.map(({ address }) => address)).toEqual(['localhost:9092', 'localhost:9093'])
    expect(warnings).toEqual([
      expect.stringMatching(
        /ignores them: controller.quorum.bootstrap.servers, num.io.threads, ssl.keymanager.algorithm$/,
      ),
    ])
  },
)

test.each([
  ['ssl.client.auht=required', 'Did you mean ssl.client.auth?'],
  ['sssl.client.auth=required', 'Did you mean ssl.client.auth?'],
  ['principal.builder.class=com.acme.Builder', "can't honour principal.builder.class"],
  ['delete.topics.enable=false', 'Did you mean delete.topic.enable?'],
  ['listener.name.ssl.ssl.clientauth=required', 'Unknown configuration listener.name'],
  ['log.dris=/data', 'Did you mean log.dirs?'],
  ['log.dirs=/data # ours', 'the comment in'],
  ['zookeeper.connect=zk:2181', 'list the controllers in controller.quorum.voters'],
  ['controller.quorum.bootstrap.servers=a:9093,b:9093', 'list the controllers in controller.quorum.voters'],
  ['ssl.key.password=${env:NOT_SET_ANYWHERE}', 'the variable NOT_SET_ANYWHERE, which is not set'],
  ['ssl.key.password=${file:/nowhere/key}', 'the file /nowhere/key, which does not exist'],
  ['ssl.key.password=${vault:secret/key}', 'an unknown provider'],
])('%s stops the start', async (line, problem) => {
  await expect(loadConfig({ configFile: file(line) })).rejects.toThrow(problem)
})

test('references are replaced, and a secret that others can read is warned of', async () => {
  const whole = file('canary-1\n', 'whole', 0o644)
  const keys = file('a=canary-2\nb=other', 'keys')
  const configFile = file(`config.providers=secrets
config.providers.secrets.class=org.apache.kafka.common.config.provider.FileConfigProvider
ssl.key.password=\${file:${whole}}
ssl.keystore.password=\${secrets:${keys}:a}
ssl.truststore.password=\${dir:${folder.path}:whole}
sasl.jaas.config=PlainLoginModule required password="\${env:SECRET}";`)
  const { values, ...shown } = await loadConfig({ configFile, environment: { SECRET: 'canary-$&' } })
  expect(values).toMatchObject({
    'ssl.key.password': 'canary-1',
    'ssl.keystore.password': 'canary-2',
    'ssl.truststore.password': 'canary-1',
    'sasl.jaas.config': 'PlainLoginModule required password="canary-$&";',
  })
  expect(shown.warnings).toEqual(hasFileModes ? [expect.stringContaining(`${whole} holds a secret`)] : [])
  expect(inspect(shown, { depth: null })).not.toContain('canary')
})

test.each([
  ['a.properties', 'sasl.jaas.config=PlainLoginModule required\n  canary";'],
  ['a.properties', 'ssl.key.pasword=canary'],
  [
    'a.properties',
    'listeners=SSL://127.0.0.1:1\nssl.keystore.key=canary\nssl.keystore.certificate.chain=canary',
  ],
  [
    'a.properties',
    'listeners=SASL_SSL://127.0.0.1:1\nsasl.mechanism.inter.broker.protocol=PLAIN\nsasl.jaas.config=canary',
  ],
  ['a.yaml', 'ssl.key.password: {canary}'],
  ['a.yaml', 'ssl.key.password: |canary'],
])('the error for %s with %j does not show the secret', async (name, content) => {
  const error: unknown = await checkConfig({ configFile: file(content, name) }).catch(
    (thrown: unknown) => thrown,
  )
  expect(error).toMatchObject({ code: 'CONFIG_INVALID' })
  expect(inspect(error)).not.toContain('canary')
})

test('a check warns of an unknown assignor', async () => {
  const { warnings } = await checkConfig({ configFile: file('group.consumer.assignors=uniform,rnage') })
  expect(warnings).toEqual([expect.stringContaining('rnage is ignored')])
})

test('a check reads the certificates, and hides the passwords', async () => {
  const configFile = file(`listeners=SSL://127.0.0.1:9092
ssl.client.auth=required
ssl.keystore.location=${store('keystore.p12')}
listener.name.ssl.ssl.keystore.password=store-secret
ssl.truststore.location=${store('ca.pem')}
ssl.crl.location=${store('crl.pem')}`)
  const checked = await checkConfig({ configFile })
  expect(checked.principals).toEqual(['User:CN=node,O=Acme'])
  expect(checked.certificates.at(-1)).toMatchObject({
    kind: 'revocation list',
    expires: expect.stringMatching(/^21/),
  })
  expect(JSON.stringify(checked)).not.toContain('store-secret')
})

test('broker.id=-1 means that the key is not set', async () => {
  const configFile = file('broker.id=-1 \n')
  expect((await loadConfig({ configFile })).values['node.id']).toBe(1)
  const defaults = [{ key: 'node.id', value: '4', origin: 'default' }]
  expect((await loadConfig({ configFile, defaults })).values['node.id']).toBe(4)
  await expect(loadConfig({ configFile: file('broker.id=-2\n') })).rejects.toThrow('Invalid value -2')
})
