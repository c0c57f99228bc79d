/** Publishes each request that this process serves to in-process subscribers. Only tests subscribe. */
import { channel, type Channel } from 'node:diagnostics_channel'
import type { DecodedRequest } from '@millrace/protocol'
import type { Requester } from './request-context.ts'

/** The request's bytes are valid until the subscriber returns. */
export interface ServedRequest {
  readonly request: DecodedRequest
  readonly requester: Requester
}

export const requestChannel: Channel<ServedRequest, unknown> = channel('millrace:request')
