/** Prints what one seed does: the nodes' log, and each record's way through the faults, with exact virtual times. */
import { simulate } from '@millrace/testkit'
import { Consumer, Producer } from 'millrace'

const CODECS = ['none', 'gzip', 'snappy', 'lz4', 'zstd'] as const

const trace: string[] = []
const note = (...event: unknown[]): void => void trace.push(JSON.stringify([performance.now(), ...event]))
const noteMessage = (_fields: object, message: string): void => note(message)
const log = { debug: noteMessage, info: noteMessage, warn: noteMessage, error: noteMessage, child: () => log }

await simulate({ seed: 7, brokers: 3, log }, async (sim) => {
  const { bootstrap } = sim
  const handled = new Set<string>()
  await sim.createTopic('orders', { partitions: 3 })
  new Consumer({ bootstrap, group: 'billing' }).run('orders', ({ partition, offset, key }) => {
    handled.add(String(key))
    note('handled', partition, offset, String(key))
  })
  const chaos = sim.chaos({ durationMs: 5000, everyMs: 1000 })
  for (const compression of CODECS) {
    const producer = new Producer({ bootstrap, compression })
    note('sent', await producer.send('orders', { key: crypto.randomUUID(), value: trace.join() }))
    await sim.sleep(1000)
  }
  await chaos
  await sim.kill(1)
  await sim.restart(1)
  await sim.waitFor(() => handled.size === CODECS.length)
  note('end', Math.random())
})
console.log(trace.join('\n'))
