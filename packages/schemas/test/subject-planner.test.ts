import { BaseCluster, topic } from '@millrace/client'
import { loadProto } from '@millrace/schema-formats/protobuf'
import { expect, it, onTestFinished, vi } from 'vitest'
import { SchemaRegistry } from '../src/index.ts'
import type { RegistryRequest } from '../src/registry-transport.ts'
import { avroRecord, register, withClients } from './simulated-registry.ts'

const registry = new SchemaRegistry()

it('a version that references a built-in Protobuf file is found', () =>
  withClients(async ({ producer, api }) => {
    const name = 'google/protobuf/empty.proto'
    await register(api, 'empty', 'syntax = "proto3"; package google.protobuf; message Empty {}')
    const text = `syntax = "proto3"; import "${name}"; message Card { google.protobuf.Empty back = 1; }`
    const references = [{ name, subject: 'empty', version: 1 }]
    await api.register('cards-value', { schemaType: 'PROTOBUF', schema: text, references })
    const value = registry.protobuf(loadProto({ text, imports: [] }).desc.messages[0]!)
    await producer.send(topic('cards', { value }), { value: {} })
    expect(await api.versions('cards-value')).toEqual([1])
  }))

it.each([
  [200, ['cards-value', 'people']],
  [413, ['cards-value', 'people']],
  [404, ['Owner', 'cards-value', 'people']],
  [403, ['Owner', 'cards-value', 'people']],
])('an import is searched for if the registry can list its schemas (status %i)', (status, subjects) => {
  // oxlint-disable-next-line typescript/unbound-method -- It is called with the spy's own `this`.
  const { callRegistry } = BaseCluster.prototype
  const spy = vi.spyOn(BaseCluster.prototype, 'callRegistry').mockImplementation(function (
    this: BaseCluster,
    ...call
  ) {
    const limit = Number(/^\/schemas\?.*limit=(\d+)/.exec((call[0] as RegistryRequest).path)?.[1])
    const isRejected = status !== 200 && limit > (status === 413 ? 1 : 0)
    const body = JSON.stringify({ error_code: status, message: 'no' })
    return isRejected ? Promise.resolve({ status, body }) : callRegistry.apply(this, call)
  })
  onTestFinished(() => spy.mockRestore())
  return withClients(async ({ producer, api }) => {
    const owner = avroRecord({ id: 'int' }, {}, 'Owner')
    await register(api, 'people', owner)
    const value = registry.avro(avroRecord({ owner: 'Owner' }), { references: [owner] })
    await producer.send(topic('cards', { value }), { value: { owner: { id: 1 } } } as never)
    expect((await api.subjects()).toSorted()).toEqual(subjects)
  })
})
