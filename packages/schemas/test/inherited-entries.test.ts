import { runInNewContext } from 'node:vm'
import { describe, expect, test, vi } from 'vitest'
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
  ['an Avro map', (warn: () => void) => avroCodec(AVRO, {}, warn)],
  ['a Protobuf map', (warn: () => void) => protobufCodec(protobufMessage('map<string, int32>'), warn)],
  ['a Protobuf Struct', (warn: () => void) => protobufCodec(protobufMessage('google.protobuf.Struct'), warn)],
])('%s', (_format, createCodec) => {
  function warningsFor(counts: unknown): unknown[] {
    const warn = vi.fn()
    const codec = createCodec(warn)
    for (let count = 0; count < 2; count++) codec.encode({ counts }, Buffer.of())
    return warn.mock.calls.flat()
  }

  test.each([
    ['a getter', new CountsWithTotal()],
    ["a base class's getter", new (class extends CountsWithTotal {})()],
    ['an inherited property', Object.create({ total: 1 })],
  ])('warns once of %s, which is not stored', (_name, counts) => {
    expect(warningsFor(counts)).toEqual([expect.stringMatching(/R\.counts .*"total"/)])
  })

  test.each([
    ['methods', new Counts()],
    ['an overridden default', Object.assign(Object.create({ total: 0 }), { total: 1 })],
    ['no prototype', Object.assign(Object.create(null), { total: 1 })],
    ["another realm's prototype", runInNewContext('({ total: 1 })')],
  ])('does not warn of an object with %s', (_name, counts) => {
    expect(warningsFor(counts)).toEqual([])
  })
})
