/** The ways in which a consumer could skip a message or stall. `test/kafkajs` compares the ordinary cases with kafkajs. */
import { Consumer } from '@millrace/consumer-client'
import { AssignerProtocol, PartitionAssigners } from '@millrace/kafkajs'
import { Producer } from '@millrace/producer-client'
import { describe, expect, test } from 'vitest'
import { sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { inSimulation, numberOf, range, sorted } from './consumer-rig.ts'

const collect = (seen) => ({ eachMessage: async ({ message }) => void seen.push(numberOf(message)) })

describe('a rebalance during a handler', () => {
  const handlers = {
    eachMessage: (work) => ({ eachMessage: ({ message }) => work(message) }),
    eachBatch: (work) => ({
      async eachBatch({ batch, resolveOffset, heartbeat }) {
        for (const message of batch.messages) {
          await work(message)
          resolveOffset(message.offset)
          await heartbeat()
        }
      },
    }),
  }

  test.each(Object.keys(handlers))('neither skips nor repeats with %s', (kind) =>
    inSimulation(
      async ({ sim, send, consumer, logged }) => {
        await send(200)
        const seen = []
        const counts = [0, 0]
        const members = [await consumer(), await consumer()]
        for (const [index, member] of members.entries()) {
          const run = handlers[kind](async (message) => {
            await sim.sleep(200)
            seen.push(numberOf(message))
            counts[index]++
          })
          await member.run({ ...run, partitionsConsumedConcurrently: 2 })
          await sim.sleep(3000)
        }
        await members[0].stop()
        await sim.waitFor(() => seen.length >= 200)
        expect(sorted(seen)).toEqual(range(200))
        expect(Math.min(...counts)).toBeGreaterThan(0)
        expect(logged.filter((line) => !line.includes('rebalancing'))).toEqual([])
      },
      { partitions: 4 },
    ),
  )

  test('does not finish a batch whose handler gave up at a failed heartbeat', () =>
    inSimulation(async ({ sim, send, consumer }) => {
      await send(50)
      const seen = new Set()
      const run = {
        async eachBatch({ batch, heartbeat }) {
          for (const message of batch.messages) {
            await sim.sleep(100)
            seen.add(numberOf(message))
            if (await heartbeat().catch(() => true)) return
          }
        },
      }
      await (await consumer()).run(run)
      await (await consumer()).run(run)
      expect(seen.size).toBeLessThan(50)
      await sim.waitFor(() => seen.size === 50)
    }))

  test('keeps a pause, and a seek that was not committed', () =>
    inSimulation(async ({ sim, send, consumer }) => {
      await send(5)
      const seen = []
      const first = await consumer()
      await first.run({ ...collect(seen), autoCommit: false })
      first.pause([{ topic: 'orders' }])
      first.seek({ topic: 'orders', partition: 0, offset: '3' })
      await sim.createTopic('other', { partitions: 1 })
      await (await consumer({ topic: 'other' })).run(collect([]))
      await sim.sleep(2000)
      expect([seen, first.paused()]).toEqual([[], [{ topic: 'orders', partitions: [0] }]])
      first.resume([{ topic: 'orders' }])
      await sim.waitFor(() => seen.includes(4))
      expect(seen).toEqual([3, 4])
    }))

  test('does not move a partition without commits to a later end', () =>
    inSimulation(async ({ sim, send, consumer }) => {
      await send(2)
      const seen = []
      const first = await consumer({ fromBeginning: false })
      await first.run({ ...collect(seen), autoCommit: false })
      first.pause([{ topic: 'orders' }])
      await send(2, 2)
      await sim.createTopic('other', { partitions: 1 })
      await (await consumer({ topic: 'other' })).run(collect([]))
      await sim.sleep(2000)
      first.resume([{ topic: 'orders' }])
      await sim.waitFor(() => seen.includes(3))
      expect(seen).toEqual([2, 3])
    }))
})

describe('inside a handler', () => {
  sampledTests(1, ['eachMessage', 'eachBatch'])('a seek in %s wins over the rest of the batch', (kind) =>
    inSimulation(async ({ sim, send, consumer, committed }) => {
      await send(6)
      const seen = []
      const member = await consumer()
      const onMessage = (message) => {
        if (seen.push(numberOf(message)) === 3) member.seek({ topic: 'orders', partition: 0, offset: '1' })
      }
      const handlers = {
        eachMessage: async ({ message }) => onMessage(message),
        async eachBatch({ batch, isStale, resolveOffset }) {
          for (const message of batch.messages) {
            if (isStale()) return
            onMessage(message)
            resolveOffset(message.offset)
          }
        },
      }
      await member.run({ [kind]: handlers[kind] })
      await sim.waitFor(async () => (await committed()) === 6)
      expect(seen).toEqual([0, 1, 2, 1, 2, 3, 4, 5])
    }),
  )

  test('a pause holds back the rest of the batch, and no other partition', () =>
    inSimulation(
      async ({ sim, send, consumer, committed }) => {
        await send(8)
        const seen = []
        let resume
        await (
          await consumer()
        ).run({
          async eachMessage({ message, pause }) {
            seen.push(numberOf(message))
            if (seen.at(-1) === 2) resume = pause()
          },
        })
        await sim.sleep(3000)
        expect([sorted(seen), await committed(0)]).toEqual([[0, 1, 2, 3, 5, 7], 2])
        resume()
        await sim.waitFor(() => seen.length === 8)
        expect(seen.slice(6)).toEqual([4, 6])
      },
      { partitions: 2 },
    ))

  test('an offset that is resolved after a paused batch has returned counts', () =>
    inSimulation(async ({ sim, send, consumer, committed }) => {
      await send(3)
      const batches = []
      await (
        await consumer()
      ).run({
        eachBatchAutoResolve: false,
        async eachBatch({ batch, pause, resolveOffset }) {
          batches.push(batch.messages.map(numberOf))
          const resume = pause()
          void sim.sleep(1000).then(() => [resolveOffset(batch.lastOffset()), resume()])
        },
      })
      await sim.waitFor(async () => (await committed()) === 3)
      expect(batches).toEqual([[0, 1, 2]])
    }))

  test('a stop lets the message finish, and a new run goes on after it', () =>
    inSimulation(async ({ sim, send, consumer, committed }) => {
      await send(4)
      const seen = []
      const member = await consumer()
      const stopped = Promise.withResolvers()
      await member.run({
        async eachMessage({ message }) {
          if (message.offset === '1') stopped.resolve(member.stop())
          await sim.sleep(5000)
          seen.push(numberOf(message))
        },
      })
      await stopped.promise
      expect([seen, await committed()]).toEqual([[0, 1], 2])
      await member.run(collect(seen))
      await sim.waitFor(() => seen.length >= 4)
      expect(seen).toEqual(range(4))
    }))

  test('an awaited disconnect ends with a warning, and leaves the message uncommitted', () =>
    inSimulation(async ({ sim, send, consumer, committed, logged }) => {
      await send(3)
      const member = await consumer({ rebalanceTimeout: 10_000 })
      let hasReturned = false
      await member.run({
        async eachMessage({ message }) {
          if (message.offset !== '1') return
          await member.disconnect()
          hasReturned = true
        },
      })
      await sim.waitFor(() => hasReturned)
      expect(await committed()).toBe(1)
      expect(logged[0]).toContain("Don't await stop() or disconnect() inside a handler")
    }))

  test('a batch that is left because isRunning is false is not finished', () =>
    inSimulation(async ({ sim, send, consumer, committed }) => {
      await send(10)
      const member = await consumer()
      const stopped = Promise.withResolvers()
      await member.run({
        async eachBatch({ batch, isRunning, resolveOffset }) {
          for (const { offset } of batch.messages) {
            if (!isRunning()) break
            await sim.sleep(10)
            resolveOffset(offset)
            if (offset === '3') stopped.resolve(member.stop())
          }
        },
      })
      await stopped.promise
      expect(await committed()).toBe(4)
    }))

  volumeTest('a member keeps its place for many sessions, and for longer with heartbeat()', () =>
    inSimulation(async ({ sim, send, consumer, committed, logged }) => {
      await send(2)
      const seen = []
      await (
        await consumer({ heartbeatInterval: 2000, minBytes: 2 })
      ).run({
        async eachMessage({ message, heartbeat }) {
          seen.push(numberOf(message))
          for (let left = message.offset === '0' ? 3 : 0; left > 0; left--) {
            await sim.sleep(110_000)
            await heartbeat()
          }
        },
      })
      await sim.sleep(335_000)
      const slow = expect.stringContaining('If the work is just slow')
      expect([seen, await committed(), logged]).toEqual([[0, 1], 2, [slow, slow, slow]])
    }),
  )

  test('a member that a rebalance has left behind takes no partitions until its handler returns', () =>
    inSimulation(
      async ({ sim, send, consumer, logged }) => {
        await send(1)
        const [stuck, other] = [
          await consumer({ rebalanceTimeout: 8000 }),
          await consumer({ rebalanceTimeout: 8000 }),
        ]
        const handler = Promise.withResolvers()
        const commit = () => stuck.commitOffsets([{ topic: 'orders', partition: 0, offset: '1' }])
        await stuck.run({ eachMessage: () => handler.promise.then(commit) })
        await sim.sleep(1000)
        const seen = []
        await other.run(collect(seen))
        await sim.sleep(5000)
        await send(2, 1)
        await sim.sleep(5000)
        expect(sorted(seen)).toEqual([0, 1, 2])
        expect(logged).toContainEqual(
          expect.stringContaining('joins group billing again when that is finished'),
        )
        handler.resolve()
        await sim.sleep(5000)
        expect((await other.describeGroup()).members).toHaveLength(2)
      },
      { partitions: 2 },
    ))
})

describe('failures', () => {
  test('a failing message stops no other partition, and failures far apart cause no crash', () =>
    inSimulation(
      async ({ sim, send, consumer }) => {
        await send(20)
        const seen = []
        const failed = new Set()
        const member = await consumer({ retry: { retries: 1 } })
        await member.run({
          async eachMessage({ message, partition }) {
            const isFirst = partition === 0 && !failed.has(message.offset)
            if (isFirst && failed.add(message.offset)) throw new Error('once')
            seen.push(numberOf(message))
          },
        })
        await sim.waitFor(() => seen.length === 20)
        expect(seen).toEqual([...range(10).map((n) => 2 * n + 1), ...range(10).map((n) => 2 * n)])
        expect(member.crashes).toEqual([])
      },
      { partitions: 2 },
    ))

  test('a restart after a crash skips nothing, also without fromBeginning', () =>
    inSimulation(async ({ sim, send, consumer }) => {
      await send(2)
      const seen = []
      const member = await consumer({ fromBeginning: false, retry: { retries: 0 } })
      await member.run({
        async eachMessage({ message }) {
          if (member.crashes.length === 0) throw new Error('not yet')
          seen.push(numberOf(message))
        },
      })
      await send(2, 2)
      await sim.waitFor(() => seen.length === 2)
      expect(seen).toEqual([2, 3])
    }))

  sampledTests(1, ['restartOnFailure', 'the pause'])(
    'a disconnect during %s prevents the restart',
    (moment) =>
      inSimulation(async ({ sim, send, consumer }) => {
        await send(1)
        let calls = 0
        const restartOnFailure = async () => {
          if (moment === 'restartOnFailure') await member.disconnect()
          else void sim.sleep(100).then(member.disconnect)
          return true
        }
        const member = await consumer({ retry: { retries: 0, restartOnFailure } })
        await member.run({ eachMessage: () => Promise.reject(new Error(`call ${++calls}`)) })
        await sim.sleep(10_000)
        expect(calls).toBe(1)
      }),
  )

  test('calls between a crash and its restart settle', () =>
    inSimulation(async ({ sim, send, consumer }) => {
      await send(1)
      const member = await consumer({ retry: { retries: 0, initialRetryTime: 20_000 } })
      await member.run({ eachMessage: () => Promise.reject(new Error('no stock')) })
      await sim.waitFor(() => member.crashes.length === 1)
      member.resume([{ topic: 'orders' }])
      const commit = member
        .commitOffsets([{ topic: 'orders', partition: 0, offset: '1' }])
        .catch((error) => error)
      await member.stop()
      expect(await commit).toMatchObject({ type: 'UNKNOWN_MEMBER_ID' })
    }))

  test('an outage longer than the session skips nothing, and causes no crash', () =>
    inSimulation(
      async ({ sim, send, consumer }) => {
        await send(40)
        const seen = new Set()
        const member = await consumer()
        await member.run({
          eachMessage: ({ message }) => sim.sleep(500).then(() => void seen.add(numberOf(message))),
        })
        await sim.sleep(2000)
        await sim.kill(1)
        await sim.sleep(10_000)
        const before = seen.size
        await sim.sleep(60_000)
        expect(seen.size).toBe(before)
        await sim.restart(1)
        await sim.sleep(30_000)
        await sim.waitFor(() => seen.size === 40)
        expect(member.crashes).toEqual([])
      },
      { partitions: 2 },
    ))

  volumeTest('faults of brokers and of handlers skip nothing', () =>
    inSimulation(
      async ({ sim, send, consumer }) => {
        await send(300)
        const seen = new Set()
        let calls = 0
        for (const member of [await consumer(), await consumer()])
          await member.run({
            partitionsConsumedConcurrently: 2,
            autoCommitThreshold: 5,
            async eachMessage({ message, heartbeat }) {
              await sim.sleep(300)
              await heartbeat()
              if (++calls % 17 === 0) throw new Error('no stock')
              seen.add(numberOf(message))
            },
          })
        await sim.chaos({ durationMs: 25_000 })
        await sim.waitFor(() => seen.size === 300)
      },
      { partitions: 3, brokers: 3 },
    ),
  )

  test('a disconnect during an outage ends, and so does a commit', () =>
    inSimulation(async ({ sim, consumer }) => {
      const member = await consumer()
      await member.run(collect([]))
      await sim.kill(1)
      const commit = member
        .commitOffsets([{ topic: 'orders', partition: 0, offset: '1' }])
        .catch((error) => error)
      await member.disconnect()
      expect((await commit).name).toMatch(/^KafkaJS/)
    }))

  test('a disconnect during a request does not blame the broker', () =>
    inSimulation(async ({ sim, consumer, logged }) => {
      const member = await consumer()
      await member.disconnect()
      for (const waitMs of range(8))
        await Promise.allSettled([member.connect(), sim.sleep(waitMs).then(member.disconnect)])
      expect(logged).toEqual([])
    }))

  test('a stop before the join ends the run', () =>
    inSimulation(async ({ sim, send, consumer }) => {
      await send(1)
      const seen = []
      const member = await consumer()
      for (const waitMs of range(12)) {
        const running = member.run({ eachBatchAutoResolve: false, eachBatch: async () => void seen.push(0) })
        await sim.sleep(waitMs * 10)
        await Promise.all([member.disconnect(), running])
        seen.length = 0
        await sim.sleep(1000)
        expect([seen, member.crashes, (await member.describeGroup()).members]).toEqual([[], [], []])
      }
    }))

  sampledTests(1, ['protocol', 'assign'])("an assigner's %s that throws is a crash", (method) =>
    inSimulation(async ({ consumer }) => {
      const fail = () => {
        throw new Error('no deal')
      }
      const assigner = (config) => ({ ...PartitionAssigners.roundRobin(config), [method]: fail })
      const member = await consumer({ partitionAssigners: [assigner] })
      await member.run(collect([]))
      expect(member.crashes).toMatchObject([{ error: { message: 'no deal' }, restart: false }])
    }),
  )
})

describe('offsets', () => {
  test('commits that nobody awaits are stored in their order before a stop ends', () =>
    inSimulation(async ({ consumer, committed }) => {
      const member = await consumer()
      await member.run({ ...collect([]), autoCommit: false })
      const commits = [9, 4, 7].map((offset) =>
        member.commitOffsets([{ topic: 'orders', partition: 0, offset }]),
      )
      await member.stop()
      await Promise.all(commits)
      expect(await committed()).toBe(7)
    }))

  test('a seek before the join counts, and one for a partition of another member is reported', () =>
    inSimulation(async ({ sim, send, consumer, logged }) => {
      await send(4)
      const seen = []
      const member = await consumer()
      const running = member.run(collect(seen))
      member.seek({ topic: 'orders', partition: 0, offset: '2' })
      member.seek({ topic: 'orders', partition: 1, offset: '2' })
      await running
      await sim.waitFor(() => seen.includes(3))
      expect([seen, logged]).toEqual([[2, 3], [expect.stringContaining('A seek of orders-1 is ignored')]])
    }))

  test('the commit passes aborted transactions that no handler sees', () =>
    inSimulation(async ({ sim, consumer, committed, send }) => {
      await send(1)
      const seen = []
      await (await consumer()).run(collect(seen))
      const producer = new Producer({ bootstrap: sim.bootstrap, transactionalId: 'tx' })
      const aborted = producer.transaction(async (tx) => {
        await tx.send('orders', { value: '9' })
        throw new Error('abort')
      })
      await expect(aborted).rejects.toThrow('abort')
      await sim.waitFor(async () => (await committed()) === 3)
      expect(seen).toEqual([0])
    }))

  test('records that arrive during a slow handler form one batch', () =>
    inSimulation(async ({ sim, send, consumer }) => {
      const sizes = []
      await (
        await consumer()
      ).run({ eachBatch: ({ batch }) => sim.sleep(5000 * sizes.push(batch.messages.length)) })
      for (const number of range(10)) {
        await send(1, number)
        await sim.sleep(100)
      }
      await sim.waitFor(() => sizes.length === 2)
      expect(sizes).toEqual([1, 9])
    }))

  volumeTest('a backlog comes in few large answers, and in batches of at most maxBytesPerPartition', () =>
    inSimulation(
      async ({ sim, send, consumer }) => {
        await send(3000, 0, ' '.repeat(10_000))
        const member = await consumer()
        const sizes = []
        let fetchCount = 0
        member.on(member.events.FETCH, () => fetchCount++)
        const { promise: all, resolve } = Promise.withResolvers()
        await member.run({
          eachBatch: async ({ batch }) => {
            await sim.sleep(1)
            sizes.push(batch.messages.length)
            if (sizes.reduce((sum, size) => sum + size) === 3000) resolve(fetchCount)
          },
        })
        expect(await all).toBeLessThanOrEqual(14)
        expect(Math.max(...sizes)).toBeLessThanOrEqual(104)
      },
      { partitions: 3 },
    ),
  )

  test('a slow partition with a long backlog does not hold up another', () =>
    inSimulation(
      async ({ sim, send, consumer }) => {
        for (const round of range(60)) await send(4, 4 * round, ' '.repeat(100_000))
        const slow = Promise.withResolvers()
        let count = 0
        await (
          await consumer()
        ).run({
          partitionsConsumedConcurrently: 2,
          eachMessage: async ({ partition }) => (partition === 0 ? await slow.promise : void count++),
        })
        await sim.waitFor(() => count === 120)
        slow.resolve()
      },
      { partitions: 2 },
    ))
})

test("Millrace's own consumer shares the group, with kafkajs's name for the assignor", () =>
  inSimulation(
    async ({ sim, send, consumer }) => {
      const seen = [[], []]
      const member = await consumer({
        partitionAssigners: [(config) => PartitionAssigners.roundRobin(config)],
      })
      await member.run(collect(seen[0]))
      const own = new Consumer({
        bootstrap: sim.bootstrap,
        group: 'billing',
        assignors: ['RoundRobinAssigner'],
      })
      await own.run('orders', (message) => void seen[1].push(numberOf(message))).ready
      await send(4)
      await sim.waitFor(() => seen.flat().length === 4)
      const { members } = await member.describeGroup()
      const shares = members.map((each) => AssignerProtocol.MemberAssignment.decode(each.memberAssignment))
      expect(sorted(shares.flatMap(({ assignment }) => assignment.orders))).toEqual([0, 1])
      expect(seen.map(({ length }) => length)).toEqual([2, 2])
      await own.close()
    },
    { partitions: 2 },
  ))
