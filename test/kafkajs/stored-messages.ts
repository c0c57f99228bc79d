/** Reads what a producer's program has stored, with Millrace's own consumer. */
import { Consumer } from '@millrace/consumer-client'
import type { Broker } from './program.ts'

export interface StoredMessage {
  readonly partition: number
  readonly key: string | null
  readonly value: string | null
  readonly headers: readonly (readonly [string, string | null])[]
  /** Only if it is long ago, so that the program has set it. */
  readonly timestamp?: number
}

const text = (bytes: Uint8Array | null): string | null => bytes && Buffer.from(bytes).toString()

/** The committed messages of a topic, by partition and offset. */
export async function storedMessages(broker: Broker, topic: string): Promise<StoredMessage[]> {
  await using consumer = new Consumer({
    bootstrap: broker.address.PLAINTEXT,
    isolationLevel: 'read_committed',
  })
  const messages: StoredMessage[] = []
  for await (const { partition, key, value, headers, timestamp } of consumer.read(topic, {
    from: 'earliest',
    until: 'end',
  })) {
    messages.push({
      partition,
      key: text(key),
      value: text(value),
      headers: headers.map((header) => [header.key, text(header.value)]),
      ...(timestamp < Date.UTC(2020, 0) && { timestamp }),
    })
  }
  return messages.toSorted((one, other) => one.partition - other.partition)
}
