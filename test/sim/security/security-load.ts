/** The runs of `--security`: a usual run on a secured cluster, with an administrator and probes beside it. */
import { seededRng } from '@millrace/base'
import { scenarioOf } from '../run/draw-scenario.ts'
import type { Scenario } from '../run/scenario.ts'
import { swarmConfig } from '../run/swarm-config.ts'
import type { SecurityLoad } from './accounts.ts'

export function drawSecurityScenario(seed: number): Scenario {
  const usual = swarmConfig(seed)
  const rng = seededRng(seed).fork('security')
  const below = (label: string, limit: number): number => rng.fork(label).below(limit)
  const security: SecurityLoad = {
    changeEveryMs: [100, 300, 1000][below('changes', 3)]!,
    firstUserMs: below('first-user', Math.floor(usual.chaosMs / 2)),
    earlyKills: below('early-kills', 3),
    ...(below('age', 5) === 0 && { metadataAgeMsMax: 5000 }),
  }
  const { kinds } = usual.faults
  // In half of the runs the metadata log is short and nodes are cut off, so that they return from a snapshot.
  const forgetful = below('snapshots', 2) === 0 && {
    segmentBytes: 1024,
    snapshotBytes: 200 + below('snapshot-size', 1000),
    faults: {
      ...usual.faults,
      kinds: [...new Set([...kinds.filter((_, at) => at % 2 === 0), 'isolate' as const])],
    },
  }
  return scenarioOf(seed, { ...usual, ...forgetful, security })
}
