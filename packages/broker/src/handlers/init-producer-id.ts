/**
 * InitProducerId: gives an idempotent producer a new id, even if it already had an id. An idempotent producer bumps its
 * epoch without the broker's help (KIP-360). A request with a transactional id goes to that id's coordinator.
 */
import type { RequestContext } from '@millrace/net'
import { ErrorCode } from '@millrace/protocol'
import type { Handler, ResponseInputOf } from '@millrace/protocol'
import type { CoordinatorRouter } from '../coordinator/runtime/coordinator-router.ts'
import type { TxnCoordinatorTypes } from '../coordinator/transaction-kind.ts'
import { NoProducerIdError } from '../transactions/producer-ids.ts'
import type { ProducerIds } from '../transactions/producer-ids.ts'

export interface InitProducerIdDependencies {
  readonly producerIds: Pick<ProducerIds, 'take'>
  readonly transactions: Pick<CoordinatorRouter<TxnCoordinatorTypes>, 'routeByKey'>
}

/** Returns INVALID_REQUEST for an empty transactional id, and COORDINATOR_LOAD_IN_PROGRESS while no producer id is available. */
export function initProducerIdHandler({
  producerIds,
  transactions,
}: InitProducerIdDependencies): Handler<'InitProducerId', RequestContext> {
  return (request, context) => {
    const { transactionalId } = request
    if (transactionalId === '') return { errorCode: ErrorCode.INVALID_REQUEST }
    if (transactionalId !== null)
      return transactions.routeByKey('InitProducerId', request, transactionalId, context)
    return producerIds.take().then(
      (producerId): ResponseInputOf<'InitProducerId'> => ({ producerId, producerEpoch: 0 }),
      (error: unknown) => {
        if (!(error instanceof NoProducerIdError)) throw error
        return { errorCode: ErrorCode.COORDINATOR_LOAD_IN_PROGRESS }
      },
    )
  }
}
