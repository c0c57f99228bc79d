/** The application's own functions, which the runs and the plain computation share. */
import { crc32 } from 'node:zlib'
import type { Step } from './flow.ts'
import { INPUT_START_MS } from './pipeline-input.ts'

export interface WindowValue {
  readonly start: number
  readonly end: number
  readonly value: readonly string[]
  readonly replaces?: readonly WindowValue[]
}

/** An array is a running total. */
export type Value = { readonly id: string; readonly time?: number } | WindowValue | string[] | null

/** A `process` step collects each key's records in buckets of this size, and a timer emits each bucket. */
export const BUCKET_MS = 3000
/** A stateful transform gets its records unsorted, so its timers wait as long as the default grace period. */
export const TIMER_GRACE_MS = 1000

const ID_LENGTH_MAX = 100
const NEW_KEY_COUNT = 4

/** Names a value by all the input records that went into it. */
export function idOf(value: Value): string {
  if (value === null) return 'null'
  const span = 'start' in value ? `${value.start % 1e6}..${value.end % 1e6}` : ''
  const text = 'id' in value ? value.id : `${span}[${entriesOf(value).toSorted().join()}]`
  return text.length > ID_LENGTH_MAX ? `${text.slice(0, ID_LENGTH_MAX - 12)}#${crc32(text)}` : text
}

/** What an aggregate keeps of a record. `consumer.aggregate` does not tell the time. */
export function entryOf(value: Value, timeMs: number | undefined): string {
  return timeMs === undefined ? idOf(value) : `${idOf(value)}@${timeMs - INPUT_START_MS}`
}

export function entriesOf(value: Value): readonly string[] {
  return Array.isArray(value) ? value : (value as WindowValue).value
}

/** Marks an aggregate that should have got its records by time, and has not. */
export function addInOrder(entries: readonly string[], entry: string): string[] {
  const timeOf = (text: string): number => Number(text.slice(text.lastIndexOf('@') + 1))
  return [
    ...entries,
    entries.length > 0 && timeOf(entry) < timeOf(entries.at(-1)!) ? `unsorted ${entry}` : entry,
  ]
}

/** A number below `limit` that depends only on the step and the value. */
export function choiceOf({ name }: Step, value: Value, limit: number): number {
  return (crc32(name + idOf(value)) % 1009) % limit
}

export function newKeyOf(step: Step, value: Value): string {
  return `k${choiceOf(step, value, NEW_KEY_COUNT)}`
}

/** The results of a stateless step. */
export function valuesOf(step: Step, value: Value): Value[] {
  if (step.kind === 'keyBy') return [value]
  if (step.kind === 'filter') return choiceOf(step, value, 4) === 0 ? [] : [value]
  if (step.kind === 'map' && step.makesNull && choiceOf(step, value, 3) === 0) return [null]
  const length = step.kind === 'map' ? 1 : choiceOf(step, value, 3)
  return Array.from({ length }, (_, index) => ({ id: `${idOf(value)}.${index}` }))
}

export function combine(left: Value, right: Value): Value {
  return { id: `(${idOf(left)}+${idOf(right)})` }
}

/** How long a pipeline's `map` waits, as if for another service. */
export function sleepMsOf(step: Step, value: Value): number {
  return step.kind === 'map' ? choiceOf(step, value, 60) : 0
}
