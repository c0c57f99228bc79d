/** It needs a process in which no other test has loaded the registry. Under Vitest, an import never ends in virtual time. */
import { Producer, topic } from '@millrace/producer-client'
import { SchemaRegistry } from '@millrace/schemas'
import { expect, it } from 'vitest'
import { simulate, type Simulation } from '../../src/index.ts'

async function sendOrder(sim: Simulation): Promise<void> {
  const orders = topic('orders', { value: new SchemaRegistry().avro({ type: 'long' }) })
  await new Producer({ bootstrap: sim.bootstrap }).send(orders, { value: 7n })
  expect(await sim.records(orders)).toMatchObject([{ value: 7n }])
}

it('the option loads the registry before virtual time starts', () =>
  simulate({ seed: 7, schemaRegistry: true }, sendOrder))

it('a failed run names the option only if it has used schemas without it', async () => {
  const namesOption = (schemaRegistry: boolean, test: (sim: Simulation) => unknown): Promise<unknown> =>
    simulate({ seed: 7, schemaRegistry }, async (sim) => {
      await test(sim)
      throw new Error('no tea')
    }).catch(({ message }: Error) => message.includes('schemaRegistry: true'))
  expect(await namesOption(false, sendOrder)).toBe(true)
  expect(await namesOption(true, sendOrder)).toBe(false)
  expect(await namesOption(false, () => {})).toBe(false)
})
