import { expect, it } from 'vitest'
import { schedule } from './schedule.ts'

const BROKERS = ['broker-1', 'broker-2', 'broker-3']

it.for([[['controller-101', 'controller-102', 'controller-103']], [[]]])(
  'aims every second kill at a controller, with the separate controllers %j',
  ([controllers]) => {
    const nodes = [...controllers, ...BROKERS]
    const aims = Array.from({ length: 30 }, (_, seed) =>
      schedule({ seed, durationMs: 60_000, faults: ['kill'], nodes }).map(({ aim }) => aim),
    )
    for (const run of aims)
      expect(run.map((aim) => (aim.startsWith('controller') ? 'c' : 'b')).join('')).toMatch(/^c?(bc)+b?$/)
    expect(new Set(aims.flat())).toEqual(new Set(['leader', 'controller', ...nodes]))
  },
)
