/** Draws restores of one broker's disk. They have a random stream of their own, so they change no other fault. */
import type { Rng } from '@millrace/base'
import type { FaultEvent } from './fault-event.ts'

const RUNS_ONE_IN = 4

/** @param victims the machines of which one may be restored. @param brokers the machines of all brokers */
export function planRestores(
  rng: Rng,
  victims: readonly string[],
  brokers: readonly string[],
  endMs: number,
): FaultEvent[] {
  if (victims.length === 0 || rng.below(RUNS_ONE_IN) !== 0) return []
  const node = victims[rng.below(victims.length)]!
  const atMs = rng.below(Math.ceil(endMs / 2))
  const ageMs = 2000 + rng.below(Math.ceil(endMs / 3))
  const restore: FaultEvent = { kind: 'restore-snapshot', atMs, node, ageMs, downMs: rng.below(3000) }
  if (rng.below(4) === 0) return [restore]
  // The other brokers go down first, which leaves the victim as the last member of its ISRs.
  const others = brokers
    .filter((other) => other !== node)
    .map((other): FaultEvent => ({
      kind: rng.below(2) === 0 ? 'kill' : 'stop',
      atMs: atMs + ageMs - 1000 - rng.below(500),
      node: other,
      downMs: 1500 + rng.below(5000),
    }))
  return [restore, ...others]
}
