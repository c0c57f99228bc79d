import { json, topic } from '@millrace/consumer-client'
import { expect, it } from 'vitest'
import { inSimulation } from './run-rig.ts'

const ONCE = { retry: { attempts: 1 } }
const NANOSECONDS = '{"ts":1700000000123456789}'
const WRAPPED_DATE = '{"$millrace.value":"1970-01-01T00:00:01.000Z","$millrace.types":[["Date",[]]]}'
const orders = topic('orders', { value: json() })
const toMs = ({ value }) => value.ts / 1e6

it.each([
  [/BigInt.*give the serde \{ bigNumbers: 'round' \}\. Fix/, NANOSECONDS, toMs],
  [/Read value\['\$millrace.value'\]\. Fix/, WRAPPED_DATE, ({ value }) => new Date(value).toISOString()],
  [
    /is not a function\. Fix/,
    '{"ts":1700000000123456,"id":"1700000000123456789"}',
    ({ value }) => value.ts(),
  ],
  [/the database is down\. Fix/, NANOSECONDS, () => Promise.reject(new Error('the database is down'))],
])('a run that stops names the remedy only for a value whose type has changed: %s', (text, value, handler) =>
  inSimulation(async ({ producer, consumer }) => {
    await producer.send('orders', { value })
    await expect(consumer().run(orders, handler, ONCE).done).rejects.toThrow(text)
  }),
)

it("the log names the remedy for a dead letter, which keeps the handler's own message", () =>
  inSimulation(async ({ sim, producer, consumer, letters, warnings }) => {
    await producer.send('orders', { value: NANOSECONDS })
    consumer().run(orders, toMs, { ...ONCE, onFailure: 'dead-letter' })
    await sim.waitFor(() => warnings.some((text) => text.includes('is a dead letter')))
    expect(warnings.at(-1)).toContain("bigNumbers: 'round'")
    expect((await letters())[0].failure.message).not.toContain('bigNumbers')
  }))
