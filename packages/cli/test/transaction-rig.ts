/** Topics with committed, aborted and open transactions, for tests of whatever shows them. */
import { Admin } from '../../client/src/index.ts'
import { Producer } from '../../producer-client/src/index.ts'

/**
 * Creates a topic of one partition with these offsets. The transactional id is the topic's name.
 *
 *     0 a, 1 b, 2 commit · 3 x, 4 x, 5 abort · 6 c, 7 commit · 8 x, 9 abort
 */
export async function transactionalTopic(bootstrap: string, name: string): Promise<void> {
  await using admin = new Admin({ bootstrap })
  await admin.createTopics([{ name, partitions: 1 }])
  await using producer = new Producer({ bootstrap, transactionalId: name })
  const refusal = new Error('abort')
  for (const values of [['a', 'b'], ['x', 'x'], ['c'], ['x']]) {
    const ending = producer.transaction(async (tx) => {
      await tx.sendMany(
        name,
        values.map((value) => ({ value })),
      )
      if (values[0] === 'x') throw refusal
    })
    await ending.catch((error: unknown) => {
      if (error !== refusal) throw error
    })
  }
  await whenStableAt(admin, name, 10)
}

/** A producer hears of its commit before the markers are written. */
export async function whenStableAt(admin: Admin, topic: string, offset: number): Promise<void> {
  while ((await admin.listOffsets([{ topic, partition: 0, at: 'latest' }]))[0]!.offset < offset) continue
}

/** Writes one record in a transaction. @returns a function that commits it, and closes the producer */
export async function openTransaction(
  bootstrap: string,
  transactionalId: string,
  topic: string,
): Promise<() => Promise<void>> {
  // Tests keep it open for a whole file, and move the wall clock ahead.
  const producer = new Producer({ bootstrap, transactionalId, transactionTimeoutMs: 600_000 })
  const [written, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()]
  const ending = producer.transaction(async (tx) => {
    await tx.send(topic, { value: 'open' })
    written.resolve()
    await released.promise
  })
  await Promise.race([written.promise, ending])
  return async () => {
    released.resolve()
    try {
      await ending
    } finally {
      await producer.close()
    }
  }
}
