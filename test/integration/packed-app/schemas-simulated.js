// A simulation with schemas in a new process, twice with one seed.
import { Producer, topic } from '@millrace/producer-client'
import { SchemaRegistry } from '@millrace/schemas'
import { simulate } from '@millrace/testkit'

async function test(sim) {
  const registry = new SchemaRegistry()
  const orders = topic('orders', {
    key: registry.json({ type: 'string' }),
    value: registry.avro({ type: 'long' }),
  })
  await new Producer({ bootstrap: sim.bootstrap }).send(orders, { key: 'ada', value: 7n })
  await sim.kill(1)
  await sim.restart(1)
  const [{ key, value }] = await sim.waitForRecords(orders, 1)
  console.log(key, value, Date.now())
}

for (let run = 0; run < 2; run++) await simulate({ seed: 7, schemaRegistry: true }, test)
