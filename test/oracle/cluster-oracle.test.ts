/** Three brokers answer each scenario as those of Apache Kafka did, unless accepted-differences.ts says why not. */
import { describe, it } from 'vitest'
import { Cluster } from '../rig/cluster.ts'
import { PATIENT } from '../rig/patient-settings.ts'
import { clusterCases, comparison, keys, SETTINGS } from './cluster-cases.ts'
import { SHARD_LAYOUTS } from './shard-layouts.ts'

describe.each(SHARD_LAYOUTS)('$name', ({ settings: shards }) => {
  const settings = { ...PATIENT, ...SETTINGS }
  const ownSettings = new Map([1, 2, 3].map((id) => [id, { 'broker.rack': `rack-${id}`, ...shards }]))

  clusterCases('millrace', async () => {
    const cluster = await Cluster.start({ controllers: 1, settings, ownSettings })
    return {
      port: (broker) => cluster.node(broker).port,
      pid: (broker) => cluster.node(broker).pid,
      kill: (broker) => cluster.node(broker).kill(),
      spawn: (broker) => cluster.node(broker).spawn(),
      [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
    }
  })
})

it('accepts no difference for a scenario that does not exist', () => comparison.coversOnly(keys))
