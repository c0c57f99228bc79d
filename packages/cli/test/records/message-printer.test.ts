import { describe, expect, test } from 'vitest'
import type { RawMessage } from '../../src/records/raw-message.ts'
import { MessagePrinter, type PrinterOptions } from '../../src/records/message-printer.ts'
import { createLineParser } from '../../src/records/record-line.ts'

function message(value: string | null, key = 'k'): RawMessage {
  const bytes = value === null ? null : Buffer.from(value)
  return {
    topic: 't',
    partition: 0,
    offset: 3,
    timestamp: 5,
    key: Buffer.from(key),
    value: bytes,
    headers: [],
  } as unknown as RawMessage
}

function printed(options: Partial<PrinterOptions>, ...messages: RawMessage[]): string {
  const printer = new MessagePrinter({
    format: 'value',
    keySeparator: '\t',
    valueFormat: 'string',
    isTerminal: false,
    ...options,
  })
  for (const each of messages) printer.add(each)
  return printer.takeOutput().toString()
}

test('a terminal gets bytes that are not UTF-8 as base64', () => {
  expect(printed({ isTerminal: true }, { ...message(''), value: Buffer.of(0x61, 0xff) })).toBe(
    'base64:Yf8=\n',
  )
})

describe('values as JSON', () => {
  const json = { format: 'json', valueFormat: 'json' } as const

  test('stand as they were stored, with all digits and in one line', () => {
    const line = printed(json, message('{"price": 12.50,\n "10":1, "2":[true]}'))
    expect(line).toBe(
      '{"topic":"t","partition":0,"offset":3,"timestamp":5,"key":"k","value":{"price":12.50,"10":1,"2":[true]},"headers":[]}\n',
    )
  })

  test.each([
    '{"a":1.0}',
    '[1,2]',
    '12.50',
    'true',
    'null',
    '"quoted"',
    '',
    '-',
    '{no json}',
    'text',
    '{"base64":"aGk="}',
  ])('%s is the same value again when produce reads it', (value) => {
    const line = printed(json, message(value)).trimEnd()
    const record = createLineParser({ json: true, keySeparator: null, nullText: null })(Buffer.from(line), 1)
    expect(Buffer.from(record!.value!).toString()).toBe(value)
  })

  test('without a value are null', () => {
    expect(JSON.parse(printed(json, message(null)))).toMatchObject({ value: null })
  })
})

test('a terminal shows escape sequences in keys and values, a pipe gets the bytes', () => {
  const hostile = message('a\u001b[2Jb\tc\nd', '\u001b]0;x\u0007')
  expect(printed({ format: 'key-value', isTerminal: true }, hostile)).toBe(
    '\\u001b]0;x\\u0007\ta\\u001b[2Jb\tc\nd\n',
  )
  expect(printed({ format: 'key-value' }, hostile)).toBe('\u001b]0;x\u0007\ta\u001b[2Jb\tc\nd\n')
})
