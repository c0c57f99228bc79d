import type avsc from 'avsc'
import { expectTypeOf } from 'vitest'
import { avroCodec } from '../../src/avro/avro-codec.ts'
import type { AvroDocument, AvroInput, AvroOutput, AvroSchema } from '../../src/avro/avro-inference.ts'
import type { PayloadCodec } from '../../src/payload-codec.ts'
import { type ENVELOPE, record, TREE } from './schemas.ts'

declare function output<Out, In>(codec: PayloadCodec<Out, In>): Out

type Row = { id: bigint; balance: string | null; born: number } | null
expectTypeOf<AvroOutput<typeof ENVELOPE>>().toEqualTypeOf<{
  before: Row
  after: Row
  source: { snapshot: string | null; ts_ns: bigint | null }
}>()
expectTypeOf({ after: { id: 1, born: 1 }, source: {} }).toExtend<AvroInput<typeof ENVELOPE>>()
expectTypeOf({ after: { id: 1 }, source: {} }).not.toExtend<AvroInput<typeof ENVELOPE>>()

const tree = output(avroCodec(TREE)).children[0]!.parent!
expectTypeOf(tree.label).toEqualTypeOf<null | { string: string } | { 'a.b.Kind': 'OAK' | 'ELM' }>()
expectTypeOf(tree.sizes).toEqualTypeOf<Record<string, number | bigint>>()
expectTypeOf(tree.at).toEqualTypeOf<Date | string | number>()
expectTypeOf(tree.exact).toEqualTypeOf<bigint>()
expectTypeOf(tree.id).toEqualTypeOf<Uint8Array | string>()
avroCodec(TREE).encode(tree, Buffer.of())

expectTypeOf(output(avroCodec(['null', 'a.b.Tree'], { references: [TREE] }))!.kind).toEqualTypeOf<
  'OAK' | 'ELM'
>()
expectTypeOf(output(avroCodec({ type: 'array', items: 'long' }))).toEqualTypeOf<bigint[]>()

declare const document: AvroDocument<Date, number>
expectTypeOf(avroCodec(document)).toEqualTypeOf<PayloadCodec<Date, number>>()

expectTypeOf(output(avroCodec('{"type":"int"}'))).toBeUnknown()
expectTypeOf(output(avroCodec(record({})))).toBeUnknown()
expectTypeOf(output(avroCodec(JSON.parse('"int"')))).toBeUnknown()
expectTypeOf<AvroOutput<AvroSchema>>().toBeUnknown()
expectTypeOf<AvroOutput<avsc.schema.RecordType>>().toEqualTypeOf<Record<string, unknown>>()
