import { Consumer } from '@millrace/consumer-client'
import type { ConsumerOptions } from '@millrace/consumer-client'

/** Everything that a topic holds now, as text. */
export async function valuesOf(
  bootstrap: string,
  topic: string,
  options: Partial<ConsumerOptions> = {},
): Promise<string[]> {
  await using consumer = new Consumer({ ...options, bootstrap })
  const values: string[] = []
  for await (const { value } of consumer.read(topic, { from: 'earliest', until: 'end' }))
    values.push(String(value))
  return values
}
