/** Other people's clients in groups, on one broker and through failovers. */
import { describe } from 'vitest'
import { BrokerProcess } from '../rig/broker-process.ts'
import { SEVEN_SHARDS } from '../rig/shard-settings.ts'
import { failoverCase, sharingCases } from './group-client-cases.ts'

// It keeps the defaults for groups.
describe('against one broker with seven shards', () =>
  sharingCases(() => BrokerProcess.start({ config: SEVEN_SHARDS })))

failoverCase('kcat')
