import { Admin } from '@millrace/client'
import { describe, expect, it } from 'vitest'
import { simulate } from '../../../testkit/src/index.ts'
import { json, Producer, topic } from '../../src/index.ts'
import { loseAnswer, loseRequest, tapRequests } from './request-tap.ts'

const config = { 'offsets.topic.num.partitions': 1, 'transaction.state.log.num.partitions': 1 }

function inSimulation({ isOldProtocol = false, wire = 'auto' }, test) {
  const tap = tapRequests({ isOldProtocol })
  return simulate({ seed: 1, brokers: 1, config }, async (sim) => {
    const { bootstrap } = sim
    await sim.createTopic('a')
    await sim.createTopic('b')
    const producer = (options) => new Producer({ bootstrap, wire, transactionalId: 'id', ...options })
    const values = async (name) => (await sim.records(name)).map(({ value }) => value).join(' ')
    const stored = async () => {
      // The coordinator answers before it writes the markers.
      await sim.sleep(200)
      return [await values('a'), await values('b')]
    }
    await test({ sim, tap, producer, stored, admin: new Admin({ bootstrap, wire }) })
  })
}

const both = (value) => (tx) => Promise.all([tx.send('a', { value }), tx.send('b', { value })])
const failure = (promise) =>
  promise.then(
    () => expect.fail('it has succeeded'),
    (error) => error,
  )

describe.each([
  { isOldProtocol: false, wire: 'native' },
  { isOldProtocol: true, wire: 'kafka' },
])('with %j', (setting) => {
  it('commits unawaited sends, aborts on any failure, and runs calls in order', () =>
    inSimulation(setting, async ({ producer, stored, tap }) => {
      const one = producer()
      const broken = new Error('broken')
      let late
      const results = await Promise.allSettled([
        one.transaction((tx) => {
          void tx.send('a', { value: '1' })
          void tx.sendMany('b', [{ value: '1' }, { value: '2' }])
          late = tx
          return 'done'
        }),
        one.transaction((tx) => both('-')(tx).then(() => Promise.reject(broken))),
        one.transaction((tx) =>
          both('-')(tx).then(() => tx.send('a', { value: '-', partition: 9 }).catch(() => {})),
        ),
        one.transaction((tx) => void tx.send(topic('a', { value: json() }), { value: 1n })),
        one.transaction(() => 'empty'),
        one.transaction(both('3')),
        one.transaction(both('4')),
        one.close(),
      ])
      expect(results.slice(0, 5).map(({ value, reason }) => value ?? reason.code ?? reason)).toEqual([
        'done',
        broken,
        'CONFIG',
        'ENCODE',
        'empty',
      ])
      expect(await stored()).toEqual(['1 3 4', '1 2 3 4'])
      expect(await failure(late.send('a', { value: '-' }))).toMatchObject({ code: 'TRANSACTION_ENDED' })
      const versions = tap.seen.filter(({ api }) => api === 'Produce').map(({ version }) => version)
      expect(new Set(versions)).toEqual(new Set([setting.isOldProtocol ? 11 : 13]))
      expect(tap.bodies('AddPartitionsToTxn').length > 0).toBe(setting.isOldProtocol)
    }))

  it('stays fenced by a newer instance, and never disturbs it', () =>
    inSimulation(setting, async ({ producer, stored }) => {
      const [first, second, third] = [producer(), producer(), producer()]
      const fenced = { code: 'PRODUCER_FENCED', retriable: false }
      const overtaken = first.transaction((tx) => both('-')(tx).then(() => second.transaction(both('1'))))
      expect(await failure(overtaken)).toMatchObject(fenced)
      await third.transaction(async (tx) => {
        await both('2')(tx)
        await failure(second.transaction(() => Promise.reject(new Error('before any send'))))
        for (const old of [first, second])
          expect(await failure(old.transaction(both('-')))).toMatchObject(fenced)
      })
      expect(await stored()).toEqual(['1 2', '1 2'])
    }))

  it('goes on after a timeout, also one that only the coordinator could carry out', () =>
    inSimulation(setting, async ({ sim, producer, stored, tap }) => {
      const one = producer({ transactionTimeoutMs: 2000 })
      const timedOut = { code: 'TRANSACTION_TIMED_OUT', retriable: true }
      const hang = (tx) => both('-')(tx).then(() => new Promise(() => {}))
      expect(await failure(one.transaction(hang))).toMatchObject(timedOut)
      await one.transaction(both('1'))
      tap.rules.set('EndTxn', loseRequest)
      expect(await failure(one.transaction(hang))).toMatchObject(timedOut)
      tap.rules.clear()
      await sim.sleep(10_000)
      await one.transaction(both('2'))
      expect(await stored()).toEqual(['1 2', '1 2'])
    }))

  it('stays fenced if another instance starts after a timeout', () =>
    inSimulation(setting, async ({ producer, tap }) => {
      const one = producer({ transactionTimeoutMs: 2000 })
      tap.rules.set('EndTxn', loseRequest)
      await failure(one.transaction((tx) => both('-')(tx).then(() => new Promise(() => {}))))
      tap.rules.clear()
      await producer().transaction(() => {})
      expect(await failure(one.transaction(both('-')))).toMatchObject({ code: 'PRODUCER_FENCED' })
    }))

  it('repeats a commit, and never turns it into an abort', () =>
    inSimulation(setting, async ({ sim, producer, stored, tap }) => {
      const one = producer({ apiTimeoutMs: 3000 })
      tap.once('EndTxn', loseAnswer)
      await one.transaction(both('1'))
      tap.rules.set('EndTxn', loseRequest)
      expect(await failure(one.transaction(both('2')))).toMatchObject({
        code: 'TRANSACTION_UNKNOWN',
        retriable: false,
      })
      tap.rules.clear()
      await one.transaction(both('3'))
      const abort = new AbortController()
      tap.once('EndTxn', (send) =>
        sim
          .sleep(10)
          .then(() => abort.abort())
          .then(send),
      )
      expect(await failure(one.transaction(both('4'), { signal: abort.signal }))).toMatchObject({
        code: 'TRANSACTION_UNKNOWN',
      })
      expect(await stored()).toEqual(['1 2 3 4', '1 2 3 4'])
      expect(tap.bodies('EndTxn').every(({ committed }) => committed)).toBe(true)
    }))

  it('keeps a late commit out of the next transaction', () =>
    inSimulation(setting, async ({ producer, stored, tap }) => {
      const one = producer()
      let sendLate
      tap.once('EndTxn', (send) => ((sendLate = send), loseRequest()))
      await one.transaction(both('1'))
      await failure(
        one.transaction((tx) =>
          both('-')(tx)
            .then(sendLate)
            .then(() => Promise.reject(new Error('no'))),
        ),
      )
      expect(await stored()).toEqual(['1', '1'])
    }))

  it('stores a batch once if its answer is lost, and outlasts a restart of the broker', () =>
    inSimulation(setting, async ({ sim, producer, stored, tap }) => {
      const one = producer()
      tap.once('Produce', loseAnswer)
      await one.transaction(async (tx) => {
        await both('1')(tx)
        await sim.kill(sim.brokers[0])
        await Promise.all([both('2')(tx), sim.restart(sim.brokers[0])])
      })
      await one.transaction(both('3'))
      expect(await stored()).toEqual(['1 2 3', '1 2 3'])
    }))
})

it('sends outside of transactions as before, and fences nobody', () =>
  inSimulation({}, async ({ producer, stored, tap }) => {
    const plain = producer({ acks: 1 })
    await plain.send('a', { value: '1' })
    await producer().send('a', { value: '2' })
    expect(tap.seen.filter(({ api, body }) => body.transactionalId || api === 'FindCoordinator')).toEqual([])
    const one = producer({ acks: 1 })
    await failure(
      one.transaction(async (tx) => {
        await both('-')(tx)
        await Promise.all([one.send('a', { value: '3' }), plain.send('b', { value: '3' })])
        throw new Error('no')
      }),
    )
    expect(await stored()).toEqual(['1 2 3', '3'])
  }))

it('does not linger at a commit, and gives up a waiting call at its limit', () =>
  inSimulation({}, async ({ sim, producer, stored }) => {
    const one = producer({ lingerMs: 30_000 })
    const startMs = Date.now()
    const slow = one.transaction((tx) => sim.sleep(1000).then(() => void tx.send('a', { value: '1' })))
    expect(await failure(one.transaction(both('-'), { timeoutMs: 500 }))).toMatchObject({ code: 'TIMEOUT' })
    await slow
    expect(Date.now() - startMs).toBeLessThan(5000)
    expect(await stored()).toEqual(['1', ''])
  }))

it('names the remedy for bad input', () =>
  inSimulation({}, async ({ producer }) => {
    const message = async (options, body = () => {}) =>
      (await failure(producer(options).transaction(body))).message
    expect(await message({ transactionalId: undefined })).toContain("transactionalId: 'payments-1'")
    expect(() => producer({ transactionTimeoutMs: 0 })).toThrow('transactionTimeoutMs')
    expect(await message({ transactionTimeoutMs: 3_600_000 })).toContain(
      'transaction.max.timeout.ms: lower it',
    )
    expect(await message({}, 'body')).toContain('takes a function')
    expect(await message({}, (tx) => tx.addOffsets({ topics: [] }))).toContain('reader.offsets()')
  }))

it('lets an admin client find, fence and abort transactions', () =>
  inSimulation({}, async ({ producer, admin, stored }) => {
    const place = { topic: 'a', partition: 0 }
    const fenced = producer().transaction(async (tx) => {
      await both('-')(tx)
      const [listed] = await admin.listTransactions({ states: ['Ongoing'] })
      expect(await admin.listTransactions({ olderThanMs: 60_000 })).toEqual([])
      const partitions = [place, { topic: 'b', partition: 0 }]
      expect(await admin.describeTransactions(['id'])).toMatchObject([
        { ...listed, state: 'Ongoing', timeoutMs: 60_000, partitions },
      ])
      const [open] = await admin.describeProducers([place])
      expect(open).toMatchObject({ ...place, producerId: listed.producerId, transactionStartOffset: 0 })
      await admin.abortTransaction(open)
      expect(await admin.describeProducers([place])).toMatchObject([{ transactionStartOffset: null }])
      expect(await admin.fenceProducers(['id'])).toMatchObject([{ transactionalId: 'id' }])
    })
    expect(await failure(fenced)).toMatchObject({ code: 'PRODUCER_FENCED' })
    await producer().transaction(both('1'))
    expect(await stored()).toEqual(['1', '1'])
    expect(await failure(admin.describeTransactions(['other']))).toMatchObject({
      code: 'TRANSACTIONAL_ID_NOT_FOUND',
    })
    expect((await failure(admin.listTransactions({ states: ['Open'] }))).message).toContain(
      'use Empty, Ongoing',
    )
    expect((await failure(admin.abortTransaction(place))).message).toContain('describeProducers')
  }))

it("never rejects with a signal's reason if the transaction commits", () =>
  inSimulation({}, async ({ producer, stored, tap }) => {
    const one = producer()
    const possible = []
    for (let ticks = 0; ticks < 60; ticks++) {
      const abort = new AbortController()
      const abortSoon = async (sending) => {
        await sending
        for (let tick = 0; tick < ticks % 30; tick++) await Promise.resolve()
        abort.abort(new Error('stop'))
      }
      const abortAfter = (sending) => (void abortSoon(sending), sending)
      if (ticks >= 30) tap.once('EndTxn', (send) => abortAfter(send()))
      const body = (tx) =>
        (ticks < 30 ? abortAfter : (sending) => sending)(tx.send('a', { value: `${ticks}` }))
      const error = await one.transaction(body, { signal: abort.signal }).then(
        () => null,
        (reason) => reason,
      )
      if (error?.message !== 'stop') possible.push(ticks)
      await one.transaction(() => {})
    }
    expect((await stored())[0]).toBe(possible.join(' '))
  }))

it('ignores a body that resolves after its timeout', () =>
  inSimulation({}, async ({ sim, producer }) => {
    const one = producer({ transactionTimeoutMs: 1000 })
    const offsets = [{ topic: 'a', partition: 0, offset: 1 }]
    const slow = (tx) => {
      tx.addOffsets({ group: 'g', memberId: '', generationId: -1, groupInstanceId: null, offsets })
      return sim.sleep(1500)
    }
    expect(await failure(one.transaction(slow))).toMatchObject({ code: 'TRANSACTION_TIMED_OUT' })
    await one.transaction(() => sim.sleep(900))
  }))

it('refuses a nested transaction at once, but not a call from outside or after the body', () =>
  inSimulation({}, async ({ sim, producer, stored }) => {
    const one = producer()
    let later: Promise<unknown> | undefined
    const outer = one.transaction(async (tx) => {
      later = sim.sleep(2000).then(() => one.transaction(both('3')))
      await both('-')(tx)
      await sim.sleep(1000)
      await one.transaction(both('nested'))
    })
    const beside = sim.sleep(500).then(() => one.transaction(both('2')))
    expect(await failure(outer)).toMatchObject({ code: 'TRANSACTION_NESTED' })
    await beside
    await later
    expect(await stored()).toEqual(['2 3', '2 3'])
  }))

/** The simulator fails on an unhandled rejection, which would end a real process. */
it.each([
  ['its timeout', 'TRANSACTION_TIMED_OUT', () => {}],
  ["the caller's signal", 'gone', ({ caller }) => caller.abort('gone')],
  ["the call's timeoutMs", 'TIMEOUT', () => {}, 500],
  ['a failed send', 'CONFIG', ({ tx }) => void tx.send('a', { value: '-', partition: 9 })],
  ['a failure of another branch of the body', 'broken', ({ body }) => body.reject('broken')],
])('ignores what a body still sends after %s has aborted it', (_, expected, disturb, timeoutMs) =>
  inSimulation({}, async ({ sim, producer, stored }) => {
    const one = producer({ transactionTimeoutMs: 1000 })
    await one.transaction(both('1'))
    const caller = new AbortController()
    const body = Promise.withResolvers()
    const late = Promise.withResolvers()
    const sendSlowly = async (tx) => {
      void tx.send('a', { value: '-' })
      disturb({ tx, caller, body })
      await sim.sleep(expected === 'CONFIG' ? 500 : 3000)
      void tx.send('a', { value: '-' })
      void tx.sendMany('b', [{ value: '-' }])
      late.resolve(failure(tx.send('a', { value: '-' })))
    }
    const error = await failure(
      one.transaction((tx) => Promise.race([sendSlowly(tx), body.promise]), {
        signal: caller.signal,
        timeoutMs,
      }),
    )
    expect(error.code ?? error).toBe(expected)
    expect(await late.promise).toBeInstanceOf(Error)
    await one.transaction(both('2'))
    expect(await stored()).toEqual(['1 2', '1 2'])
  }),
)

it('stays fenced if the coordinator has forgotten the id, but a partition remembers the successor', () =>
  simulate(
    {
      seed: 1,
      brokers: 1,
      config: {
        ...config,
        'transactional.id.expiration.ms': 60_000,
        'transaction.remove.expired.transaction.cleanup.interval.ms': 10_000,
      },
    },
    async (sim) => {
      await Promise.all([sim.createTopic('a'), sim.createTopic('b')])
      const [zombie, successor] = [0, 1].map(
        () => new Producer({ bootstrap: sim.bootstrap, transactionalId: 'id' }),
      )
      await zombie.transaction(both('1'))
      await successor.transaction(both('2'))
      await sim.sleep(200_000)
      expect(await failure(zombie.transaction(both('-')))).toMatchObject({ code: 'PRODUCER_FENCED' })
      expect(await failure(successor.transaction(both('-')))).toMatchObject({ retriable: true })
      await successor.transaction(both('3'))
    },
  ))

it('does not hide a send that comes after the commit', async () => {
  const running = inSimulation({}, async ({ sim, producer }) => {
    await producer().transaction((tx) => void sim.sleep(3000).then(() => void tx.send('a', { value: '-' })))
    await sim.sleep(5000)
  })
  await expect(running).rejects.toThrow('this transaction has ended')
})

it('points to sendMany for a list of records', () =>
  inSimulation({}, async ({ producer }) => {
    const one = producer()
    const list = [{ value: '1' }]
    await expect(one.send('a', list)).rejects.toThrow('sendMany')
    await expect(one.transaction((tx) => tx.send('a', list))).rejects.toThrow('sendMany')
    expect(() => Producer.encode('a', list)).toThrow('once for each')
  }))

it('says what a transaction waited for when it timed out', () =>
  inSimulation({ isOldProtocol: true, wire: 'kafka' }, async ({ sim, producer, tap }) => {
    const one = producer({ transactionTimeoutMs: 2000 })
    const textOf = async (body) => (await failure(one.transaction(body))).message
    expect(await textOf(() => sim.sleep(3000))).toContain('do less in it')
    tap.rules.set('Produce', loseRequest)
    expect(await textOf(both('-'))).toContain('Try again when the brokers')
    tap.rules.set('AddPartitionsToTxn', () => ({
      resultsByTopicV3AndBelow: [{ name: 'a', resultsByPartition: [{ partitionErrorCode: 51 }] }],
    }))
    expect(await textOf(both('-'))).toContain('previous transaction')
  }))
