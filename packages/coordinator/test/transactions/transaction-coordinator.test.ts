import { ErrorCode } from '@millrace/protocol'
import { describe, expect, it } from 'vitest'
import { WAIT_MAX_MS, WAITING_PER_ID_MAX } from '../../src/transactions/waiting-requests.ts'
import { ID, NEW, TIMEOUT_MS, told, TransactionDriver } from './transaction-driver.ts'

const HOUR_MS = 3_600_000
const WEEK_MS = 168 * HOUR_MS
const FIRST = { producerId: 1, producerEpoch: 0 }
const SECOND = { producerId: 1, producerEpoch: 1 }
const LAST = { producerId: 1, producerEpoch: 32_766 }
const TOO_FEW_REPLICAS = { errorCode: ErrorCode.NOT_ENOUGH_REPLICAS, isRefused: true }

/** A transaction is open, and markers are written only when the test says so. */
function withOpenTransaction(producer = FIRST): TransactionDriver {
  const driver = new TransactionDriver(producer)
  driver.writesMarkersAtOnce = false
  driver.add(producer)
  return driver
}

describe('bad input', () => {
  it('gets the errors that Kafka gives, and writes nothing', () => {
    const driver = new TransactionDriver()
    const answers = [
      driver.init(NEW, { transactionTimeoutMs: 900_001 }),
      driver.init(NEW, { transactionTimeoutMs: 0 }),
      driver.init({ producerId: 5, producerEpoch: -1 }),
      driver.init(NEW, { transactionalId: 'x'.repeat(40_000) }),
      driver.end(FIRST, true, 5, ''),
      driver.end(FIRST, true),
      driver.add(FIRST),
      driver.add(FIRST, { a: [0] }, { verifyOnly: true }),
    ]
    expect(answers.map(told)).toEqual([
      ...Array(2).fill('INVALID_TRANSACTION_TIMEOUT'),
      ...Array(3).fill('INVALID_REQUEST'),
      ...Array(3).fill('INVALID_PRODUCER_ID_MAPPING'),
    ])
    expect(driver.log).toEqual([])
  })

  it('adds no partition if one of them does not exist', () => {
    const driver = new TransactionDriver({})
    const { response } = driver.add(FIRST, { a: [0, 1000, -1], c: [0] }, { version: 3 })
    const results = (...codes: number[]) => ({
      resultsByPartition: codes.map((partitionErrorCode) => ({ partitionErrorCode })),
    })
    expect(response).toMatchObject({ resultsByTopicV3AndBelow: [results(55, 3, 3), results(3)] })
    expect(driver.summary).toBe('Empty 1/0')
  })

  it('adds no internal topic, except the partition of offsets that a broker asks for', () => {
    const driver = new TransactionDriver({})
    const { response } = driver.add(
      FIRST,
      { a: [0], __consumer_offsets: [0], __transaction_state: [0] },
      { version: 3 },
    )
    expect(response).toMatchObject({
      resultsByTopicV3AndBelow: [55, 29, 29].map((partitionErrorCode) => ({
        resultsByPartition: [{ partitionErrorCode }],
      })),
    })
    expect(told(driver.add(FIRST, { __transaction_state: [0] }))).toBe('TOPIC_AUTHORIZATION_FAILED')
    expect(driver.summary).toBe('Empty 1/0')
    expect(told(driver.add(FIRST, { __consumer_offsets: [0] }))).toBe('NONE')
  })

  it('is told of fencing in the words that its version knows', () => {
    const driver = new TransactionDriver({ producerEpoch: 9 })
    const old = [
      driver.init(FIRST, { version: 3 }),
      driver.add(FIRST, { a: [0] }, { version: 1 }),
      driver.end(FIRST, true, 1),
    ]
    const newer = [
      driver.init(FIRST, { version: 4 }),
      driver.add(FIRST, { a: [0] }, { version: 2 }),
      driver.end(FIRST, true, 2),
    ]
    expect(old.map(told)).toEqual(Array(3).fill('INVALID_PRODUCER_EPOCH'))
    expect(newer.map(told)).toEqual(Array(3).fill('PRODUCER_FENCED'))
  })
})

describe('InitProducerId', () => {
  it('gives an unknown transactional id a new producer id, whatever the producer had', () => {
    expect(told(new TransactionDriver().init({ producerId: 0, producerEpoch: 0 }))).toBe('100/0')
  })

  it('is retried while the controller gives no ids', () => {
    const driver = new TransactionDriver()
    driver.hasProducerIds = false
    expect([told(driver.init()), driver.summary]).toEqual(['COORDINATOR_LOAD_IN_PROGRESS', 'unknown'])
  })

  it('aborts the open transaction, and leaves its producer no way back', () => {
    const driver = withOpenTransaction()
    const successor = driver.init()
    const zombie = [driver.end(FIRST, false), driver.init(FIRST)]
    expect(driver.markers).toMatchObject([{ ...SECOND, isCommit: false, transactionVersion: 2 }])
    driver.writeMarkers()
    expect([successor, ...zombie].map(told)).toEqual(['1/2', 'PRODUCER_FENCED', 'PRODUCER_FENCED'])
  })

  it('gives a retry the same epoch, even at the next coordinator', () => {
    const driver = new TransactionDriver({})
    driver.init(FIRST)
    driver.failOver()
    expect(told(driver.init(FIRST))).toBe('1/1')
  })
})

describe('the end of a transaction', () => {
  it('is answered, and its markers are sent, only when the decision is committed', () => {
    const driver = withOpenTransaction()
    driver.add(FIRST, { a: [1, 0], b: [2] })
    driver.commitsAtOnce = false
    const answers = [driver.end(FIRST, true), driver.end(FIRST, true)]
    expect([...answers.map(told), driver.markers]).toEqual(['waits', 'waits', []])
    driver.commit()
    expect(answers.map(told)).toEqual(['1/1', '1/1'])
    const partitions = [
      { topic: 'a', partitionIds: [0, 1] },
      { topic: 'b', partitionIds: [2] },
    ]
    expect(driver.markers).toEqual([
      { transactionalId: ID, ...SECOND, isCommit: true, transactionVersion: 2, partitions },
    ])
  })

  it("has markers of the transaction's own epoch for older clients", () => {
    const driver = withOpenTransaction()
    driver.end(FIRST, true, 3)
    expect(driver.markers).toMatchObject([{ ...FIRST, transactionVersion: 0 }])
  })

  it('lets the next transaction begin in the append that completes it', () => {
    const driver = withOpenTransaction()
    driver.end(FIRST, true)
    const next = driver.add(SECOND, { b: [0] })
    driver.commitsAtOnce = false
    const { appends } = driver.counts
    driver.writeMarkers()
    expect([driver.counts.appends - appends, told(next)]).toEqual([1, 'waits'])
    driver.commit()
    expect(told(next)).toBe('NONE')
    expect(driver.state?.transactionPartitions).toEqual([{ topic: 'b', partitionIds: [0] }])
  })

  it('is resumed by the next coordinator, once the decision is committed there', () => {
    const driver = withOpenTransaction()
    driver.commitsAtOnce = false
    driver.end(FIRST, true)
    driver.failOver()
    expect(driver.markers).toEqual([])
    driver.commit()
    driver.writeMarkers()
    expect(driver.summary).toBe('CompleteCommit 1/1')
  })

  it('is completed later if the log refuses the record, without new markers', () => {
    const driver = withOpenTransaction()
    driver.end(FIRST, true)
    const next = driver.add(SECOND)
    driver.appendFailure = TOO_FEW_REPLICAS
    driver.writeMarkers()
    driver.advance(10_000)
    expect([told(next), driver.summary]).toEqual(['COORDINATOR_NOT_AVAILABLE', 'PrepareCommit 1/1'])
    driver.appendFailure = null
    driver.advance(250)
    expect([driver.summary, driver.markers]).toEqual(['CompleteCommit 1/1', []])
  })
})

describe('a partition', () => {
  it('is verified only once its record is committed', () => {
    const driver = new TransactionDriver({})
    driver.commitsAtOnce = false
    const answers = [
      driver.add(FIRST),
      driver.add(FIRST),
      driver.add(FIRST, { a: [0] }, { verifyOnly: true }),
    ]
    expect(answers.map(told)).toEqual(Array(3).fill('waits'))
    driver.commit()
    expect(answers.map(told)).toEqual(Array(3).fill('NONE'))
  })
})

describe('requests that meet a prepared transaction', () => {
  function prepared(): TransactionDriver {
    const driver = withOpenTransaction()
    driver.end(FIRST, true)
    return driver
  }

  it('wait for a limited time', () => {
    const driver = prepared()
    const answer = driver.add(SECOND)
    driver.advance(WAIT_MAX_MS - 1)
    expect(told(answer)).toBe('waits')
    driver.advance(1)
    driver.writeMarkers()
    expect([told(answer), driver.summary]).toEqual(['CONCURRENT_TRANSACTIONS', 'CompleteCommit 1/1'])
  })

  it('wait in limited numbers', () => {
    const driver = prepared()
    const answers = Array.from({ length: WAITING_PER_ID_MAX + 1 }, (_, i) => driver.add(SECOND, { a: [i] }))
    driver.writeMarkers()
    expect(answers.map(told)).toEqual([...Array(WAITING_PER_ID_MAX).fill('NONE'), 'CONCURRENT_TRANSACTIONS'])
  })

  it('keep their order, and may meet the next prepared transaction', () => {
    const driver = prepared()
    const answers = [driver.add(SECOND), driver.end(SECOND, false), driver.init()]
    driver.writeMarkers()
    expect(answers.map(told)).toEqual(['NONE', '1/2', 'waits'])
    driver.writeMarkers()
    expect(told(answers[2]!)).toBe('1/3')
  })

  it('have no effect once their connection has closed', () => {
    const driver = prepared()
    driver.add(SECOND)
    driver.step({ kind: 'connection-closed', connectionId: 1 })
    driver.writeMarkers()
    expect(driver.summary).toBe('CompleteCommit 1/1')
  })

  it('are sent elsewhere when the leadership ends', () => {
    const driver = prepared()
    const answer = driver.add(SECOND)
    driver.step({ kind: 'resign' })
    expect([told(answer), told(driver.init())]).toEqual(['NOT_COORDINATOR', 'NOT_COORDINATOR'])
  })
})

describe('when the epochs are used up', () => {
  it('a commit hands out the next id, which its retries and the next coordinator know too', () => {
    const driver = withOpenTransaction(LAST)
    const next = driver.end(LAST, true)
    driver.failOver()
    expect([told(next), told(driver.end(LAST, true))]).toEqual(['100/0', '100/0'])
    expect(driver.markers).toMatchObject([{ producerId: 1, producerEpoch: 32_767 }])
    driver.writeMarkers()
    driver.failOver()
    expect([told(driver.end(LAST, true)), told(driver.add(next))]).toEqual(['100/0', 'NONE'])
    expect([told(driver.end(LAST, false)), driver.summary]).toEqual([
      'INVALID_PRODUCER_ID_MAPPING',
      'Ongoing 100/0',
    ])
  })

  it('the next transaction waits under the new id', () => {
    const driver = withOpenTransaction(LAST)
    const added = driver.add(driver.end(LAST, true))
    driver.writeMarkers()
    expect([told(added), driver.summary]).toEqual(['NONE', 'Ongoing 100/0'])
  })

  it('InitProducerId hands out a new id, and the same one to its retry', () => {
    const driver = new TransactionDriver(LAST)
    expect([driver.init(LAST), driver.init(LAST)].map(told)).toEqual(['100/0', '100/0'])
  })

  it('a new producer gets a new id, and the old one does not', () => {
    const driver = withOpenTransaction(LAST)
    const successor = driver.init()
    driver.writeMarkers()
    expect([told(successor), told(driver.init(LAST))]).toEqual(['100/0', 'PRODUCER_FENCED'])
  })

  it('a timeout needs no new id, and nobody gets the epoch of its markers', () => {
    const driver = withOpenTransaction(LAST)
    driver.hasProducerIds = false
    driver.advance(TIMEOUT_MS)
    driver.writeMarkers()
    expect(told(driver.add({ producerId: 1, producerEpoch: 32_767 }))).toBe('PRODUCER_FENCED')
    driver.hasProducerIds = true
    expect([driver.end(LAST, false), driver.end(LAST, false)].map(told)).toEqual(['100/0', '100/0'])
  })
})

describe('the timeout', () => {
  it('counts from the first partition, and aborts in a higher epoch', () => {
    const driver = withOpenTransaction()
    driver.advance(TIMEOUT_MS - 1)
    driver.add(FIRST, { b: [0] })
    expect(driver.summary).toBe('Ongoing 1/0')
    driver.advance(1)
    expect(driver.markers).toMatchObject([{ ...SECOND, isCommit: false }])
    driver.writeMarkers()
    const answers = [driver.end(FIRST, true), driver.end(FIRST, true, 3), driver.init(FIRST)]
    expect(answers.map(told)).toEqual(['INVALID_TXN_STATE', 'PRODUCER_FENCED', '1/1'])
  })

  it('begins anew with each transaction', () => {
    const driver = withOpenTransaction()
    driver.advance(TIMEOUT_MS - 1)
    driver.add(driver.end(FIRST, true))
    driver.writeMarkers()
    driver.advance(TIMEOUT_MS - 1)
    expect(driver.summary).toBe('Ongoing 1/1')
  })

  it.for([
    ['the rest of it', 0, TIMEOUT_MS - 1000],
    ['at most all of it, if its clock is behind', -HOUR_MS, TIMEOUT_MS],
  ] as const)('is kept by the next coordinator: %s', ([, jumpMs, leftMs]) => {
    const driver = withOpenTransaction()
    driver.advance(1000)
    driver.wallMs += jumpMs
    driver.failOver()
    driver.advance(leftMs - 1)
    expect(driver.summary).toBe('Ongoing 1/0')
    driver.advance(1)
    expect(driver.summary).toBe('PrepareAbort 1/1')
  })

  it('is not forgotten while the log refuses the abort', () => {
    const driver = withOpenTransaction()
    driver.appendFailure = TOO_FEW_REPLICAS
    driver.advance(TIMEOUT_MS + 1000)
    driver.appendFailure = null
    driver.advance(250)
    expect(driver.summary).toBe('PrepareAbort 1/1')
  })
})

describe('an id', () => {
  it('expires a week after its last change, and then leaves neither memory nor a timer', () => {
    const driver = new TransactionDriver({})
    driver.advance(WEEK_MS - 1)
    expect(driver.summary).toBe('Empty 1/0')
    driver.advance(HOUR_MS)
    const { timerEvents } = driver.counts
    driver.advance(WEEK_MS)
    expect([driver.summary, driver.core.bytes, driver.counts.timerEvents]).toEqual([
      'unknown',
      0,
      timerEvents,
    ])
  })

  it('expires although no coordinator lasts for a check interval', () => {
    const driver = new TransactionDriver({})
    driver.advance(WEEK_MS - 60_000)
    const summaries = [0, 1].map(() => {
      driver.load()
      driver.advance(60_000)
      return driver.summary
    })
    expect(summaries).toEqual(['Empty 1/0', 'unknown'])
  })

  it('does not expire with markers to write', () => {
    const driver = withOpenTransaction()
    driver.advance(2 * WEEK_MS)
    expect(driver.summary).toBe('PrepareAbort 1/1')
  })

  it('in use does not expire because the clock jumps', () => {
    const driver = new TransactionDriver({})
    driver.advance(HOUR_MS - 1)
    driver.init()
    driver.wallMs += 2 * WEEK_MS
    driver.unsettledMs = 2 * WEEK_MS
    driver.advance(HOUR_MS)
    expect(driver.summary).toBe('Empty 1/1')
  })
})

describe('idle ids', () => {
  it('cost a busy one no timers, and all expire', () => {
    const driver = new TransactionDriver({})
    const [{ record }] = driver.log as [(typeof driver.log)[0]]
    for (let i = 1; i <= 10_000; i++)
      driver.log.push({ offset: i as never, record: { ...record, transactionalId: `idle-${i}` } })
    driver.load()
    const { timerEffects } = driver.counts
    for (let producerEpoch = 0; producerEpoch < 100; producerEpoch++) {
      driver.add({ producerId: 1, producerEpoch })
      driver.end({ producerId: 1, producerEpoch }, true)
      driver.advance(10)
    }
    expect(driver.counts.timerEffects - timerEffects).toBeLessThanOrEqual(3)
    expect(driver.counts.timerEvents).toBeLessThanOrEqual(1)
    driver.wallMs += WEEK_MS
    driver.advance(3 * HOUR_MS)
    expect(driver.core.store.size).toBe(0)
  })
})

describe('with full memory', () => {
  it('new ids and huge transactions are refused, and known producers continue', () => {
    const driver = new TransactionDriver({})
    driver.fill = 2
    const huge = { a: Array.from({ length: 1000 }, (_, i) => i) }
    const answers = [
      driver.init(NEW, { transactionalId: 'new' }),
      driver.add(FIRST, huge),
      driver.add(FIRST),
      driver.end(FIRST, true),
      driver.init(),
    ]
    expect(answers.map(told)).toEqual([
      'COORDINATOR_NOT_AVAILABLE',
      'COORDINATOR_NOT_AVAILABLE',
      'NONE',
      '1/1',
      '1/2',
    ])
  })
})

describe('the coordinator', () => {
  it('reports a timeout once, when its abort is written', () => {
    const driver = withOpenTransaction()
    driver.appendFailure = { errorCode: ErrorCode.NOT_ENOUGH_REPLICAS, isRefused: true }
    driver.advance(TIMEOUT_MS + 600)
    expect(driver.notices).toEqual([])
    driver.appendFailure = null
    driver.advance(TIMEOUT_MS)
    driver.writeMarkers()
    expect(driver.notices).toMatchObject([{ kind: 'timed-out', state: FIRST, ageMs: TIMEOUT_MS + 750 }])
  })

  it('drops the longest idle ids, never an unfinished one, and lets no producer of a dropped id back in', () => {
    const driver = withOpenTransaction()
    const init = (transactionalId: string) => driver.init(NEW, { transactionalId })
    const ending = init('ending')
    driver.add(ending, { a: [0] }, { transactionalId: 'ending' })
    driver.end(ending, true, 5, 'ending')
    init('used again')
    const zombie = init('oldest')
    init('used again')
    const ids = () => [...driver.core.transactions()].map(({ transactionalId }) => transactionalId)
    driver.step({ kind: 'drop-idle-ids', owner: driver.principal, count: 1 })
    driver.failOver()
    expect(ids()).toEqual(['id', 'ending', 'used again'])
    driver.step({ kind: 'drop-idle-ids', owner: driver.principal, count: 10 })
    expect([ids(), driver.core.idleUsage.total]).toEqual([['id', 'ending'], 0])
    const add = () => told(driver.add(zombie, { a: [0] }, { transactionalId: 'oldest' }))
    expect(add()).toBe('INVALID_PRODUCER_ID_MAPPING')
    init('oldest')
    expect(add()).toBe('INVALID_PRODUCER_ID_MAPPING')
  })

  it('answers nothing from a part of the log', () => {
    const driver = new TransactionDriver({})
    driver.load(false)
    expect(told(driver.init())).toBe('COORDINATOR_LOAD_IN_PROGRESS')
    expect([...driver.core.transactions()]).toEqual([])
  })

  it('is loaded again after a write with an unknown outcome', () => {
    const driver = new TransactionDriver({})
    const { core } = driver
    driver.appendFailure = { errorCode: ErrorCode.KAFKA_STORAGE_ERROR, isRefused: false }
    expect(told(driver.add(FIRST))).toBe('NOT_COORDINATOR')
    expect(driver.core).not.toBe(core)
  })

  it('describes transactions', () => {
    const driver = withOpenTransaction()
    expect(
      driver.ask('DescribeTransactions', 0, { transactionalIds: [ID, 'other', ID, ''] }).response,
    ).toEqual({
      transactionStates: [
        {
          errorCode: 0,
          transactionalId: ID,
          transactionState: 'Ongoing',
          transactionTimeoutMs: TIMEOUT_MS,
          transactionStartTimeMs: driver.wallMs,
          ...FIRST,
          topics: [{ topic: 'a', partitions: [0] }],
        },
        { errorCode: ErrorCode.TRANSACTIONAL_ID_NOT_FOUND, transactionalId: 'other' },
        { errorCode: ErrorCode.INVALID_REQUEST, transactionalId: '' },
      ],
    })
  })

  it.for([
    [{ stateFilters: ['Empty'] }, ['other']],
    [{ producerIdFilters: [1, 5] }, [ID]],
    [{ stateFilters: ['Ongoing'], durationFilter: 999 }, [ID]],
    [{ stateFilters: ['Ongoing'], durationFilter: 1000 }, []],
  ] as const)('lists transactions by %j', ([filters, ids]) => {
    const driver = withOpenTransaction()
    driver.init(NEW, { transactionalId: 'other' })
    driver.advance(1000)
    const { response } = driver.ask('ListTransactions', 2, {
      stateFilters: [],
      producerIdFilters: [],
      durationFilter: -1,
      ...filters,
    })
    expect(response).toMatchObject({ transactionStates: ids.map((transactionalId) => ({ transactionalId })) })
  })
})
