/** Avro schemas that a test can tell apart and compare without the registry's own code. */

export interface Reference {
  readonly name: string
  readonly subject: string
  readonly version: number
}

export interface TestSchema {
  readonly schema: string
  readonly references?: readonly Reference[]
}

export interface SubjectVersion extends TestSchema {
  readonly subject: string
  readonly version: number
  readonly id: number
}

/** The type of the field `amount`; null if there is no such field. */
export type Amount = 'int' | 'string' | null

interface AvroRecord {
  readonly name: string
  readonly fields: readonly { readonly name: string; readonly type: unknown }[]
}

/** All fields have defaults, so two orders are compatible unless their amounts have different types. */
export function order(
  serial: number,
  amount: Amount = null,
  references: readonly Reference[] = [],
): TestSchema {
  const fields = [
    { name: `n${serial}`, type: 'int', default: 0 },
    ...(amount === null ? [] : [{ name: 'amount', type: amount, default: amount === 'int' ? 0 : '' }]),
    ...references.map(({ name }) => ({ name: 'part', type: ['null', name], default: null })),
  ]
  return { schema: JSON.stringify({ type: 'record', name: 'Order', fields }), references }
}

export function part(serial: number): TestSchema {
  const fields = [{ name: `n${serial}`, type: 'int', default: 0 }]
  return { schema: JSON.stringify({ type: 'record', name: 'Part', fields }) }
}

/** The same text for the same schema, however it is printed. */
export function identityOf({ schema, references = [] }: TestSchema): string {
  const { name, fields } = JSON.parse(schema) as AvroRecord
  const members = fields.map((field) => `${field.name}:${String(field.type)}`)
  return `${name}(${[...members, ...references.map(({ subject, version }) => `${subject}/${version}`)].join(' ')})`
}

export function amountOf({ schema }: TestSchema): Amount {
  return ((JSON.parse(schema) as AvroRecord).fields.find(({ name }) => name === 'amount')?.type ??
    null) as Amount
}

export function framed(id: number, serial = 0): Buffer {
  const bytes = Buffer.alloc(9)
  bytes.writeInt32BE(id, 1)
  bytes.writeInt32BE(serial, 5)
  return bytes
}
