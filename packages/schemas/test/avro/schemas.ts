import type { SchemaSource } from '@millrace/registry'

export function source(schema: unknown, ...imports: unknown[]): SchemaSource {
  return {
    text: JSON.stringify(schema),
    imports: imports.map((each, index) => ({ name: `i${index}`, text: JSON.stringify(each) })),
  }
}

export function record(
  fields: Record<string, unknown>,
  name = 'R',
): { type: string; name: string; fields: object[] } {
  return {
    type: 'record',
    name,
    fields: Object.entries(fields).map(([field, type]) => ({ name: field, type })),
  }
}

/** A change event as Debezium describes it. */
export const ENVELOPE = {
  type: 'record',
  name: 'Envelope',
  namespace: 'my-db.public.users',
  'connect.name': 'my-db.public.users.Envelope',
  fields: [
    {
      name: 'before',
      default: null,
      type: [
        'null',
        {
          type: 'record',
          name: 'Value',
          fields: [
            { name: 'id', type: { type: 'long', 'connect.default': 0 }, default: 0 },
            {
              name: 'balance',
              type: [{ type: 'bytes', logicalType: 'decimal', precision: 30, scale: 2 }, 'null'],
              default: '\u0000',
            },
            { name: 'born', type: { type: 'int', 'connect.name': 'io.debezium.time.Date' } },
          ],
        },
      ],
    },
    { name: 'after', type: ['null', 'Value'], default: null },
    {
      name: 'source',
      type: {
        type: 'record',
        name: 'Source',
        namespace: 'io.debezium.connector.postgresql',
        fields: [
          { name: 'snapshot', type: ['null', { type: 'string', 'connect.version': 1 }], default: 'false' },
          { name: 'ts_ns', type: ['null', 'long'], default: null },
        ],
      },
    },
  ],
} as const

export const TREE = {
  type: 'record',
  name: 'a.b.Tree',
  fields: [
    { name: 'kind', type: { type: 'enum', name: 'Kind', symbols: ['OAK', 'ELM'] }, default: 'OAK' },
    { name: 'children', type: { type: 'array', items: 'Tree' } },
    { name: 'parent', type: ['null', 'a.b.Tree'] },
    { name: 'label', type: ['null', 'string', 'Kind'] },
    { name: 'sizes', type: { type: 'map', values: ['int', 'long'] } },
    {
      name: 'at',
      type: [
        { type: 'long', logicalType: 'timestamp-millis' },
        { type: 'int', logicalType: 'date' },
        'double',
      ],
    },
    { name: 'exact', type: { type: 'long', logicalType: 'timestamp-nanos' } },
    { name: 'id', type: ['bytes', { type: 'fixed', name: 'Id', size: 16, logicalType: 'uuid' }] },
  ],
} as const
