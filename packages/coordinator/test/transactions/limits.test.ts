/** The limits of the transaction coordinator, and requests that wait for a producer id. */
import { ErrorCode } from '@millrace/protocol'
import { describe, expect, it, vi } from 'vitest'
import { Status } from '../../src/transactions/transaction-state.ts'
import { WaitingRequests } from '../../src/transactions/waiting-requests.ts'
import { ID, NEW, TIMEOUT_MS, told, TransactionDriver } from './transaction-driver.ts'

const HOUR_MS = 3_600_000
const FIRST = { producerId: 1, producerEpoch: 0 }
const LAST = { producerId: 1, producerEpoch: 32_766 }
const NO_ROOM = 'COORDINATOR_NOT_AVAILABLE'
const range = (length: number) => Array.from({ length }, (_, i) => i)

/** Loads this many ids with the same state. */
function withIds(count: number, state: object): TransactionDriver {
  const driver = new TransactionDriver(state)
  const { record } = driver.log[0]!
  for (let i = 1; i < count; i++)
    driver.log.push({ offset: i as never, record: { ...record, transactionalId: `${i}` } })
  driver.load()
  return driver
}

it('the longest timeout and the longest id are accepted', () => {
  const driver = new TransactionDriver()
  const answers = [
    driver.init(NEW, { transactionTimeoutMs: 900_000 }),
    ...[10_000, 10_001].map((length) => driver.init(NEW, { transactionalId: 'x'.repeat(length) })),
  ]
  expect(answers.map(told)).toEqual(['100/0', '101/0', 'INVALID_REQUEST'])
})

it('a producer gets the last epoch before it gets a new id', () => {
  const driver = new TransactionDriver({ producerEpoch: 32_765 })
  expect([driver.init(), driver.init()].map(told)).toEqual(['1/32766', '100/0'])
})

it('a producer whose last epoch timed out gets its new id only after the markers', () => {
  const driver = new TransactionDriver(LAST)
  driver.writesMarkersAtOnce = false
  driver.add(LAST)
  driver.advance(TIMEOUT_MS)
  const answer = driver.end(LAST, false)
  expect(told(answer)).toBe('waits')
  driver.writeMarkers()
  expect(told(answer)).toBe('100/0')
})

describe('memory', () => {
  it('is refused to new ids at the limit, and to large transactions a tenth above it', () => {
    const driver = new TransactionDriver({})
    driver.fill = 1
    expect(
      [driver.init(NEW, { transactionalId: 'new' }), driver.add(FIRST, { a: range(50) })].map(told),
    ).toEqual([NO_ROOM, 'NONE'])
    driver.fill = 1.1
    expect([driver.add(FIRST, { a: range(50) }), driver.add(FIRST, { b: [0] })].map(told)).toEqual([
      'NONE',
      NO_ROOM,
    ])
  })

  it("that one principal has filled with open transactions has room for another's, also after a failover", () => {
    const driver = new TransactionDriver()
    driver.budgetBytes = 100_000
    const begin = (transactionalId: string, partitions: number): string => {
      const producer = driver.init(NEW, { transactionalId })
      return told(
        producer.error === 'NONE'
          ? driver.add(producer, { a: range(partitions) }, { transactionalId, version: 3 })
          : producer,
      )
    }
    driver.principal = 'User:shop'
    begin('shop', 1)
    driver.principal = 'User:blog'
    for (let round = 0; round < 2; round++) {
      for (const i of range(300)) driver.init(NEW, { transactionalId: `blog${i}` })
      expect(range(300).map((i) => begin(`blog${i}`, 30))).toContain(NO_ROOM)
      driver.failOver()
    }
    expect([driver.core.bytes <= 115_000, [...driver.displacing]]).toEqual([true, ['User:blog']])
    driver.principal = 'User:shop'
    expect([begin('shop', 100), begin('shop-2', 1)]).toEqual(['NONE', 'NONE'])
  })

  it('is charged to the last client that changed an id, and not to a broker that adds a partition', () => {
    const driver = new TransactionDriver({})
    const ownerAfter = (principal: string, act: () => unknown): string => {
      driver.principal = principal
      act()
      return driver.state!.owner
    }
    expect([
      ownerAfter('User:node', () => driver.add(FIRST)),
      ownerAfter('User:shop', () => driver.end(FIRST, true)),
      ownerAfter('User:blog', () => driver.init(NEW)),
    ]).toEqual(['User:ANONYMOUS', 'User:shop', 'User:blog'])
  })

  it('counts each id, open transaction, topic and partition, and only idle ids can be freed', () => {
    const driver = new TransactionDriver({})
    const growth = (act: () => unknown) => {
      const { bytes } = driver.core
      act()
      return driver.core.bytes - bytes
    }
    const idBytes = driver.core.bytes
    expect([idBytes > 100, driver.core.idleUsage.total]).toEqual([true, idBytes])
    expect(growth(() => driver.add(FIRST, {}))).toBeGreaterThan(100)
    const topicBytes = growth(() => driver.add(FIRST, { a: [0] }))
    expect(topicBytes).toBeGreaterThan(100)
    expect(growth(() => driver.add(FIRST, { a: range(11) }))).toBeGreaterThan(80)
    expect(growth(() => driver.add(FIRST, { __consumer_offsets: [0] }))).toBe(topicBytes + 2 * 17)
    expect(driver.core.idleUsage.total).toBe(0)
    expect(growth(() => driver.init(NEW, { transactionalId: `${ID}12345` }))).toBe(idBytes + 2 * 5)
  })

  it('is freed with a notice of how many ids were dropped, and how recently one was used', () => {
    const driver = withIds(2, {})
    driver.advance(5000)
    for (let i = 0; i < 2; i++) driver.step({ kind: 'drop-idle-ids', owner: driver.principal, count: 5 })
    expect(driver.notices).toEqual([
      { kind: 'ids-dropped', owner: driver.principal, count: 2, transactionalId: '1', idleMs: 5000 },
    ])
  })

  it('holds at most 10,000 waiting requests', () => {
    const waiting = new WaitingRequests()
    const taken = range(10_001).filter((i) =>
      waiting.add({ transactionalId: `${i % 50}`, waitsUntilMonoMs: i } as never),
    )
    expect(taken.length).toBe(10_000)
  })
})

describe('one turn', () => {
  it('aborts at most 1,000 transactions', () => {
    const { core, wallMs } = withIds(1001, { transactionStatus: Status.Ongoing })
    expect(core.step({ monoMs: 0, wallMs }, { kind: 'timer' }).at(-1).records.length).toBe(1000)
  })

  it('looks at 2,000 ids for expiry, and the next turn follows at once', () => {
    const driver = withIds(2001, { transactionLastUpdateTimestampMs: 0 })
    driver.appendFailure = { errorCode: ErrorCode.NOT_ENOUGH_REPLICAS, isRefused: true }
    driver.advance(5000)
    driver.appendFailure = null
    driver.advance(1)
    expect(driver.core.store.size).toBe(2000)
  })
})

it('an id expires at the first check after exactly a week', () => {
  const driver = new TransactionDriver({})
  driver.advance(5000)
  driver.wallMs += 167 * HOUR_MS - 5000
  driver.advance(1)
  driver.step({ kind: 'timer' })
  driver.advance(HOUR_MS - 2)
  expect(driver.summary).toBe('Empty 1/0')
  driver.advance(1)
  expect(driver.summary).toBe('unknown')
})

describe('a request that waits for a producer id', () => {
  function twoWaiting() {
    const driver = new TransactionDriver()
    driver.givesIdsAtOnce = false
    const answers = [0, 1].map((connectionId) => {
      driver.connectionId = connectionId
      return driver.init(NEW, { transactionalId: `${connectionId}` })
    })
    const give = (requestId: number) => driver.step({ kind: 'producer-id', requestId, producerId: 7 })
    return { driver, answers, give }
  }

  it('has no effect once its own connection has closed', () => {
    const { driver, answers, give } = twoWaiting()
    driver.step({ kind: 'connection-closed', connectionId: 0 })
    give(0)
    give(1)
    expect([...answers.map(told), driver.log.length]).toEqual(['waits', '7/0', 1])
  })

  it('is sent elsewhere when the leadership ends, unless it has its answer', () => {
    const { driver, answers, give } = twoWaiting()
    give(0)
    driver.step({ kind: 'resign' })
    give(1)
    expect([...answers.map(told), driver.log.length]).toEqual(['7/0', 'NOT_COORDINATOR', 1])
  })
})

it("AddOffsetsToTxn adds the group's partition, and is retried while that does not exist", () => {
  const driver = new TransactionDriver({})
  const addOffsets = () => told(driver.ask('AddOffsetsToTxn', 4, { ...FIRST, transactionalId: ID }))
  expect(addOffsets()).toBe('NONE')
  expect(driver.state!.transactionPartitions).toEqual([{ topic: '__consumer_offsets', partitionIds: [7] }])
  driver.step({ kind: 'metadata', topics: { byName: () => undefined } as never })
  expect(addOffsets()).toBe('COORDINATOR_NOT_AVAILABLE')
})

it('version 4 of AddPartitionsToTxn is for brokers: it may add offsets, and answers by transaction', () => {
  const driver = new TransactionDriver({})
  const answer = driver.add(FIRST, { __consumer_offsets: [0] }, { version: 4 })
  expect(driver.state!.transactionPartitions).toHaveLength(1)
  expect(answer).toMatchObject({
    error: 'NONE',
    response: { resultsByTransaction: [{ transactionalId: ID }] },
  })
})

it('a partition that is added again costs no record', () => {
  const driver = new TransactionDriver({})
  for (let i = 0; i < 2; i++) driver.add(FIRST)
  expect(driver.counts.appends).toBe(1)
})

it('a duration of 0 lists only transactions that began earlier', () => {
  const driver = new TransactionDriver({})
  driver.add(FIRST)
  const filters = { stateFilters: [], producerIdFilters: [], durationFilter: 0 }
  expect(driver.ask('ListTransactions', 2, filters).response).toMatchObject({ transactionStates: [] })
})

it('a coordinator that has asked for a reload cancels its timer, and answers nothing from its old state', () => {
  const driver = new TransactionDriver({})
  const { core } = driver
  const step = vi.spyOn(core, 'step')
  driver.appendFailure = { errorCode: ErrorCode.KAFKA_STORAGE_ERROR, isRefused: false }
  driver.add(FIRST)
  expect(step.mock.results.at(-1)!.value).toContainEqual({ kind: 'timer', atMonoMs: null })
  driver.core = core
  expect(told(driver.end(FIRST, true))).toBe('NOT_COORDINATOR')
})

it('more partitions neither set a timer nor move the timeout, even if the clock jumps', () => {
  const driver = new TransactionDriver({})
  driver.add(FIRST)
  const { timerEffects } = driver.counts
  driver.wallMs -= HOUR_MS
  driver.advance(1000)
  driver.add(FIRST, { b: [0] })
  expect(driver.counts.timerEffects).toBe(timerEffects)
  driver.advance(TIMEOUT_MS - 1000)
  expect(driver.summary).toBe('CompleteAbort 1/1')
})

it('the second transaction of a producer times out too', () => {
  const driver = new TransactionDriver({})
  driver.add(FIRST)
  driver.add(driver.end(FIRST, true))
  driver.advance(TIMEOUT_MS)
  expect(driver.summary).toBe('CompleteAbort 1/2')
})

it('a repeated EndTxn that led to the last epoch keeps its producer id', () => {
  const producer = { producerId: 1, producerEpoch: 32_765 }
  const driver = new TransactionDriver(producer)
  driver.add(producer)
  expect([driver.end(producer, true), driver.end(producer, true)].map(told)).toEqual(['1/32766', '1/32766'])
})
