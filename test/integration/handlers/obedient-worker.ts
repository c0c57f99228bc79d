/**
 * Prints each value, and does what it says: obedient-worker.ts BOOTSTRAP NAME ON_FAILURE. It never looks at `done`, and
 * never closes its consumer.
 */
import { writeSync } from 'node:fs'
import { Consumer } from '@millrace/consumer-client'

const [bootstrap, name, onFailure] = process.argv.slice(2) as [string, string, 'stop' | 'dead-letter']
// With a name of its own, a restarted member need not wait for the end of its earlier session.
const consumer = new Consumer({ bootstrap, group: name, groupInstanceId: 'only' })
const run = consumer.run(
  name,
  ({ value }) => {
    const order = String(value)
    writeSync(process.stdout.fd, `${order} `)
    if (order === 'throw') throw new Error('the card was declined')
    if (order === 'die') process.kill(process.pid, 'SIGKILL')
    if (order === 'close') void run.close()
  },
  { retry: { attempts: 2, backoffMs: 1 }, onFailure },
)
