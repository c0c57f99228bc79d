/** Turns positions into offsets, with ListOffsets for those that are not offsets already. */
import { listOffsets } from '@millrace/client'
import type { CallScope, Cluster, IsolationLevel, TopicPartition } from '@millrace/client'
import type { Position } from '../position.ts'

export interface PositionQuery extends TopicPartition {
  readonly at: Position
}

/** @returns offsets in the order of `queries` */
export async function resolvePositions(
  cluster: Cluster,
  queries: readonly PositionQuery[],
  scope: CallScope,
  isolationLevel: IsolationLevel,
): Promise<number[]> {
  const unresolved = queries.flatMap(({ at, ...location }) => (isOffset(at) ? [] : [{ ...location, at }]))
  // A time after the last record falls back to the end offset. Look up the end before the time, so that a record
  // appended between the two requests is not skipped.
  const byTime = unresolved.filter(({ at }) => typeof at === 'object')
  const ends = await listOffsets(
    cluster,
    byTime.map((query) => ({ ...query, at: 'latest' })),
    scope,
    isolationLevel,
  )
  const found = await listOffsets(cluster, unresolved, scope, isolationLevel)
  return queries.map(({ at }) => {
    if (isOffset(at)) return at.offset
    const end = typeof at === 'object' ? ends.shift()!.offset : 0
    const { offset } = found.shift()!
    return offset >= 0 ? offset : end
  })
}

function isOffset(at: Position): at is Extract<Position, { readonly offset: number }> {
  return typeof at === 'object' && 'offset' in at
}
