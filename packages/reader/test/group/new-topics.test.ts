/** With `from: 'latest'`, old records are skipped, but none of a topic or partition that was created after the consumer started. */
import { expect, it } from 'vitest'
import { sampledSuites, sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { inSimulation, sorted } from '../../../handlers/test/run/run-rig.ts'
import { Producer } from '../../../producer-client/src/index.ts'

const ALL = ['0', '1', '2', '3']

function scenario(test) {
  return inSimulation(async (rig) => {
    const { sim, admin, producer, consumer } = rig
    const seen = []
    await producer.send('orders', { value: 'old' })
    // The timestamps are old, so that a start at some recent time would skip the records.
    const send = (topic, values = ALL) =>
      producer.sendMany(
        topic,
        values.map((value) => ({ value, partition: Number(value), timestamp: 1 })),
      )
    await test({
      ...rig,
      send,
      async create(name) {
        await admin.createTopics([{ name, partitions: ALL.length }])
        await send(name)
      },
      async start(topics, groupProtocol, options = {}) {
        const member = consumer({ groupProtocol, sessionTimeoutMs: undefined })
        await member.run(topics, ({ value }) => void seen.push(String(value)), { from: 'latest', ...options })
          .ready
        return member
      },
      async expectSeen(values) {
        await sim.sleep(12_000)
        expect(sorted(seen)).toEqual(values)
      },
    })
  })
}

sampledSuites(1, ['classic', 'consumer'])('a group of the %s protocol', (protocol) => {
  sampledTests(1, [['late'], [/^lat/], [/^(lat|ord)/]])(
    'that waits for %s skips nothing if a member joins as it appears',
    (topics) =>
      scenario(async ({ start, create, expectSeen }) => {
        await start(topics, protocol)
        await create('late')
        await start(topics, protocol)
        await expectSeen(ALL)
      }),
  )

  it('skips nothing if a member joins as its topic is created again', () =>
    scenario(async ({ admin, start, create, expectSeen }) => {
      await admin.createTopics([{ name: 'late', partitions: 4 }])
      await start('late', protocol)
      await admin.deleteTopics(['late'])
      await create('late')
      await start('late', protocol)
      await expectSeen(ALL)
    }))

  sampledTests(1, [[['orders', 'late']], [/^(lat|ord)/]])(
    'with %s skips nothing of a topic created while it was stopped',
    (topics) =>
      scenario(async ({ start, create, expectSeen }) => {
        await (await start(topics, protocol)).close()
        await create('late')
        await start(topics, protocol)
        await expectSeen(ALL)
      }),
  )

  sampledTests(1, [[['orders', 'late']], [/^(lat|ord)/]])(
    'with %s skips nothing of a topic that was deleted and created again while it was stopped',
    (topics) =>
      scenario(async ({ admin, start, create, expectSeen }) => {
        await admin.createTopics([{ name: 'late', partitions: 4 }])
        await (await start(topics, protocol)).close()
        await admin.deleteTopics(['late'])
        await create('late')
        await start(topics, protocol)
        await expectSeen(ALL)
      }),
  )

  it('skips nothing of a matching topic that has replaced another while it was stopped', () =>
    scenario(async ({ admin, start, create, expectSeen }) => {
      await admin.createTopics([{ name: 'last' }])
      await (await start(/^(la|ord)/, protocol)).close()
      await admin.deleteTopics(['last'])
      await create('late')
      await start(/^(la|ord)/, protocol)
      await expectSeen(ALL)
    }))

  it('warns if it has too many topics to tell whether a matching one is new', () =>
    scenario(async ({ admin, start, warnings }) => {
      await admin.createTopics(Array.from({ length: 17 }, (_, at) => ({ name: `la${at}`, partitions: 1 })))
      await (await start(/^la/, protocol)).close()
      expect(warnings).toEqual([])
      await admin.deleteGroupOffsets('billing', [{ topic: 'la3', partition: 0 }])
      await start(/^la/, protocol)
      expect(warnings.join()).toMatch(/no offsets for topic la3 .* reset their offsets/)
    }))

  volumeTest('skips the old records of a matching topic whose offsets were deleted', () =>
    scenario(async ({ sim, admin, producer, start, create, expectSeen }) => {
      await admin.createTopics([{ name: 'last' }])
      await producer.send('last', { value: 'older', timestamp: 1 })
      const first = await start(/^(la|ord)/, protocol)
      await create('late')
      await sim.sleep(70_000)
      await first.close()
      await admin.deleteGroupOffsets('billing', [{ topic: 'last', partition: 0 }])
      await start(/^(la|ord)/, protocol)
      await expectSeen(ALL)
    }),
  )

  it('skips nothing of a topic created while it was stopped, if it commits in transactions', () =>
    scenario(async ({ sim, consumer, send, start, create, expectSeen }) => {
      const first = consumer({ groupProtocol: protocol, sessionTimeoutMs: undefined })
      const reader = first.subscribe(['orders', 'late'], { from: 'latest', commit: 'manual' })
      await reader.connect()
      await send('orders', ['0'])
      await using producer = new Producer({ bootstrap: sim.bootstrap, transactionalId: 'billing' })
      const { value: message } = await reader.messages().next()
      await producer.transaction((transaction) => transaction.addOffsets(reader.offsets(message)))
      await first.close()
      await create('late')
      await start(['orders', 'late'], protocol)
      await expectSeen(ALL)
    }))

  it('skips nothing of partitions added while it was stopped', () =>
    scenario(async ({ sim, admin, start, send, expectSeen }) => {
      await (await start('orders', protocol)).close()
      await admin.createPartitions([{ name: 'orders', totalPartitions: 4 }])
      await sim.sleep(1000)
      await send('orders')
      await start('orders', protocol)
      await expectSeen(ALL)
    }))

  it('commits the start of a new topic even if the application has not asked for a message', () =>
    scenario(async ({ sim, consumer, start, create, expectSeen }) => {
      const first = consumer({ groupProtocol: protocol, sessionTimeoutMs: undefined })
      await first.subscribe('late', { from: 'latest' }).connect()
      await create('late')
      await sim.sleep(10_000)
      await first.close()
      await start('late', protocol)
      await expectSeen(ALL)
    }))

  volumeTest('still skips the old records of a topic that it adds to its subscription', () =>
    scenario(async ({ sim, admin, start, expectSeen }) => {
      await admin.createTopics([{ name: 'late' }])
      await start(['late', /^nothing/], protocol)
      await sim.sleep(70_000)
      await Promise.all([start(['late', 'orders'], protocol), start(['late', /^ord/], protocol)])
      await expectSeen([])
    }),
  )

  it('warns if it closes while it still waits', () =>
    scenario(async ({ start, warnings }) => {
      await (await start('late', protocol)).close()
      expect(warnings).toEqual([expect.stringContaining('may skip its first records')])
    }))
})

sampledTests(1, [0, 8000])(
  'a reader without a group skips nothing of topics that appear after %i ms',
  (afterMs) =>
    scenario(async ({ sim, consumer, create }) => {
      const readers = [
        consumer().read(['late', 'later'], { from: 'latest' }),
        consumer().read('late', { from: 'latest', partitions: [1] }),
        consumer().assign([{ topic: 'later', partition: 2, from: 'latest' }]),
      ]
      const seen = readers.map((reader) => {
        const values = []
        void (async () => {
          for await (const { value } of reader) values.push(String(value))
        })()
        return values
      })
      await sim.sleep(afterMs + 100)
      await create('later')
      await create('late')
      await sim.sleep(5000)
      expect(seen.map((values) => sorted(values))).toEqual([sorted([...ALL, ...ALL]), ['1'], ['2']])
    }),
)
