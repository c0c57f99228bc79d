import { Admin, BrokerError } from '@millrace/client'
import { expect, it, vi } from 'vitest'
import { sampledSuites, volumeTest } from '../../../../test/rig/volume.ts'
import { AssignerProtocol, Kafka } from '../../../kafkajs/src/index.ts'
import { ErrorCode } from '../../../protocol/src/index.ts'
import { inSimulation, sorted } from './run-rig.ts'

const delayed = (delayMs) => ({ retry: { attempts: 1, delaysMs: [delayMs] }, onFailure: 'dead-letter' })
const topicsOf = (run) => run.partitions.map(({ topic }) => topic)
const fail = () => Promise.reject(new Error('down'))

function copyHeaders(more = {}) {
  const fields = Object.entries({ topic: 'refunds', partition: '0', offset: '3', ...more })
  return Object.fromEntries(fields.map(([name, value]) => [`__dlq.errors.${name}`, value]))
}

sampledSuites(1, ['run', 'runBatches', 'transform'])('%s', (method) => {
  const valuesTo = (seen) => (given) => void seen.push(...[given].flat().map(({ value }) => String(value)))

  it('takes over the retry topic of a canary with another delay, and no topic of a group whose name begins with its own', () =>
    inSimulation(async ({ sim, consumer }) => {
      const old = consumer()[method]('orders', fail, delayed(5000))
      await old.ready
      await sim.createTopic('retry.billing.2.1000')
      await sim.createTopic('refunds')
      const canary = consumer()[method]('refunds', fail, delayed(60_000))
      await canary.ready
      await canary.close()
      await sim.waitFor(() => old.partitions.some(({ topic }) => topic === 'retry.billing.60000'))
      expect(old.partitions.map(({ topic }) => topic)).not.toContain('retry.billing.2.1000')
    }))

  volumeTest(
    "adopts the retries of a canary with the group's first delays once it is gone, and gives them all attempts",
    () =>
      inSimulation(async ({ sim, consumer, send }) => {
        await send(1)
        const canary = consumer()[method]('orders', fail, delayed(200_000))
        await sim.waitFor(() => canary.status().delayed === 1)
        let calls = 0
        const old = consumer()[method]('orders', () => (++calls < 3 ? fail() : undefined))
        await sim.sleep(40_000)
        expect(topicsOf(old).filter((topic) => topic !== 'orders')).toEqual([])
        await canary.close()
        await Promise.race([old.done, sim.waitFor(() => old.status().handled === 1, { timeoutMs: 200_000 })])
      }),
  )

  volumeTest(
    'passes on the retry of an unknown topic until a member reads that topic, and handles those behind it',
    () =>
      inSimulation(async ({ sim, consumer, producer, send, letters, warnings }) => {
        await sim.createTopic('refunds')
        await producer.send('refunds', { value: 'refund' })
        const canary = consumer()[method](['orders', 'refunds'], fail, delayed(10_000))
        await sim.waitFor(() => canary.status().delayed === 1)
        await send(1)
        await sim.waitFor(() => canary.status().delayed === 2)
        await canary.close()
        const seen = []
        const old = consumer()[method]('orders', valuesTo(seen), delayed(5000))
        await sim.sleep(100_000)
        expect(seen).toEqual(['0'])
        expect(old.status()).toMatchObject({ failed: 0, deadLettered: 0 })
        expect(warnings).toContainEqual(expect.stringMatching(/topic refunds.*passed on/))
        await old.close()
        const next = consumer()[method](['orders', 'refunds'], fail, delayed(10_000))
        await sim.waitFor(() => next.status().deadLettered === 1)
        const origin = { topic: 'refunds', partition: 0, offset: 0 }
        expect(await letters()).toMatchObject([{ headers: [], failure: { origin, deliveryCount: 2 } }])
      }),
  )
})

it("a plain run gives another service's retry topic back, and warns if nobody reads it", () =>
  inSimulation(async ({ sim, consumer, warnings }) => {
    for (const name of ['refunds', 'retry.billing.5000']) await sim.createTopic(name)
    const run = consumer().run('orders', () => undefined)
    await sim.waitFor(() => topicsOf(run).includes('retry.billing.5000'))
    consumer().run('refunds', () => undefined)
    await sim.sleep(60_000)
    expect(topicsOf(run)).toEqual(['orders'])
    expect(warnings).toContainEqual(
      expect.stringMatching(/no member of group billing reads retry.billing.5000/),
    )
  }))

volumeTest(
  'a passed-on retry visits each partition, and so reaches the only member that reads its topic',
  () =>
    inSimulation(
      async ({ sim, consumer, producer }) => {
        await sim.createTopic('refunds')
        const seen = []
        // This assignor gives each member one partition of each topic.
        const member = () => consumer({ assignors: ['range'] })
        const canary = member().run(
          ['orders', 'refunds'],
          ({ value }) => seen.push(String(value)),
          delayed(5000),
        )
        const olds = [1, 2].map(() => member().run('orders', fail, delayed(5000)))
        await sim.waitFor(() =>
          [canary, ...olds].every((run) => topicsOf(run).includes('retry.billing.5000')),
        )
        for (const partition of [0, 1, 2])
          await producer.send('retry.billing.5000', {
            value: `${partition}`,
            partition,
            headers: copyHeaders(),
          })
        await sim.sleep(80_000)
        expect(sorted(seen.map(Number))).toEqual([0, 1, 2])
      },
      { partitions: 3 },
    ),
)

it('a retry that no member has taken for a day becomes a dead letter', () =>
  inSimulation(async ({ sim, consumer, producer, letters }) => {
    const run = consumer().run('orders', () => undefined, delayed(5000))
    await run.ready
    await producer.send('retry.billing.5000', {
      value: 'refund',
      headers: copyHeaders({ 'passed.since': '0' }),
    })
    await sim.waitFor(() => run.status().deadLettered === 1)
    expect(await letters()).toMatchObject([{ failure: { message: expect.stringContaining('for a day') } }])
  }))

it('a first start waits while the broker is fenced', () =>
  inSimulation(
    async ({ sim, consumer, send }) => {
      await send(1)
      await sim.cutOff(1)
      await sim.sleep(12_000)
      const run = consumer({ noBrokerTimeoutMs: 60_000 }).run('orders', () => undefined, delayed(5000))
      await sim.sleep(3000)
      await sim.heal(1)
      await run.ready
      await sim.waitFor(() => run.status().handled === 1)
    },
    { controllers: 1 },
  ))

volumeTest('the first copy waits for the end of a long outage', () =>
  inSimulation(async ({ sim, consumer, send }) => {
    await send(1)
    const cut = Promise.withResolvers()
    const handler = () => cut.promise.then(fail)
    const run = consumer({ sessionTimeoutMs: 300_000 }).run('orders', handler, delayed(600_000))
    await sim.waitFor(() => run.status().running === 1)
    await sim.cutOff(1)
    cut.resolve()
    await sim.sleep(200_000)
    await sim.heal(1)
    await Promise.race([run.done, sim.waitFor(() => run.status().delayed > 0)])
  }),
)

it("warns if the group's leader assigns only its own topics, as kafkajs does", () =>
  inSimulation(async ({ sim, consumer, warnings }) => {
    const name = 'RoundRobinAssigner'
    const assigner = () => ({
      name,
      version: 0,
      protocol: ({ topics }) => ({
        name,
        metadata: AssignerProtocol.MemberMetadata.encode({ version: 0, topics }),
      }),
      assign: async ({ members }) =>
        members.map(({ memberId }, at) => ({
          memberId,
          memberAssignment: AssignerProtocol.MemberAssignment.encode({
            version: 0,
            assignment: at === 0 ? { orders: [0] } : {},
          }),
        })),
    })
    const kafka = new Kafka({ brokers: sim.bootstrap.split(','), logLevel: 0 })
    const leader = kafka.consumer({ groupId: 'billing', partitionAssigners: [assigner] })
    await leader.subscribe({ topic: 'orders' })
    await leader.run({ eachMessage: async () => {} })
    const run = consumer({ assignors: [name] }).run('orders', fail, delayed(5000))
    await run.ready
    await sim.sleep(50_000)
    expect(warnings).toContainEqual(expect.stringMatching(/assigns retry.billing.5000 to nobody/))
    await leader.disconnect()
    await sim.waitFor(() => topicsOf(run).includes('retry.billing.5000'))
  }))

volumeTest(
  'a plain run of the consumer protocol adopts a retry topic, and gives it back when the group reads a hidden topic',
  () =>
    inSimulation(async ({ sim, consumer, warnings }) => {
      await sim.createTopic('retry.billing.5000')
      const run = consumer({ groupProtocol: 'consumer', sessionTimeoutMs: undefined }).run(
        'orders',
        () => undefined,
      )
      await sim.waitFor(() => topicsOf(run).includes('retry.billing.5000'))
      const refusal = new BrokerError(ErrorCode.TOPIC_AUTHORIZATION_FAILED, 'describe group billing')
      using stack = new DisposableStack()
      stack.use(vi.spyOn(Admin.prototype, 'describeGroups').mockRejectedValue(refusal))
      await sim.sleep(60_000)
      expect(topicsOf(run)).toEqual(['orders'])
      expect(warnings).toContainEqual(expect.stringMatching(/reads a topic that is hidden/))
    }),
)
