/**
 * InitProducerId: gives an idempotent producer a new id, even if it already had an id. An idempotent producer bumps its
 * epoch without the broker's help (KIP-360). A transactional id gets a fatal error, because transactions are not
 * supported.
 */
import type { RequestContext } from '@millrace/net'
import { ErrorCode } from '@millrace/protocol'
import type { Handler, ResponseInputOf } from '@millrace/protocol'
import { NoProducerIdError } from './producer-ids.ts'
import type { ProducerIds } from './producer-ids.ts'

export interface InitProducerIdDependencies {
  readonly producerIds: Pick<ProducerIds, 'take'>
}

/** Errors: UNSUPPORTED_VERSION, INVALID_REQUEST; COORDINATOR_LOAD_IN_PROGRESS while the controller gives no ids. */
export function initProducerIdHandler({
  producerIds,
}: InitProducerIdDependencies): Handler<'InitProducerId', RequestContext> {
  return ({ transactionalId }) => {
    if (transactionalId === '') return { errorCode: ErrorCode.INVALID_REQUEST }
    if (transactionalId !== null) return { errorCode: ErrorCode.UNSUPPORTED_VERSION }
    return producerIds.take().then(
      (producerId): ResponseInputOf<'InitProducerId'> => ({ producerId, producerEpoch: 0 }),
      (error: unknown) => {
        if (!(error instanceof NoProducerIdError)) throw error
        return { errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS }
      },
    )
  }
}
