import { describe, expect, test } from 'vitest'
import { compareLogicalTypes, parseAvro } from '../../src/avro/avro-format.ts'

const logical = (type: string, logicalType: string): object => ({ type, logicalType })
const long = (name: string): object => logical('long', name)
const decimal = (precision: number, scale: number): object => ({
  ...logical('bytes', 'decimal'),
  precision,
  scale,
})
const fixed = (size: number, logicalType?: string): object => ({
  type: 'fixed',
  name: 'F',
  size,
  logicalType,
})
const debezium = (type: string, name: string): object => ({ type, 'connect.name': `io.debezium.${name}` })
const connectDecimal = (scale: number): object => ({
  type: 'bytes',
  'connect.name': 'org.apache.kafka.connect.data.Decimal',
  'connect.parameters': { scale: String(scale) },
})

function compare(writer: unknown, reader: unknown): ReturnType<typeof compareLogicalTypes> {
  const [to, from] = [reader, writer].map(
    (type) => parseAvro({ text: JSON.stringify(type), imports: [] }).root,
  )
  return compareLogicalTypes(to!, from!, { reader: 'the reader', writer: 'the writer' })
}

describe('compareLogicalTypes', () => {
  test.for<[writer: unknown, reader: unknown, effect: string | undefined]>([
    ['string', decimal(10, 2), 'misread'],
    ['bytes', decimal(10, 2), 'misread'],
    [decimal(10, 2), 'string', 'misread'],
    [decimal(10, 2), 'bytes', 'undecoded'],
    [decimal(10, 2), decimal(10, 3), 'convertible'],
    [decimal(10, 2), decimal(9, 2), 'convertible'],
    [decimal(10, 2), decimal(12, 2), undefined],
    [decimal(10, 2), logical('bytes', 'big-decimal'), 'misread'],
    [logical('string', 'decimal'), decimal(10, 2), 'misread'],
    [connectDecimal(2), connectDecimal(4), 'misread'],
    [connectDecimal(2), decimal(64, 2), undefined],
    [long('timestamp-millis'), long('timestamp-micros'), 'convertible'],
    [long('timestamp-millis'), long('local-timestamp-millis'), 'misread'],
    [long('time-micros'), long('timestamp-micros'), 'misread'],
    [logical('int', 'date'), logical('int', 'time-millis'), 'misread'],
    [logical('int', 'date'), long('timestamp-millis'), 'convertible'],
    [logical('int', 'time-millis'), long('time-micros'), 'convertible'],
    ['int', long('timestamp-millis'), 'misread'],
    ['long', long('timestamp-millis'), 'relabeled'],
    [long('timestamp-millis'), 'long', 'relabeled'],
    ['string', logical('string', 'uuid'), 'relabeled'],
    [fixed(16), fixed(16, 'uuid'), 'relabeled'],
    [fixed(16, 'uuid'), { ...fixed(16, 'decimal'), precision: 20 }, 'misread'],
    [fixed(12), fixed(12, 'duration'), 'misread'],
    [debezium('long', 'time.Timestamp'), debezium('long', 'time.MicroTimestamp'), 'misread'],
    [debezium('long', 'time.MicroTimestamp'), long('timestamp-millis'), 'misread'],
    [debezium('long', 'time.Timestamp'), long('timestamp-millis'), undefined],
    [debezium('int', 'time.Date'), logical('int', 'date'), undefined],
    [debezium('string', 'data.Uuid'), logical('string', 'uuid'), undefined],
    [debezium('string', 'data.Json'), debezium('string', 'data.Xml'), 'relabeled'],
    ['int', 'long', undefined],
  ])('%j read as %j: %s', ([writer, reader, effect]) => {
    expect(compare(writer, reader)?.effect).toBe(effect)
    expect(compare(writer, writer)).toBeNull()
  })

  test('names both types', () => {
    expect(compare('string', decimal(10, 2))?.problem).toBe(
      'the writer writes string, which the reader would misread as decimal(10, 2)',
    )
  })
})
