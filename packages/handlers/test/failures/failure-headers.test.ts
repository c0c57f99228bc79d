import { describeError } from '@millrace/client'
import { expect, test } from 'vitest'
import { failureHeaders, readFailure } from '../../src/failures/failure-headers.ts'
import { FAILURE } from './letter-rig.ts'

const header = (key: string, value: string) => ({ key, value: Buffer.from(value) })
const own = [header('trace', '1'), { key: 'trace', value: null }, header('__dlq.errors.other', 'x')]

test.each([1000, null])(
  "a failure with the timestamp %o is read back, apart from the record's own headers",
  (timestamp) => {
    const failure = { ...FAILURE, timestamp }
    expect(readFailure([...own, ...failureHeaders(failure)])).toEqual({ failure, headers: own })
  },
)

test("another group's failure stays among the record's own headers", () => {
  const earlier = failureHeaders({ ...FAILURE, group: 'audit' })
  expect(readFailure([...earlier, ...failureHeaders(FAILURE)])).toEqual({
    failure: FAILURE,
    headers: earlier,
  })
})

test("Kafka's six headers are enough", () => {
  const texts = {
    topic: 'orders',
    partition: '2',
    offset: '9',
    group: 'g',
    'delivery.count': '5',
    message: 'no',
  }
  const headers = Object.entries(texts).map(([name, text]) => header(`__dlq.errors.${name}`, text))
  expect(readFailure(headers).failure).toEqual({
    origin: { topic: 'orders', partition: 2, offset: 9 },
    timestamp: null,
    group: 'g',
    deliveryCount: 5,
    delayCount: 0,
    message: 'no',
    exception: '',
    stacktrace: '',
  })
})

test.each(['', '-1', '1e3', '1.5', '9'.repeat(16)])(
  'the offset %o names no origin, so all headers stay',
  (offset) => {
    const headers = [...failureHeaders(FAILURE), header('__dlq.errors.offset', offset)]
    expect(readFailure(headers)).toEqual({ failure: null, headers })
  },
)

test('long texts are cut between two characters', () => {
  const text = '€'.repeat(5000)
  expect(describeError(Object.assign(new Error(text), { name: text, stack: text }))).toEqual({
    message: '€'.repeat(341),
    exception: '€'.repeat(85),
    stacktrace: '€'.repeat(1365),
  })
})

test('an error is described with its causes, also if they form a circle', () => {
  const error = new TypeError('outer', { cause: new RangeError('inner') })
  Object.assign(error.cause as Error, { cause: error })
  expect(describeError(error)).toEqual({
    message: expect.stringContaining('outer'),
    exception: 'TypeError',
    stacktrace: expect.stringMatching(/^TypeError: outer.*Caused by: RangeError: inner/s),
  })
})

test('whatever is thrown has a description that fits into headers', () => {
  const broken = Object.defineProperty(new Error('x'), 'name', { get: () => JSON.parse('') as string })
  const odd = Object.assign(new Error('x'), { message: 5, name: null, stack: undefined })
  for (const thrown of ['text', undefined, null, 1n, Symbol('s'), Object.create(null), broken, odd]) {
    const described = describeError(thrown)
    expect(readFailure(failureHeaders({ ...FAILURE, ...described })).failure).toMatchObject(described)
  }
  expect(describeError('text')).toEqual({ message: 'text', exception: 'string', stacktrace: '' })
})

test('a letter names the class of its error, unless the error has a name of its own', () => {
  class PaymentDeclined extends Error {}
  class BadAmount extends RangeError {}
  class Named extends Error {
    override name = 'Chosen'
  }
  class NoError {
    code = 7
  }
  const thrown = [
    [new PaymentDeclined(), 'PaymentDeclined'],
    [new BadAmount(), 'BadAmount'],
    [new Named(), 'Chosen'],
    [new NoError(), 'NoError'],
    [new (class extends TypeError {})(), 'TypeError'],
    [Object.assign(new Error(), { name: 'TypeError' }), 'TypeError'],
    [new DOMException('late', 'TimeoutError'), 'TimeoutError'],
    [{ code: 7 }, 'object'],
    [Object.create(null), 'object'],
  ]
  expect(thrown.map(([error]) => describeError(error).exception)).toEqual(thrown.map(([, name]) => name))
})
