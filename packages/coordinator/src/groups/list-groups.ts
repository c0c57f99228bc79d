/** ListGroups v0–5: lists this partition's groups. The driver merges all partitions' lists. Filters ignore case. */
import { ErrorCode, type RequestOf, type ResponseInputOf } from '@millrace/protocol'
import { CONSUMER_PROTOCOL_TYPE, type Group } from '../group.ts'
import type { LiveGroups } from '../live-groups.ts'
import type { TopicsView } from '../message.ts'
import { SHARE_PROTOCOL_TYPE } from '../share/share-group.ts'
import { findShareStarts } from '../share/share-starts.ts'
import type { StoredGroup } from '../stored-group.ts'

const KNOWN_STATES_AND_TYPES: ReadonlySet<string> = new Set([
  'empty',
  'preparingrebalance',
  'completingrebalance',
  'stable',
  'assigning',
  'reconciling',
  'classic',
  'consumer',
  'share',
])

/**
 * Removes duplicates from the state and type filters, and replaces all unrecognized values with a single 'unknown'. This keeps
 * the filters short, because every group is matched against them.
 */
export function normalizeListFilters(request: RequestOf<'ListGroups'>): RequestOf<'ListGroups'> {
  const normalize = (filter: readonly string[]): string[] => {
    const words = new Set<string>()
    for (const word of filter)
      words.add(KNOWN_STATES_AND_TYPES.has(word.toLowerCase()) ? word.toLowerCase() : 'unknown')
    return [...words]
  }
  return {
    ...request,
    statesFilter: normalize(request.statesFilter),
    typesFilter: normalize(request.typesFilter),
  }
}

export function handleListGroups(
  live: LiveGroups,
  topics: TopicsView,
  { statesFilter, typesFilter, shareQuery, includeExpired }: RequestOf<'ListGroups'>,
): ResponseInputOf<'ListGroups'> {
  const matchesFilter = (filter: readonly string[], value: string) =>
    filter.length === 0 || filter.some((wanted) => wanted.toLowerCase() === value.toLowerCase())
  const groups = [...listAllGroups(live), ...(includeExpired ? listExpiredGroups(live, topics) : [])].filter(
    ({ groupType }) => matchesFilter(typesFilter, groupType),
  )
  return {
    errorCode: ErrorCode.NONE,
    groups: groups.filter(({ groupState }) => matchesFilter(statesFilter, groupState)),
    ...(shareQuery && { shareStarts: findShareStarts(live, shareQuery.topics) }),
  }
}

function* listAllGroups(live: LiveGroups) {
  for (const stored of live.store.groups()) {
    yield toListedGroup(stored.groupId, live.getNonEmptyGroup(stored.groupId), stored)
  }
  // New groups are not in the store until their first assignment.
  for (const group of live.classicGroups()) {
    const isNew = live.store.get(group.groupId) === undefined && group.members.size > 0
    if (isNew) yield toListedGroup(group.groupId, group)
  }
}

function* listExpiredGroups(live: LiveGroups, topics: TopicsView) {
  for (const groupId of live.store.former.listGroups((name) => topics.byName(name)?.id)) {
    if ((live.store.get(groupId) ?? live.getNonEmptyGroup(groupId)) === undefined)
      yield { ...toListedGroup(groupId, undefined), groupState: 'Expired' }
  }
}

function toListedGroup(groupId: string, group: Group | undefined, stored?: StoredGroup) {
  const groupState = group?.state ?? 'Empty'
  if (stored?.share) return { groupId, protocolType: SHARE_PROTOCOL_TYPE, groupState, groupType: 'share' }
  return {
    groupId,
    protocolType: stored?.consumer
      ? CONSUMER_PROTOCOL_TYPE
      : (group?.protocolType ?? stored?.metadata?.protocolType ?? ''),
    groupState,
    groupType: group?.type ?? (stored?.consumer ? 'consumer' : 'classic'),
  }
}
