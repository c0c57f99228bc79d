/** Real NestJS applications against a broker in this process. Node runs no decorator syntax, so decorators are called. */
import { setImmediate as nextTurn } from 'node:timers/promises'
import { BadRequestException, Catch, Controller, Module, Scope } from '@nestjs/common'
import { UseFilters, UseGuards, UseInterceptors, UsePipes } from '@nestjs/common'
import type { CallHandler, INestMicroservice } from '@nestjs/common'
import { NestFactory } from '@nestjs/core'
import { BaseRpcExceptionFilter, Ctx, EventPattern, MessagePattern } from '@nestjs/microservices'
import { Payload, RpcException, Transport } from '@nestjs/microservices'
import { defer, EMPTY, lastValueFrom, throwError } from 'rxjs'
import type { Observable } from 'rxjs'
import { afterAll, afterEach, beforeAll, expect, it, onTestFinished } from 'vitest'
import { SchemaRegistry } from '@millrace/schemas'
import { startCluster } from '@millrace/testkit'
import type { TestCluster } from '@millrace/testkit'
import { json, MillraceModule, MillraceTransport, Producer, string, topic } from '../src/index.ts'
import type { MillraceContext, MillraceModuleOptions, TransportOptions } from '../src/index.ts'

type Method = (payload: unknown, context: MillraceContext) => unknown

let cluster: TestCluster
let count = 0
const apps: INestMicroservice[] = []
const logged: string[] = []

beforeAll(async () => {
  cluster = await startCluster()
})
afterEach(async () => {
  await Promise.all(apps.splice(0).map((app) => app.close()))
  logged.length = 0
})
afterAll(() => cluster[Symbol.asyncDispose]())

function controller(decorators: MethodDecorator[], method: Method, scope = Scope.DEFAULT) {
  class Handlers {
    handle(payload: unknown, context: MillraceContext): unknown {
      return method(payload, context)
    }
  }
  const { prototype } = Handlers
  Payload()(prototype, 'handle', 0)
  Ctx()(prototype, 'handle', 1)
  for (const each of decorators)
    each(prototype, 'handle', Object.getOwnPropertyDescriptor(prototype, 'handle')!)
  Controller({ scope })(Handlers)
  return Handlers
}

async function application(
  group: string,
  controllers: (new () => object)[],
  run: TransportOptions['run'] = {},
  producer: MillraceModuleOptions['producer'] = {},
) {
  class Root {
    readonly group = group
  }
  const options = { bootstrap: cluster.bootstrap, consumer: { group }, run, producer }
  Module({ imports: [MillraceModule.forRoot(options)], controllers })(Root)
  const app = await NestFactory.createMicroservice(Root, {
    logger: { log: () => undefined, warn: () => undefined, error: (line) => logged.push(String(line)) },
    abortOnError: false,
    inject: [MillraceTransport],
    useFactory: (strategy: MillraceTransport) => ({ strategy }),
  })
  apps.push(app)
  return { app, transport: app.get(MillraceTransport), producer: app.get(Producer) }
}

/** @returns the name of a new topic with these values, which also serves as a group */
async function filled(...values: (string | Buffer | null)[]): Promise<string> {
  const name = `topic-${count++}`
  await cluster.createTopic(name)
  await using producer = new Producer({ bootstrap: cluster.bootstrap })
  await Promise.all(values.map((value) => producer.send(name, { value })))
  return name
}

async function lettersOf(transport: MillraceTransport) {
  const letters = await Array.fromAsync(transport.unwrap().deadLetters().list())
  return new Map(letters.map(({ value, failure }) => [String(value), failure]))
}

const DEAD_LETTERS = { retry: { attempts: 2, backoffMs: 1 }, onFailure: 'dead-letter' } as const

function fail(error: unknown = new RangeError('no credit')): never {
  throw error
}

function filter(onError: (error: unknown, host: never) => unknown): MethodDecorator {
  class Filter {
    catch = onError
  }
  Catch()(Filter)
  return UseFilters(new Filter())
}

it('a handler that fails in any way is retried, and its dead letter names the real error', async () => {
  const passOn = UseInterceptors({ intercept: (_: unknown, next: CallHandler) => next.handle() })
  const ways: Record<string, [MethodDecorator[], Method, Scope?]> = {
    throws: [[], () => fail()],
    rejects: [[], () => nextTurn().then(() => fail())],
    observable: [[], () => defer(() => nextTurn().then(() => fail()))],
    'promise of an observable': [[], () => Promise.resolve(defer(() => fail()))],
    'request scope': [[], () => fail(), Scope.REQUEST],
    guard: [[UseGuards({ canActivate: () => fail() })], () => 1],
    pipe: [[UsePipes({ transform: () => fail() })], () => 1],
    'behind an interceptor': [[passOn], () => fail()],
    'filter that returns nothing': [[filter(() => undefined)], () => fail()],
    'async filter that returns nothing': [[filter(() => nextTurn())], () => fail()],
    'filter that maps': [[filter(() => throwError(() => 'other'))], () => fail()],
    'filter that is broken': [[passOn, filter(() => fail(new Error('no response')))], () => fail()],
    "NestJS's filter": [
      [filter((error, host) => new BaseRpcExceptionFilter().catch(error, host))],
      () => fail(),
    ],
  }
  const controllers = []
  for (const [way, [decorators, method, scope]] of Object.entries(ways))
    controllers.push(controller([EventPattern(await filled(way)), ...decorators], method, scope))
  const { app, transport } = await application('ways', controllers, DEAD_LETTERS)
  await app.listen()
  await expect.poll(() => transport.health().deadLettered).toBe(controllers.length)
  const real = { exception: 'RangeError', message: 'no credit', deliveryCount: 2 }
  expect(Object.fromEntries(await lettersOf(transport))).toMatchObject(
    Object.fromEntries(Object.keys(ways).map((way) => [way, real])),
  )
  expect(transport.health()).toMatchObject({ status: 'up', handled: 0 })
  expect(logged).toContain('an exception filter failed: no response')
  expect(logged).toContainEqual(expect.stringMatching(/^attempt 2 at offset 0 of .* failed: no credit$/))
})

it('a refusing guard and a validation fail a message, and a filter forgives with an Observable', async () => {
  const invalid = () => fail(new BadRequestException(['id must be a number']))
  const controllers = [
    controller([EventPattern(await filled('guard')), UseGuards({ canActivate: () => false })], () => 1),
    controller([EventPattern(await filled('pipe')), UsePipes({ transform: invalid })], () => 1),
    controller([EventPattern(await filled('forgiven')), filter(() => EMPTY)], () => fail()),
  ]
  const retry = { attempts: 2, backoffMs: 1, when: (error: unknown) => !(error instanceof RpcException) }
  const { app, transport } = await application('verdicts', controllers, { ...DEAD_LETTERS, retry })
  await app.listen()
  await expect.poll(() => transport.health()).toMatchObject({ deadLettered: 2, handled: 1 })
  expect(Object.fromEntries(await lettersOf(transport))).toMatchObject({
    guard: { message: 'Forbidden resource', deliveryCount: 1 },
    pipe: { stacktrace: expect.stringContaining('id must be a number'), deliveryCount: 2 },
  })
})

it('the errors of other transports stay as NestJS makes them', async () => {
  const { app } = await application('first', [controller([EventPattern(await filled())], () => 1)])
  await app.listen()
  const other = await application('other', [controller([EventPattern('x')], () => fail())])
  let handler!: (data: string, context: object) => Promise<Observable<unknown>>
  other.transport.addHandler = (_pattern, callback) => (handler = callback)
  await other.app.init()
  await expect(lastValueFrom(await handler('data', {}))).rejects.toMatchObject({
    message: 'Internal server error',
  })
})

it('a typed topic, its name and a RegExp each give their payload', async () => {
  const name = await filled('{"id":1}', '[text')
  const typed = topic(name, { value: json() })
  const seen: unknown[][] = [[], [], []]
  const controllers = [typed, name, new RegExp(`^${name}$`)].map((pattern, index) =>
    controller([EventPattern(pattern)], (payload) => seen[index]!.push(payload)),
  )
  const loose = await filled(
    '[text',
    '12',
    Buffer.from([0, 65]),
    Buffer.from([255]),
    null,
    '[9007199254740993]',
  )
  const untyped: unknown[] = []
  controllers.push(controller([EventPattern(new RegExp(`^${loose}$`))], (payload) => untyped.push(payload)))
  const { app, transport } = await application(name, controllers, DEAD_LETTERS)
  await app.listen()
  await expect.poll(() => transport.health()).toMatchObject({ handled: 7, deadLettered: 1 })
  expect(seen).toEqual([[{ id: 1 }], [{ id: 1 }], [{ id: 1 }]])
  expect(untyped).toEqual([
    '[text',
    '12',
    Buffer.from([0, 65]),
    Buffer.from([255]),
    null,
    [9_007_199_254_740_993n],
  ])
  expect((await lettersOf(transport)).get('[text')).toMatchObject({
    exception: 'SerdeError',
    deliveryCount: 1,
  })
})

it('a retry waits for all handlers of the message', async () => {
  const name = await filled('a')
  const steps: string[] = []
  const slow = Promise.withResolvers<void>()
  const controllers = [
    controller([EventPattern(name)], (_, { attempt }) => {
      steps.push(`quick ${attempt.number}`)
      return attempt.number === 1 ? fail() : EMPTY
    }),
    controller([EventPattern(name)], () => defer(() => slow.promise.then(() => steps.push('slow')))),
  ]
  const { app, transport } = await application(name, controllers, DEAD_LETTERS)
  await app.listen()
  await expect.poll(() => transport.health({ stuckMs: 20 }).message).toMatch(/a handler has been running/)
  slow.resolve()
  await expect.poll(() => transport.health().handled).toBe(1)
  expect(steps).toEqual(['quick 1', 'slow', 'quick 2', 'slow'])
})

it('a shutdown finishes the running handlers, lets them send, and commits', async () => {
  const [name, output] = [await filled('a', 'b'), await filled()]
  const gate = Promise.withResolvers<void>()
  const forward = controller([EventPattern(name)], async (value) => {
    await gate.promise
    await producer.send(output, { value })
  })
  const { app, transport, producer } = await application(name, [forward], { concurrency: 2, order: 'none' })
  const states: string[] = []
  app.status.subscribe((state) => states.push(state))
  await app.listen()
  await expect.poll(() => transport.health().running).toBe(2)
  const closing = app.close()
  await expect.poll(() => transport.health()).toMatchObject({ status: 'down', state: 'closing' })
  gate.resolve()
  await closing
  expect(states).toEqual(['starting', 'running', 'closing', 'closed'])
  expect(await cluster.records(output)).toHaveLength(2)
  await expect(async () => await producer.send(output, { value: 'late' })).rejects.toThrow(/closed/)

  const seen: unknown[] = []
  const next = await application(name, [controller([EventPattern(name)], (value) => seen.push(value))])
  await next.producer.send(name, { value: 'c' })
  await next.app.listen()
  await expect.poll(() => seen).toEqual(['c'])
})

it('a run that stops is loud, and its message comes again', async () => {
  const { exitCode } = process
  onTestFinished(() => void (process.exitCode = exitCode))
  const name = await filled('a')
  // A run that stops before it has started would fail `listen` instead.
  let listening: Promise<unknown>
  const failing = () => listening.then(() => fail())
  const start = () =>
    application(name, [controller([EventPattern(name)], failing)], { retry: { attempts: 1 } })
  const first = await start()
  const stopped = new Promise((resolve) => first.app.on('error', resolve))
  listening = first.app.listen()
  expect(await stopped).toMatchObject({ name: 'HandlerError', offset: 0, cause: { name: 'RangeError' } })
  const message = expect.stringContaining('no credit')
  expect(first.transport.health()).toMatchObject({ status: 'down', state: 'failed', message })
  expect(logged).toContainEqual(expect.stringMatching(/^no messages are handled: .*no credit/))
  expect(process.exitCode).toBe(exitCode)

  listening = (await start()).app.listen()
  await expect.poll(() => process.exitCode).toBe(1)
})

it("the producer's connections don't keep a process alive whose run has stopped, and it can still send", async () => {
  const [name, out] = [await filled(), await filled()]
  let open = 0
  const { app, producer } = await application(
    name,
    [controller([EventPattern(name)], () => fail())],
    { retry: { attempts: 1 } },
    { onEvent: (event) => (open += Number(event.name === 'connect') - Number(event.name === 'disconnect')) },
  )
  const stopped = new Promise((resolve) => app.on('error', resolve))
  await app.listen()
  await producer.connect()
  expect(open).toBeGreaterThan(0)
  await producer.send(name, { value: 'a' })
  await stopped
  await expect.poll(() => open).toBe(0)
  await producer.send(out, { value: 'b' })
})

it.each([
  [
    [MessagePattern('sum')],
    "Use @EventPattern, or bind the handler to another transport: @MessagePattern('sum'",
  ],
  [[EventPattern({ cmd: 'sum' })], 'names no topic'],
  [[EventPattern('a', { concurrency: 8 })], 'run: { concurrency }'],
  [[EventPattern([topic('a'), topic('a', { value: string() })])], 'call topic() once'],
  [[MessagePattern('sum', Transport.TCP)], 'has no handler'],
])('the start fails with the remedy: %#', async (decorators, remedy) => {
  const { app, transport } = await application('refused', [controller(decorators, () => 1)])
  await expect(app.listen()).rejects.toThrow(remedy)
  expect(transport.health()).toMatchObject({ status: 'down', state: 'failed' })
})

it("a dead letter keeps the object of NestJS's exceptions", async () => {
  const details = { code: 7, card: { limits: { daily: 500 } } }
  const controllers = [
    controller([EventPattern(await filled('rpc'))], () => fail(new RpcException(details))),
    controller([EventPattern(await filled('http'))], () => fail(new BadRequestException(details))),
  ]
  const { app, transport } = await application('details', controllers, DEAD_LETTERS)
  await app.listen()
  await expect.poll(() => transport.health().deadLettered).toBe(2)
  const kept = { stacktrace: expect.stringContaining('{ code: 7, card: { limits: { daily: 500 } } }') }
  expect(Object.fromEntries(await lettersOf(transport))).toMatchObject({ rpc: kept, http: kept })
})

it.each(['signal', 'close', 'hybrid'])('handlers end before providers are destroyed: %s', async (way) => {
  const group = await filled('1', '2', '3')
  const events: string[] = []
  const strategy = new MillraceTransport({ bootstrap: cluster.bootstrap, group })
  const handlers = controller([EventPattern(group)], async () => {
    events.push('start')
    while (strategy.health().state !== 'closing') await nextTurn()
    events.push('end')
  })
  class Root {
    onModuleDestroy = () => void events.push('destroy')
  }
  Module({ controllers: [handlers] })(Root)
  const service = await NestFactory.createMicroservice(Root, { strategy, logger: false })
  await service.listen()
  await expect.poll(() => events).toEqual(['start'])
  if (way === 'close') await service.close()
  // What NestJS's signal listener calls, before it raises the signal again.
  else if (way === 'signal') await service.shutdown('SIGTERM')
  else {
    // An HTTP application needs a platform package, so a context with its list of microservices stands in.
    const parent = await NestFactory.createApplicationContext(Root, { logger: false })
    await Object.assign(parent, { microservices: [service] }).close()
  }
  expect(events).toEqual(['start', 'end', 'destroy'])
})

it("a topic with a registry's serde gives decoded payloads, also after a redrive", async () => {
  const totals = topic(await filled(), { value: new SchemaRegistry().avro({ type: 'long' }) })
  const seen: unknown[] = []
  const handlers = controller([EventPattern(totals)], (payload) => seen.push(payload) > 2 || fail())
  const { app, transport, producer } = await application(totals.name, [handlers], DEAD_LETTERS)
  await producer.send(totals, { value: 7n })
  await app.listen()
  await expect.poll(() => transport.health().deadLettered).toBe(1)
  await transport.unwrap().deadLetters().redrive()
  await expect.poll(() => transport.health().handled).toBe(1)
  expect(seen).toEqual([7n, 7n, 7n])
})
