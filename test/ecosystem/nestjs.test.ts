/** NestJS applications on our tarballs: the files of docs/build/nestjs.md, and NestJS's own Kafka transport. */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { startCluster } from '@millrace/testkit'
import { root } from '../rig/broker-process.ts'
import { freePort } from '../rig/free-port.ts'
import { bin, install, pack, run } from '../rig/installed-packages.ts'
import { WAIT_MS } from '../rig/time-limits.ts'

/** `NESTJS=11` tests the major version before the current one. */
const IS_11 = process.env['NESTJS'] === '11'
const NESTJS = IS_11
  ? { common: '11', core: '11', microservices: '11', 'platform-express': '11', terminus: '11' }
  : {
      common: '12.7.2',
      core: '12.7.0',
      microservices: '12.6.3',
      'platform-express': '12.6.3',
      terminus: '12.2.0',
    }
const PATIENTLY = { timeoutMs: WAIT_MS }

let folder: string

const tarballs = pack()

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'millrace-nestjs-'))
  await install(folder, 'pnpm', [
    `file:${tarballs.get('@millrace/nestjs')}`,
    `kafkajs@file:${tarballs.get('@millrace/kafkajs')}`,
    ...Object.entries(NESTJS).map(([name, version]) => `@nestjs/${name}@${version}`),
    'reflect-metadata@0.2.2',
    'rxjs@7.8.2',
    '--prefer-offline',
    '--ignore-scripts',
  ])
  writeGuide('module')
  writeGuide('commonjs')
  const compilerOptions = {
    target: 'es2023',
    module: 'nodenext',
    strict: true,
    skipLibCheck: true,
    experimentalDecorators: true,
    emitDecoratorMetadata: true,
    types: ['node'],
    typeRoots: [join(root, 'node_modules/@types')],
  }
  const include = ['module', 'commonjs', 'nestjs-kafka.ts']
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions, include }))
  await run(bin('tsc'), ['-p', '.'], { cwd: folder }).catch((error: { stdout: string }) =>
    expect.fail(error.stdout),
  )
})

afterAll(() => rmSync(folder, { recursive: true, force: true }))

/** Each example of the guide begins with the name of its file. */
function writeGuide(type: 'module' | 'commonjs'): void {
  mkdirSync(join(folder, type))
  writeFileSync(join(folder, type, 'package.json'), JSON.stringify({ type }))
  const guide = readFileSync(join(root, 'docs/build/nestjs.md'), 'utf8')
  for (const [, name, code] of guide.matchAll(/```ts\n\/\/ (\S+)\n([\s\S]*?)```/g))
    writeFileSync(join(folder, type, name!), code!)
}

function start(file: string, env: Record<string, string>): ChildProcess {
  const child = spawn(process.execPath, [file], {
    cwd: folder,
    env: { ...process.env, ...env },
    stdio: ['ignore', 'ignore', 'pipe'],
  })
  let errors = ''
  child.stderr.on('data', (text: Buffer) => (errors += text.toString()))
  onTestFinished(({ task }) => {
    child.kill('SIGKILL')
    if (task.result?.state === 'fail') console.error(errors)
  })
  return child
}

it("the guide's microservice bills and commits at SIGTERM, and its hybrid application goes on from there", async () => {
  await using cluster = await startCluster()
  const { bootstrap } = cluster
  await cluster.createTopic('orders')
  await cluster.createTopic('invoices')
  await using producer = new Producer({ bootstrap })
  const order = (key: string, cents: number) =>
    producer.send('orders', { key, value: JSON.stringify({ cents }) })
  await order('ada', -1)
  await order('ada', 250)

  const service = start('commonjs/main.js', { BOOTSTRAP: bootstrap })
  await cluster.waitForRecords('invoices', 1, PATIENTLY)
  service.kill('SIGTERM')
  expect(await once(service, 'exit')).toEqual([null, 'SIGTERM'])

  await order('bob', 100)
  const port = await freePort()
  const hybrid = start('module/hybrid.js', { BOOTSTRAP: bootstrap, PORT: String(port) })
  const health = async (): Promise<unknown> => (await fetch(`http://127.0.0.1:${port}/health`)).json()
  await expect
    .poll(health)
    .toMatchObject({ status: 'ok', info: { kafka: { status: 'up', handled: 1, lag: 0 } } })
  hybrid.kill('SIGTERM')
  expect(await once(hybrid, 'exit')).toEqual([null, 'SIGTERM'])

  expect(await cluster.records('invoices')).toMatchObject([
    { key: 'ada', value: '{"total":2.5}' },
    { key: 'bob', value: '{"total":1}' },
  ])
  await using consumer = new Consumer({ bootstrap, group: 'billing' })
  expect(await Array.fromAsync(consumer.deadLetters().list(), ({ failure }) => failure)).toMatchObject([
    { exception: 'RangeError', message: 'an order must not be negative', deliveryCount: 3 },
  ])
})

it("NestJS's own Kafka transport runs on @millrace/kafkajs: events, and replies to two clients", async () => {
  await using cluster = await startCluster()
  for (const name of ['greetings', 'math', 'math.reply']) await cluster.createTopic(name, { partitions: 2 })
  const env = { ...process.env, BOOTSTRAP: cluster.bootstrap }
  const options = { cwd: folder, env, timeout: WAIT_MS }
  const { stdout } = await run(process.execPath, ['nestjs-kafka.js'], options)
  expect(JSON.parse(stdout)).toEqual({
    events: [{ topic: 'greetings', key: 'ada', value: { text: 'hello' }, headers: { lang: 'en' } }],
    alone: [{ n: 2 }],
    // NestJS's assigner lets the first client keep its partition.
    replyPartitions: [0, 1],
    together: [[{ n: 4 }], [{ n: 6 }], [{ n: 8 }], [{ n: 10 }]],
    stream: [{ n: 7 }, { n: 8 }],
    refused: { status: 'error', message: 'refused' },
    // NestJS 11.2 hides a KafkaRetriableException before kafkajs can see it.
    retried: IS_11 ? { status: 'error', message: 'Internal server error' } : [{ n: 20 }],
    flakyCalls: IS_11 ? 1 : 2,
  })
})
