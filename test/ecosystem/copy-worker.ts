/** A transform that copies the topic `raw` to `copied`, as a static member, until it is killed. */
import { Consumer } from '@millrace/consumer-client'
import type { WorkerSettings } from '../integration/flight-windows/flights-worker.ts'

const { bootstrap, groupInstanceId } = JSON.parse(process.argv[2]!) as WorkerSettings
await using consumer = new Consumer({ bootstrap, group: 'copy', groupInstanceId })
await consumer.transform('raw', ({ key, value }, output) => output.send('copied', { key, value })).done
