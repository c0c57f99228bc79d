/** A record as the plain computation expects it, and as the judge finds it. */
import { idOf, type Value } from './step-logic.ts'

export interface KeyedValue {
  readonly key: string
  readonly value: Value
  readonly timeMs: number
}

export interface Row extends KeyedValue {
  readonly mayBeReported: boolean
  /** The wall time by which the record must have got this far, if there is no fault. */
  readonly dueMs: number
  /** The rows that share one of these names must stay in the order of their array. */
  readonly series: readonly string[]
  /** Whether a sort may change the order of its series. */
  readonly mayBeUnsorted: boolean
  /** Whether a sort has put it before a row of its series that had arrived earlier. */
  readonly hasOvertaken?: boolean
}

export interface TopicRows {
  readonly rows: readonly Row[]
  /** How far the watermark may be behind the wall clock here. */
  readonly lagMs: number
}

export interface Result extends KeyedValue {
  /** When a consumer of committed records got it. */
  readonly seenMs: number
}

/** A record of a late topic. */
export interface Report extends KeyedValue {
  readonly step: string
  readonly reason: string
}

/** Only `all-accounted-for` can still be resolved by waiting. */
export type Finding = readonly [
  invariant: 'nothing-late' | 'plain-results' | 'in-order' | 'in-time' | 'all-accounted-for' | 'same-replay',
  text: string,
]

const SHOWN_MAX = 3

export function rowText({ key, value, timeMs }: KeyedValue): string {
  return `${timeMs} ${key} ${idOf(value)}`
}

/** The difference of two multisets. */
export function without(all: readonly string[], others: readonly string[]): string[] {
  const unused = Map.groupBy(others, (text) => text)
  return all.filter((text) => unused.get(text)?.pop() === undefined)
}

export function some(texts: readonly string[]): string {
  return `${texts.length} records {${texts.toSorted().slice(0, SHOWN_MAX).join('; ')}}`
}

/** A result that these rows went into. It is in no series. */
export function resultOf(
  members: readonly Row[],
  { key, value, timeMs }: KeyedValue,
  dueMs = -Infinity,
): Row {
  return {
    key,
    value,
    timeMs,
    mayBeReported: members.some(({ mayBeReported }) => mayBeReported),
    dueMs: Math.max(dueMs, ...members.map((member) => member.dueMs)),
    series: [],
    mayBeUnsorted: false,
  }
}
