import { AuthenticationError, ConnectionError, MillraceError, TimeoutError } from '@millrace/client'
import { expect, test } from 'vitest'
import { toKafkaJSError } from '../../src/errors/to-kafkajs-error.ts'
import { KafkaJSDeleteTopicRecordsError, KafkaJSProtocolError } from '../../src/index.ts'

const socket = Object.assign(new Error('closed'), { endpoint: { host: 'a', port: 1 }, reason: 'reset' })

test.each([
  [new AuthenticationError('SASL', 'no'), { name: 'KafkaJSSASLAuthenticationError', retriable: false }],
  [new AuthenticationError('TLS', 'no'), { name: 'KafkaJSConnectionError', broker: undefined }],
  [new ConnectionError('no', socket), { name: 'KafkaJSConnectionError', broker: 'a:1', code: 'ECONNRESET' }],
  [new TimeoutError('no'), { name: 'KafkaJSRequestTimeoutError', retriable: true }],
  [new MillraceError('BUFFER_FULL', 'no', true), { name: 'KafkaJSError', retriable: true }],
  [new MillraceError('CONFIG', 'no'), { name: 'KafkaJSNonRetriableError', retriable: false }],
])('%s becomes %j, and stays the cause', (cause, expected) =>
  expect(toKafkaJSError(cause)).toMatchObject({ ...expected, cause }),
)

test('an error that a program constructs is retriable unless it says otherwise', () => {
  const refused = (error) => new KafkaJSDeleteTopicRecordsError({ partitions: [{ error }] })
  const errors = [new KafkaJSProtocolError('no'), refused(undefined), refused({ retriable: false })]
  expect(errors.map(({ retriable }) => retriable)).toEqual([true, true, false])
})
