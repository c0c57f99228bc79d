/** Mistakes that only a program without types can make. Each fails its own call, and corrupts no batch. */
import { expect, it } from 'vitest'
import { Producer, topic } from '../src/index.ts'
import { producerRig } from './producer-rig.ts'

const numbers = topic('flights', { value: { encode: (value) => value, decode: Number } })

it.each([
  [numbers, { value: 1 }, 'value for topic flights: expected a string, bytes or null, got number'],
  ['flights', { value: 'x', headers: [[1, 'x']] }, 'header 1 for topic flights: its name must be a string'],
  ['flights', { value: 'x', headers: { a: 1 } }, 'header a for topic flights: expected a string'],
  ['flights', { value: 'x', headers: { a: '\uD83D' } }, 'header a for topic flights: the string has half'],
  ['flights', { key: '\uD83D', value: 'x' }, 'key for topic flights: the string has half'],
  ['flights', { value: 'x', timestamp: 1.5 }, 'the timestamp must be milliseconds'],
  ['flights', { value: 'x', timestamp: new Date(NaN) }, 'the timestamp must be milliseconds'],
  ['flights', { value: 'x', partition: 0.5 }, 'the partition must be 0 or greater'],
  [undefined, { value: 'x' }, 'send takes a topic and a record'],
])('send and encode refuse mistake %#, and name it', async (target, record, text) => {
  const { producer } = await producerRig()
  await expect(producer.send(target, record)).rejects.toThrow(text)
  expect(() => Producer.encode(target, record)).toThrow(text)
})

it.each([
  [{}, { delayMs: 1 }, 'send has no option delayMs: to send a record later, use producer.schedule'],
  [{}, { signal: 1 }, 'signal must be an AbortSignal'],
  [{ retry: 3 }, undefined, 'retry must be an object such as { attempts: 5 }'],
  [{ retry: { attemps: 3 } }, undefined, 'retry has no option attemps: did you mean attempts?'],
])('send rejects the fields %j with the options %j', async (fields, options, text) => {
  const { producer } = await producerRig()
  await expect(producer.send('flights', { value: 'x', ...fields }, options)).rejects.toThrow(text)
  expect(producer.bufferedBytes).toBe(0)
})

it('rejects a misspelled option', async () => {
  await expect(producerRig({ lingerMS: 1 })).rejects.toThrow(
    'Producer has no option lingerMS: did you mean lingerMs?',
  )
})
