import { json, string, topic } from '@millrace/producer-client'
import type { Producer, ProducerRecord, StandardSchema } from '@millrace/producer-client'
import { expectTypeOf, it } from 'vitest'

declare const producer: Producer

it('checks types against the topic', () => {
  interface Flight {
    readonly origin: string
  }
  const flights = topic('flights', { key: string(), value: json({} as StandardSchema<Flight>) })
  void producer.send(flights, { key: 'SFO', value: { origin: 'SFO' } })
  void producer.send('flights', { value: 'text' })
  // @ts-expect-error the key is missing
  void producer.send(flights, { value: { origin: 'SFO' } })
  // @ts-expect-error the value is not a flight
  void producer.send(flights, { key: 'SFO', value: { destination: 'JFK' } })
  // @ts-expect-error without a serde there are no numbers
  void producer.send('flights', { value: 7 })
  // @ts-expect-error each record is checked
  void producer.sendMany(flights, [{ key: 'SFO', value: {} }])
  expectTypeOf<ProducerRecord<string | null, number>>()
    .toHaveProperty('key')
    .toEqualTypeOf<string | null | undefined>()
})
