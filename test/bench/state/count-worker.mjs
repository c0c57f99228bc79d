/** The windowed count in Millrace; counters.ts describes its arguments. It is JavaScript, because stripping types costs memory. */
import { Consumer, string, topic } from '@millrace/consumer-client'

const [bootstrap, group, input, to, stateDirectory, commitIntervalMs, sizeMs] = process.argv.slice(2)

const consumer = new Consumer({ bootstrap, group })
const run = consumer.aggregate(topic(input, { key: string() }), {
  window: { sizeMs: Number(sizeMs), graceMs: 0 },
  initial: () => 0,
  add: (count) => count + 1,
  to,
  from: 'earliest',
  idleMs: Infinity,
  stateDirectory,
  commitIntervalMs: Number(commitIntervalMs),
})
await run.done
await consumer.close()
