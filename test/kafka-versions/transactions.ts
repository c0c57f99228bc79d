/** Readers get what was committed, and nothing else. kafkajs and Java's producer write the transactions. */
import { Admin } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import type { IsolationLevel } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { Kafka, logLevel } from 'kafkajs'
import type { Transaction } from 'kafkajs'
import { expect, it } from 'vitest'
import type { BrokerUnderTest } from './broker-under-test.ts'
import { valuesOf } from './values-of.ts'

type End = 'commit' | 'abort'

export function transactions(broker: () => BrokerUnderTest): void {
  it('delivers committed records only, in order, up to the first open transaction', async () => {
    const { bootstrap } = broker()
    const topic = 'transactions'
    await using admin = new Admin({ bootstrap })
    await admin.createTopics([{ name: topic, partitions: 1 }])
    const kafka = new Kafka({
      brokers: [bootstrap],
      logLevel: logLevel.NOTHING,
      retry: { retries: 20 },
      connectionTimeout: 30_000,
    })
    const [one, other, plain] = [
      kafka.producer({ transactionalId: 'one', idempotent: true, maxInFlightRequests: 1 }),
      kafka.producer({ transactionalId: 'other', idempotent: true, maxInFlightRequests: 1 }),
      kafka.producer(),
    ]
    const producers = [one, other, plain]
    await Promise.all(producers.map((producer) => producer.connect()))
    const send = async (to: Pick<Transaction, 'send'>, ...values: string[]): Promise<void> => {
      await to.send({ topic, messages: values.map((value) => ({ value })) })
    }
    const transact = async (producer: typeof one, end: End, ...values: string[]): Promise<void> => {
      const transaction = await producer.transaction()
      await send(transaction, ...values)
      await transaction[end]()
    }
    await transact(one, 'commit', 'a', 'b')
    await transact(one, 'abort', '-', '-')
    const long = await one.transaction()
    await send(long, 'c')
    await transact(other, 'abort', '-')
    await transact(other, 'commit', 'd')
    await send(long, 'e')
    await long.commit()
    await transact(other, 'abort', '-')
    await send(plain, 'f')
    const read = async (isolationLevel: IsolationLevel): Promise<string> =>
      (await valuesOf(bootstrap, topic, { isolationLevel })).join('')
    // Markers are written after the answer to EndTxn. A late one would take an offset inside the open transaction.
    await expect.poll(() => read('read_committed')).toBe('abcdef')
    const open = await other.transaction()
    await send(open, 'g')
    await send(plain, 'h')
    expect(await read('read_committed')).toBe('abcdef')
    expect(await read('read_uncommitted')).toBe('ab--c-de-fgh')
    const end = async (isolationLevel?: IsolationLevel): Promise<number> =>
      (await admin.listOffsets([{ topic, partition: 0, at: 'latest' }], { isolationLevel }))[0]!.offset
    expect((await end('read_uncommitted')) - (await end())).toBe(2)

    await using consumer = new Consumer({ bootstrap, group: 'committed-only' })
    let seen = ''
    for await (const { value } of consumer.subscribe(topic)) {
      seen += String(value)
      if (seen.length === 6) await open.commit()
      if (seen.length === 8) break
    }
    expect(seen).toBe('abcdefgh')
    await Promise.all(producers.map((producer) => producer.disconnect()))
  })
}

/** Kafka's own copier aborts one transaction in three, and writes its records again. */
export function javaTransactions(broker: () => BrokerUnderTest): void {
  it('delivers each record once', async () => {
    const { bootstrap, kafka } = broker()
    await using admin = new Admin({ bootstrap })
    await admin.createTopics(['originals', 'copies'].map((name) => ({ name, partitions: 1 })))
    const values = Array.from({ length: 100 }, (_, index) => String(index))
    await using producer = new Producer({ bootstrap })
    await producer.sendMany(
      'originals',
      values.map((value) => ({ value })),
    )
    await kafka!.tool(
      'org.apache.kafka.tools.TransactionalMessageCopier',
      ...['--broker-list', bootstrap, '--transactional-id', 'copier', '--consumer-group', 'copier'],
      ...['--input-topic', 'originals', '--input-partition', '0', '--output-topic', 'copies'],
      ...['--transaction-size', '2', '--enable-random-aborts'],
    )
    await expect.poll(() => valuesOf(bootstrap, 'copies')).toEqual(values)
    const written = await valuesOf(bootstrap, 'copies', { isolationLevel: 'read_uncommitted' })
    expect(written.length).toBeGreaterThan(values.length)
  })
}
