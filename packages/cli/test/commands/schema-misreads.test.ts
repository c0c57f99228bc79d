import { silentLog } from '@millrace/base/node'
import { topic } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import { SchemaRegistry } from '@millrace/schemas'
import { expect, test } from 'vitest'
import { registryCall } from '../../../../test/rig/registry-call.ts'
import { schemaRig } from '../schema-rig.ts'

const { bootstrap, url, cli, succeeds, fails, file } = await schemaRig()

const DECIMAL = { type: 'bytes', logicalType: 'decimal', precision: 10, scale: 2 }
const order = (...fields: object[]): string => JSON.stringify({ type: 'record', name: 'Order', fields })
const price = (type: unknown, more: object = {}): string => order({ name: 'price', type, ...more })
const avsc = (subject: string, text: string): string => file(`${subject}/${subject}-value.avsc`, text)

test('check and register fail for a misread amount, which the registry itself accepts', async () => {
  await succeeds(`schema register ${avsc('a', price('string'))}`)
  const path = avsc('a', price(DECIMAL))
  for (const command of ['check', 'register'])
    expect(await fails(1, `schema ${command} ${path}`)).toMatch(
      /Order\.price: .*misread as decimal\(10, 2\)[^]*--allow-misreads/,
    )
  expect(
    await registryCall(`${url}/compatibility/subjects/a-value/versions`, {}, { schema: price(DECIMAL) }),
  ).toEqual({ is_compatible: true })
  expect(await cli(`schema register ${path} --allow-misreads`)).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('version 2'),
    stderr: expect.stringMatching(/warning.*Order\.price/),
  })
})

test('the level decides the versions and the directions', async () => {
  const proto = (body: string): string => file('b-value.proto', `syntax = "proto3"; message M { ${body} }`)
  await succeeds(`schema register ${proto('int32 n = 1;')}`)
  await succeeds(`schema register ${proto('')}`)
  const path = proto('int64 n = 1;')
  for (const level of ['backward-transitive', 'full', 'none']) {
    await succeeds(`schema config b-value --compatibility ${level}`)
    expect(await cli(`schema check ${path}`)).toMatchObject({ code: 0, stderr: '' })
  }
  await succeeds('schema config b-value --compatibility forward-transitive')
  expect(await fails(1, `schema check ${path}`)).toMatch(
    /M\.n: the new schema writes int64.*against version 1/,
  )
})

test('an annotation that may keep the meaning only warns', async () => {
  await succeeds(`schema register ${avsc('c', price('long'))}`)
  const path = avsc('c', price({ type: 'long', logicalType: 'timestamp-millis' }))
  expect(JSON.parse(await succeeds(`schema check ${path} --output json`)).schemas).toMatchObject([
    { status: 'compatible', warnings: [expect.stringContaining('timestamp-millis')] },
  ])
})

test('a bad default fails in a first version, and only warns once it is stored', async () => {
  expect(await fails(1, `schema register ${avsc('d', price(DECIMAL, { default: '0.00' }))}`)).toContain(
    String.raw`write "default": "\u0000"`,
  )
  const schema = price('string', { default: null })
  const path = avsc('d', schema)
  expect(await fails(1, `schema check ${path} --allow-new`)).toContain(
    'the default null is not a value of string',
  )
  const versions = `${url}/subjects/d-value/versions`
  await expect(registryCall(versions, {}, { schema })).rejects.toThrow(/^422.*42201.*Order\.price/)
  await succeeds('schema config d-value --mode import')
  await registryCall(versions, {}, { schema, id: 100, version: 1 })
  await succeeds('schema config d-value --mode readwrite')
  expect(await cli(`schema register ${path}`)).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('INVALID_DEFAULT'),
  })
  await succeeds(`schema register ${avsc('d', price('string', { default: '' }))}`)
})

test('a serde rejects a version that is certain to be misread, and warns of one that may be', async () => {
  const warnings: string[] = []
  await using producer = new Producer({
    bootstrap,
    log: { ...silentLog, warn: (_, text) => void warnings.push(text) },
  })
  const send = (type: unknown, allowMisreads = false): Promise<unknown> =>
    producer.send(topic('e', { value: new SchemaRegistry().avro(price(type), { allowMisreads }) }), {
      value: { price: '12.30' },
    })
  await send('string')
  await expect(send(DECIMAL)).rejects.toMatchObject({
    code: 'ENCODE',
    message: expect.stringMatching(/Order\.price.*allowMisreads/),
  })
  expect(await registryCall(`${url}/subjects/e-value/versions`)).toEqual([1])
  await send(DECIMAL, true)
  // A version that is registered already is not checked again.
  await send('string')
  expect(warnings).toEqual([])
  await send({ ...DECIMAL, scale: 3 })
  expect(warnings).toEqual([expect.stringMatching(/e-value may be misread.*decimal\(10, 3\)/)])
})
