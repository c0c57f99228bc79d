/**
 * SaslHandshake v0–1. Authentication is not supported yet, so this answers like a Kafka port without SASL. Closing the
 * connection instead would make the Java client assume a network failure, and retry until it times out.
 */
import type { RequestContext } from '@millrace/net'
import { ErrorCode } from '@millrace/protocol'
import type { Handler } from '@millrace/protocol'

export const handleSaslHandshake: Handler<'SaslHandshake', RequestContext> = () => ({
  errorCode: ErrorCode.ILLEGAL_SASL_STATE,
  mechanisms: [],
})
