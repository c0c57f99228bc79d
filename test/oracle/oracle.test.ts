/** One broker answers each scenario as Apache Kafka did, unless accepted-differences.ts says why not. */
import { afterAll, beforeAll, describe, it } from 'vitest'
import { BrokerProcess } from '../rig/broker-process.ts'
import { RawConnection } from '../rig/raw-connection.ts'
import { brokerCases, comparison, keys, SETTINGS } from './broker-cases.ts'
import { SHARD_LAYOUTS } from './shard-layouts.ts'

describe.each(SHARD_LAYOUTS)('$name', ({ settings }) => {
  let broker: BrokerProcess
  beforeAll(async () => {
    const config = { 'auto.create.topics.enable': false, ...SETTINGS, ...settings }
    broker = await BrokerProcess.start({ config })
  })
  afterAll(() => broker[Symbol.asyncDispose]())

  brokerCases('millrace', () => RawConnection.open(broker.port, 'kafka'))
})

it('accepts no difference for a scenario that does not exist', () => comparison.coversOnly(keys))
