import { messageOf } from '@millrace/base'
import { json, nullable, topic } from '@millrace/client'
import type { JsonOptions } from '@millrace/client'
import type { Message } from '@millrace/consumer-client'
import { describe, expect, it } from 'vitest'
import { numberSchema } from '../../../client/test/serde/number-schema.ts'
import { batchOf, fill, numbers, readerRig } from '../reader-rig.ts'

async function rig(delayMsOf: (value: number) => number | null, options?: JsonOptions) {
  const { cluster, consumer } = await readerRig()
  const schema = numberSchema(cluster.env.timers, delayMsOf)
  const flights = topic('flights', { value: nullable(json(schema, options)) })
  return { cluster, consumer, schema, reader: consumer.read(flights, { from: 'earliest', until: 'end' }) }
}

function valueOrError(message: Message<unknown, string | null>): string | null {
  try {
    return message.value
  } catch (error) {
    return messageOf(error)
  }
}

const THIRTY = numbers(0, 30)
  .map((number) => `#${number}`)
  .with(13, 'cannot decode the value of flights-0 at offset 13: unlucky')

describe('with an asynchronous validator', () => {
  it('messages come in order, each validated once, and a refused value throws where it is used', async () => {
    const { cluster, reader, schema } = await rig((value) => 50 - value)
    fill(cluster, 30)
    expect(await cluster.until(Array.fromAsync(reader, valueOrError))).toEqual(THIRTY)
    expect(schema.asked).toHaveLength(30)
  })

  it('batches hold the same', async () => {
    const { cluster, reader } = await rig((value) => 50 - value)
    fill(cluster, 30)
    const batches = await cluster.until(Array.fromAsync(reader.batches()))
    expect(batches.flatMap((batch) => Array.from(batch, valueOrError))).toEqual(THIRTY)
  })

  it('the position stays while it works, and a seek does not wait for it', async () => {
    const { cluster, reader } = await rig((value) => (value < 10 ? 5000 : 1))
    fill(cluster, 30)
    const messages = reader.messages()
    const first = messages.next()
    await cluster.advance(100)
    expect(reader.position(0)).toBe(0)
    reader.seek(0, { offset: 25 })
    expect(await cluster.until(first, 100)).toMatchObject({ value: { offset: 25 } })
    await cluster.advance(5000)
    expect(await cluster.until(Array.fromAsync(messages, valueOrError))).toEqual(THIRTY.slice(26))
  })

  it('64 records are validated at a time, and none after close', async () => {
    const { cluster, reader, schema } = await rig(() => 1000)
    cluster.partition('flights').append(batchOf(numbers(0, 500)))
    const reading = Array.fromAsync(reader)
    await cluster.advance(100)
    await reader.close()
    expect(await cluster.until(reading, 100)).toEqual([])
    await cluster.advance(5000)
    expect(schema.asked).toHaveLength(64)
  })

  it('a table has its keys and values', async () => {
    const { cluster, consumer, schema } = await rig(() => 5)
    fill(cluster, 12)
    await using table = consumer.table(topic('flights', { key: json(schema), value: json(schema) }))
    await cluster.until(table.caughtUp)
    expect([table.size, table.get(11)]).toEqual([12, '#11'])
  })
})

describe('a validator that answers at once', () => {
  it('runs only for values that are used, after the first batch', async () => {
    const { cluster, reader, schema } = await rig(() => null)
    fill(cluster, 30)
    const messages = await cluster.until(Array.fromAsync(reader))
    expect(schema.asked).toHaveLength(10)
    expect(messages.map(valueOrError)).toEqual(THIRTY)
    expect(schema.asked).toHaveLength(30)
  })

  it('only to refuse is still waited for', async () => {
    const { cluster, reader } = await rig((value) => (value === 13 ? null : 5))
    for (const value of ['13', '14']) cluster.partition('flights').append(batchOf([value]))
    expect((await cluster.until(Array.fromAsync(reader, valueOrError)))[1]).toBe('#14')
  })

  it.each([
    [{ async: true }, '#25'],
    [{}, 'json(schema, { async: true })'],
  ])('for most values gives, with %j, for a late exception: %s', async (options, expected) => {
    const { cluster, reader } = await rig((value) => (value === 25 ? 5 : null), options)
    fill(cluster, 30)
    expect((await cluster.until(Array.fromAsync(reader, valueOrError)))[25]).toContain(expected)
  })
})
