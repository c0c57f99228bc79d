/** A follower fetches while it flushes, and its leader counts only what is flushed. */
import { leaderEpoch, nodeId, offset as toOffset } from '@millrace/base'
import { describe, expect, it } from 'vitest'
import type { FlushReport } from '../../src/index.ts'
import { BROKER_EPOCH, log, SingleReplica } from '../single-replica.ts'
import { Following } from './following.ts'

const MIB = 1024 * 1024

describe('a follower with flushes of 2 ms', () => {
  function receivingAfter(pauseMs: number, sizeBytes = 100) {
    const single = new Following()
    single.receive(1)
    single.nowMs += 2
    single.flushed()
    single.nowMs += 50
    single.receive(2)
    single.nowMs += 2
    single.flushed()
    single.nowMs += pauseMs
    single.receive(3, { sizeBytes })
    return single
  }

  it('acknowledges a rare small answer with its next fetch, without a report', () => {
    const single = receivingAfter(3)
    expect(single.kinds).toEqual(['append-fetched', 'flush'])
    single.flushed()
    expect(single.kinds).toEqual(['fetch'])
    expect(single.the('fetch').fetch.fetchOffset).toBe(3)
    expect(single.replica.wantsTick).toBe(false)
  })

  it('fetches ahead if records come faster than it flushes, or in bulk', () => {
    expect(receivingAfter(1).the('fetch').fetch.writtenEndOffset).toBe(3)
    expect(receivingAfter(50, MIB).the('fetch').fetch.writtenEndOffset).toBe(3)
  })

  it.each([
    [2, 100, 1],
    [3, 64 * 1024, 1],
    [3, 64 * 1024 - 1, 0],
  ])('after %i ms and %i bytes, sends %i fetches ahead', (pauseMs, sizeBytes, count) => {
    expect(receivingAfter(pauseMs, sizeBytes).all('fetch')).toHaveLength(count)
  })

  it('fetches ahead after all if the disk hangs', () => {
    const single = receivingAfter(50)
    expect(single.step({ kind: 'tick' })).toEqual([])
    expect(single.replica.wantsTick).toBe(true)
    single.nowMs += 19
    expect(single.step({ kind: 'tick' })).toEqual([])
    single.nowMs += 1
    single.step({ kind: 'tick' })
    expect(single.the('fetch').fetch).toMatchObject({ fetchOffset: 2, writtenEndOffset: 3 })
    expect(single.replica.wantsTick).toBe(false)
  })
})

describe('a follower', () => {
  it('fetches on while it flushes, and reports the flush without replacing its fetch', () => {
    const single = new Following()
    single.receive(4)
    single.receive(6)
    const { fetch } = single.the('fetch')
    expect(fetch).toMatchObject({ fetchOffset: 0, writtenEndOffset: 6, lastFetchedEpoch: 9 })
    single.flushedTo(4)
    expect(single.effects).toEqual([
      { kind: 'report-flush', leaderId: 2, fetch: { ...fetch, fetchOffset: 4 } },
    ])
    single.flushedTo(4)
    expect(single.effects).toEqual([])
  })

  it('stops 8 MiB ahead of its disk, and still reports each flush', () => {
    const single = new Following()
    single.receive(1)
    single.receive(2, { sizeBytes: 4 * MIB })
    single.receive(3, { sizeBytes: 4 * MIB })
    expect(single.kinds).toEqual(['append-fetched', 'flush'])
    single.flushedTo(1)
    expect(single.kinds).toEqual(['report-flush'])
    single.flushedTo(2)
    expect(single.kinds).toEqual(['fetch'])
    expect(single.the('fetch').fetch).toMatchObject({ fetchOffset: 2, writtenEndOffset: 3 })
  })

  it('waits for its disk after a failed fetch, because another process may answer the next', () => {
    const single = new Following()
    single.receive(4)
    single.answer(null)
    expect(single.step({ kind: 'tick' })).toEqual([])
    single.flushed()
    expect(single.the('fetch').fetch.writtenEndOffset).toBeUndefined()
  })

  it('waits for its disk before it fetches from a new leader, and reports nothing to the old one', () => {
    const single = new Following()
    single.receive(4)
    single.metadata({ leader: 3, leaderEpoch: 10, partitionEpoch: 2 })
    expect(single.kinds).toEqual(['cancel-fetch', 'role', 'flush'])
    single.flushed()
    expect(single.kinds).toEqual(['fetch'])
  })

  it('is not sent the same high watermark again while it flushes', () => {
    const single = new Following()
    single.receive(4, { highWatermark: 3 })
    expect(single.the('fetch').fetch.highWatermark).toBe(3)
    expect(single.replica.highWatermark).toBe(0)
  })

  it('does not fetch while its log start waits for a flush', () => {
    const single = new Following()
    single.receive(4, { highWatermark: 4, logStartOffset: 2 })
    expect(single.kinds).toEqual(['append-fetched', 'flush'])
  })

  it('never takes back what it acknowledged under another flush policy', () => {
    const single = new Following(log(0, []), { flushPolicy: 'os' })
    single.receive(4)
    single.step({ kind: 'config', config: { ...single.config, flushPolicy: 'commit' } })
    single.receive(6)
    expect(single.all('fetch')).toEqual([])
    single.flushedTo(4)
    expect(single.the('fetch').fetch).toMatchObject({ fetchOffset: 4, writtenEndOffset: 6 })
  })

  it('reports what is written when the policy no longer asks for a flush', () => {
    const single = new Following()
    single.receive(4)
    single.step({ kind: 'config', config: { ...single.config, flushPolicy: 'os' } })
    expect(single.the('report-flush').fetch.fetchOffset).toBe(4)
  })

  it('does not count a flush that began during a truncation for later records', () => {
    const single = new Following()
    single.receive(8)
    single.step({ kind: 'damaged', offset: toOffset(6) })
    const { generation } = single.the('truncate')
    single.step({ kind: 'truncated', generation, logStartOffset: toOffset(0), logEndOffset: toOffset(4) })
    single.receive(8)
    expect(single.flushed(generation, toOffset(6))).toEqual([])
    expect(single.replica.flushedEndOffset).toBe(4)
  })
})

describe('a leader', () => {
  const ahead = (end: number) => ({ writtenEndOffset: toOffset(end), lastFetchedEpoch: leaderEpoch(1) })

  /** It has four records on its disk. Follower 2 has written them, in its first fetch. */
  function leading(isr = [1, 2]): SingleReplica {
    const single = new SingleReplica()
    single.metadata({ isr })
    single.append(4)
    single.flushed()
    single.fetch(2, 0, ahead(4))
    return single
  }

  function report(single: SingleReplica, end: number, changes: Partial<FlushReport> = {}): void {
    const sender = { replicaId: nodeId(2), brokerEpoch: BROKER_EPOCH, leaderEpoch: leaderEpoch(1) }
    single.step({
      kind: 'flush-report',
      report: { ...sender, fetchId: 1, fetchOffset: toOffset(end), ...changes },
    })
  }

  it('sends from the written end, and commits up to the flushed end', () => {
    const single = leading()
    expect(single.effects).toEqual([])
    report(single, 3)
    expect(single.replica.highWatermark).toBe(3)
    single.append(6)
    expect(single.the('respond-fetch').reply).toMatchObject({ offset: 4, endOffset: 6 })
    report(single, 4)
    expect(single.the('release').waits).toEqual([{ endOffset: 4 }])
  })

  it.each([
    ['another fetch', 4, { fetchId: 2 }],
    ['another process', 4, { brokerEpoch: BROKER_EPOCH + 1 }],
    ['another leader epoch', 4, { leaderEpoch: leaderEpoch(0) }],
    ['records that were not compared', 5, {}],
  ])('ignores a report about %s', (_what, end, changes) => {
    const single = leading()
    report(single, end, changes)
    expect(single.replica.highWatermark).toBe(0)
  })

  it('ignores a report from a process that has been replaced', () => {
    const single = leading()
    single.brokerEpochs.set(nodeId(2), BROKER_EPOCH + 1)
    report(single, 4)
    expect(single.replica.highWatermark).toBe(0)
  })

  it('ignores a report about a fetch that diverged', () => {
    const single = leading()
    single.fetch(2, 0, ahead(5))
    expect(single.the('respond-fetch').reply.kind).toBe('diverging')
    report(single, 4, { fetchId: 2 })
    expect(single.replica.highWatermark).toBe(0)
  })

  it('drops a follower from the ISR that fetches everything and flushes nothing', () => {
    const single = leading()
    single.nowMs += single.config.replicaLagTimeMaxMs + 1
    single.fetch(2, 0, ahead(4))
    expect(single.replica.wantsTick).toBe(true)
    single.step({ kind: 'tick' })
    expect(single.the('alter-partition').newIsr.map(({ id }) => id)).toEqual([1])
  })

  it('takes a follower into the ISR only when it has flushed what is committed', () => {
    const single = leading([1])
    expect(single.all('alter-partition')).toEqual([])
    report(single, 4)
    expect(single.the('alter-partition').newIsr.map(({ id }) => id)).toEqual([1, 2])
  })
})
