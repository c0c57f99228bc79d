/** The queries q0 to q9 and q11 of the NEXMark benchmark, as one pipeline with branches on a Millrace broker. */
import { it } from 'vitest'
import { BrokerProcess } from '../rig/broker-process.ts'
import { QUICK_COORDINATORS } from '../rig/quick-coordinators.ts'
import { queryWithCrashes } from './nexmark/crashes.ts'

it('each query equals SQL over the same events, although workers are killed', async () => {
  await using broker = await BrokerProcess.start({ config: QUICK_COORDINATORS })
  await queryWithCrashes(broker.bootstrap)
})
