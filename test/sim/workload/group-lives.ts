/** Draws when group members start, leave and die. Each member has its own random stream. */
import type { Rng } from '@millrace/base'
import type { LoadConfig } from '../run/swarm-config.ts'
import { dataTopic, consumerNames, START_MS } from './names.ts'
import type { MemberOperation } from './operation.ts'
import type { WorkloadTargets } from './workload-plan.ts'

type Unnumbered<T> = T extends MemberOperation ? Omit<T, 'id'> : never

const STARTS_MAX = 6
const LIFE_MS_MAX = 12_000
const PAUSE_MS_MAX = 4000
const WORK_MS = [0, 0, 1, 20, 200] as const

export function groupLives(rng: Rng, { load, chaosMs }: WorkloadTargets): Unnumbered<MemberOperation>[] {
  return consumerNames(load).flatMap((client, index) => {
    const draw = rng.fork(client)
    const join = { ...membershipOf(rng, load, index), client }
    const lives: Unnumbered<MemberOperation>[] = []
    let atMs = START_MS + draw.below(PAUSE_MS_MAX)
    for (let i = 0; i < STARTS_MAX && atMs < chaosMs; i += 1) {
      lives.push({ ...join, atMs })
      atMs += draw.below(LIFE_MS_MAX)
      if (atMs < chaosMs) lives.push({ kind: draw.below(3) === 0 ? 'leave' : 'crash', atMs, client })
      // It often restarts at once, as under a supervisor.
      atMs += 1 + draw.below(2) * draw.below(PAUSE_MS_MAX)
    }
    return lives
  })
}

function membershipOf(rng: Rng, { consumerGroups = 1, dataTopics }: LoadConfig, index: number) {
  const group = `group${index % consumerGroups}`
  const ofGroup = rng.fork(group)
  const own = rng.fork(`membership/${index}`)
  const topics = Array.from({ length: 1 + ofGroup.below(dataTopics) }, (_, i) => dataTopic(i))
  return {
    kind: 'join',
    group,
    topics,
    assignor: (['cooperative-sticky', 'cooperative-sticky', 'range', 'roundrobin'] as const)[
      ofGroup.below(4)
    ]!,
    instanceId: own.below(3) === 0 ? `instance${index}` : null,
    commitEvery: ofGroup.fork('commits').below(3) === 0 ? 0 : 1 + own.below(4),
    workMs: WORK_MS[own.below(WORK_MS.length)]!,
  } as const
}
