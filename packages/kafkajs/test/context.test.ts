import { simulate } from '@millrace/testkit'
import { afterEach, expect, it, vi } from 'vitest'
import { Kafka, KafkaJSNotImplemented, logLevel } from '../src/index.ts'

const silent = { logLevel: logLevel.NOTHING }

afterEach(() => {
  vi.unstubAllEnvs()
  vi.restoreAllMocks()
})

it.each([
  [{ sasl: { mechanism: 'gssapi' } }, 'mechanism gssapi needs sasl.authenticationProvider'],
  [{ ssl: { crl: 'revoked' } }, 'ssl.crl is not supported'],
  [{ ssl: { secureProtocol: 'TLSv1_method' } }, 'ssl.secureProtocol is not supported'],
])('%j is refused at construction', (config, reason) => {
  const construct = () => new Kafka({ brokers: ['127.0.0.1:9092'], ...config } as never)
  expect(construct).toThrow(KafkaJSNotImplemented)
  expect(construct).toThrow(reason)
})

it('KAFKAJS_LOG_LEVEL overrides the config, and the default logger writes a line of JSON', () => {
  vi.stubEnv('KAFKAJS_LOG_LEVEL', 'warn')
  const [warn, info] = (['warn', 'info'] as const).map((name) => vi.spyOn(console, name).mockReturnValue())
  const logger = new Kafka({ brokers: [], logLevel: logLevel.DEBUG }).logger().namespace('Shop')
  logger.info('hidden')
  logger.warn('no tea', { cups: 0 })
  expect(info).not.toHaveBeenCalled()
  expect(warn!.mock.calls.map(([line]) => JSON.parse(line as string))).toEqual([
    { level: 'WARN', timestamp: expect.any(String), logger: 'kafkajs', message: '[Shop] no tea', cups: 0 },
  ])
})

it('the function for brokers is asked again after it failed or hung, and not while a broker answers', () =>
  simulate({ seed: 1 }, async (sim) => {
    const brokers = vi
      .fn(async () => sim.bootstrap.split(','))
      .mockRejectedValueOnce(new Error('discovery is down'))
      .mockReturnValueOnce(new Promise(() => {}))
    const producer = new Kafka({ ...silent, brokers, requestTimeout: 2000 }).producer()
    await producer.connect()
    await sim.createTopic('orders')
    await producer.send({ topic: 'orders', messages: [{ value: 'tea' }] })
    expect(brokers).toHaveBeenCalledTimes(3)

    const connect = (found: string[]) => new Kafka({ ...silent, brokers: () => found }).producer().connect()
    await expect(connect([])).rejects.toMatchObject({
      message: 'Failed to connect: brokers array is empty',
      retriable: false,
    })
    await expect(connect([`SSL://${sim.bootstrap}`])).rejects.toThrow('set tls and sasl to match')
  }))

it('a simulation uses its own network, and not the socketFactory', () =>
  simulate({ seed: 1 }, async ({ bootstrap }) => {
    const socketFactory = vi.fn()
    const admin = new Kafka({ ...silent, brokers: bootstrap.split(','), socketFactory }).admin()
    await admin.connect()
    await admin.disconnect()
    expect(socketFactory).not.toHaveBeenCalled()
  }))
