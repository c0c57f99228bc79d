/** What is given for one listener counts on that listener only. */
import { expect, onTestFinished, test } from 'vitest'
import { listenersOf, nodeConfig } from '../../src/config/node-config.ts'
import { loadSettings, startEmbeddedServer } from '../../src/embedded-server.ts'
import { freePort } from '../../../../test/rig/free-port.ts'
import { CA, principalSeen, SSL_NODE } from './secured-node.ts'

type Settings = Readonly<Record<string, string>>
type Mechanism = 'plain' | 'scram-sha-512'

const PLAIN = 'PlainLoginModule required'
const SCRAM = 'ScramLoginModule required'
const NODE = 'username="node" password="of-node"'
const INT_PLAIN = {
  'sasl.mechanism.inter.broker.protocol': 'PLAIN',
  'listener.name.int.plain.sasl.jaas.config': `${PLAIN} ${NODE} user_node="of-node";`,
}
const INT_SCRAM = { 'listener.name.int.scram-sha-512.sasl.jaas.config': `${SCRAM} ${NODE};` }
const NODE_KEYS = { 'sasl.node.username': 'node', 'sasl.node.password': 'of-node' }

/** @returns the listeners and mechanisms with which the user gets in */
async function doorsOf(username: string, settings: Settings): Promise<string[]> {
  const ports = { INT: await freePort(), EXT: await freePort() }
  const server = await startEmbeddedServer({
    settings: {
      ...SSL_NODE,
      listeners: `INT://127.0.0.1:${ports.INT},EXT://127.0.0.1:${ports.EXT}`,
      'listener.security.protocol.map': 'INT:SASL_SSL,EXT:SASL_SSL',
      'inter.broker.listener.name': 'INT',
      'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-512',
      'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-512',
      'connection.failed.authentication.delay.ms': 0,
      ...settings,
    },
  })
  onTestFinished(() => server.close())
  const tries = Object.entries(ports).flatMap(([listener, port]) =>
    (['plain', 'scram-sha-512'] satisfies Mechanism[]).map(async (mechanism) => {
      const sasl = { mechanism, username, password: `of-${username}` }
      const seen = await principalSeen({ bootstrap: `127.0.0.1:${port}`, tls: { ca: CA }, sasl })
      if (seen === `User:${username}`) return [`${listener} ${mechanism}`]
      expect(seen).toContain('AuthenticationError')
      return []
    }),
  )
  return (await Promise.all(tries)).flat()
}

const INSIDE = ['INT plain', 'INT scram-sha-512']
const EVERYWHERE = [...INSIDE, 'EXT plain', 'EXT scram-sha-512']

test.each<[string, Settings, string[]]>([
  ['a PLAIN line of INT', INT_PLAIN, INSIDE],
  ['a SCRAM line of INT', INT_SCRAM, INSIDE],
  [
    'keys of INT',
    { 'listener.name.int.sasl.node.username': 'node', 'listener.name.int.sasl.node.password': 'of-node' },
    INSIDE,
  ],
  [
    'a password of INT',
    { 'sasl.node.username': 'node', 'listener.name.int.sasl.node.password': 'of-node' },
    INSIDE,
  ],
  [
    'a general line that EXT replaces',
    {
      'sasl.mechanism.inter.broker.protocol': 'PLAIN',
      'sasl.jaas.config': `${PLAIN} ${NODE} user_node="of-node";`,
      'listener.name.ext.plain.sasl.jaas.config': `${PLAIN} ${NODE} user_ann="of-ann";`,
    },
    INSIDE,
  ],
  ['general keys', NODE_KEYS, EVERYWHERE],
  ['a general line', { 'sasl.jaas.config': `${SCRAM} ${NODE};` }, EVERYWHERE],
  [
    'SCRAM lines of both',
    { ...INT_SCRAM, 'listener.name.ext.scram-sha-512.sasl.jaas.config': `${SCRAM} ${NODE};` },
    EVERYWHERE,
  ],
  [
    'a line of INT, as the first user',
    { ...INT_SCRAM, 'initial.user.name': 'node', 'initial.user.password': 'of-node' },
    EVERYWHERE,
  ],
])("the nodes' login from %s", async (_title, settings, doors) => {
  expect(await doorsOf('node', settings)).toEqual(doors)
})

test.each<[Settings, string[]]>([
  [{ 'listener.name.ext.plain.sasl.jaas.config': `${PLAIN} user_ann="of-ann";` }, INSIDE],
  [{}, [...INSIDE, 'EXT plain']],
])('a stored user, if EXT has only PLAIN and %j', async (list, doors) => {
  const first = { 'initial.user.name': 'admin', 'initial.user.password': 'of-admin' }
  const settings = { ...first, ...list, 'listener.name.ext.sasl.enabled.mechanisms': 'PLAIN' }
  expect(await doorsOf('admin', settings)).toEqual(doors)
})

async function usersByListener(names: readonly string[], settings: Settings): Promise<object> {
  const loaded = await loadSettings({
    settings: {
      listeners: names.map((name, at) => `${name}://127.0.0.1:${at + 1}`).join(','),
      'listener.security.protocol.map': names.map((name) => `${name}:SASL_PLAINTEXT`).join(','),
      'inter.broker.listener.name': names[0]!,
      'sasl.enabled.mechanisms': 'PLAIN',
      ...settings,
    },
  })
  return Object.fromEntries(
    listenersOf(nodeConfig(loaded)).map(({ name, security }) => [
      name,
      [...security!.sasl!.plainUsers.keys()],
    ]),
  )
}

test('listeners with similar names do not share their keys', async () => {
  const settings = {
    'listener.name.a.plain.sasl.jaas.config': `${PLAIN} user_ann="x";`,
    'listener.name.b_c.plain.sasl.jaas.config': `${PLAIN} user_bob="x";`,
    'listener.name.d_plain.sasl.jaas.config': `${PLAIN} user_dan="x";`,
  }
  expect(await usersByListener(['A', 'A_PLAIN', 'B_C', 'B-C', 'D', 'D_PLAIN'], settings)).toEqual({
    A: ['ann'],
    A_PLAIN: [],
    B_C: ['bob'],
    'B-C': [],
    D: [],
    D_PLAIN: ['dan'],
  })
})

test('a key that fits two listeners is refused', async () => {
  const settings = { 'listener.name.b.c.plain.sasl.jaas.config': `${PLAIN} user_bob="x";` }
  await expect(usersByListener(['B_C', 'B-C'], settings)).rejects.toThrow('fits the listeners B_C and B-C')
})
