/** Each request in each state: its answer, and the state afterwards. Markers are not written, so Prepare states stay. */
import { describe, expect, it } from 'vitest'
import { type Producer, Status } from '../../src/transactions/transaction-state.ts'
import { type Answer, NEW, told, TransactionDriver } from './transaction-driver.ts'

type StatusName = keyof typeof Status
type Row = readonly [state: StatusName, answer: string, after?: string]

const CURRENT = { producerId: 1, producerEpoch: 5 }
const BEHIND = { producerId: 1, producerEpoch: 4 }
const FENCED = 'PRODUCER_FENCED'
const INVALID = 'INVALID_TXN_STATE'
const STORED: readonly StatusName[] = [
  'Empty',
  'Ongoing',
  'PrepareCommit',
  'PrepareAbort',
  'CompleteCommit',
  'CompleteAbort',
]

/** The producer itself raised its epoch from 4 to 5. */
function driverIn(status: StatusName): TransactionDriver {
  const isOpen = status === 'Ongoing' || status.startsWith('Prepare')
  const driver = new TransactionDriver()
  driver.writesMarkersAtOnce = false
  const { state } = new TransactionDriver({ ...CURRENT, lastProducerEpoch: 4 })
  const value = {
    ...state!,
    transactionStatus: Status[status],
    transactionPartitions: isOpen ? [{ topic: 'a', partitionIds: [0] }] : [],
    transactionStartTimestampMs: driver.wallMs,
  }
  driver.log.push({ offset: 0 as never, record: { transactionalId: 'id', value } })
  driver.load()
  return driver
}

/** The rows are in the order of `STORED`. A row without a third part leaves the log as it is. */
function table(
  title: string,
  request: (driver: TransactionDriver) => Answer,
  ...rows: (string | [string, string])[]
): void {
  const named = STORED.map((status, i): Row => [status, ...([rows[i] ?? rows[0]!].flat() as [string])])
  describe(title, () => {
    it.for(named)('in %s: %s', ([status, answer, after]) => {
      const driver = driverIn(status)
      expect(told(request(driver))).toBe(answer)
      if (after === undefined) expect(driver.log).toHaveLength(1)
      else expect(driver.summary).toBe(after)
    })
  })
}

const RAISED: [string, string] = ['1/6', 'Empty 1/6']
const ABORTS_FIRST: [string, string] = ['waits', 'PrepareAbort 1/6']
const SAME_EPOCH: [string, string] = ['1/5', 'Empty 1/5']
for (const [who, producer] of [
  ['a new producer', NEW],
  ['the current producer', CURRENT],
] as const)
  table(
    `InitProducerId of ${who}`,
    (d) => d.init(producer),
    RAISED,
    ABORTS_FIRST,
    'waits',
    'waits',
    RAISED,
    RAISED,
  )
table(
  'a repeated InitProducerId',
  (d) => d.init(BEHIND),
  SAME_EPOCH,
  FENCED,
  'waits',
  'waits',
  SAME_EPOCH,
  SAME_EPOCH,
)

const BEGINS: [string, string] = ['NONE', 'Ongoing 1/5']
for (const version of [3, 5]) {
  table(
    `AddPartitionsToTxn ${version}`,
    (d) => d.add(CURRENT, { a: [0] }, { version }),
    BEGINS,
    'NONE',
    'waits',
    'waits',
    BEGINS,
    BEGINS,
  )
  table(
    `a late AddPartitionsToTxn ${version}`,
    (d) => d.add(BEHIND, { a: [1] }, { version }),
    FENCED,
    FENCED,
    'waits',
    'waits',
  )
}
const addOffsets = (d: TransactionDriver) =>
  d.ask('AddOffsetsToTxn', 4, { transactionalId: 'id', ...CURRENT })
table('AddOffsetsToTxn', addOffsets, BEGINS, BEGINS, 'waits', 'waits')

const verify = (producer: Producer, partition: number) => (d: TransactionDriver) =>
  d.add(producer, { a: [partition] }, { verifyOnly: true })
table('a verification of the added partition', verify(CURRENT, 0), 'TRANSACTION_ABORTABLE', 'NONE')
table('a verification of another partition', verify(CURRENT, 1), 'TRANSACTION_ABORTABLE')
table('a verification of an older epoch', verify(BEHIND, 0), FENCED)

table(
  'a commit in version 4',
  (d) => d.end(CURRENT, true, 4),
  INVALID,
  ['NONE', 'PrepareCommit 1/5'],
  'NONE',
  INVALID,
  'NONE',
  INVALID,
)
table(
  'an abort in version 4',
  (d) => d.end(CURRENT, false, 4),
  INVALID,
  ['NONE', 'PrepareAbort 1/5'],
  INVALID,
  'NONE',
  INVALID,
  'NONE',
)
table('an abort of an older epoch in version 4', (d) => d.end(BEHIND, false, 4), FENCED)

const NOTHING_OPEN: [string, string] = ['1/6', 'CompleteAbort 1/6']
table(
  'a commit in version 5',
  (d) => d.end(CURRENT, true),
  INVALID,
  ['1/6', 'PrepareCommit 1/6'],
  'waits',
  'waits',
)
table(
  'an abort in version 5',
  (d) => d.end(CURRENT, false),
  NOTHING_OPEN,
  ['1/6', 'PrepareAbort 1/6'],
  'waits',
  'waits',
)
table(
  'a repeated commit in version 5',
  (d) => d.end(BEHIND, true),
  FENCED,
  FENCED,
  '1/5',
  INVALID,
  '1/5',
  INVALID,
)
table(
  'a repeated abort in version 5',
  (d) => d.end(BEHIND, false),
  FENCED,
  FENCED,
  INVALID,
  '1/5',
  INVALID,
  '1/5',
)

const OLD = { producerId: 1, producerEpoch: 3 }
const STRANGER = { producerId: 2, producerEpoch: 5 }
const MAPPING = 'INVALID_PRODUCER_ID_MAPPING'
for (const producer of [OLD, STRANGER])
  table(
    `InitProducerId of ${told({ ...producer, error: 'NONE', response: {} })}`,
    (d) => d.init(producer),
    FENCED,
    FENCED,
    'waits',
    'waits',
  )
table('an abort from two epochs ago', (d) => d.end(OLD, false), FENCED, FENCED, 'waits', 'waits')
table('an abort of another producer id', (d) => d.end(STRANGER, false), MAPPING, MAPPING, 'waits', 'waits')
table('AddPartitionsToTxn of another producer id', (d) => d.add(STRANGER), MAPPING, MAPPING, 'waits', 'waits')
