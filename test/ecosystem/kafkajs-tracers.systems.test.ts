/** Datadog, Sentry and New Relic report the same about one program, whether it runs on kafkajs or on our tarball. */
import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Admin } from '@millrace/client'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { BrokerProcess } from '../rig/broker-process.ts'
import { install, pack, run } from '../rig/installed-packages.ts'
import { WAIT_MS } from '../rig/time-limits.ts'
import { type Span, startMockCollector, type Tracer } from './mock-collector.ts'

const TRACERS = ['dd-trace@6.24.0', '@sentry/node@11.27.0', 'newrelic@14.5.1']
/** Ids, times and stacks differ from run to run. Only their presence is compared. */
const VARYING =
  /^(_dd\.(p\.tid|span_links|tags\.process)|runtime-id|process_id|pathway\.hash|error\.stack|traceId|transactionId|timestamp|duration|nr_exclusive_duration_millis|priority|sentry\.segment\.id|parent\.transportDuration)$/
/** The error about a message without a value quotes the message, with the ids in its headers. */
const QUOTED_HEADERS = /(?<="headers":).*/
/** New Relic has a span for each new socket. kafkajs sends over its first connection, and Millrace opens others. */
const SOCKET_SPAN = /^net\.(Socket\.)?connect$/

function comparable(key: string, value: unknown): unknown {
  if (VARYING.test(key)) return 'varies'
  return typeof value === 'string' ? value.replace(QUOTED_HEADERS, 'vary') : value
}

const work = mkdtempSync(join(tmpdir(), 'millrace-kafkajs-tracers-'))
let broker: BrokerProcess
let runs = 0

beforeAll(async () => {
  const internalPartitions = { 'offsets.topic.num.partitions': 1, 'transaction.state.log.num.partitions': 1 }
  // The optional packages are native code, which the guard could not watch.
  const flags = ['--prefer-offline', '--ignore-scripts', '--no-optional']
  const both = [`kafkajs@file:${pack().get('@millrace/kafkajs')}`, ...TRACERS, ...flags]
  const config = { shards: 1, 'group.initial.rebalance.delay.ms': 0, ...internalPartitions }
  broker = await BrokerProcess.start({ flush: 'os', config })
  await Promise.all([
    install(join(work, 'flat'), 'pnpm', [...both, '--config.node-linker=hoisted']),
    install(join(work, 'linked'), 'pnpm', [...both, 'original@npm:kafkajs@2.2.4']),
  ])
  for (const layout of ['flat', 'linked'])
    cpSync(join(import.meta.dirname, 'traced-app'), join(work, layout), { recursive: true })
})
afterAll(async () => {
  await broker?.[Symbol.asyncDispose]()
  rmSync(work, { recursive: true })
})

/** @returns what the tracer reported and the headers that arrived, with spans named instead of numbered */
async function traced(tracer: Tracer, layout: string, library: string, loading: string) {
  const topic = `traced-${String(runs++).padStart(2, '0')}`
  await using admin = new Admin({ bootstrap: broker.bootstrap })
  await admin.createTopics([{ name: topic, partitions: 1 }])
  await using mock = await startMockCollector(tracer)
  // Nothing is inherited: a variable could name a proxy, an agent or a cloud.
  const env = {
    MOCK_PORT: String(mock.port),
    MOCK_CERT: mock.cert,
    ALLOWED_PORTS: `${mock.port},${broker.bootstrap.split(':')[1]}`,
  }
  const args = ['--require', './guard.cjs', 'shop.cjs', broker.bootstrap, tracer, library, loading, topic]
  const { stdout, stderr } = await run(process.execPath, args, {
    cwd: join(work, layout),
    env,
    timeout: WAIT_MS,
  })
  expect(stderr).not.toContain('REFUSED')
  const spans = mock.collected.spans.filter(({ name }) => !SOCKET_SPAN.test(name))
  const pathOf = (span: Span | undefined): string =>
    span === undefined ? '' : `${pathOf(spans.find(({ id }) => id === span.parentId))} > ${span.name}`
  const seen: { key: string; headers: Record<string, string> }[] = JSON.parse(
    stdout.trimEnd().split('\n').at(-1)!,
  )
  const plain = (values: unknown[]): unknown[] =>
    values
      .map((each) => JSON.stringify(each, comparable))
      .map((line) => line.replaceAll(topic, 'TOPIC'))
      .toSorted()
      .map((line): unknown => JSON.parse(line))
  const messages = seen.map(({ key, headers }) => {
    const context = headers['traceparent'] ?? headers['sentry-trace']
    const sender = pathOf(spans.find(({ id }) => context?.split('-').includes(id)))
    return { key, own: headers['own'], names: Object.keys(headers), sender }
  })
  return {
    spans: plain(spans.map((span) => ({ path: pathOf(span), ...span.fields }))),
    messages: plain(messages),
    extras: plain([...mock.collected.extras]),
  }
}

it.for([
  ['datadog', /kafka\.produce > kafka\.consume > handle send/, /kafka_cluster_id.*kafka_commit/],
  ['sentry', /send TOPIC > process TOPIC > handle send/, /^$/],
  ['newrelic', /Produce\/Named\/TOPIC > .*Consume\/Named\/TOPIC/, /Kafka\/Cluster\/.*\/Produce/],
] as const)('%s makes the spans and headers that it makes with kafkajs', async ([tracer, chain, extras]) => {
  const [theirs, ...ours] = await Promise.all([
    traced(tracer, 'linked', 'original', 'require'),
    traced(tracer, 'linked', 'kafkajs', 'import'),
    traced(tracer, 'flat', 'kafkajs', 'require'),
  ])
  expect(JSON.stringify(theirs.spans)).toMatch(chain)
  expect(theirs.extras.join()).toMatch(extras)
  expect(theirs.messages).toContainEqual(
    expect.objectContaining({ key: 'send', sender: expect.stringMatching(/send > ./) }),
  )
  for (const each of ours) expect(each).toEqual(theirs)
})
