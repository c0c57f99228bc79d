/** A member for `orderly-restarts.ts`: prints each value on a line, and shuts down cleanly on SIGTERM. */
import { writeSync } from 'node:fs'
import { setTimeout as delay } from 'node:timers/promises'
import { type AssignorName, Consumer } from '@millrace/consumer-client'

const [bootstrap, topic, assignor, commit] = process.argv.slice(2) as [
  string,
  string,
  AssignorName,
  'processed' | 'manual',
]
const stopping = new AbortController()
process.on('SIGTERM', () => stopping.abort())
writeSync(1, 'started\n')

await using consumer = new Consumer({ bootstrap, group: topic, assignors: [assignor] })
const reader = consumer.subscribe(topic, { commit, signal: stopping.signal })
for await (const message of reader) {
  await delay(1)
  writeSync(1, `${String(message.value)}\n`)
  if (commit === 'manual') await reader.commit(message)
}
