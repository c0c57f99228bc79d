/**
 * A member of several groups that prints a JSON line for everything that it reads and commits: reporting-member.ts
 * BOOTSTRAP NAME… (each group reads the topic of the same name). It may be killed at any moment.
 */
import { Consumer } from '@millrace/consumer-client'

const COMMIT_EVERY = 7

const [bootstrap, ...names] = process.argv.slice(2)

async function run(name: string): Promise<void> {
  const report = (kind: 'read' | 'committed', partition: number, offset: number): void =>
    console.log(
      JSON.stringify({ name, kind, partition, offset, atMs: performance.timeOrigin + performance.now() }),
    )
  const consumer = new Consumer({ bootstrap: bootstrap!, group: name, sessionTimeoutMs: 6000 })
  const reader = consumer.subscribe(name)
  let count = 0
  for await (const message of reader) {
    const { partition, offset } = message
    report('read', partition, offset)
    if (++count % COMMIT_EVERY > 0) continue
    try {
      await reader.commit(message)
      report('committed', partition, offset + 1)
    } catch (error) {
      // Another member has the partition: the message comes again there.
      console.error(error)
    }
  }
}

await Promise.all(names.map(run))
