/**
 * The identifiers by which a checkpoint records the operator that wrote its state. They read like English, but are a stored
 * format: if one character changes, existing applications stop with `STATE_MISMATCH`.
 */
import type { Brand } from '@millrace/base'

export type StoredShape = Brand<string, 'StoredShape'>

export type WindowShape =
  | { readonly gapMs: number }
  | { readonly sizeMs: number; readonly advanceMs: number }
  | { readonly calendar: string; readonly timeZone: string }

export const TRANSFORM_SHAPE = 'a transform' as StoredShape
export const REPARTITION_SHAPE = 'a repartition' as StoredShape
export const PIPELINE_SHAPE = 'a pipeline' as StoredShape
export const DEDUPLICATION_SHAPE = 'a deduplication' as StoredShape
export const TABLE_JOIN_SHAPE = 'a table join' as StoredShape
export const SCHEDULER_SHAPE = 'a scheduler' as StoredShape
export const TOTALS_SHAPE = 'running totals' as StoredShape
export const SORT_SHAPE = 'a sort' as StoredShape

export function joinShape(kind: 'inner' | 'left', topics: readonly string[], withinMs: number): StoredShape {
  return `a join (${kind}) of ${topics.join(' and ')} within ${withinMs} ms` as StoredShape
}

export function isInnerJoinShape(shape: StoredShape | undefined): boolean {
  return shape?.startsWith('a join (inner)') === true
}

export function aggregateShape(window: WindowShape, hasBy: boolean, emitsUpdates: boolean): StoredShape {
  const windows =
    'gapMs' in window
      ? `sessions with a gap of ${window.gapMs} ms`
      : 'calendar' in window
        ? `calendar windows (${window.calendar}) in ${window.timeZone}`
        : `windows of ${window.sizeMs} ms${window.advanceMs === window.sizeMs ? '' : ` every ${window.advanceMs} ms`}`
  return `${windows}${hasBy ? ', with by' : ''}${emitsUpdates ? ', with updates' : ''}` as StoredShape
}
