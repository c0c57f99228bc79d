/** Schemas with references: subjects that other tools have registered, and files in several directories. */
import { fileURLToPath } from 'node:url'
import { type Serde, topic } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { SchemaRegistry, type SchemaType, type SubjectOptions } from '@millrace/schemas'
import { RegistryApi } from '@millrace/schemas/tools'
import { afterAll, describe, expect, test } from 'vitest'
import { sampledTests } from '../../../../test/rig/volume.ts'
import { avroRecord, schemaRig } from '../schema-rig.ts'

const { bootstrap, url, cli, succeeds, fails, file } = await schemaRig()
const api = RegistryApi.ofUrl({ url })
const producer = new Producer({ bootstrap })
afterAll(() => producer.close())

const object = (properties: object, more = {}): string =>
  JSON.stringify({ type: 'object', properties, ...more })
const refs = (fields: Record<string, string>, more = {}): string =>
  object(Object.fromEntries(Object.entries(fields).map(([name, $ref]) => [name, { $ref }])), more)
const proto = (imports: string[], text: string): string =>
  `syntax = "proto3"; package shop; ${imports.map((name) => `import "${name}";`).join(' ')} ${text}`
const everything = (): Promise<string> => succeeds('schema list --deleted --output json')

function register(
  schemaType: SchemaType,
  subject: string,
  schema: string,
  used: Record<string, string> = {},
) {
  const references = Object.entries(used).map(([name, other]) => ({ name, subject: other, version: 1 }))
  return api.register(subject, { schemaType, schema, references })
}

/** A serde from the output of `schema types`. */
async function generatedSerde(type: SchemaType, subject: string, options: SubjectOptions = {}) {
  const codegen = new URL(
    '../../../schemas/node_modules/@bufbuild/protobuf/dist/esm/codegenv2/index.js',
    import.meta.url,
  )
  const text = (await succeeds(`schema types ${subject} --name Order --schema-version 1`)).replace(
    "'@bufbuild/protobuf/codegenv2'",
    JSON.stringify(fileURLToPath(codegen)),
  )
  const { OrderSchema } = await import(file(`${subject}.ts`, text))
  const method = type.toLowerCase() as 'json'
  return new SchemaRegistry({ url })[method](OrderSchema, options) as Serde<unknown>
}

// Each order has a buyer and an item, and both of those have a price.
describe.each([
  {
    type: 'AVRO' as const,
    files: ['m.avsc', 'b.avsc', 'i.avsc', 'o.avsc'],
    names: ['money.avsc', 'shop.Buyer', 'the item'],
    money: (cents: string) => avroRecord('Money', { cents }),
    widths: ['int', 'long'],
    part: (name: string) => avroRecord(name, { price: 'Money' }),
    order: (doc: string) =>
      avroRecord('Order', { buyer: 'Buyer', item: 'Item' }).replace('{', `{"doc":"${doc}",`),
  },
  {
    type: 'PROTOBUF' as const,
    files: ['m.proto', 'b.proto', 'i.proto', 'o.proto'],
    names: ['m.proto', 'b.proto', 'i.proto'],
    money: (cents: string) => proto([], `message Money { ${cents} cents = 1; }`),
    widths: ['int32', 'int64'],
    part: (name: string) => proto(['m.proto'], `message ${name} { shop.Money price = 1; }`),
    order: (name: string) =>
      proto(
        ['i.proto', 'b.proto'],
        `message Order { Item item = 2; .shop.Buyer buyer = 1; bool is${name} = 3; }`,
      ),
  },
  {
    type: 'JSON' as const,
    files: ['m.json', 'b.json', 'i.json', 'o.json'],
    names: ['m.json', './b.json', 'i.json'],
    money: (type: string) => object({ cents: { type } }),
    widths: ['integer', 'number'],
    part: (title: string) => refs({ price: './m.json' }, { title }),
    order: (title: string) => refs({ buyer: 'b.json', item: 'i.json' }, { title }),
  },
])('$type references under any subject names', ({ type, files, names, money, widths, part, order }) => {
  const subjects = ['cash', 'people-value', 'goods', 'orders-value'].map((name) => `${type}.${name}`)
  const texts = [money(widths[0]!), part('Buyer'), part('Item'), order('First')]
  const root = texts.map((text, index) => file(`${type}/${files[index]}`, text))[3]!
  const used = { [names[1]!]: subjects[1]!, [names[2]!]: subjects[2]! }
  const value = { buyer: { price: { cents: 1 } }, item: { price: { cents: 2 } } }

  test('producers and files find the existing version, even after a newer one', async () => {
    await register(type, subjects[0]!, texts[0]!)
    for (const index of [1, 2])
      await register(type, subjects[index]!, texts[index]!, { [names[0]!]: subjects[0]! })
    const id = await register(type, subjects[3]!, texts[3]!, used)
    await register(type, subjects[3]!, order('Second'), used)
    const before = await everything()
    for (const autoRegister of [false, true])
      await producer.send(
        topic(`${type}.orders`, { value: await generatedSerde(type, subjects[3]!, { autoRegister }) }),
        { value },
      )
    await using consumer = new Consumer({ bootstrap })
    const records = await Array.fromAsync(consumer.read(`${type}.orders`, { from: 'earliest', until: 'end' }))
    expect(records.map((record) => record.value!.readInt32BE(1))).toEqual([id, id])
    expect(await succeeds(`schema register ${root} --subject ${subjects[3]}`)).toContain(
      `unchanged, version 1, id ${id}`,
    )
    expect(
      (await succeeds(`schema check ${root} --subject ${subjects[3]}`)).match(/unchanged/g),
    ).toHaveLength(4)
    expect(await everything()).toBe(before)
  })

  test('a new subject and a changed import use the existing subjects', async () => {
    const before = await api.subjects()
    await succeeds(`schema register ${root} --topic ${type}.copy`)
    file(`${type}/${files[0]}`, money(widths[1]!))
    expect(await succeeds(`schema check ${root} --topic ${type}.copy`)).toContain(
      `${subjects[0]}: compatible`,
    )
    expect(await succeeds(`schema register ${root} --topic ${type}.copy`)).toContain('registered version 2')
    expect((await api.subjects()).filter((name) => !before.includes(name))).toEqual([`${type}.copy-value`])
    expect(await api.versions(subjects[0]!)).toEqual([1, 2])
  })
})

describe('a $ref resolves by its path', () => {
  async function expectOwnIds(name: string): Promise<void> {
    const [good, bad] = [
      { id: 1, customer: { id: 'c' } },
      { id: 1, customer: { id: 2 } },
    ]
    await succeeds(`produce ${name} --file ${file('in.jsonl', JSON.stringify(good))}`)
    expect((await cli(`produce ${name} --file ${file('in.jsonl', JSON.stringify(bad))}`)).stderr).toContain(
      'customer.id',
    )
    const before = await everything()
    const typed = topic(name, { value: await generatedSerde('JSON', `${name}-value`) })
    await producer.send(typed, { value: good })
    await expect(producer.send(typed, { value: bad })).rejects.toThrow('customer.id')
    expect(await everything()).toBe(before)
  }

  sampledTests(1, ['id.json', './id.json', '../customer/id.json#'])(
    'among files of one name: %s',
    async (ref) => {
      const name = `paths${ref.length}`
      file(`${name}/id.json`, JSON.stringify({ type: 'integer', title: name }))
      file(`${name}/customer/id.json`, JSON.stringify({ type: 'string', title: name }))
      file(`${name}/customer/customer.json`, refs({ id: ref }))
      const root = file(`${name}/order.json`, refs({ customer: 'customer/customer.json', id: 'id.json' }))
      await succeeds(`schema register ${root} --topic ${name}`)
      await expectOwnIds(name)
      expect(await succeeds(`schema register ${root} --topic ${name}`)).toContain('unchanged')
      file(`${name}/customer/id.json`, '{"type":"boolean"}')
      expect(await fails(1, `schema check ${root} --topic ${name}`)).toContain('customer.id')
    },
  )

  test('in references that another tool has registered', async () => {
    await register('JSON', 'number', '{"type":"integer"}')
    await register('JSON', 'text', '{"type":"string"}')
    await register('JSON', 'buyer', refs({ id: 'id.json' }), { 'id.json': 'text' })
    const used = { 'id.json': 'number', 'buyer.json': 'buyer' }
    await register('JSON', 'foreign-value', refs({ id: 'id.json', customer: 'buyer.json' }), used)
    await expectOwnIds('foreign')
  })

  test("in a serde's references", async () => {
    const references = {
      'id.json': { type: 'integer', title: 'own' },
      'customer/id.json': { type: 'string', title: 'own' },
      'customer/customer.json': refs({ id: './id.json' }),
    }
    const value = new SchemaRegistry().json(refs({ id: 'id.json', customer: 'customer/customer.json' }), {
      references,
    })
    await producer.send(topic('given', { value }), { value: { id: 1 } })
    await expectOwnIds('given')
  })

  test('or by its $id, with a fragment', async () => {
    const base = 'https://shop.example/schemas'
    file('ids/number.json', JSON.stringify({ $id: `${base}/id`, $defs: { id: { type: 'integer' } } }))
    file('ids/people/id.json', JSON.stringify({ $id: `${base}/people/id.json`, type: 'string' }))
    file('ids/people/customer.json', refs({ id: 'id.json' }, { $id: `${base}/people/customer.json` }))
    const root = file(
      'ids/order.json',
      refs({ id: 'id#/$defs/id', customer: `${base}/people/customer.json` }, { $id: `${base}/order` }),
    )
    await succeeds(`schema register ${root} --topic ids`)
    await expectOwnIds('ids')
  })

  test.each(['parts/cents.json', 'https://shop.example/euros.json'])('or warns: %s', async (ref) => {
    for (const name of ['parts/cents.json', 'euros.json']) file(`loose/${name}`, '{"type":"integer"}')
    file('loose/parts/line.json', refs({ price: ref }))
    const root = file('loose/bill.json', refs({ line: 'parts/line.json' }))
    expect(await cli(`schema check ${root} --topic loose --allow-new`)).toMatchObject({
      code: 0,
      stderr: expect.stringContaining(`uses ${ref}`),
    })
  })

  test.each([
    ['../v2/money.json', 'uses ../v2/money.json'],
    ['parts/line.json', 'line.json uses money.json'],
    ['money.json#/$defs/none', 'points to no schema'],
    ['bill.json#/properties', 'names the file itself'],
    ['parts/back.json', 'circular'],
  ])('or fails: %s', async (ref, problem) => {
    file('bad/money.json', '{"type":"integer"}')
    file('bad/parts/line.json', refs({ price: 'money.json' }))
    file('bad/parts/back.json', refs({ bill: '../bill.json' }))
    expect(
      await fails(1, `schema register ${file('bad/bill.json', refs({ total: ref }))} --topic bad`),
    ).toContain(problem)
  })
})

test("a Protobuf import is not replaced by another package's file", async () => {
  file('flat/money.proto', proto([], 'message Money {}'))
  const line = (name: string): string =>
    `schema check ${file('flat/bill.proto', proto([name], 'message Bill { Money total = 1; }'))} --topic flat --allow-new`
  expect(await fails(1, line('v2/money.proto'))).toContain('uses v2/money.proto')
  expect(await cli(line('shop/money.proto'))).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('same package'),
  })
})

test('an Avro file may define several of the imported types, but two files may not define one', async () => {
  const types = `[${avroRecord('Left', { n: 'int' })}, ${avroRecord('Right', { n: 'int' })}]`
  file('several/types.avsc', types)
  const line = `schema register ${file('several/pair-value.avsc', avroRecord('Pair', { left: 'Left', right: 'Right' }))}`
  await succeeds(line)
  expect((await api.version('pair-value', 1)).references).toHaveLength(1)
  file('several/copy.avsc', types)
  expect(await fails(1, line)).toContain('keep one')
})
