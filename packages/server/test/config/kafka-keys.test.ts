import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { controllerHandlers } from '@millrace/controller'
import { isProviderKey } from '@millrace/credentials/node'
import { MetadataImage } from '@millrace/metadata'
import { afterAll, expect, test } from 'vitest'
import { isKnownKey } from '../../src/config/foreign-keys.ts'
import { kafkaKeyRule } from '../../src/config/kafka-keys.ts'
import { type ConfigSources, loadConfig } from '../../src/config/load-config.ts'
import { nodeConfig } from '../../src/config/node-config.ts'
import { configTable } from '../../src/config/server-config.ts'
import { temporaryFolder } from '../security/secured-node.ts'

const VECTORS = new URL('../../../../test/vectors/broker-keys-kafka.ndjson', import.meta.url)
const KAFKAS_KEYS = readFileSync(VECTORS, 'utf8')
  .trim()
  .split('\n')
  .map((line) => JSON.parse(line) as { key: string; default: string | null })
const LACKING = KAFKAS_KEYS.map(({ key }) => key).filter((key) => !isKnownKey(key) && !isProviderKey(key))

const folder = temporaryFolder()
afterAll(() => folder[Symbol.dispose]())

function properties(text: string): { configFile: string } {
  const configFile = join(folder.path, 'server.properties')
  writeFileSync(configFile, text, { mode: 0o600 })
  return { configFile }
}

test('every broker key of Kafka works, is harmless, or has a guard', () => {
  expect(KAFKAS_KEYS.length).toBeGreaterThan(340)
  expect(LACKING.filter((key) => kafkaKeyRule(key) === null)).toEqual([])
})

test("a file with all of Kafka's defaults loads", async () => {
  const lines = KAFKAS_KEYS.flatMap(({ key, default: value }) => (value === null ? [] : `${key}=${value}`))
  const { warnings } = await loadConfig(properties([...lines, 'node.id=3'].join('\n')))
  expect(warnings).toEqual([expect.stringContaining('queued.max.request.bytes=-1')])
})

test('a harmless key never stops the start, wherever it is set', async () => {
  const keys = LACKING.filter((key) => kafkaKeyRule(key) === 'harmless' && key !== 'port')
  const variables = (prefix: string): Record<string, string> =>
    Object.fromEntries(keys.map((key) => [prefix + key.toUpperCase().replaceAll('.', '_'), 'canary']))
  for (const sources of [
    properties([...keys, 'port'].map((key) => `${key}=\${file:/nowhere:canary}`).join('\n')),
    { flags: keys.map((key) => ({ key, value: 'canary', origin: '--set' })) },
    { environment: variables('MILLRACE_') },
    { environment: { ...variables('KAFKA_'), KAFKA_NODE_ID: '1' }, kafkaImage: { root: folder.path } },
  ]) {
    const { warnings } = await loadConfig(sources)
    expect(warnings).toEqual([expect.stringMatching(/zookeeper.set.acl/i)])
    expect(warnings[0]).not.toContain('canary')
  }
})

/** The ways to set a key. The first two also take the keys of other programs. */
function everySource(key: string): (() => ConfigSources)[] {
  const name = key.toUpperCase().replaceAll('.', '_')
  return [
    () => properties(`\ufeff# Saved on Windows\r\n${key} = 1\r\n`),
    () => ({
      environment: { KAFKA_NODE_ID: '1', [`KAFKA_${name}`]: '1' },
      kafkaImage: { root: folder.path },
    }),
    () => ({ environment: { [`MILLRACE_${name}`]: '1' } }),
    () => ({ flags: [{ key, value: '1', origin: '--set' }] }),
  ]
}

test.each([
  ['log.retention.hour', 'Did you mean log.retention.hours?'],
  ['logretention.hours', 'Did you mean log.retention.hours?'],
  ['log.retention.days', 'Did you mean log.retention.'],
  ['retention.ms', 'Did you mean log.retention.ms?'],
  ['min.insync.replica', 'Did you mean min.insync.replicas?'],
  ['advertised.listener', 'Did you mean advertised.listeners?'],
  ['group.share.delivery.count.limt', 'Did you mean group.share.delivery.count.limit?'],
  ['remote.log.storage.system.enabled', 'Did you mean remote.log.storage.system.enable?'],
  ['quota.producer.defualt', 'Did you mean quota.producer.default?'],
  ['max.connections.scope', 'count for the whole broker'],
  ['shards.scale.up.ms', 'no longer exists'],
  ['shards.scale.down.ms', 'no longer exists'],
])('%s stops the start wherever it is set: %s', async (key, problem) => {
  for (const sources of everySource(key)) await expect(loadConfig(sources())).rejects.toThrow(problem)
})

test("the keys of plugins, clients and images' scripts don't stop the start", async () => {
  const keys = `confluent.license.topic.replication.factor confluent.metadata.topic.replication.factor
    confluent.balancer.topic.replication.factor confluent.tier.metadata.replication.factor confluent.schema.registry.url
    confluent.log.placement.constraints cruise.control.metrics.topic.replication.factor strimzi.authorization.client.id
    max.request.size max.partition.fetch.bytes fetch.message.max.bytes max.message.bytes fetch.min.bytes fetch.max.wait.ms
    bootstrap.servers group.id session.timeout.ms heartbeat.interval.ms transaction.timeout.ms replication.factor
    offset.storage.replication.factor offset.flush.interval.ms log.cleanup.interval.mins controller.message.queue.size
    create.topics enable.kraft volume.dir min.id broker.id.command broker.rack.command broker.list broker.ip cluster.name
    node.ip schema.registry.url`.split(/\s+/)
  for (const key of keys)
    for (const sources of everySource(key).slice(0, 2))
      expect((await loadConfig(sources())).warnings, key).toEqual([expect.stringContaining('ignore')])
})

test.for(['*', '/data'])('the cordon %s in a file is ignored with a warning', async (value) => {
  const { warnings } = await loadConfig(properties(`cordoned.log.dirs=${value}`))
  expect(warnings).toEqual([expect.stringContaining(`cordoned.log.dirs=${value}`)])
})

test('an invalid value of a share group key is rejected', async () => {
  await expect(loadConfig(properties('group.share.max.size=0'))).rejects.toThrow('group.share.max.size')
})

/** Each guard, with a value that it refuses, and lines that it accepts. */
const GUARDED: readonly (readonly [key: string, refused: string, accepted: string])[] = [
  ['alter.config.policy.class.name', 'com.acme.Policy', ''],
  ['client.quota.callback.class', 'com.acme.Quotas', ''],
  ['controller.quorum.bootstrap.servers', 'a:9093', 'a:9093\ncontroller.quorum.voters=1@a:9093'],
  ['create.topic.policy.class.name', 'com.acme.Policy', ''],
  ['log.message.timestamp.difference.max.ms', '1000', '9223372036854775807'],
  ['max.connection.creation.rate', '100', '2147483647'],
  ['max.connections.per.ip.overrides', 'a:900,[::1]:0', 'a:900,[::1]:50\nmax.connections.per.ip=50'],
  ['metadata.log.dir', '/metadata', '/metadata\nlog.dirs=/data'],
  ['principal.builder.class', 'com.acme.Builder', ''],
  ['quota.consumer.default', '1000', '9223372036854775807'],
  ['quota.producer.default', '1000', '9223372036854775807'],
  ['sasl.oauthbearer.jwt.validator.class', 'com.acme.Validator', ''],
  ['sasl.server.max.receive.size', '1024', '65536'],
  ['security.providers', 'com.acme.Fips', ''],
  ['ssl.engine.factory.class', 'com.acme.Engine', ''],
  ['ssl.provider', 'BCFIPS', 'SunJSSE'],
  ['zookeeper.connect', 'zk:2181', 'zk:2181\ncontroller.quorum.voters=1@a:9093'],
  ['zookeeper.metadata.migration.enable', 'true', 'false'],
]

test('the table above has every guard', () => {
  const guarded = LACKING.filter((key) => typeof kafkaKeyRule(key) === 'function')
  expect(guarded.toSorted()).toEqual(GUARDED.map(([key]) => key))
})

test.each(GUARDED)('%s=%s stops the start, and a value that is honoured does not', async (key, bad, good) => {
  await expect(loadConfig(properties(`${key}=${bad}`))).rejects.toThrow(`:1: Millrace can't honour ${key}:`)
  expect((await loadConfig(properties(`${key}=${good}`))).warnings).toEqual([expect.stringContaining(key)])
})

test.each([
  ['internal.num.network.threads=3', null],
  ['internal.oauthbearer.sasl.login.callback.handler.class=com.acme.Login', null],
  ['internal.principal.builder.class=com.acme.Builder', "can't honour"],
  ['internal.max.connection.creation.rate=5', "can't honour"],
  ['internal.max.connections=5', "can't honour"],
  ['internal.max.connections=2147483647', null],
  ['internal.remote.ssl.client.auht=required', 'Unknown configuration'],
])('listener.name.%s is refused with: %s', async (line, problem) => {
  const refusal = await loadConfig(properties(`listener.name.${line}`)).then(() => null, String)
  expect(refusal).toEqual(problem && expect.stringContaining(problem))
})

test('setting a key that only Kafka changes at run time stores nothing, and says why', async () => {
  const { broker: names } = JSON.parse(readFileSync(new URL('dynamic-keys-kafka.json', VECTORS), 'utf8'))
  const context = {
    image: MetadataImage.empty('cluster'),
    config: nodeConfig(await loadConfig({})).decisions,
  }
  const fixed = (names as string[]).filter((name) => configTable.key(name)?.update !== 'dynamic')
  expect(fixed.length).toBeGreaterThan(50)
  for (const name of fixed) {
    const resources = [
      { resourceType: 4, resourceName: '', configs: [{ name, value: '1', configOperation: 0 }] },
    ]
    const { records, response } = controllerHandlers.IncrementalAlterConfigs({ resources }, context)
    expect(records, name).toEqual([])
    expect(response.responses[0].errorMessage, name).toMatch(
      /can't be changed while a broker runs|Millrace does not support/,
    )
  }
})
