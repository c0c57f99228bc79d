import { BrokerError, TimeoutError } from '@millrace/client'
import { ErrorCode } from '@millrace/protocol'
import { expect, test } from 'vitest'
import { withClusterErrors } from '../../src/connection/client-session.ts'

const OPTIONS = { bootstrap: '127.0.0.1:9092', wire: 'auto', timeout: 1000 } as const

test.each([
  [ErrorCode.KAFKA_STORAGE_ERROR, /^The disk of that broker is full or broken/],
  [ErrorCode.NOT_ENOUGH_REPLICAS, /^The cluster was reached/],
])('what a broker refused until the time was up decides what helps: error %i', async (errorCode, hint) => {
  const timeout = new TimeoutError('produce', new BrokerError(errorCode, 'produce to flights-0'))
  const work = withClusterErrors(OPTIONS, () => Promise.reject(timeout))
  await expect(work).rejects.toMatchObject({ message: 'produce', hint: expect.stringMatching(hint) })
})
