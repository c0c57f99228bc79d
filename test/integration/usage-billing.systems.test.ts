/** The pipeline of the example `usage-billing`, on a Millrace broker. */
import { it } from 'vitest'
import { BrokerProcess } from '../rig/broker-process.ts'
import { QUICK_COORDINATORS } from '../rig/quick-coordinators.ts'
import { billWithCrashes } from './usage-billing/crashes.ts'

it('the invoices equal a SQL query over the same events, although workers are killed', async () => {
  await using broker = await BrokerProcess.start({ config: QUICK_COORDINATORS })
  await billWithCrashes(broker.bootstrap)
})
