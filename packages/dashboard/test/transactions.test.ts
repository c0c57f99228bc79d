/** What the dashboard makes of markers, aborted records and open transactions, against a real broker. */
import type { OpenTransaction } from '@millrace/client'
import type { StartPoint } from '@millrace/operations/search-types'
import { afterAll, expect, test, vi } from 'vitest'
import { WAIT_MS } from '../../../test/rig/time-limits.ts'
import { openTransaction, transactionalTopic } from '../../cli/test/transaction-rig.ts'
import { startEmbeddedServer } from '../../server/src/index.ts'
import { alterOffsets, planOffsets } from '../src/actions/offset-actions.ts'
import { Clients } from '../src/clients.ts'
import type { LineStream } from '../src/http/line-stream.ts'
import { readRecord } from '../src/records/one-record.ts'
import { streamSearch } from '../src/records/search-report.ts'
import type { ProblemView, SubscriptionView } from '../src/shared/cluster-view.ts'
import type { SearchUpdate } from '../src/shared/record-view.ts'
import { ClusterModel } from '../src/watch/cluster-model.ts'
import { ClusterReader, commitsOf } from '../src/watch/cluster-reader.ts'
import { ClusterWatch } from '../src/watch/cluster-watch.ts'
import { transactionProblems } from '../src/watch/transaction-problems.ts'

const server = await startEmbeddedServer()
const { bootstrap } = server
const clients = new Clients({ bootstrap })
const { signal } = new AbortController()
await transactionalTopic(bootstrap, 'paid')
const commit = await openTransaction(bootstrap, 'worker 1', 'paid')
for (const [group, offset] of [
  ['waiting', 2],
  ['done', 7],
] as const)
  await clients.admin.alterGroupOffsets(group, [{ topic: 'paid', partition: 0, offset }])
afterAll(async () => {
  await commit()
  await clients.close()
  await server.close()
})

const newMemory = (): ClusterModel => new ClusterModel({ bootstrap: [], isReadOnly: false })

test('viewers get lag without markers and aborted records, and the transaction that holds readers up', async () => {
  const watch = new ClusterWatch(clients, { bootstrap: [], isReadOnly: false })
  const readings = new Map<string, SubscriptionView>()
  let problems: readonly ProblemView[] = []
  watch.addViewer((update) => {
    for (const reading of update.readings) readings.set(reading.group, reading)
    problems = update.cluster.problems
  })
  try {
    await vi.waitFor(
      () => expect([readings.get('waiting')?.lag, readings.get('done')?.lag]).toEqual([1, 0]),
      WAIT_MS,
    )
    const now = Date.now
    vi.spyOn(Date, 'now').mockImplementation(() => now() + 30_000)
    await vi.waitFor(async () => {
      // This polls again at once.
      await watch.showAction('nothing')
      expect(problems.map(({ what }) => what)).toContainEqual(expect.stringContaining('worker 1'))
    }, WAIT_MS)
  } finally {
    vi.restoreAllMocks()
    await watch.close()
  }
})

test('a group that stands still before a marker is shown at its next record, which may be healthy', async () => {
  const [reader, memory] = [new ClusterReader(clients), newMemory()]
  const [topics, groups] = [
    await reader.describeTopics(signal),
    await reader.fetchGroups(signal, expect.unreachable),
  ]
  const { ends, skipped } = await reader.fetchEndOffsets(
    topics.values(),
    commitsOf(groups),
    signal,
    expect.unreachable,
  )
  memory.onTopics(0, topics, new Map())
  for (const now of [0, 40_000])
    memory.onGroups(now, groups, ends, new Map(), null, new Map(), {
      beforeEnd: skipped,
      beforeDueEnd: new Map(),
    })
  expect(memory.clusterView(40_000).problems.map(({ record }) => record)).toEqual([
    { group: 'waiting', partition: 0, offset: 6, isStopped: false },
  ])
})

test('only the record at which a run has stopped can be skipped, and the skip keeps its note', async () => {
  const { topicId } = (await clients.admin.describeTopics(['paid']))[0]!
  const where = { group: 'stopped', topic: 'paid', partition: 0 }
  const stand = (metadata: string) =>
    clients.admin.alterGroupOffsets('stopped', [{ ...where, offset: 1 }], { metadata })
  const plan = () => planOffsets(clients, { ...where, to: { kind: 'skip', offset: 1 } })
  const body = { ...where, topicId, kind: 'skip', changes: [{ partition: 0, from: 1, to: 2 }] }
  const skip = () => alterOffsets.run(clients, alterOffsets.parse(body))
  for (const metadata of ['', ';stopped:0']) {
    await stand(metadata)
    for (const step of [plan, skip]) await expect(step()).rejects.toThrow('may be healthy')
  }
  await stand(';stopped:1;parts:1x3')
  for (const step of [plan, skip]) await expect(step()).rejects.toThrow('may hold healthy records too')
  await stand(';stopped:1;at:1,0,id;done:x;state:7;figures:5,0,,sums=1/2;later:1')
  expect((await plan()).changes).toMatchObject(body.changes)
  await skip()
  expect(await clients.admin.listGroupOffsets('stopped')).toMatchObject([
    { offset: 2, metadata: ';skipped:1;at:1,0,id;done:x;state:7;figures:5,0,,sums=1/2;later:1' },
  ])
})

test('a transaction that has been open for long is named, with its start', async () => {
  const [reader, memory] = [new ClusterReader(clients), newMemory()]
  const topics = [...(await reader.describeTopics(signal)).values()]
  const open = await reader.fetchOpenTransactions(
    topics,
    await reader.fetchOffsets(topics, 'latest', signal),
    signal,
  )
  memory.onTransactions(open)
  const since = open[0]!.owner!.startedAt!
  expect(memory.clusterView(since + 1000).problems).toEqual([])
  expect(memory.clusterView(since + 30_000).problems).toMatchObject([
    {
      level: 'warning',
      since,
      what: expect.stringMatching(/worker 1.*paid.?-0/),
      command: "millrace transaction abort 'worker 1'",
    },
  ])
  const hanging: OpenTransaction = { ...open[0]!, owner: null, isHanging: true }
  expect(transactionProblems([hanging], Date.now())).toMatchObject([
    { level: 'bad', command: `millrace transaction abort --producer ${hanging.producerId}` },
  ])
})

test.for([
  [2, 'marker or an aborted record'],
  [4, 'marker or an aborted record'],
  [10, 'once the open transaction at offset 10 ends'],
  [11, 'not written yet'],
] as const)('offset %i is explained at once', async ([offset, text]) => {
  await expect(readRecord(clients, { topic: 'paid', partition: 0, offset })).rejects.toThrow(text)
})

test.for<StartPoint>([{ kind: 'newest' }, { kind: 'offset', offset: 0 }])(
  'a search from $kind finds the committed records, and accounts for every offset',
  async (from) => {
    const closing = new AbortController()
    const updates: SearchUpdate[] = []
    const write = (update: SearchUpdate): void => {
      updates.push(update)
      if (update.state === 'live' || update.error !== null) closing.abort()
    }
    const stream = {
      closeSignal: closing.signal,
      isFull: false,
      write,
      end: () => {},
    } as unknown as LineStream
    await streamSearch(clients, { topic: 'paid', partition: null, from, filter: '', positions: null }, stream)
    expect(
      updates
        .flatMap(({ records }) => records.map(({ offset }) => offset))
        .toSorted((one, other) => one - other),
    ).toEqual([0, 1, 6])
    expect(updates.at(-1)).toMatchObject({ searched: 3, total: 10, gaps: 7, error: null })
  },
)

test('a group is past the end only above the high watermark, whatever a transaction holds back', async () => {
  const { admin } = clients
  const place = { topic: 'paid', partition: 0 }
  const [end] = await admin.listOffsets([{ ...place, at: 'latest' }], { isolationLevel: 'read_uncommitted' })
  await admin.alterGroupOffsets('eager', [end!])
  await admin.alterGroupOffsets('lost', [{ ...place, offset: end!.offset + 1 }])
  const watch = new ClusterWatch(clients, { bootstrap: [], isReadOnly: false })
  let problems: readonly ProblemView[] = []
  watch.addViewer((update) => void (problems = update.cluster.problems))
  const pastEnd = () => problems.map(({ what }) => what).filter((what) => what.includes('past the end'))
  try {
    await expect
      .poll(pastEnd)
      .toEqual([expect.stringMatching(/lost.* is past the end of .*paid.* in 1 partition/)])
    await admin.deleteGroups(['eager', 'lost'])
    await watch.showAction('nothing')
    await expect.poll(pastEnd).toEqual([])
  } finally {
    await watch.close()
  }
})
