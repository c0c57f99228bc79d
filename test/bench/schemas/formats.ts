/** The same order in the three formats, each with our serde and with the library that the serde uses. */
import { create, createFileRegistry, fromBinary } from '@bufbuild/protobuf'
import {
  FieldDescriptorProto_Label as Label,
  FieldDescriptorProto_Type as Type,
  FileDescriptorSetSchema,
} from '@bufbuild/protobuf/wkt'
import type { json, Serde } from '@millrace/client'
import type { SchemaRegistry } from '@millrace/schemas'
import avsc from 'avsc'
import { z } from 'zod'

export interface Format {
  readonly name: string
  readonly library: string
  readonly serde: Serde<unknown, never>
  order(id: number): object
  /** Decodes a stored value with the library's defaults, and ignores the id. */
  bare(stored: Buffer): unknown
}

const PREFIX_BYTES = 5

const AVRO = JSON.stringify({
  type: 'record',
  name: 'Order',
  namespace: 'shop',
  fields: [
    { name: 'id', type: 'int' },
    { name: 'customer', type: 'string' },
    { name: 'cents', type: 'long' },
    { name: 'paid', type: 'boolean' },
    {
      name: 'items',
      type: {
        type: 'array',
        items: {
          type: 'record',
          name: 'Item',
          fields: [
            { name: 'sku', type: 'string' },
            { name: 'kilos', type: 'double' },
          ],
        },
      },
    },
  ],
})

const MESSAGES = {
  Order: [
    { name: 'id', type: Type.INT32 },
    { name: 'customer', type: Type.STRING },
    { name: 'cents', type: Type.INT64 },
    { name: 'paid', type: Type.BOOL },
    { name: 'items', type: Type.MESSAGE, typeName: '.shop.Item', label: Label.REPEATED },
  ],
  Item: [
    { name: 'sku', type: Type.STRING },
    { name: 'kilos', type: Type.DOUBLE },
  ],
}

const ZOD = z.object({
  id: z.int(),
  customer: z.string(),
  cents: z.int(),
  paid: z.boolean(),
  items: z.array(z.object({ sku: z.string(), kilos: z.number() })),
})

export function formatsOf(registry: SchemaRegistry): Format[] {
  const type = avsc.Type.forSchema(JSON.parse(AVRO) as avsc.Schema)
  const messageType = Object.entries(MESSAGES).map(([name, fields]) => ({
    name,
    field: fields.map((field, index) => ({
      label: Label.OPTIONAL,
      number: index + 1,
      jsonName: field.name,
      ...field,
    })),
  }))
  const file = [{ name: 'order.proto', package: 'shop', syntax: 'proto3', messageType }]
  const message = createFileRegistry(create(FileDescriptorSetSchema, { file })).getMessage('shop.Order')!
  return [
    {
      name: 'Avro',
      library: 'avsc',
      serde: registry.avro(AVRO),
      order: (id) => orderOf(id, BigInt),
      bare: (stored) => type.decode(stored, PREFIX_BYTES).value as unknown,
    },
    {
      name: 'Protobuf',
      library: '@bufbuild/protobuf',
      serde: registry.protobuf(message),
      order: (id) => orderOf(id, BigInt),
      bare: (stored) => fromBinary(message, stored.subarray(PREFIX_BYTES + 1)),
    },
    {
      name: 'JSON',
      library: 'JSON.parse and zod',
      serde: registry.json(ZOD),
      order: (id) => orderOf(id, Number),
      bare: (stored) => ZOD.parse(JSON.parse(stored.toString('utf8', PREFIX_BYTES))),
    },
  ]
}

/** The JSON serdes that `formatsOf` lacks. Computed doubles have up to 17 digits, so they look like numbers that need a check. */
export function otherJsonFormatsOf(
  registry: SchemaRegistry,
  plain: typeof json,
): Pick<Format, 'name' | 'serde' | 'order'>[] {
  const order = (id: number): object => orderOf(id, Number)
  return [
    { name: 'JSON Schema', serde: registry.json(JSON.stringify(z.toJSONSchema(ZOD))), order },
    { name: 'json()', serde: plain(), order },
    { name: 'json(zod)', serde: plain(ZOD), order },
    { name: 'json(), computed double', serde: plain(), order: (id) => ({ ...order(id), tax: id / 7 }) },
  ]
}

function orderOf(id: number, long: (value: number) => bigint | number): object {
  const items = [1, 2, 3].map((item) => ({ sku: `article-${(id * item) % 9973}`, kilos: item / 4 }))
  return {
    id,
    customer: `customer-${id % 1000}@example.com`,
    cents: long(1000 + id),
    paid: id % 2 === 0,
    items,
  }
}
