/**
 * A transform that keeps an account for each key, and writes the new count of each key that ends with `sampledSuffix`.
 * It is JavaScript, because stripping types costs memory. It reports `handling` when it has handled a message of each
 * partition, and `stopping` at SIGTERM.
 */
import { Consumer, json, store, string, topic } from '@millrace/consumer-client'

const { bootstrap, name, partitions, commitIntervalMs, stateDirectory, sampledSuffix } = JSON.parse(
  process.argv[2],
)
const accounts = store('accounts', json())
const report = (event, figures) => console.log(JSON.stringify({ event, ...figures }))
const waiting = new Set(Array.from({ length: partitions }, (_, partition) => partition))
let assignedMs

function handle({ key, value, partition }, output, { state }) {
  const { count, cents } = state.get(accounts) ?? { count: 0, cents: 0 }
  state.set(accounts, { count: count + 1, cents: cents + value })
  if (key.endsWith(sampledSuffix)) output.send(`${name}-counts`, { key, value: String(count + 1) })
  if (waiting.delete(partition) && waiting.size === 0)
    report('handling', { sinceAssignedMs: performance.now() - assignedMs })
}

const consumer = new Consumer({ bootstrap, group: name, groupInstanceId: 'worker' })
const run = consumer.transform(topic(name, { key: string(), value: json() }), handle, {
  stores: [accounts],
  from: 'earliest',
  stateDirectory,
  commitIntervalMs,
  onAssigned: () => void (assignedMs ??= performance.now()),
})
process.once('SIGTERM', () => {
  report('stopping', {
    keys: run.status().keyedState.stores.find((each) => each.name === accounts.name).keys,
  })
  void run.close()
})
await run.done
await consumer.close()
