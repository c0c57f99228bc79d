/**
 * An ordinary worker, whose run also sends the topic's scheduled messages. It reports `handled` with the
 * lateness after `count` messages, and `stopping` at SIGTERM. It is JavaScript, because stripping types costs memory.
 */
import { Consumer } from '@millrace/consumer-client'

const { bootstrap, name, count, stateDirectory } = JSON.parse(process.argv[2])
const report = (event, figures) => console.log(JSON.stringify({ event, ...figures }))
const latenessMs = []

const consumer = new Consumer({ bootstrap, group: name, scheduler: { stateDirectory } })
const run = consumer.run(name, (message) => {
  latenessMs.push(Date.now() - Number(message.header('millrace.schedule.due')))
  if (latenessMs.length !== count) return
  const sorted = Float64Array.from(latenessMs).sort()
  const at = (share) => sorted[Math.ceil(share * count) - 1]
  report('handled', { minMs: sorted[0], p50Ms: at(0.5), p99Ms: at(0.99), maxMs: at(1) })
})
process.once('SIGTERM', () => {
  report('stopping')
  void run.close()
})
await run.done
await consumer.close()
