/** Turns retention by time on for all topics, and lets the clock of one node jump by up to ten years. No record may expire. */
import { seededRng } from '@millrace/base'
import { nodePlans } from '../cluster/node-plan.ts'
import type { FaultEvent } from '../fault/fault-event.ts'
import type { Scenario } from './scenario.ts'

const DAY_MS = 86_400_000
const DAYS_MAX = 3650
const ONE_IN = 3

export function maybeWithWrongClock(scenario: Scenario): Scenario {
  const { seed, config } = scenario
  const rng = seededRng(seed).fork('wrong-clock')
  // A node that founds a cluster by itself has nothing to compare its clock with.
  const startsAlone = config.isCombined && config.controllers === 1
  if (startsAlone || rng.below(ONE_IN) !== 0) return scenario
  const plans = nodePlans(config)
  const { name: node } = plans[rng.below(plans.length)]!
  const jumps = Array.from({ length: 1 + rng.below(4) }, (): FaultEvent => {
    const atMs = rng.below(4) === 0 ? 0 : rng.below(config.chaosMs)
    return { kind: 'wall-jump', node, atMs, deltaMs: (rng.below(2 * DAYS_MAX) - DAYS_MAX) * DAY_MS }
  })
  const others = scenario.faults.filter(({ kind }) => kind !== 'wall-jump')
  return {
    ...scenario,
    config: {
      retentionCheckMs: 500,
      ...config,
      retentionMs: 7 * DAY_MS,
      faults: { ...config.faults, kinds: [...new Set([...config.faults.kinds, 'wall-jump' as const])] },
    },
    faults: [...others, ...jumps].toSorted((a, b) => a.atMs - b.atMs),
  }
}
