import { AssertionError } from '@millrace/base'
import { expect, test } from 'vitest'
import { type DamageFacts, type DamageKind, decide, type Verdict } from '../../../src/recovery/core/decide.ts'

const KINDS: DamageKind[] = [
  'missing-start',
  'gap',
  'overlap',
  'partial-write',
  'bad-batch',
  'read-error',
  'missing-end',
  'interrupted-repair',
]
/** An unflushed bad batch of a replica with the default settings. */
const TORN: DamageFacts = {
  kind: 'bad-batch',
  wasFlushed: false,
  hasPeers: true,
  keepsTornTail: true,
  hasEpochChecksum: true,
  isInRepair: false,
}
const ALONE = { hasPeers: false, keepsTornTail: false }

function possibleRows(): [DamageFacts, Verdict][] {
  const flags = Object.keys(TORN).filter((name) => name !== 'kind')
  const all = flags.reduce(
    (rows, name) => rows.flatMap((row) => [false, true].map((value) => ({ ...row, [name]: value }))),
    KINDS.map((kind) => ({ ...TORN, kind })),
  )
  return all.flatMap((facts): [DamageFacts, Verdict][] => {
    try {
      return [[facts, decide(facts)]]
    } catch (error) {
      if (error instanceof AssertionError) return []
      throw error
    }
  })
}

test('flushed data is never truncated, neither at once nor after waiting', () => {
  const flushed = possibleRows().filter(([facts]) => facts.wasFlushed)
  expect(new Set(flushed.map(([, verdict]) => verdict))).toEqual(new Set(['corrupt']))
})

test('a log without peers never waits for them', () => {
  const waiting = possibleRows().filter(([, verdict]) => verdict === 'wait-for-peers')
  expect(new Set(waiting.map(([facts]) => facts.hasPeers))).toEqual(new Set([true]))
})

test.each<[Partial<DamageFacts>, Verdict]>([
  [{}, 'wait-for-peers'],
  [{ kind: 'gap' }, 'wait-for-peers'],
  [{ kind: 'partial-write' }, 'truncate'],
  [{ keepsTornTail: false }, 'truncate'],
  [{ hasEpochChecksum: false }, 'truncate'],
  [{ ...ALONE, kind: 'gap' }, 'truncate'],
  [{ isInRepair: true }, 'corrupt'],
  [{ kind: 'read-error', keepsTornTail: false }, 'corrupt'],
  [{ ...ALONE, kind: 'interrupted-repair', isInRepair: true }, 'corrupt'],
])('unflushed damage with %o means %s', (facts, verdict) => {
  expect(decide({ ...TORN, ...facts })).toBe(verdict)
})

test.each<Partial<DamageFacts>>([
  { hasPeers: false },
  { ...ALONE, kind: 'read-error' },
  { kind: 'partial-write', wasFlushed: true },
  { kind: 'missing-end' },
  { kind: 'interrupted-repair' },
])('facts that contradict each other fail an assertion: %o', (facts) => {
  expect(() => decide({ ...TORN, ...facts })).toThrow(AssertionError)
})
