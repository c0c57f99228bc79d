import { expect, test } from 'vitest'
import { loadSettings } from '../../src/embedded-server.ts'

type Settings = Readonly<Record<string, string>>

const LISTENER = { listeners: 'SASL_SSL://127.0.0.1:9092' }
const jaas = (options: string): Settings => ({
  'listener.name.sasl_ssl.plain.sasl.jaas.config': `PlainLoginModule required ${options};`,
})

async function warningsOf(settings: Settings, environment: Settings = {}): Promise<readonly string[]> {
  return (await loadSettings({ settings: { ...LISTENER, ...settings }, environment })).warnings
}

test.each<Settings>([
  { 'sasl.node.password': '${CANARY}' },
  { 'sasl.node.password': '"${CANARY}"' },
  { 'initial.user.password': '$${CANARY}', listeners: '127.0.0.1:9092' },
  { 'http.metrics.token': '${env.CANARY}' },
  { 'ssl.keystore.password': '${ CANARY }' },
  { 'sasl.jaas.config': '${CANARY}' },
  jaas('user_ann="${env:PATH}" user_bob="${CANARY}"'),
  jaas('username="node" password=${CANARY}'),
])('%j is refused, and not quoted', async (settings) => {
  const refusal = await warningsOf(settings).then(() => 'accepted', String)
  expect(refusal).toContain('a secret that anybody can guess')
  expect(refusal).not.toContain('CANARY')
})

test.each<Settings>([
  { 'sasl.node.password': 'x${CANARY}y' },
  { 'sasl.node.password': '$CANARY' },
  { 'sasl.node.password': '$(CANARY)' },
  { 'sasl.node.password': '%CANARY%' },
  { 'sasl.node.password': '{{ CANARY }}' },
  { 'sasl.node.password': '${env:CANARY' },
  { 'sasl.node.password': '${env:UNREPLACED}' },
  { 'sasl.node.password': '${CANARY}', listeners: '127.0.0.1:9092' },
  { 'ssl.keystore.password': '${CANARY}', listeners: '127.0.0.1:9092' },
  jaas('user_${CANARY}="x"'),
])('%j is warned of, and not quoted', async (settings) => {
  const warnings = await warningsOf(settings, { UNREPLACED: '${CANARY}' })
  expect(warnings).toEqual([expect.stringContaining('seems to have a placeholder')])
  expect(warnings[0]).not.toContain('CANARY')
})

test.each([
  ['super.users', 'User:admin;User:${ADMIN}', '${ADMIN}'],
  ['log.dirs', '/data/$HOSTNAME/log', '$HOSTNAME'],
  ['broker.rack', '$(ZONE)', '$(ZONE)'],
])('%s=%s is warned of', async (key, value, found) => {
  expect(await warningsOf({ [key]: value })).toEqual([
    expect.stringContaining(`${found} in ${key} is taken literally`),
  ])
})

test.each<Settings>([
  { 'sasl.node.password': 'a$BC{d}%EF' },
  { 'sasl.node.password': '${env:PATH}' },
  { 'ssl.principal.mapping.rules': 'RULE:^CN=(?<name>.*),O=(.*)$/${name}-$2/' },
  jaas('user_ann="x" /* was "${OLD}" */'),
])('%j has no placeholder', async (settings) => {
  expect(await warningsOf(settings)).toEqual([])
})

test('a placeholder that a later source replaces does not count', async () => {
  const environment = { MILLRACE_SASL_NODE_PASSWORD: '${CANARY}' }
  expect(await warningsOf({ 'sasl.node.password': 'secret' }, environment)).toEqual([])
})
