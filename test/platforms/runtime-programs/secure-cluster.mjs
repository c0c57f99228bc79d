/** A thread that runs a secured cluster until it gets a message. */
import { once } from 'node:events'
import { parentPort } from 'node:worker_threads'
import { startCluster } from '@millrace/testkit'

const cluster = await startCluster({ secure: true })
parentPort.postMessage({ options: cluster.admin, caFile: cluster.caFile })
await once(parentPort, 'message')
await cluster.close()
