import { expect, it } from 'vitest'
import { type Phase, type Resource, RESOURCES, type Sample, type Usage, WARM_UP_MS_MIN } from './resources.ts'
import { soakReport, type SoakResult } from './soak-report.ts'

const CYCLE_MS = 20_000
const ALL = Object.keys(RESOURCES) as Resource[]

/** @param level in multiples of the resource's tolerance */
function samplesOf(
  cycles: number,
  level: (of: Omit<Sample, 'usage'>, resource: Resource) => number,
): Sample[] {
  const sampleOf = (node: number, phase: Phase, atMs: number): Sample => {
    const amounts = ALL.map((name) => [name, RESOURCES[name].tolerance * level({ node, phase, atMs }, name)])
    return { node, phase, atMs, usage: Object.fromEntries(amounts) as Usage }
  }
  return Array.from({ length: cycles }, (_, cycle) => cycle * CYCLE_MS).flatMap((atMs) =>
    [1, 2].flatMap((node) => [sampleOf(node, 'peak', atMs), sampleOf(node, 'lull', atMs + CYCLE_MS / 2)]),
  )
}

const GOOD: SoakResult = {
  records: { acknowledged: 9, read: 9, aborted: 1, uncertain: 0, expired: 0, anomalies: 0 },
  events: { 'share groups': 4 },
  warnings: [],
  samples: samplesOf(15, ({ phase, atMs }) => (phase === 'peak' ? 100 : 1) * Math.min(atMs, WARM_UP_MS_MIN)),
  problems: [],
}

it('passes a run that grows only during the warm-up, and is higher at its peaks', () => {
  const { text, hasPassed } = soakReport(GOOD)
  expect(text).toMatch(/^PASSED/m)
  expect(hasPassed).toBe(true)
})

it.each(ALL)('fails if %s grows on one node, even only at the peaks', (leaking) => {
  const samples = samplesOf(15, ({ node, phase, atMs }, resource) =>
    node === 2 && phase === 'peak' && resource === leaking ? atMs / CYCLE_MS : 1,
  )
  const { text, hasPassed } = soakReport({ ...GOOD, samples })
  expect(text.match(/^WRONG.*/gm)).toEqual([
    expect.stringContaining(`node 2 keeps growing in ${RESOURCES[leaking].label}`),
  ])
  expect(hasPassed).toBe(false)
})

it('fails with a problem, however short the run was', () => {
  const { text, hasPassed } = soakReport({ ...GOOD, samples: [], problems: ['node 1 exited (1)'] })
  expect(text).toMatch(/^WRONG: node 1 exited/m)
  expect(hasPassed).toBe(false)
})

it.each<[string, Partial<SoakResult>]>([
  ['too short', { samples: samplesOf(11, ({ atMs }) => atMs) }],
  ['no share groups', { events: { 'share groups': 0 } }],
  ['no acknowledged records', { records: { ...GOOD.records, acknowledged: 0 } }],
  ['missed 3 records', { records: { ...GOOD.records, expired: 3 } }],
])('calls the verdict partial: %s', (gap, difference) => {
  const { text, hasPassed } = soakReport({ ...GOOD, ...difference })
  expect(text).toMatch(new RegExp(`^PARTIAL.*\n.*${gap}`, 'm'))
  expect(hasPassed).toBe(true)
})

it('adds up the warnings of all nodes by message', () => {
  const warnings = [
    ['a', 1],
    ['b', 3],
    ['a', 4],
  ] as const
  expect(soakReport({ ...GOOD, warnings }).text).toMatch(/5 {2}a\n +3 {2}b/)
})
