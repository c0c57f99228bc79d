/** Clients of a simulated broker that has its own registry, and functions that register schemas as another tool would. */
import { Cluster } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { simulate } from '@millrace/testkit'
import { RegistryApi } from '../src/tools.ts'
import type { Rig } from './registry-rig.ts'

type Clients = Pick<Rig, 'sim' | 'producer' | 'consumer'> & { readonly api: RegistryApi }

/** The topics `in` and `cards` exist. The consumer is in the group `g`. */
export function withClients(test: (clients: Clients) => Promise<void>): Promise<void> {
  return simulate({ seed: 1, schemaRegistry: true }, async (sim) => {
    const { bootstrap } = sim
    for (const name of ['in', 'cards']) await sim.createTopic(name, { partitions: 1 })
    await using producer = new Producer({ bootstrap })
    await using consumer = new Consumer({ bootstrap, group: 'g' })
    const cluster = new Cluster({ bootstrap, allowAutoTopicCreation: false })
    await test({ sim, producer, consumer, api: RegistryApi.ofCluster(cluster) }).finally(() =>
      cluster.close(),
    )
  })
}

export function avroRecord(
  fields: Record<string, unknown>,
  defaults: Record<string, unknown> = {},
  name = 'Row',
) {
  const list = Object.entries(fields).map(([field, type]) => ({
    name: field,
    type,
    default: defaults[field],
  }))
  return { type: 'record', name, fields: list }
}

/** A string is Protobuf, an object with `properties` is a JSON Schema, and anything else is Avro. */
export function register(api: RegistryApi, subject: string, schema: object | string): Promise<number> {
  if (typeof schema === 'string')
    return api.register(subject, { schemaType: 'PROTOBUF', schema, references: [] })
  const schemaType = 'properties' in schema ? 'JSON' : 'AVRO'
  return api.register(subject, { schemaType, schema: JSON.stringify(schema), references: [] })
}
