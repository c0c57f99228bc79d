import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { promisify } from 'node:util'
import { RegistryApi, RegistryError } from '@millrace/schemas/tools'
import { describe, expect, onTestFinished, test, vi } from 'vitest'
import { FROM_SOURCES } from '../../../../test/rig/from-sources.ts'
import { hasPosixShell } from '../../../../test/rig/machine-features.ts'
import { sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { callCli, MAIN, runCli } from '../run-cli.ts'
import { avroRecord, schemaRig } from '../schema-rig.ts'

const { bootstrap, url, folder, succeeds, fails, file } = await schemaRig()
const [source, target] = [await schemaRig(), await schemaRig()]
const EVERYTHING = 'schema list --deleted --output json'

const jsonObject = (properties: object): string => JSON.stringify({ type: 'object', properties })
const proto = (text: string): string => `syntax = "proto3"; package shop; ${text}`

describe('check and register', () => {
  sampledTests(1, [
    {
      root: file('avro/a-value.avsc', avroRecord('Order', { price: 'Money' })),
      save: (type: string) => file('avro/cash.avsc', avroRecord('Money', { cents: type })),
      types: ['int', 'long'],
    },
    {
      root: file(
        'shop/p-value.proto',
        proto('import "shop/money.proto"; message Order { Money price = 1; }'),
      ),
      save: (type: string) => file('shop/money.proto', proto(`message Money { ${type} cents = 1; }`)),
      types: ['int32', 'int64'],
    },
    {
      root: file('json/j-value.json', jsonObject({ price: { $ref: 'money.json' } })),
      save: (type: string) => file('json/money.json', jsonObject({ cents: { type } })),
      types: ['integer', 'number'],
    },
  ])(
    'a changed import is judged without a write: $types',
    async ({ root, save, types: [narrow = '', wide = ''] }) => {
      save(narrow)
      expect(await fails(2, `schema check ${root}`)).toContain('nothing to compare with')
      await succeeds(`schema check ${root} --allow-new`)
      expect(await succeeds(`schema register ${root}`)).toContain('registered version 1')
      const before = await succeeds(EVERYTHING)
      expect(await succeeds(`schema check ${root}`)).toContain('-value: unchanged')
      save('string')
      for (const command of ['check', 'register'])
        expect(await fails(1, `schema ${command} ${root}`)).toMatch(/of .-value\n.*cents/)
      save(wide)
      expect(await succeeds(`schema check ${root}`)).toContain('-value: compatible')
      expect(await succeeds(EVERYTHING)).toBe(before)
      const [subject] = (await succeeds(`schema register ${root}`)).split(':')
      expect(await succeeds(`schema diff ${subject}`)).toMatch(
        new RegExp(`^- .*${narrow}.*\n\\+ .*${wide}`, 'm'),
      )
    },
  )

  test('schemas for one subject are also compared with each other', async () => {
    const [int, long, double] = ['int', 'long', 'double'].map((id) =>
      file(`${id}/twice-value.avsc`, avroRecord('Twice', { id })),
    )
    expect(await fails(1, `schema check ${long} ${int} --allow-new`)).toContain(`against ${long}`)
    await fails(2, `schema check ${int} ${long}`)
    await succeeds(`schema register ${int}`)
    expect(await fails(1, `schema register ${double} ${long}`)).toContain('Nothing was registered')
    expect(await succeeds(`schema register ${long} ${double}`)).toContain('registered version 3')
  })

  test('a file from Windows with comments is the same schema', async () => {
    const text = avroRecord('Saved', { id: 'int' })
    await succeeds(`schema register ${file('saved.avsc', text)} --topic saved`)
    for (const encoding of ['utf8', 'utf16le'] as const) {
      const path = file(
        'saved.json',
        Buffer.from(`\ufeff// Ours\n${text}`.replaceAll('\n', '\r\n'), encoding),
      )
      expect(await succeeds(`schema check ${path} --topic saved`)).toBe('saved-value: unchanged, version 1\n')
    }
  })

  test('a missing or circular import is named', async () => {
    const line = `schema check ${file('circle/a.avsc', avroRecord('A', { b: 'B' }))} --topic t`
    expect(await fails(1, line)).toContain('uses shop.B')
    file('circle/b.avsc', avroRecord('B', { a: 'A' }))
    expect(await fails(1, line)).toContain('are circular')
  })

  volumeTest("a module's topics are checked, although it keeps a timer", async () => {
    await succeeds(`schema register ${file('typed-value.avsc', avroRecord('Typed', { id: 'int' }))}`)
    const entry = (name: string): string => new URL(`../../../${name}/src/index.ts`, import.meta.url).href
    file('package.json', '{"type":"module"}')
    file('typed.ts', `export default ${avroRecord('Typed', { id: 'int', email: 'string' })} as const`)
    const text = `import { topic } from '${entry('client')}'
      import { SchemaRegistry } from '${entry('schemas')}'
      import typed from './typed.js'
      setInterval(() => {}, 1000)
      const named = (name) => topic(name, { value: new SchemaRegistry().avro(typed) })
      export const topics = [named('typed')]
      export const nested = [[[topics]]]
      export class Shop { static first = named('static'); second = named('field') }
      export const shop = new Shop()`
    const result = await runCli(['schema', 'check', file('topics.ts', text), '--bootstrap', bootstrap])
    expect(result).toMatchObject({ code: 1, stderr: expect.stringContaining('email') })
    expect(result.stdout).toMatch(/static-value[^]*field-value/)
    expect(await fails(2, `schema check ${file('none.mjs', 'export const a = {}')} --allow-new`)).toContain(
      'exports no topic',
    )
  })

  test('a module that ends the process does not pass', async () => {
    const result = await runCli([
      'schema',
      'check',
      file('ends.mjs', 'process.exit(0)'),
      '--bootstrap',
      bootstrap,
    ])
    expect(result).toMatchObject({ code: 2, stderr: expect.stringContaining('process.exit') })
  })
})

test('a subject is shown, configured, typed and deleted', async () => {
  await succeeds(`schema register ${file('life-value.avsc', avroRecord('Life', { id: 'int' }))}`)
  expect(JSON.parse(await succeeds('schema show life'))).toMatchObject({ fields: [{ name: 'id' }] })
  const breaking = `schema check ${file('life-value.avsc', '"string"')}`
  expect(await succeeds('schema config life --compatibility none --policy strict --mode readonly')).toMatch(
    /life-value +NONE +STRICT +READONLY/,
  )
  expect(await succeeds(breaking)).toContain('NONE allows any change')
  expect(await succeeds(`schema config life --reset --registry ${url}`)).toMatch(
    /BACKWARD +LENIENT +READWRITE/,
  )
  await fails(1, breaking)
  expect(await succeeds(`schema types life --out ${folder}/types`)).toContain('LifeValueSchema')
  expect(readFileSync(`${folder}/types/life-value.ts`, 'utf8')).toContain('export const LifeValueSchema')
  await succeeds('schema delete life-value')
  await fails(2, 'schema delete life-value --permanent')
  expect(await succeeds('schema list life')).toBe('')
  expect(await succeeds('schema list life --deleted')).toContain('life-value')
  await succeeds('schema delete life-value --permanent --yes')
  expect(await succeeds('schema list life --deleted')).toBe('')
})

test("another registry needs no broker, takes Confluent's keys, and fails with code 3", async () => {
  const server = createServer((request, response) => {
    const isKnown = request.headers.authorization === `Basic ${btoa('ann:se:cret')}`
    response.writeHead(isKnown ? 200 : 401).end('[]')
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`
  const config = file(
    'other.properties',
    `schema.registry.url=http://${address}\nbasic.auth.user.info=ann:se:cret`,
  )
  const check = `schema check ${file('away-value.avsc', '"int"')} --registry http://${address}`
  try {
    expect(
      await callCli(['schema', 'list', '--command-config', config, '--bootstrap', address]),
    ).toMatchObject({ code: 0 })
    expect(await fails(3, check)).toContain('basic.auth.user.info')
    expect(await fails(3, `schema import http://${address} --config ${config}`)).toContain('--source-config')
  } finally {
    await server[Symbol.asyncDispose]()
  }
  expect(await fails(3, `${check} --timeout 100`)).toContain("can't be reached")
})

test('an import copies everything, continues after a failure, and stops before a conflict', async () => {
  const register = (type: string) =>
    source.succeeds(`schema register ${file('old/a-value.avsc', avroRecord('A', { id: type, z: 'Z' }))}`)
  file('old/z.avsc', avroRecord('Z', { id: 'int' }))
  await source.succeeds('schema config a-value --compatibility none')
  for (const type of ['int', 'string']) await register(type)
  await source.succeeds('schema delete a-value 1')
  for (const type of ['int', 'bytes']) await register(type)
  await source.succeeds('schema delete a-value 2')
  await target.succeeds('schema config --mode readonly')
  const line = `schema import ${source.url}`
  await target.succeeds(`${line} --dry-run`)
  expect(await target.succeeds('schema list')).toBe('')

  const spy = vi
    .spyOn(RegistryApi.prototype, 'deleteVersion')
    .mockRejectedValueOnce(new RegistryError('away', 503, null))
  onTestFinished(() => spy.mockRestore())
  await target.fails(3, line)
  expect(await target.succeeds('schema config')).toContain('READONLY')
  await target.succeeds(line)
  for (const read of [EVERYTHING, 'schema show a 2 --deleted --output json'])
    expect(await target.succeeds(read)).toBe(await source.succeeds(read))
  expect(await target.succeeds('schema config a')).toMatch(/NONE .* READONLY/)
  expect(await target.succeeds(line)).toContain('copied 0 versions, 0 soft deletions and 0 configs')

  await succeeds(`schema register ${file('first-value.avsc', '"int"')}`)
  const before = await succeeds(EVERYTHING)
  expect(await target.fails(1, `${line} --registry ${url}`)).toContain('id 1 is shop.Z version 1 there')
  expect(await succeeds(EVERYTHING)).toBe(before)
})

test('an import keeps GUIDs, and reports a schema that has another one here', async () => {
  const guid = '07070707-0707-0707-0707-070707070707'
  const put = async (registry: string, id: number, given: { guid?: string }): Promise<void> => {
    const api = RegistryApi.ofUrl({ url: registry })
    const schema = avroRecord(`Named${id}`, {})
    await api.setMode(`g${id}`, 'IMPORT')
    await api.register(`g${id}`, { schemaType: 'AVRO', schema, references: [], id, version: 1, ...given })
  }
  await put(source.url, 900, { guid })
  await target.succeeds(`schema import ${source.url}`)
  expect((await RegistryApi.ofUrl({ url: target.url }).schema(guid)).schema).toContain('Named900')
  await put(source.url, 901, { guid: guid.replaceAll('7', '8') })
  await put(target.url, 901, {})
  expect(await target.fails(1, `schema import ${source.url}`)).toContain('has the GUID 08080808')
})

test.runIf(hasPosixShell)('a settings file may be a pipe, which can be read only once', async () => {
  await source.succeeds(`schema register ${file('piped-value.avsc', '"int"')}`)
  const pipe = `echo schema.registry.url=${source.url} | "$@" --config /dev/stdin`
  const command = [process.execPath, ...FROM_SOURCES, MAIN, 'schema', 'list', '--bootstrap', bootstrap]
  const { stdout } = await promisify(execFile)('sh', ['-c', pipe, 'sh', ...command])
  expect(stdout).toContain('piped-value')
})
