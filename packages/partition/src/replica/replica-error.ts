/** Maps the replication core's error names to protocol error codes. */
import { assert } from '@millrace/base'
import { ErrorCode } from '@millrace/protocol'
import type { AckError, AppendRefusal, FetchError } from '@millrace/replication'

export function errorCodeOf(error: AckError | AppendRefusal | FetchError): ErrorCode {
  const code = ErrorCode[error]
  assert(code !== undefined, `no error code for ${error}`)
  return code
}
