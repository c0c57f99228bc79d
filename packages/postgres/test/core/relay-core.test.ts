import { expect, it } from 'vitest'
import { checkpointOf } from '../../src/core/checkpoint.ts'
import type { RowIdentity } from '../../src/core/checkpoint.ts'
import type { Failure, RelayEvent } from '../../src/core/event.ts'
import { RelayCore } from '../../src/core/relay-core.ts'
import type { RelayCoreConfig } from '../../src/core/relay-core.ts'

const rowsOf = (...numbers: number[]) => numbers.map((seq) => ({ seq, id: `id-${seq}` }))
const failed = (blame: Failure['blame']) => ({ kind: 'failed', failure: { blame, text: 'why' } }) as const
const read = (...numbers: number[]) => ({ kind: 'rows-read', rows: rowsOf(...numbers) }) as const
const WAITED = { kind: 'waited' } as const
const PUBLISHED = { kind: 'published', nextRows: [] } as const
const DELETED = { kind: 'deleted', count: 1 } as const
const FENCED = { kind: 'fenced', markerOffset: 7 } as const
const LAST = checkpointOf('ours', rowsOf(2, 4))
const RECOVERY = [FENCED, { kind: 'checkpoint-read', checkpoint: LAST }, DELETED] as const

/** @returns a function that passes events in, and returns the effect after the last one */
function start(config: Partial<RelayCoreConfig> = {}) {
  const core = new RelayCore({
    outboxId: 'ours',
    batchSize: 8,
    pollIntervalMs: 50,
    onFailure: 'retry',
    ...config,
  })
  return (...events: RelayEvent<RowIdentity>[]) => {
    for (const event of events) core.step(event)
    return core.effect
  }
}

it('a relay fences, and deletes the rows of the last checkpoint, before it reads any', () => {
  const after = start()
  expect([after(), ...RECOVERY.map((event) => after(event))]).toEqual([
    { kind: 'fence' },
    { kind: 'read-checkpoint', markerOffset: 7 },
    { kind: 'delete', checkpoint: LAST },
    { kind: 'read-rows', limit: 8 },
  ])
})

it('a relay claims an empty topic, and stops at the checkpoint of another database', () => {
  const claim = start()(FENCED, { kind: 'checkpoint-read', checkpoint: null })
  expect(claim).toMatchObject({ kind: 'publish', rows: [], checkpoint: { outboxId: 'ours', ids: [] } })
  expect(start({ outboxId: 'other' })(RECOVERY[0], RECOVERY[1])).toEqual({ kind: 'mismatch' })
})

it('a row that commits late is sent, although higher numbers were', () => {
  expect(start()(...RECOVERY, read(1, 3))).toMatchObject({ kind: 'publish', rows: rowsOf(1, 3) })
})

it('rows that are back after their deletion are deleted again, but a reused number is sent', () => {
  const after = start()
  expect(after(...RECOVERY, read(4, 5))).toMatchObject({ problem: { kind: 'not-deleted' } })
  expect(after(WAITED)).toEqual({ kind: 'delete', checkpoint: LAST })
  const rows = [{ seq: 4, id: 'new' }]
  expect(after(DELETED, { kind: 'rows-read', rows })).toMatchObject({ kind: 'publish', rows })
})

it('rows that were read ahead are sent only after a complete deletion at the first try', () => {
  const sent = [...RECOVERY, read(5), { kind: 'published', nextRows: rowsOf(6) }] as const
  expect(start()(...sent).kind).toBe('delete')
  expect(start()(...sent, DELETED)).toMatchObject({ kind: 'publish', rows: rowsOf(6) })
  expect(start()(...sent, { kind: 'deleted', count: 0 }).kind).toBe('read-rows')
  expect(start()(...sent, failed('other'), WAITED, DELETED).kind).toBe('read-rows')
})

it('a failed publish is followed by a recovery, and a failed delete by the same delete', () => {
  expect(start()(...RECOVERY, read(5), failed('other'), WAITED)).toEqual({ kind: 'fence' })
  expect(start()(...RECOVERY, read(5), PUBLISHED, failed('other'), WAITED)).toEqual({
    kind: 'delete',
    checkpoint: checkpointOf('ours', rowsOf(5)),
  })
})

it('the pause between polls doubles up to pollIntervalMs, and begins again after a row', () => {
  const after = start()
  after(...RECOVERY)
  const poll = () => [after(read()), after(WAITED)][0]
  expect([poll(), poll(), poll(), poll()]).toMatchObject([10, 20, 40, 50].map((delayMs) => ({ delayMs })))
  expect(after(read(5), PUBLISHED, DELETED, read())).toMatchObject({ delayMs: 10 })
})

it('a rejection halves the batch, and only a single row with bad content becomes a dead letter', () => {
  const after = start({ onFailure: 'dead-letter' })
  expect(after(...RECOVERY, read(5, 6, 7), failed('row'), ...RECOVERY)).toEqual({
    kind: 'read-rows',
    limit: 2,
  })
  expect(after(read(5), failed('topic'))).toMatchObject({ problem: { kind: 'blocked', row: { seq: 5 } } })
  expect(after(WAITED, ...RECOVERY, read(5), failed('row'), ...RECOVERY, read(5))).toEqual({
    kind: 'publish',
    rows: [],
    checkpoint: { ...checkpointOf('ours', rowsOf(5)), rejection: 'why' },
  })
  expect(after(PUBLISHED, DELETED)).toEqual({ kind: 'read-rows', limit: 2 })
})

it('a relay resigns after five failures in a row, but not for a rejected row', () => {
  const after = start()
  after(...RECOVERY)
  const kinds = Array.from({ length: 5 }, () => after(failed('other'), WAITED).kind)
  expect(kinds).toEqual([...Array(4).fill('read-rows'), 'resign'])
  const blocked = start()
  for (let count = 0; count < 9; count++)
    expect(blocked(...RECOVERY, read(5), failed('row'), WAITED)).toEqual({ kind: 'fence' })
})
