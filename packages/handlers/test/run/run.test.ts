import { HandlerError, json, onClientEvent, string, topic } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { describe, expect, it } from 'vitest'
import { runs, sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { inSimulation, orders, range, sorted } from './run-rig.ts'

describe('order and concurrency', () => {
  it.each([
    ['partition', 1],
    ['key', 5],
    ['none', 8],
    [({ value }) => Number(value) % 3, 3],
  ])('with order %s, %i of 8 places are used', (order, expected) =>
    inSimulation(async ({ sim, consumer, send, committed }) => {
      await send(60, { keys: 5 })
      const seen = []
      let [running, most] = [0, 0]
      const handler = async ({ value }) => {
        most = Math.max(most, ++running)
        seen.push(Number(value))
        await sim.sleep(10)
        running--
      }
      const run = consumer().run(orders, handler, { concurrency: 8, order })
      await sim.waitFor(() => run.status().handled === 60)
      await run.close()
      expect(most).toBe(expected)
      expect(sorted(seen)).toEqual(range(60))
      expect(await committed()).toMatchObject({
        offset: 60,
        metadata: expect.stringMatching(/^topic:[^;]+$/),
      })
    }),
  )

  it('a stuck key holds back only itself and the commit, and no more than aheadMax messages are begun', () =>
    inSimulation(async ({ sim, consumer, send, committed }) => {
      await send(500, { keys: 10 })
      const gate = Promise.withResolvers()
      const seen = []
      const handler = async ({ offset }) => {
        if (offset === 3) await gate.promise
        seen.push(offset)
      }
      const run = consumer().run(orders, handler, { concurrency: 4, order: 'key', aheadMax: 100 })
      await sim.sleep(20_000)
      expect(sorted(seen)).toEqual(range(103).filter((offset) => offset % 10 !== 3))
      expect((await committed()).offset).toBe(3)
      expect(run.status()).toMatchObject({ running: 1, waiting: 406, lag: 407, handled: 93 })
      expect(run.status().oldestMs).toBeGreaterThan(15_000)
      gate.resolve()
      await sim.waitFor(() => seen.length === 500)
      expect(seen.filter((offset) => offset % 10 === 3)).toEqual(range(50).map((i) => i * 10 + 3))
    }))

  it('a stuck partition is fetched no further, and the others go on', () =>
    inSimulation(
      async ({ sim, consumer, producer }) => {
        const records = (partition) =>
          range(400).map(() => ({ partition, key: 'k', value: 'x'.repeat(2000) }))
        await using small = new Producer({ bootstrap: sim.bootstrap, batchBytesMax: 10_000 })
        await small.sendMany(orders, records(0))
        const options = { prefetchBytes: 100_000, partitionMaxBytes: 20_000 }
        const run = consumer(options).run(
          orders,
          ({ partition }) => (partition === 0 ? new Promise(() => {}) : 1),
          {
            concurrency: 2,
          },
        )
        await sim.sleep(10_000)
        await producer.sendMany(orders, records(1))
        await sim.waitFor(() => run.status().handled === 400)
        expect(run.status().waiting).toBeLessThan(30)
      },
      { partitions: 2 },
    ))

  it('a pause starts nothing until the resume', () =>
    inSimulation(async ({ sim, consumer, send }) => {
      const run = consumer().run(orders, () => {})
      run.pause()
      await run.ready
      expect(run.partitions).toEqual([{ topic: 'orders', partition: 0 }])
      await send(5)
      await sim.sleep(5000)
      expect(run.status()).toMatchObject({ handled: 0, waiting: 5 })
      run.resume()
      await sim.waitFor(() => run.status().handled === 5)
    }))
})

describe('failures', () => {
  it('retries in place with a doubling backoff, while later messages of the key wait', () =>
    inSimulation(async ({ sim, consumer, send }) => {
      await send(4, { keys: 2 })
      const calls = []
      const handler = ({ offset }, { number }) => {
        calls.push({ offset, number, atMs: Date.now() })
        if (offset === 0 && number < 3) throw new Error('not yet')
      }
      const run = consumer().run(orders, handler, { order: 'key', retry: { backoffMs: 1000 } })
      await sim.waitFor(() => run.status().handled === 4)
      expect(calls.map(({ offset, number }) => `${offset}#${number}`)).toEqual([
        '0#1',
        '1#1',
        '3#1',
        '0#2',
        '0#3',
        '2#1',
      ])
      expect(calls[3].atMs - calls[0].atMs).toBeGreaterThanOrEqual(800)
      expect(calls[4].atMs - calls[3].atMs).toBeGreaterThanOrEqual(1600)
    }))

  it(
    "waits long in a retry topic, gives the handler the original message, and keeps a dead letter's bytes",
    { tags: 'volume' },
    () =>
      inSimulation(
        async ({ sim, consumer, producer, letters, committed }) => {
          const headers = [['trace', Buffer.from([0, 255])]]
          await producer.send(orders, { key: 'a', value: 'bad', headers, timestamp: Date.now() - 5000 })
          const calls = []
          const handler = (message, { number, origin }) => {
            calls.push({ message: message.toJSON(), number, origin, atMs: Date.now() })
            throw new RangeError('no such card')
          }
          const events = []
          const stop = onClientEvent(
            '*',
            (event) => /handler|dead/.test(event.name) && events.push(event.next ?? event.name),
          )
          const longMs = runs(3_600_000, 420_000)
          const retry = { attempts: 2, delaysMs: [60_000, longMs] }
          const slow = { heartbeatIntervalMs: 100_000, sessionTimeoutMs: 400_000, maxWaitMs: 20_000 }
          const run = consumer(slow).run(orders, handler, {
            retry,
            onFailure: 'dead-letter',
            from: 'earliest',
          })
          await sim.sleep(longMs + 100_000).finally(stop)
          expect(calls.map(({ number }) => number)).toEqual([1, 2, 3, 4])
          expect(calls[2].atMs - calls[1].atMs).toBeCloseTo(60_000, -3)
          expect(calls[3].atMs - calls[2].atMs).toBeCloseTo(longMs, -3)
          for (const call of calls)
            expect(call).toMatchObject({ message: calls[0].message, origin: calls[0].origin })
          expect(events).toEqual(['retry', 'delay', 'delay', 'dead-letter', 'dead-letter'])
          expect(await letters()).toMatchObject([
            {
              key: Buffer.from('a'),
              value: Buffer.from('bad'),
              headers: [{ key: 'trace', value: Buffer.from([0, 255]) }],
              failure: {
                origin: { topic: 'orders', offset: 0 },
                deliveryCount: 4,
                exception: 'RangeError',
                message: 'no such card',
              },
            },
          ])
          expect(run.status()).toMatchObject({ failed: 4, delayed: 2, deadLettered: 1, waiting: 0 })
          expect((await committed(`retry.billing.${longMs}`)).offset).toBe(1)
        },
        // An idle hour is mostly heartbeats.
        {
          timeLimitMs: 4_000_000,
          config: {
            'offsets.topic.num.partitions': 1,
            'broker.heartbeat.interval.ms': 20_000,
            'broker.session.timeout.ms': 80_000,
          },
        },
      ),
  )

  it('a value that cannot be decoded, and an error that `when` refuses, are not retried', () =>
    inSimulation(async ({ sim, consumer, producer, letters }) => {
      await producer.sendMany('orders', [{ value: '{' }, { value: '"refused"' }, { value: '"fine"' }])
      const handler = ({ value }) => {
        if (value === 'refused') throw new Error(value)
      }
      const retry = { delaysMs: [1000], when: ({ message }) => message !== 'refused' }
      const run = consumer().run(topic('orders', { value: json() }), handler, {
        retry,
        onFailure: 'dead-letter',
      })
      await sim.waitFor(() => run.status().handled === 1)
      const failures = (await letters()).map(({ failure }) => [failure.exception, failure.deliveryCount])
      expect(failures).toEqual([
        ['SerdeError', 1],
        ['Error', 1],
      ])
    }))

  it('by default the run stops at a message that keeps failing, and commits what lies before it', () =>
    inSimulation(async ({ consumer, send, committed, admin }) => {
      await send(50)
      const cause = new Error('boom')
      const run = consumer().run(orders, ({ offset }) => (offset === 20 ? Promise.reject(cause) : 1), {
        order: 'key',
        concurrency: 4,
      })
      const error = await run.done.catch((thrown) => thrown)
      expect(error).toBeInstanceOf(HandlerError)
      expect(error).toMatchObject({ topic: 'orders', partition: 0, offset: 20, cause })
      expect(error.message).toMatch(/failed 3 times: boom.*onFailure/)
      expect((await committed()).offset).toBe(20)
      expect((await admin.describeGroups(['billing']))[0].members).toEqual([])
    }))

  it('a skip is logged and committed', () =>
    inSimulation(async ({ sim, consumer, send, committed, warnings }) => {
      await send(3)
      const run = consumer().run(orders, ({ offset }) => (offset === 1 ? Promise.reject(null) : 1), {
        onFailure: 'skip',
      })
      await sim.waitFor(() => run.status().handled === 2)
      await run.close()
      expect(warnings).toEqual([expect.stringMatching(/offset 1 of orders-0 is skipped/)])
      expect((await committed()).offset).toBe(3)
    }))

  it('an attempt that has timed out keeps its key for a second, in which it may settle', () =>
    inSimulation(async ({ sim, consumer, send }) => {
      await send(2, { keys: 1 })
      const steps = []
      const handler = async ({ offset }, { number, signal }) => {
        steps.push(`${offset}#${number}`)
        if (steps.length > 1) return
        await sim.sleep(1050)
        steps.push(signal.reason.code)
        signal.throwIfAborted()
      }
      const run = consumer().run(orders, handler, { order: 'key', concurrency: 4, timeoutMs: 100 })
      await sim.waitFor(() => run.status().handled === 2)
      expect(steps).toEqual(['0#1', 'TIMEOUT', '0#2', '1#1'])
    }))

  it('a dead-letter topic that is too small stops the run with the remedy, and the message stays uncommitted', () =>
    inSimulation(async ({ consumer, producer, admin, committed }) => {
      await admin.createTopics([{ name: 'dlq.billing', configs: { 'max.message.bytes': '1000' } }])
      const noise = range(300)
        .map(() => crypto.randomUUID())
        .join('')
      await producer.sendMany(
        orders,
        ['fits', 'x'.repeat(20_000), noise, 'later'].map((value) => ({ key: 'k', value })),
      )
      const run = consumer().run(orders, () => Promise.reject(new Error('no')), {
        retry: { attempts: 1 },
        onFailure: 'dead-letter',
      })
      await expect(run.done).rejects.toThrow(/offset 2 of orders-0 .*Raise max.message.bytes of dlq.billing/)
      expect((await committed()).offset).toBe(2)
    }))

  it('a dead-letter topic that was deleted is created again', () =>
    inSimulation(async ({ sim, consumer, send, admin, letters }) => {
      const options = { retry: { attempts: 1 }, onFailure: 'dead-letter' }
      const run = consumer().run(orders, () => Promise.reject(new Error('no')), options)
      await send(1)
      await sim.waitFor(() => run.status().deadLettered === 1)
      await admin.deleteTopics(['dlq.billing'])
      await sim.sleep(1000)
      await send(1)
      await sim.waitFor(() => run.status().deadLettered === 2, { timeoutMs: 300_000 })
      expect(await letters()).toHaveLength(1)
      const [{ configs }] = await admin.describeConfigs([{ type: 'topic', name: 'dlq.billing' }], {
        names: ['retention.ms'],
      })
      expect(configs[0].value).toBe('-1')
    }))

  it('reads the retry topic of a delay that it no longer has, from its beginning', () =>
    inSimulation(async ({ sim, consumer, send }) => {
      await send(1)
      const first = consumer().run(orders, () => Promise.reject(new Error('no')), {
        retry: { attempts: 1, delaysMs: [30_000] },
      })
      await sim.waitFor(() => first.status().delayed === 1)
      await first.close()
      const second = consumer().run(orders, () => {}, { retry: { delaysMs: [5] }, from: 'latest' })
      await sim.waitFor(() => second.status().handled === 1)
    }))

  it("two runs of one consumer share the retry topics, and each message gets its own topic's handler", () =>
    inSimulation(async ({ sim, consumer, send, producer }) => {
      await sim.createTopic('refunds')
      const shared = consumer()
      const handled = []
      const start = (name) =>
        shared.run(
          topic(name, { value: string() }),
          ({ value }, { number }) =>
            number === 1 ? Promise.reject(new Error('no')) : handled.push(`${name} ${value}`),
          { retry: { attempts: 1, delaysMs: [1000] } },
        )
      await Promise.all([start('orders').ready, start('refunds').ready])
      await send(1)
      await producer.send('refunds', { value: 'r' })
      await sim.waitFor(() => handled.length === 2)
      expect(new Set(handled)).toEqual(new Set(['orders 0', 'refunds r']))
    }))

  it('a record in a retry topic that no handler is for is never skipped', () =>
    inSimulation(async ({ consumer, producer }) => {
      const run = consumer().run(orders, () => {}, { retry: { delaysMs: [10] }, onFailure: 'skip' })
      await run.ready
      await producer.send('retry.billing.10', { value: 'foreign' })
      await expect(run.done).rejects.toThrow(/has no headers that name its origin/)
    }))

  it("a pattern leaves out the run's own dead letters", () =>
    inSimulation(async ({ sim, consumer, send }) => {
      await send(1)
      const run = consumer().run(/^[^_]/, () => Promise.reject(new Error('no')), {
        retry: { attempts: 1 },
        onFailure: 'dead-letter',
      })
      await sim.sleep(60_000)
      expect(run.status()).toMatchObject({ failed: 1, deadLettered: 1 })
    }))
})

describe('handovers', () => {
  volumeTest('members that join and close under load repeat nothing', () =>
    inSimulation(
      async ({ sim, consumer, send }) => {
        await send(3000, { keys: 40 })
        const done = []
        const handler = async ({ value }, { number }) => {
          await sim.sleep(Math.random() * 200)
          if (number < 3 && Math.random() < 0.1) throw new Error('flaky')
          done.push(Number(value))
        }
        const start = () => consumer().run(orders, handler, { order: 'key', concurrency: 8 })
        let earlier = start()
        while (done.length < 3000) {
          const later = start()
          await sim.sleep(4000)
          await earlier.close()
          earlier = later
        }
        await sim.sleep(5000)
        expect(sorted(done)).toEqual(range(3000))
      },
      { partitions: 4 },
    ),
  )

  it('a close waits for drainMs, aborts the signal, and leaves the message uncommitted', () =>
    inSimulation(async ({ sim, consumer, send, committed, warnings }) => {
      await send(5)
      let signal
      const handler = ({ offset }, attempt) => (offset === 2 ? new Promise(() => ({ signal } = attempt)) : 1)
      const run = consumer().run(orders, handler, { order: 'none', concurrency: 4, drainMs: 8000 })
      await sim.waitFor(() => run.status().handled === 4)
      const startedMs = Date.now()
      await run.close()
      expect(Date.now() - startedMs).toBeCloseTo(8000, -3)
      expect(signal.reason.message).toMatch(/drainMs/)
      expect((await committed()).offset).toBe(2)
      expect(warnings).toEqual([expect.stringMatching(/gives up orders-0 after drainMs/)])
    }))

  it('a close does not wait for a retry that nothing finished lies behind', () =>
    inSimulation(async ({ sim, consumer, send }) => {
      await send(5)
      const run = consumer().run(orders, () => Promise.reject(new Error('no')), {
        retry: { backoffMs: 20_000 },
      })
      await sim.waitFor(() => run.status().failed === 1)
      const startedMs = Date.now()
      await run.close()
      expect(Date.now() - startedMs).toBeLessThan(1000)
    }))

  it("closing the consumer drains its runs, even beyond a loop's five seconds", () =>
    inSimulation(async ({ sim, consumer, send, committed }) => {
      await send(1)
      const member = consumer()
      const run = member.run(orders, () => sim.sleep(12_000))
      await sim.waitFor(() => run.status().running === 1)
      await member.close()
      await run.done
      expect((await committed()).offset).toBe(1)
    }))

  volumeTest('a dead letter outlasts an outage of five minutes', () =>
    inSimulation(async ({ sim, consumer, send, letters }) => {
      await send(1)
      let hasKilled = false
      const handler = async () => {
        if (!hasKilled) await sim.kill(1)
        hasKilled = true
        throw new Error('no')
      }
      const run = consumer().run(orders, handler, { retry: { attempts: 1 }, onFailure: 'dead-letter' })
      await sim.sleep(300_000)
      await sim.restart(1)
      await sim.waitFor(() => run.status().deadLettered > 0 && run.status().lag === 0)
      expect((await letters()).length).toBeGreaterThan(0)
    }),
  )
})

describe('a message that kills the process', () => {
  sampledTests(1, ['run', 'runBatches'])('%s finds it, puts it aside, and blames no other', (method) =>
    inSimulation(
      async ({ sim, consumer, send, letters }) => {
        await send(300, { keys: 20 })
        const done = new Set()
        let crashes = 0
        const handler = async (input) => {
          const values = [input].flat().map(({ value }) => value)
          await sim.sleep(5)
          if (values.includes('150')) {
            crashes++
            await sim.restart('app')
          }
          for (const value of values) done.add(value)
        }
        sim.start(
          'app',
          () =>
            consumer()[method](orders, handler, { order: 'key', concurrency: 8, onFailure: 'dead-letter' })
              .done,
        )
        await sim.waitFor(() => done.size === 299, { timeoutMs: 300_000 })
        await sim.sleep(30_000)
        expect(crashes).toBe(4)
        const found = (await letters()).map(({ value, failure }) => [String(value), failure.message])
        expect(found).toEqual([['150', expect.stringMatching(/died or hung twice/)]])
      },
      { partitions: 3 },
    ),
  )

  volumeTest('is found right behind the messages that an earlier owner has chosen to run alone', () =>
    inSimulation(async ({ sim, consumer, send, letters }) => {
      await send(1)
      const handler = async ({ offset }) => {
        if (offset === 1 || starts <= 3) await sim.restart('app')
      }
      let starts = 0
      sim.start('app', () => {
        starts++
        // The fourth owner has only offset 0 to run alone.
        return consumer().run(orders, handler, { onFailure: 'dead-letter', aheadMax: 1 }).done
      })
      await send(1, { from: 1 })
      await sim.sleep(120_000)
      expect((await letters()).map(({ value }) => String(value))).toEqual(['1'])
    }),
  )

  volumeTest('kills of an idle member, or after progress, raise no suspicion', () =>
    inSimulation(async ({ sim, consumer, send, warnings }) => {
      sim.start('app', () => consumer().run(orders, () => {}).done)
      for (let round = 0; round < 8; round++) {
        if (round > 3) await send(1)
        await sim.sleep(25_000)
        await sim.restart('app')
      }
      expect(warnings.filter((text) => text.includes('keep dying'))).toEqual([])
    }),
  )
})

describe('runBatches', () => {
  it('fills a batch from several partitions, and waits batchWaitMs for more', () =>
    inSimulation(
      async ({ sim, consumer, send }) => {
        const sizes = []
        const run = consumer().runBatches(orders, (messages) => sizes.push(messages.length), {
          batchSize: 40,
          batchWaitMs: 5000,
        })
        await run.ready
        await send(100)
        await sim.sleep(3000)
        expect(sizes).toEqual([40, 40])
        await sim.sleep(3000)
        expect(sizes).toEqual([40, 40, 20])
      },
      { partitions: 4 },
    ))

  it('halves a batch until its bad message stands alone, and keeps the order', () =>
    inSimulation(async ({ sim, consumer, send, letters }) => {
      await send(10)
      const calls = []
      const handler = (messages) => {
        const offsets = messages.map(({ offset }) => offset)
        calls.push(offsets.join(''))
        if (offsets.includes(5)) throw new Error('bad row')
      }
      const options = { batchSize: 8, concurrency: 3, retry: { attempts: 2 }, onFailure: 'dead-letter' }
      const run = consumer().runBatches(orders, handler, options)
      await sim.waitFor(() => run.status().handled === 9)
      expect(calls).toEqual(['01234567', '01234567', '0123', '4567', '45', '4', '5', '5', '67', '89'])
      expect((await letters()).map(({ value }) => String(value))).toEqual(['5'])
    }))
})
