import { json, nullable, type SchemaResult, type StandardSchema, topic } from '@millrace/client'
import { describe, expect, it, vi } from 'vitest'
import { producerRig } from './producer-rig.ts'

const issues = [{ message: 'expected a date', path: ['at'] }]

describe.each(['synchronous', 'asynchronous'])('with a %s validator, a producer', (timing) => {
  async function rig(accepts: (value: unknown) => boolean) {
    const validate = vi.fn((value: unknown) => {
      const result: SchemaResult<unknown> = accepts(value) ? { value } : { issues }
      return timing === 'synchronous' ? result : Promise.resolve(result)
    })
    const schema: StandardSchema = { '~standard': { version: 1, vendor: 'test', validate } }
    const flights = topic('flights', { value: json(schema) })
    const log = { debug() {}, info() {}, warn: vi.fn(), error() {} }
    const { cluster, producer } = await producerRig({ log })
    const send = (value: unknown) => cluster.until(producer.send(flights, { value }))
    return { send, validate, warn: log.warn }
  }

  it('warns once when what it stores fails the schema, and tells the issues of what it refuses', async () => {
    const { send, warn } = await rig((value) => value instanceof Date)
    await expect(send('no date')).rejects.toMatchObject({ name: 'SerdeError', issues })
    expect(warn).not.toHaveBeenCalled()
    for (let i = 0; i < 3; i++) await send(new Date(0))
    expect(warn.mock.calls).toEqual([
      [expect.objectContaining({ topic: 'flights' }), expect.stringContaining('at: expected a date')],
    ])
  })

  it('reads only the first record back', async () => {
    const { send, warn, validate } = await rig(() => true)
    for (let i = 0; i < 3; i++) await send(i)
    expect(validate).toHaveBeenCalledTimes(4)
    expect(warn).not.toHaveBeenCalled()
  })
})

it.each(['key', 'value'])(
  'a schema for the %s alone is checked too, with the first record that is no tombstone',
  async (field) => {
    const validate = (value) => (value instanceof Date ? { value } : { issues })
    const serde = nullable(json({ '~standard': { version: 1, vendor: 'test', validate } }))
    const text = nullable({ encode: String, decode: String })
    const flights = topic('flights', { key: text, value: text, [field]: serde })
    const log = { debug() {}, info() {}, warn: vi.fn(), error() {} }
    const { cluster, producer } = await producerRig({ log })
    await cluster.until(producer.send(flights, { key: new Date(0), value: null }))
    expect(log.warn).not.toHaveBeenCalled()
    await cluster.until(producer.send(flights, { key: new Date(0), value: new Date(0) }))
    expect(log.warn.mock.calls).toEqual([[expect.objectContaining({ field }), expect.any(String)]])
  },
)
