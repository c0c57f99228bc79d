/** One broker answers each scenario as Apache Kafka did, unless accepted-differences.ts says why not. */
import { describe, it } from 'vitest'
import { SEVEN_SHARDS } from '../rig/shard-settings.ts'
import { comparison, keys } from './broker-cases.ts'
import { casesOnOneBroker } from './millrace-cases.ts'

describe('with seven shards', () => casesOnOneBroker(SEVEN_SHARDS))

it('accepts no difference for a scenario that does not exist', () => comparison.coversOnly(keys))
