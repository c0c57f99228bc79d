import { bytes, json, store, string, topic } from '@millrace/consumer-client'
import { describe, expect, it } from 'vitest'
import { sampledTests } from '../../../../test/rig/volume.ts'
import { range } from '../../../handlers/test/run/run-rig.ts'
import { addUp, events, results, sums, withState } from '../state-rig.ts'

const MINUTE = 60_000
const stores = [sums]

describe('state', () => {
  it('sums exactly with concurrency, failures and a handover', () =>
    withState(
      async ({ sim, put, consumer, written }) => {
        await put(range(400).map((i) => [`k${i % 4}`, 1]))
        const handler = async (message, output, attempt) => {
          addUp(message, output, attempt)
          await sim.sleep(20 + (message.offset % 7))
          if (message.offset % 10 === 0 && attempt.number === 1) throw new Error('once')
        }
        const options = { stores, order: 'key', concurrency: 64 }
        const first = consumer().transform(events, handler, options)
        await sim.waitFor(() => first.status().handled > 50)
        const second = consumer().transform(events, handler, options)
        await sim.waitFor(() => second.status().handled > 0)
        await first.close()
        const found = await written(400)
        for (const ofKey of Map.groupBy(found, ([key]) => key).values())
          expect(ofKey.map(([, sum]) => sum)).toEqual(range(100, 1))
        expect(second.status().keyedState).toMatchObject({
          restoring: [],
          stores: [{ name: 'sums', keys: 4, bytes: 20 }],
        })
      },
      { partitions: 3 },
    ))

  it('keeps nothing of a message that is put aside', () =>
    withState(async ({ put, consumer, written, letters }) => {
      await put([
        ['a', 1],
        ['a', 100],
        ['a', 2],
      ])
      const handler = (message, output, attempt) => {
        addUp(message, output, attempt)
        if (message.value === 100) throw new Error('bad')
      }
      consumer().transform(events, handler, { stores, onFailure: 'dead-letter' })
      expect(await written(2)).toEqual([
        ['a', 1],
        ['a', 3],
      ])
      expect(await letters()).toHaveLength(1)
    }))

  sampledTests(1, ['skip', 'stop'])(
    'undoes the state of a message whose output a topic refuses: %s',
    (onFailure) =>
      withState(async ({ sim, put, consumer, written, committed }) => {
        await sim.createTopic('small', { configs: { 'max.message.bytes': '500' } })
        await put([
          ['a', 1],
          ['a', 1000],
          ['a', 2],
        ])
        const handler = (message, output, attempt) => {
          addUp(message, output, attempt)
          output.send('small', { value: 'x'.repeat(message.value) })
        }
        const { done } = consumer().transform(events, handler, { stores, onFailure })
        if (onFailure === 'skip')
          return expect(await written(2)).toEqual([
            ['a', 1],
            ['a', 3],
          ])
        await expect(done).rejects.toMatchObject({
          offset: 1,
          message: expect.stringContaining('max.message.bytes'),
        })
        expect([await written(), (await committed()).offset]).toEqual([[['a', 1]], 1])
      }),
  )

  it('writes several changes of a key in one commit as one record, which a table can read', () =>
    withState(async ({ sim, put, consumer, finished }) => {
      await put(range(50).map(() => ['ä', 1]))
      await finished(consumer().transform(events, addUp, { stores }))
      const stored = topic('store.billing.sums', { key: string(), value: json() })
      expect(await sim.records(stored)).toMatchObject([{ key: 'ä', value: 50 }])
    }))

  it('keeps any bytes, and deletes', () =>
    withState(async ({ put, consumer, finished }) => {
      const blobs = store('blobs', bytes())
      const all = Buffer.from(range(256))
      const handler = ({ value }, _output, { state }) => (value ? state.set(blobs, all) : state.delete(blobs))
      await put([
        ['\0€', true],
        ['gone', true],
        ['gone', false],
      ])
      await (await finished(consumer().transform(events, handler, { stores: [blobs] }))).close()
      const run = consumer().transform(events, handler, { stores: [blobs] })
      await run.ready
      expect(await run.query(blobs, '\0€')).toEqual({ isLocal: true, value: all })
      expect(await run.query(blobs, 'gone')).toEqual({ isLocal: true, value: undefined })
    }))

  it('lets a value expire in event time, counted from its last change', () =>
    withState(async ({ sim, put, consumer, written }) => {
      const seen = store('seen', json(), { ttlMs: MINUTE })
      const now = Date.now()
      await put([0, 59_999, 119_998, 179_998].map((ms) => ['a', ms, now - 179_998 + ms]))
      const handler = ({ key }, output, { state }) => {
        output.send(results, { key, value: state.get(seen) ?? false })
        state.set(seen, true)
      }
      const run = consumer().transform(events, handler, { stores: [seen] })
      expect((await written(4)).map(([, value]) => value)).toEqual([false, true, true, false])
      expect(run.status().keyedState.stores[0].keys).toBe(1)
      await sim.sleep(MINUTE + 11_000)
      expect(run.status().keyedState.stores[0].keys).toBe(0)
    }))

  it('answers a query with the committed value, or with the member that has the key', () =>
    withState(
      async ({ sim, put, consumer, written }) => {
        const runs = ['one', 'two'].map((clientId) =>
          consumer({ clientId }).transform(events, addUp, { stores, commitIntervalMs: 5000 }),
        )
        await sim.waitFor(() => runs.every((run) => run.partitions.length === 1))
        const ask = () => Promise.all(runs.map((run) => run.query(sums, 'a')))
        await put([['a', 7]])
        await sim.waitFor(() => runs.some((run) => run.status().handled === 1))
        expect(await ask()).toContainEqual({ isLocal: true, value: undefined })
        await written(1)
        const answers = await ask()
        const owner = answers.findIndex(({ isLocal }) => isLocal)
        expect(answers[owner].value).toBe(7)
        expect(answers[1 - owner].member.clientId).toBe(['one', 'two'][owner])
      },
      { partitions: 2 },
    ))

  sampledTests(2, [
    ['NaN', (state) => state.set(sums, { sum: NaN }), /holds NaN/],
    [
      'too large',
      (state) => state.set(sums, 'x'.repeat(2 ** 21)),
      /raise max.message.bytes of store.billing.sums/,
    ],
    ['undeclared', (state) => state.get(store('other', json())), /not in the option stores/],
    ['a key for a store', (state) => state.get('a'), /takes a store/],
    ['timers', (_state, timers) => timers.set('a', { eventTime: 1 }), /need the option onTimer/],
  ])('fails a message that misuses it: %s', (_name, misuse, text) =>
    withState(async ({ put, consumer }) => {
      await put([['a', 1]])
      const run = consumer().transform(events, (_m, _o, { state, timers }) => misuse(state, timers), {
        stores,
      })
      await expect(run.done).rejects.toThrow(text)
    }),
  )

  it('refuses a message without a key, use after the handler, and use without stores', () =>
    withState(async ({ producer, consumer }) => {
      await producer.send('orders', { value: '1' })
      let kept
      const handler = (_message, _output, { state }) => (kept = state).get(sums)
      await expect(consumer().transform('orders', handler, { stores }).done).rejects.toThrow(
        /has none. Send it with a key/,
      )
      expect(() => kept.get(sums)).toThrow(/after their handler had ended/)
      await expect(consumer().transform('orders', handler).done).rejects.toThrow(
        /needs a transform with the option stores/,
      )
    }))
})

describe('timers', () => {
  const unpaid = ({ value }, _output, { timers, time }) =>
    value === 'paid' ? timers.cancel('unpaid') : timers.set('unpaid', { eventTime: time + 15 * MINUTE })
  const onTimer = ({ key, name }, output, { time }) => output.send(results, { key, value: [name, time] })

  sampledTests(1, [1, 64])(
    'fire in order of time among the messages of a backlog, with concurrency %i',
    (concurrency) =>
      withState(async ({ sim, put, consumer, written }) => {
        const start = Date.now() - 60 * MINUTE
        const rows = [
          ['a', 'new', 0],
          ['b', 'new', 1],
          ['c', 'new', 2],
          ['c', 'new', 10],
          ['a', 'paid', 14],
          ['b', 'paid', 16],
        ]
        await put(rows.map(([key, value, minute]) => [key, value, start + minute * MINUTE]))
        const slow = (...all) => sim.sleep(50).then(() => unpaid(...all))
        consumer().transform(events, slow, { onTimer, order: 'key', concurrency })
        expect(await written(2)).toEqual([
          ['b', ['unpaid', start + 16 * MINUTE]],
          ['c', ['unpaid', start + 25 * MINUTE]],
        ])
      }),
  )

  it('take several topics in order of time', () =>
    withState(
      async ({ sim, put, consumer, written }) => {
        const payments = topic('payments', { key: string(), value: json() })
        await sim.createTopic('payments', { partitions: 3 })
        const start = Date.now() - 3000 * MINUTE
        await put(range(2000).map((i) => [`k${i}`, 'new', start + i * MINUTE]))
        const paid = range(2000).filter((i) => i % 100 !== 0)
        await put(
          paid.map((i) => [`k${i}`, 'paid', start + (i + 14) * MINUTE]),
          payments,
        )
        for (let member = 0; member < 2; member++)
          consumer({ partitionMaxBytes: 2000 }).transform([events, payments], unpaid, { onTimer })
        expect((await written(20)).map(([key]) => key).sort()).toEqual(
          range(20)
            .map((i) => `k${i * 100}`)
            .sort(),
        )
      },
      { partitions: 3 },
    ))

  it('in clock time survive a handover, fire once, and can set themselves again', () =>
    withState(async ({ sim, put, consumer, written, finished }) => {
      const handler = (_message, _output, { timers }) =>
        timers.set('tick €', { clockTime: Date.now() + 5000 })
      const again = (timer, output, attempt) => {
        addUp({ key: timer.key, value: 1 }, output, attempt)
        if (attempt.state.get(sums) < 3) attempt.timers.set(timer.name, { clockTime: attempt.time + 5000 })
      }
      await put([['a', 1]])
      await (await finished(consumer().transform(events, handler, { stores, onTimer: again }))).close()
      const run = consumer().transform(events, handler, { stores, onTimer: again })
      await run.ready
      expect(await sim.records('results')).toEqual([])
      await sim.sleep(30_000)
      expect(await written()).toEqual([
        ['a', 1],
        ['a', 2],
        ['a', 3],
      ])
      expect(run.status()).toMatchObject({ handled: 0, lag: 0 })
    }))

  sampledTests(0, ['clockTime', 'eventTime'])('of hours fire in a simulation, through a crash: %s', (kind) =>
    withState(async ({ sim, put, consumer, written }) => {
      const hours = 24
      const hourly = (_item, _output, { timers, time }) => timers.set('hour', { [kind]: time + 60 * MINUTE })
      const onHour = (timer, output, attempt) => (
        onTimer(timer, output, attempt),
        hourly(timer, output, attempt)
      )
      const start = Date.now()
      await put([['a', 1, start]])
      await sim.fastForward(30 * MINUTE)
      sim.start(
        'app',
        () => consumer({ groupInstanceId: 'app' }).transform(events, hourly, { onTimer: onHour }).done,
      )
      await sim.fastForward((hours / 2) * 60 * MINUTE)
      await sim.restart('app')
      await sim.fastForward((hours / 2) * 60 * MINUTE)
      expect(await written(hours)).toEqual(
        range(hours, 1).map((hour) => ['a', ['hour', start + hour * 60 * MINUTE]]),
      )
    }),
  )

  sampledTests(2, [
    [
      'in order',
      [
        ['a', 'new', -60],
        ['a', 'paid', -44],
        ['a', 'new', -43],
      ],
      null,
    ],
    [
      'out of order for another key',
      [
        ['a', 'new', -60],
        ['a', 'paid', -44],
        ['b', 'paid', -46],
      ],
      null,
    ],
    [
      'out of order after the timer',
      [
        ['a', 'new', -60],
        ['a', 'new', -43],
        ['a', 'paid', -44],
      ],
      null,
    ],
    [
      'out of order within the clock tolerance',
      [
        ['a', 'new', -60],
        ['a', 'new', -45],
        ['a', 'paid', -45.001],
      ],
      null,
    ],
    [
      'from a clock that is ahead',
      [
        ['a', 'new', -14],
        ['a', 'paid', 2],
      ],
      /offset 1 of orders-0 has fired the timer "unpaid".*Correct its producer's clock/,
    ],
    [
      'out of order around the timer',
      [
        ['a', 'new', -60],
        ['a', 'new', -44],
        ['a', 'paid', -46],
      ],
      /offset 2 of orders-0 is older than a timer.*process/,
    ],
  ])('cause a warning only if a message fires them early: %s', (_title, rows, warning) =>
    withState(async ({ put, consumer, finished, warnings }) => {
      const nowMs = Date.now()
      const run = consumer().transform(events, unpaid, { onTimer, idleMs: Infinity })
      for (const [key, value, minute] of rows) {
        await put([[key, value, nowMs + Math.round(minute * MINUTE)]])
        await finished(run)
      }
      expect(warnings).toEqual(warning === null ? [] : [expect.stringMatching(warning)])
    }),
  )

  it('cause no warning of an older message if the attempt that fired them has failed', () =>
    withState(async ({ put, consumer, finished, warnings }) => {
      const nowMs = Date.now()
      const handler = (message, ...rest) => {
        if (message.value === 'bad') throw new Error('bad')
        unpaid(message, ...rest)
      }
      const options = { onTimer, idleMs: Infinity, onFailure: 'skip', retry: { attempts: 1 } }
      const run = consumer().transform(events, handler, options)
      for (const [value, minute] of [
        ['new', -60],
        ['bad', -44],
        ['paid', -46],
      ]) {
        await put([['a', value, nowMs + minute * MINUTE]])
        await finished(run)
      }
      expect(warnings).not.toContainEqual(expect.stringContaining('older than a timer'))
    }))

  it('cause a warning if a deploy has no onTimer for them', () =>
    withState(async ({ put, consumer, finished, warnings }) => {
      await put([['a', 'new']])
      await (await finished(consumer().transform(events, unpaid, { onTimer }))).close()
      await consumer().transform(events, addUp, { stores }).ready
      expect(warnings).toEqual([expect.stringContaining('has timers, which do not fire')])
    }))

  it('may not set themselves to the same time', () =>
    withState(async ({ put, consumer }) => {
      await put([['a', 'new', Date.now() - 20 * MINUTE]])
      const again = ({ name }, _output, { timers, time }) => timers.set(name, { eventTime: time })
      await expect(consumer().transform(events, unpaid, { onTimer: again }).done).rejects.toThrow(
        /needs a later time/,
      )
    }))

  it('that are always due leave room for messages', () =>
    withState(async ({ sim, put, consumer, written }) => {
      const handler = ({ key }, output, { timers }) =>
        key === 'a' ? timers.set('tick', { clockTime: Date.now() }) : output.send(results, { key, value: 1 })
      const slow = ({ name }, _output, { timers, time }) =>
        sim.sleep(500).then(() => timers.set(name, { clockTime: time + 10 }))
      consumer().transform(events, handler, { onTimer: slow })
      await put([['a', 1]])
      await sim.sleep(3000)
      await put([['b', 1]])
      expect(await written(1)).toEqual([['b', 1]])
    }))

  it('that keep failing stop the run, even with onFailure, and fire in the next', () =>
    withState(async ({ put, consumer, written }) => {
      await put([['a', 'new', Date.now() - 20 * MINUTE]])
      const failing = () => Promise.reject(new Error('no mail server'))
      await expect(
        consumer().transform(events, unpaid, { onTimer: failing, onFailure: 'skip' }).done,
      ).rejects.toMatchObject({
        code: 'TIMER_FAILED',
        message: expect.stringMatching(
          /the timer "unpaid" of the key "a" in partition 0 failed 3 times: no mail server/,
        ),
      })
      consumer().transform(events, unpaid, { onTimer })
      expect(await written(1)).toHaveLength(1)
    }))
})
