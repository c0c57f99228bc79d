/** The configuration of the runs of `--schemas`: three brokers and the usual faults, with clients of the registry. */
import { seededRng } from '@millrace/base'
import { type SwarmConfig, swarmConfig } from '../run/swarm-config.ts'

export interface SchemaLoad {
  /** The longest pause between two steps of a client. */
  readonly pauseMsMax: number
  /** Clients begin their steps at multiples of this time, so that they collide. */
  readonly beatMs: number
  /** Whether an operator keeps moving the leadership of `_schemas`. */
  readonly movesLeader: boolean
}

export function schemaConfig(seed: number): SwarmConfig {
  const usual = swarmConfig(seed)
  const rng = seededRng(seed).fork('schemas')
  const below = (label: string, limit: number): number => rng.fork(label).below(limit)
  return {
    ...usual,
    controllers: usual.controllers === 5 ? 3 : usual.controllers,
    brokers: 3,
    cleanerMs: 300 + below('cleaner', 1000),
    chaosMs: 10_000 + below('chaos', 10_000),
    load: { admins: 1, producers: 0, operations: 0, topicNames: 1, dataTopics: 0, voterChanges: false },
    schemas: {
      pauseMsMax: [400, 1000, 2000][below('pause', 3)]!,
      beatMs: [1, 100, 500][below('beat', 3)]!,
      movesLeader: below('operator', 2) === 0,
    },
  }
}
