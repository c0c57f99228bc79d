/**
 * DeleteGroups v0–3: deletes groups without members, with their committed, pending and former offsets. If there are too many offsets for
 * one write, some are deleted and the client is told to retry.
 */
import { ErrorCode, type RequestOf } from '@millrace/protocol'
import type { LiveGroups } from '../live-groups.ts'
import { Tombstones } from '../offsets/tombstones.ts'
import { planDropWarnings } from '../share/dropped-dead-letters.ts'
import { toCoordinatorError } from '../error-responses.ts'
import { NO_COMMIT_WAIT, type CoordinatorStep } from '../coordinator-step.ts'

export function handleDeleteGroups(
  live: LiveGroups,
  turn: CoordinatorStep,
  requestId: number,
  { groupsNames }: RequestOf<'DeleteGroups'>,
): void {
  const groupIds = [...new Set(groupsNames)]
  const tombstones = new Tombstones()
  const results = groupIds.map((groupId) => {
    const errorCode = validateDeletion(live, groupId)
    if (errorCode !== ErrorCode.NONE) return { groupId, errorCode }
    const stored = live.store.get(groupId)
    const isFinished =
      tombstones.addFormerOffsets(groupId, live.store.former) &&
      (stored === undefined || tombstones.addGroup(stored, live.store.pending))
    return { groupId, errorCode: isFinished ? errorCode : ErrorCode.COORDINATOR_LOAD_IN_PROGRESS }
  })
  const { records } = tombstones
  if (records.length === 0) return turn.respond(requestId, { results }, NO_COMMIT_WAIT)
  const dropWarnings = planDropWarnings(live, records)
  turn.write({
    records,
    onAppended: (nextTurn, endOffset) => {
      nextTurn.effects.push(...dropWarnings(endOffset))
      nextTurn.respond(requestId, { results }, endOffset)
    },
    onRefused: (nextTurn, error) => {
      const errorCode = toCoordinatorError('DeleteGroups', error)
      const withWriteError = (result: (typeof results)[number]) =>
        result.errorCode === ErrorCode.NONE ? { ...result, errorCode } : result
      nextTurn.respond(requestId, { results: results.map(withWriteError) })
    },
  })
}

function validateDeletion(live: LiveGroups, groupId: string): ErrorCode {
  if (live.getNonEmptyGroup(groupId) !== undefined) return ErrorCode.NON_EMPTY_GROUP
  const known = live.store.get(groupId) ?? live.store.former.ofGroup(groupId)
  return known === undefined ? ErrorCode.GROUP_ID_NOT_FOUND : ErrorCode.NONE
}
