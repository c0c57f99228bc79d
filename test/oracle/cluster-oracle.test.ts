/** Three brokers answer each scenario as those of Apache Kafka did, unless accepted-differences.ts says why not. */
import { describe, it } from 'vitest'
import { comparison, keys } from './cluster-cases.ts'
import { casesOnThreeBrokers } from './millrace-cases.ts'

describe('with one shard', () => casesOnThreeBrokers({ shards: 1 }))

it('accepts no difference for a scenario that does not exist', () => comparison.coversOnly(keys))
