/** Runs the example's pipeline with its default settings, as a static member, until SIGTERM. */
import { Consumer } from '@millrace/consumer-client'
import { invoicing } from '../../../packages/examples/src/usage-billing.ts'
import type { WorkerSettings } from '../flight-windows/flights-worker.ts'

const { bootstrap, groupInstanceId, stateDirectory } = JSON.parse(process.argv[2]!) as WorkerSettings
await using consumer = new Consumer({
  bootstrap,
  group: 'invoicing',
  groupInstanceId,
  heartbeatIntervalMs: 250,
})
const run = consumer.pipeline(invoicing({ usage: 'usage', prices: 'prices', invoices: 'invoices' }), {
  stateDirectory,
})
process.once('SIGTERM', () => void run.close())
await run.done
