/**
 * Dispatches each request to its handler. Handlers that may write respond themselves; the others return the response.
 */
import { ErrorCode } from '@millrace/protocol'
import { handleHeartbeat } from './classic/heartbeat.ts'
import { handleJoinGroup } from './classic/join-group.ts'
import { handleLeaveGroup } from './classic/leave-group.ts'
import type { LiveGroups } from './classic/live-groups.ts'
import { handleSyncGroup } from './classic/sync-group.ts'
import type { CoordinatorEvent } from './event.ts'
import { handleDeleteGroups } from './groups/delete-groups.ts'
import { handleDescribeGroups } from './groups/describe-groups.ts'
import { handleListGroups } from './groups/list-groups.ts'
import type { TopicsView } from './message.ts'
import { handleOffsetCommit } from './offsets/offset-commit.ts'
import { handleOffsetDelete } from './offsets/offset-delete.ts'
import { handleOffsetFetch } from './offsets/offset-fetch.ts'
import { handleMarker, handleTxnOffsetCommit } from './offsets/txn-offset-commit.ts'
import { refusal } from './refusal.ts'
import { AT_ONCE, type Turn } from './turn.ts'

export type RequestEvent = Extract<CoordinatorEvent, { readonly kind: 'request' }>

export function handleRequest(live: LiveGroups, topics: TopicsView, turn: Turn, event: RequestEvent): void {
  const { requestId, requester, memberUuid } = event
  const { api, version, body } = event.request
  const context = { live, turn, requestId, version, requester }
  switch (api) {
    case 'JoinGroup':
      return handleJoinGroup({ ...context, request: body, memberUuid })
    case 'SyncGroup':
      return handleSyncGroup({ ...context, request: body })
    case 'Heartbeat':
      return turn.respond(requestId, { errorCode: handleHeartbeat(live, turn, body, requester) })
    case 'LeaveGroup':
      return turn.respond(requestId, handleLeaveGroup(live, turn, version, body))
    case 'OffsetCommit':
      return handleOffsetCommit({ ...context, request: body, topics })
    case 'TxnOffsetCommit':
      return handleTxnOffsetCommit({ ...context, request: body, topics })
    case 'WriteTxnMarkers':
      return handleMarker(live, turn, requestId, body)
    case 'OffsetFetch':
      return turn.respond(requestId, handleOffsetFetch(live.store, topics, version, body))
    case 'OffsetDelete':
      return handleOffsetDelete(live, topics, turn, requestId, body)
    case 'ListGroups':
      return turn.respond(requestId, handleListGroups(live, body), live.store.endOffset)
    case 'DescribeGroups':
      return handleDescribeGroups(live, turn, requestId, version, body)
    case 'DeleteGroups':
      return handleDeleteGroups(live, turn, requestId, body)
  }
}

/**
 * Refuses a request while the log is loading. Heartbeats succeed, as in Kafka, because members need not react
 * to the load.
 */
export function refuseWhileLoading(turn: Turn, { requestId, request }: RequestEvent): void {
  const isHeartbeat = request.api === 'Heartbeat'
  const errorCode = isHeartbeat ? ErrorCode.NONE : ErrorCode.COORDINATOR_LOAD_IN_PROGRESS
  turn.respond(requestId, refusal(request, errorCode), AT_ONCE)
}
