import { runInNewContext } from 'node:vm'
import { describe, expect, test } from 'vitest'
import { avroCodec } from '../src/avro/avro-codec.ts'
import { protobufCodec } from '../src/protobuf/protobuf-codec.ts'
import { record } from './avro/schemas.ts'
import { messageOf, proto3 } from './protobuf/sample-messages.ts'

const AVRO = JSON.stringify(record({ counts: { type: 'map', values: 'int' } }))
const protobufMessage = (type: string): ReturnType<typeof messageOf> =>
  messageOf(proto3(`import "google/protobuf/struct.proto"; message R { ${type} counts = 1; }`), 'R')

class Counts {
  apples = 1
  print(): string {
    return String(this.apples)
  }
}

class CountsWithTotal extends Counts {
  get total(): number {
    return this.apples
  }
}

describe.each([
  ['an Avro map', avroCodec(AVRO)],
  ['a Protobuf map', protobufCodec(protobufMessage('map<string, int32>'))],
  ['a Protobuf Struct', protobufCodec(protobufMessage('google.protobuf.Struct'))],
])('%s', (_format, codec) => {
  const encode = (counts: unknown): Buffer => Buffer.from(codec.encode({ counts }, Buffer.of()))

  test.each([
    ['a getter', new CountsWithTotal()],
    ["a base class's getter", new (class extends CountsWithTotal {})()],
    ['an inherited property', Object.create({ total: 1 })],
  ])('rejects %s, which would be lost', (_name, counts) => {
    expect(() => encode(counts)).toThrow(/counts: .*"total"/)
  })

  test.each([
    ['methods', new Counts()],
    ['an overridden default', Object.assign(Object.create({ total: 0 }), { total: 1 })],
    ['no prototype', Object.assign(Object.create(null), { total: 1 })],
    ["another realm's prototype", runInNewContext('({ total: 1 })')],
  ])('accepts an object with %s', (_name, counts) => {
    expect(encode(counts)).toEqual(encode({ ...counts }))
  })
})
