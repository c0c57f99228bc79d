/** No client can tell how many shards a broker has, or that a partition has moved. So each layout gives the same responses. */
import { MOVABLE_BROKER, MOVABLE_SHARDS } from '../rig/partition-moves.ts'
import { SEVEN_SHARDS } from '../rig/shard-settings.ts'

export const SHARD_LAYOUTS = [
  { name: 'with one shard', settings: { shards: 1 }, main: undefined },
  { name: 'with seven shards', settings: SEVEN_SHARDS, main: undefined },
  { name: 'while partitions move', settings: MOVABLE_SHARDS, main: MOVABLE_BROKER },
] as const
