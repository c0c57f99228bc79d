/** Runs all queries with the default settings, as a static member, until SIGTERM. */
import { Consumer } from '@millrace/consumer-client'
import type { WorkerSettings } from '../flight-windows/flights-worker.ts'
import { QUERIES } from './queries.ts'

const { bootstrap, groupInstanceId, stateDirectory } = JSON.parse(process.argv[2]!) as WorkerSettings
await using consumer = new Consumer({
  bootstrap,
  group: 'nexmark',
  groupInstanceId,
  heartbeatIntervalMs: 250,
})
const run = consumer.pipeline(QUERIES, { stateDirectory })
process.once('SIGTERM', () => void run.close())
await run.done
