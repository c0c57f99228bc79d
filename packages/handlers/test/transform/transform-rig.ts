/** Transforms from `orders` to `invoices`, against real brokers in virtual time. */
import { Producer } from '@millrace/producer-client'
import { expect } from 'vitest'
import { tapRequests } from '../../../producer-client/test/transaction/request-tap.ts'
import { inSimulation, range } from '../run/run-rig.ts'

const config = { 'offsets.topic.num.partitions': 1, 'transaction.state.log.num.partitions': 1 }

export const copy = ({ key, value }, output) => output.send('invoices', { key, value })

export function withInvoices(test, { isOldProtocol = false, ...options } = {}) {
  const tap = tapRequests({ isOldProtocol })
  return inSimulation(
    async (rig) => {
      const { sim } = rig
      await sim.createTopic('invoices', { partitions: 2 })
      const invoices = async (count = 0) => {
        await sim.waitForRecords('invoices', count)
        await sim.sleep(500)
        return await sim.records('invoices')
      }
      /** Each order has one invoice, and those of a key are in order. */
      const expectExact = async (count) => {
        const found = await invoices(count)
        const numbers = (records) => records.map(({ value }) => Number(value))
        const sorted = (records) => numbers(records).toSorted((one, other) => one - other)
        expect(sorted(found)).toEqual(range(count))
        for (const ofKey of Map.groupBy(found, ({ key }) => key).values())
          expect(numbers(ofKey)).toEqual(sorted(ofKey))
        expect(tap.bodies('OffsetCommit')).toEqual([])
      }
      const transactional = new Producer({ bootstrap: sim.bootstrap, transactionalId: 'mine' })
      await test({ ...rig, transactional, tap, invoices, expectExact })
    },
    { config, ...options },
  )
}
