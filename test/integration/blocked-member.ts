/** A member that blocks its event loop for more than a session after its first assignment: blocked-member.ts BOOTSTRAP NAME. */
import { writeSync } from 'node:fs'
import { Consumer } from '@millrace/consumer-client'

const [bootstrap, name] = process.argv.slice(2) as [string, string]
const consumer = new Consumer({ bootstrap, group: name, groupProtocol: 'consumer' })
await consumer.run(name, () => {}, {
  onLost: () => void writeSync(1, 'lost\n'),
  onAssigned(partitions) {
    writeSync(1, `assigned ${partitions.length}\n`)
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 9000)
  },
}).done
