/** The numbers of shards that oracle.test.ts and cluster-oracle.test.ts leave out. */
import { describe } from 'vitest'
import { SEVEN_SHARDS } from '../rig/shard-settings.ts'
import { casesOnOneBroker, casesOnThreeBrokers } from './millrace-cases.ts'

describe('one broker with one shard', () => casesOnOneBroker({ shards: 1 }))

describe('three brokers with seven shards', () => casesOnThreeBrokers(SEVEN_SHARDS))
