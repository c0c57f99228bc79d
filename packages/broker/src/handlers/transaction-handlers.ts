/** The handlers of the APIs that transaction coordinators serve. Most only route their request. */
import type { RequestContext } from '@millrace/net'
import type { Deadlines } from '@millrace/partition'
import { type ApiNameOn, type HandlersOf, mapApisOn } from '@millrace/protocol'
import { given } from '../coordinator/runtime/coordinator-router.ts'
import type { ShardCoordinators } from '../coordinator/shard-coordinators.ts'
import { listTransactionsHandler } from './list-transactions.ts'

type TransactionHandlers = HandlersOf<ApiNameOn<'broker', 'transaction-coordinator'>, RequestContext>

export function transactionHandlers(
  { groups, transactions }: ShardCoordinators,
  deadlines: Deadlines,
): TransactionHandlers {
  const routed = mapApisOn('broker', 'transaction-coordinator', (api) =>
    transactions.handler(api),
  ) as TransactionHandlers
  return {
    ...routed,
    AddOffsetsToTxn: (request, context) => {
      const ask = () => transactions.askOwner('AddOffsetsToTxn', request, request.transactionalId, context)
      // Clients send this request before they look for the group's coordinator, which would create the groups' topic.
      return groups.topic.exists ? ask() : groups.topic.create(context.requester).then(() => given(ask()))
    },
    ListTransactions: listTransactionsHandler(transactions, deadlines),
  }
}
