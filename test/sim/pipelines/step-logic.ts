/** The application's own functions, which the runs and the plain computation share. They know nothing about time. */
import { crc32 } from 'node:zlib'
import type { Step } from './pipeline-plan.ts'

export type Value =
  | { readonly id: string; readonly time?: number }
  | { readonly start: number; readonly end: number; readonly value: readonly string[] }

/** A `process` step collects each key's records in buckets of this size, and a timer emits each bucket. */
export const BUCKET_MS = 3000
/** A stateful transform gets its records unsorted, so its timers wait as long as the default grace period. */
export const TIMER_GRACE_MS = 1000

const ID_LENGTH_MAX = 100
const NEW_KEY_COUNT = 4

/** Names a value by all the input records that went into it. */
export function idOf(value: Value): string {
  const text =
    'id' in value ? value.id : `${value.start % 1e6}..${value.end % 1e6}[${value.value.toSorted().join()}]`
  return text.length > ID_LENGTH_MAX ? `${text.slice(0, ID_LENGTH_MAX - 12)}#${crc32(text)}` : text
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
  const length = step.kind === 'map' ? 1 : choiceOf(step, value, 3)
  return Array.from({ length }, (_, index) => ({ id: `${idOf(value)}.${index}` }))
}

export function combine(left: Value, right: Value | null): Value {
  return { id: `(${idOf(left)}+${right && idOf(right)})` }
}
