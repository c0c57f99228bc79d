/** Dispatches requests to their handlers. Handlers that may write send the response; the others return it. */
import { ErrorCode } from '@millrace/protocol'
import { handleHeartbeat } from './classic/heartbeat.ts'
import { handleJoinGroup } from './classic/join-group.ts'
import { handleLeaveGroup } from './classic/leave-group.ts'
import type { LiveGroups } from './live-groups.ts'
import { handleSyncGroup } from './classic/sync-group.ts'
import { handleConsumerGroupDescribe } from './consumer/consumer-group-describe.ts'
import { handleConsumerGroupHeartbeat } from './consumer/consumer-group-heartbeat.ts'
import type { CoordinatorEvent } from './event.ts'
import { handleDeleteGroups } from './groups/delete-groups.ts'
import { handleDescribeGroups } from './groups/describe-groups.ts'
import { handleListGroups } from './groups/list-groups.ts'
import type { TopicsView } from './message.ts'
import { handleMixedJoin } from './mixed/classic-join.ts'
import { handleMixedHeartbeat, handleMixedLeave, handleMixedSync } from './mixed/classic-requests.ts'
import { handleOffsetCommit } from './offsets/offset-commit.ts'
import { handleOffsetDelete } from './offsets/offset-delete.ts'
import { handleOffsetFetch } from './offsets/offset-fetch.ts'
import { handleRestoreCommit } from './offsets/restore-commit.ts'
import { handleMarker, handleTxnOffsetCommit } from './offsets/txn-offset-commit.ts'
import { handleShareGroupDescribe } from './share/share-group-describe.ts'
import { handleShareGroupHeartbeat } from './share/share-group-heartbeat.ts'
import {
  handleAlterShareGroupOffsets,
  handleDeleteShareGroupOffsets,
  handleDescribeShareGroupOffsets,
} from './share/share-offsets.ts'
import { handleReadShareState, handleWriteShareState } from './share/share-state.ts'
import { groupErrorResponse } from './error-responses.ts'
import { NO_COMMIT_WAIT, type CoordinatorStep } from './coordinator-step.ts'

export type RequestEvent = Extract<CoordinatorEvent, { readonly kind: 'request' }>

export function handleRequest(
  live: LiveGroups,
  topics: TopicsView,
  turn: CoordinatorStep,
  event: RequestEvent,
): void {
  const { requestId, requester, memberUuid } = event
  const { api, version, body } = event.request
  turn.principal = requester.principal ?? null
  const context = { live, topics, turn, requestId, version, requester }
  switch (api) {
    case 'ConsumerGroupHeartbeat':
      return handleConsumerGroupHeartbeat({ ...context, request: body, memberUuid })
    case 'ConsumerGroupDescribe':
      return handleConsumerGroupDescribe(context, requestId, body)
    case 'ShareGroupHeartbeat':
      return handleShareGroupHeartbeat({ ...context, request: body })
    case 'ShareGroupDescribe':
      return handleShareGroupDescribe(context, requestId, body)
    case 'ReadShareState':
      return handleReadShareState(context, requestId, body)
    case 'WriteShareState':
      return handleWriteShareState(context, requestId, body)
    case 'DescribeShareGroupOffsets':
      return handleDescribeShareGroupOffsets(context, requestId, body)
    case 'AlterShareGroupOffsets':
      return handleAlterShareGroupOffsets(context, requestId, body)
    case 'DeleteShareGroupOffsets':
      return handleDeleteShareGroupOffsets(context, requestId, body)
    case 'JoinGroup': {
      const join = { ...context, request: body, memberUuid }
      const stored = live.store.get(body.groupId)?.consumer
      return stored ? handleMixedJoin(join, stored) : handleJoinGroup(join)
    }
    case 'SyncGroup': {
      const mixed = live.consumerGroups.get(body.groupId)
      return mixed ? handleMixedSync(context, mixed, body) : handleSyncGroup({ ...context, request: body })
    }
    case 'Heartbeat': {
      const mixed = live.consumerGroups.get(body.groupId)
      const errorCode = mixed
        ? handleMixedHeartbeat(context, mixed, body)
        : handleHeartbeat(live, turn, body, requester)
      return turn.respond(requestId, { errorCode })
    }
    case 'LeaveGroup': {
      const mixed = live.consumerGroups.get(body.groupId)
      if (mixed) return handleMixedLeave(context, mixed, body)
      return turn.respond(requestId, handleLeaveGroup(live, turn, version, body))
    }
    case 'OffsetCommit':
      return (body.isRestore ? handleRestoreCommit : handleOffsetCommit)({ ...context, request: body })
    case 'TxnOffsetCommit':
      return handleTxnOffsetCommit({ ...context, request: body })
    case 'WriteTxnMarkers':
      return handleMarker(turn, requestId, body)
    case 'OffsetFetch':
      return turn.respond(requestId, handleOffsetFetch(live, topics, version, body))
    case 'OffsetDelete':
      return handleOffsetDelete(live, topics, turn, requestId, body)
    case 'ListGroups':
      return turn.respond(requestId, handleListGroups(live, topics, body), live.store.endOffset)
    case 'DescribeGroups':
      return handleDescribeGroups(live, turn, requestId, version, body)
    case 'DeleteGroups':
      return handleDeleteGroups(live, turn, requestId, body)
  }
}

/**
 * Rejects the request with COORDINATOR_LOAD_IN_PROGRESS. As in Kafka, a classic Heartbeat succeeds instead, so that members carry
 * on undisturbed while the coordinator loads.
 */
export function respondWhileLoading(turn: CoordinatorStep, { requestId, request }: RequestEvent): void {
  const isHeartbeat = request.api === 'Heartbeat'
  const errorCode = isHeartbeat ? ErrorCode.NONE : ErrorCode.COORDINATOR_LOAD_IN_PROGRESS
  turn.respond(requestId, groupErrorResponse(request, errorCode), NO_COMMIT_WAIT)
}
