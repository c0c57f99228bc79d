import { SEVEN_SHARDS } from '../rig/shard-settings.ts'

export const SHARD_LAYOUTS = [
  { name: 'with one shard', settings: { shards: 1 } },
  { name: 'with seven shards', settings: SEVEN_SHARDS },
] as const
