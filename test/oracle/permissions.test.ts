/**
 * Every API, sent by callers with different rights on both wires, gets the verdict that Apache Kafka gave.
 * permissions.systems.test.ts checks that recording against Kafka itself.
 */
import { apiNames, isKafkaApi, isServedOn } from '@millrace/protocol'
import { startEmbeddedServer } from '@millrace/server'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { freePort } from '../rig/free-port.ts'
import type { RawWire } from '../rig/raw-connection.ts'
import { Comparison } from './comparison.ts'
import { LONG_SESSIONS, PASSWORD, prepare } from './permission-table/callers.ts'
import { permissionDifferences } from './permission-table/differences.ts'
import { privateRows } from './permission-table/cluster-rows.ts'
import { Callers, RECORDING, tableRows } from './permission-table/table.ts'

const WIRES = ['kafka', 'native'] as const
const comparison = new Comparison(RECORDING, permissionDifferences)
const running = new AsyncDisposableStack()
const callers = new Map<RawWire, Callers>()

beforeAll(async () => {
  const ports = { broker: await freePort(), controller: await freePort() }
  const settings = {
    ...LONG_SESSIONS,
    'process.roles': 'broker,controller',
    'controller.quorum.voters': `1@127.0.0.1:${ports.controller}`,
    listeners: `SASL_PLAINTEXT://127.0.0.1:${ports.broker},CONTROLLER://127.0.0.1:${ports.controller}`,
    'listener.security.protocol.map': 'SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:SASL_PLAINTEXT',
    'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-256',
    'sasl.node.username': 'node',
    'sasl.node.password': 'only for nodes',
    'initial.user.name': 'admin',
    'initial.user.password': PASSWORD,
    'connection.failed.authentication.delay.ms': 0,
    'auto.create.topics.enable': true,
    'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
    'super.users': 'User:admin',
  }
  const { bootstrap } = running.use(await startEmbeddedServer({ settings }))
  const sasl = { mechanism: 'scram-sha-256', username: 'admin', password: PASSWORD } as const
  const prepared = running.use(await prepare({ bootstrap, sasl }))
  for (const wire of WIRES) callers.set(wire, running.use(new Callers(ports, wire, prepared)))
})

afterAll(() => running.disposeAsync())

it('has a row for every API that a broker or a controller serves', () => {
  const served = apiNames
    .filter(isKafkaApi)
    .filter((api) => isServedOn('broker', api) || isServedOn('controller', api))
  expect(served.filter((api) => !tableRows.some((row) => row.api === api))).toEqual([])
  const keys = tableRows.map(({ key }) => key)
  expect(new Set(keys).size).toBe(keys.length)
  comparison.coversOnly(keys)
})

describe.for(WIRES)('on the %s wire', (wire) => {
  it.for(tableRows.map((row) => [row.key, row] as const))('%s', async ([key, row]) => {
    comparison.millrace(key, await callers.get(wire)!.ask(row))
  })
})

it.for(privateRows.map((row) => [row.api, row] as const))(
  '%s, which Kafka does not have, is only for the callers that may act as a broker',
  async ([key, row]) => {
    const verdicts = await callers.get('native')!.ask({ ...row, key, listener: 'broker' })
    expect(verdicts).toEqual(comparison.recorded('controller: AllocateProducerIds v0'))
  },
)
