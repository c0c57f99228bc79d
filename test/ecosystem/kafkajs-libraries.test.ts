/** Libraries that were written for kafkajs run unmodified on our tarball, which is installed under that name. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Admin } from '@millrace/client'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { BrokerProcess } from '../rig/broker-process.ts'
import { freePort } from '../rig/free-port.ts'
import { install, pack, run } from '../rig/installed-packages.ts'
import { registryCall } from '../rig/registry-call.ts'
import { WAIT_MS } from '../rig/time-limits.ts'

const TRACING = [
  '@opentelemetry/api@1.9.1',
  '@opentelemetry/instrumentation-kafkajs@0.32.0',
  '@opentelemetry/sdk-trace-node@2.12.2',
]
const KEYS = ['send', 'sendBatch', 'transaction.send', 'transaction.sendBatch']
const KEY = 'messaging.kafka.message.key'
/** kafkajs learns it only during the first send. */
const CLUSTER_ID = 'messaging.kafka.cluster.id'

/** `flat` is npm's layout, which pnpm makes faster. `linked` is pnpm's own. */
type Layout = 'flat' | 'linked'

interface Span {
  readonly id: string
  readonly traceId: string
  readonly parentId?: string
  readonly linkId?: string
  readonly name: string
  readonly kind: string
  readonly status: string
  readonly attributes: Readonly<Record<string, unknown>>
}

interface Traced extends Record<'eachMessage' | 'eachBatch', Record<string, string>[]> {
  readonly spans: Span[]
  readonly logged: string[]
}

const tarballs = pack()
const work = mkdtempSync(join(tmpdir(), 'millrace-kafkajs-libraries-'))
let broker: BrokerProcess
let registry: string

beforeAll(async () => {
  const internalPartitions = { 'offsets.topic.num.partitions': 1, 'transaction.state.log.num.partitions': 1 }
  const config = { shards: 1, 'group.initial.rebalance.delay.ms': 0, ...internalPartitions }
  const both = [
    `kafkajs@file:${tarballs.get('@millrace/kafkajs')}`,
    ...TRACING,
    '--prefer-offline',
    '--ignore-scripts',
  ]
  registry = `127.0.0.1:${await freePort()}`
  broker = await BrokerProcess.start({
    flush: 'os',
    config: { ...config, 'schema.registry.listeners': registry },
  })
  const linked = ['original@npm:kafkajs@2.2.4', '@kafkajs/confluent-schema-registry@4.1.0']
  await Promise.all([
    install(join(work, 'flat'), 'pnpm', [...both, '--config.node-linker=hoisted']),
    install(join(work, 'linked'), 'pnpm', [...both, ...linked]),
  ])
})
afterAll(async () => {
  await broker?.[Symbol.asyncDispose]()
  rmSync(work, { recursive: true })
})

/** Runs a program of packed-app with a new topic. @returns its last line, parsed */
async function resultOf<T>(layout: Layout, topic: string, program: string, ...args: string[]): Promise<T> {
  await using admin = new Admin({ bootstrap: broker.bootstrap })
  await admin.createTopics([{ name: topic, partitions: 1 }])
  const options = { cwd: join(work, layout), timeout: WAIT_MS }
  const { stdout } = await run(process.execPath, [program, broker.bootstrap, ...args], options)
  return JSON.parse(stdout.trimEnd().split('\n').at(-1)!) as T
}

function traced(layout: Layout, library: string, topic: string, ...remedy: string[]): Promise<Traced> {
  return resultOf(layout, topic, 'kafkajs-traced.cjs', library, topic, ...remedy)
}

/** The spans without what differs from run to run: ids, the topic's name, and how the messages fell into batches. */
function shapeOf({ spans }: Traced, topic: string): unknown[] {
  const labelOf = (id: string | undefined): string | undefined => {
    const span = spans.find((each) => each.id === id)
    return span && `${span.name} ${String(span.attributes[KEY])} ${span.status}`
  }
  const lines = spans
    .filter(({ name }) => !name.startsWith('poll'))
    .map(({ id, kind, parentId, linkId, attributes }) => {
      const shape = { span: labelOf(id), kind, parent: labelOf(parentId), link: labelOf(linkId) }
      return JSON.stringify({ ...shape, ...attributes, [CLUSTER_ID]: undefined }).replaceAll(topic, 'TOPIC')
    })
  return lines.toSorted().map((line): unknown => JSON.parse(line))
}

function expectTraces({ spans, eachMessage, eachBatch, logged }: Traced): void {
  const byId = new Map(spans.map((span) => [span.id as string | undefined, span]))
  const sendOf = (key: string): Span =>
    spans.find((span) => span.kind === 'PRODUCER' && span.attributes[KEY] === key)!
  for (const seen of [eachMessage, eachBatch]) expect(seen.map(({ key }) => key)).toEqual(KEYS)
  for (const [index, key] of KEYS.entries()) {
    const { id, traceId, parentId } = sendOf(key)
    const parent = key.startsWith('transaction')
      ? { name: 'transaction', status: 'OK' }
      : { name: 'checkout' }
    expect(byId.get(parentId)).toMatchObject(parent)
    const [single, batched] = [eachMessage[index]!, eachBatch[index]!]
    for (const seen of [single, batched])
      expect(seen).toMatchObject({ own: 'kept', traceparent: `00-${traceId}-${id}-01` })
    expect(byId.get(single['activeId'])).toMatchObject({ kind: 'CONSUMER', traceId, parentId: id })
    expect(spans.filter(({ linkId }) => linkId === id)).toMatchObject([
      { kind: 'CONSUMER', parentId: batched['activeId'] },
    ])
  }
  expect(byId.get(sendOf('aborted').parentId)).toMatchObject({ name: 'transaction', status: 'UNSET' })
  expect(sendOf('refused')).toMatchObject({
    status: 'ERROR',
    attributes: { 'error.type': 'KafkaJSNonRetriableError' },
  })
  // The instrumentation's listener for request events has not thrown.
  expect(logged).toEqual([])
}

describe("OpenTelemetry's instrumentation for kafkajs", () => {
  it('makes the spans that it makes with kafkajs, and carries the context in headers', async () => {
    const [ours, theirs] = await Promise.all([
      traced('flat', 'kafkajs', 'with-ours'),
      traced('linked', 'original', 'with-theirs'),
    ])
    expectTraces(ours)
    expect(shapeOf(ours, 'with-ours')).toEqual(shapeOf(theirs, 'with-theirs'))
  })

  it("finds the package in pnpm's layout, also in a program that patches it by hand", async () => {
    const [found, patched] = await Promise.all([
      traced('linked', 'kafkajs', 'found'),
      traced('linked', 'kafkajs', 'patched', 'patch'),
    ])
    for (const each of [found, patched]) expectTraces(each)
    for (const { kind, attributes } of found.spans)
      if (kind !== 'INTERNAL') expect(attributes[CLUSTER_ID]).toEqual(expect.any(String))
  })
})

it('calls pass the files and functions that Datadog, Sentry and New Relic hook', async () => {
  expect(await resultOf('linked', 'hooked', 'kafkajs-hooked.cjs')).toEqual([
    'Client',
    'src/producer/index.js',
    ...Array(4).fill('sendBatch'),
    'src/consumer/index.js',
    'run',
  ])
})

it('the client for the schema registry decodes keys and values that it has encoded', async () => {
  const decoded = await resultOf('linked', 'registered', 'kafkajs-registry.js', `http://${registry}`)
  const value = { item: 'crème brûlée', count: 300 }
  expect(decoded).toEqual(
    [0, 1].flatMap((count) => ['AVRO', 'JSON', 'PROTOBUF'].map((item) => ({ key: { item, count }, value }))),
  )
  expect(await registryCall(`http://${registry}/subjects`)).toEqual(['AVRO', 'JSON', 'PROTOBUF', 'key'])
})
