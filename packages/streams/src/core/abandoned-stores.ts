/** Tells which stores still owe results, and which of those a deploy has left without their step. */
import type { StateTotals } from '@millrace/base'
import type { Checkpoint, StateLayout } from './checkpoint.ts'
import { DEDUPLICATION_SHAPE, SORT_SHAPE, TABLE_JOIN_SHAPE, TOTALS_SHAPE } from './stored-shape.ts'
import type { StoredShape } from './stored-shape.ts'

/** An internal store that still owes results, although the run no longer has its step. */
export interface AbandonedStore {
  readonly name: string
  readonly keys: number
  /** For a buffer, the name of the step that it sorted for. */
  readonly bufferOf: string | null
}

/** These steps emit a result only when a record arrives. */
const PASSIVE_SHAPES = [DEDUPLICATION_SHAPE, TABLE_JOIN_SHAPE, TOTALS_SHAPE]

/** Whether a store's entries may be open windows, timers or buffered records. */
export function mayOweResults(name: string, shape: StoredShape | undefined): boolean {
  return name.startsWith('_') && !PASSIVE_SHAPES.includes(shape!)
}

/** @param checkpoint without `shapes`, only the names tell the kinds of the stores */
export function findAbandonedStores(
  checkpoint:
    | (Pick<Checkpoint, 'shapes'> & {
        readonly stores: readonly (readonly [string, Pick<StateTotals, 'keys'>])[]
      })
    | null,
  { stores }: Pick<StateLayout, 'stores'>,
): AbandonedStore[] {
  const shapes = new Map(checkpoint?.shapes)
  return (checkpoint?.stores ?? []).flatMap(([name, { keys }]) => {
    const shape = shapes.get(name)
    const owesResults = keys > 0 && mayOweResults(name, shape)
    if (!owesResults || stores.some((store) => store.name === name)) return []
    const bufferOf = (shape ?? SORT_SHAPE) === SORT_SHAPE ? /^_(.+)-buffer$/.exec(name)?.[1] : undefined
    return { name, keys, bufferOf: bufferOf ?? null }
  })
}

/** Whether only the step's own code could produce the store's results, and the application has not given them up. */
export function needsItsStep({ name, bufferOf }: AbandonedStore, removedSteps: readonly string[]): boolean {
  const isOf = (step: string): boolean =>
    [`_${step}`, `_${step}-timers`, `_${step}-clock-timers`].includes(name)
  return bufferOf === null && !removedSteps.some(isOf)
}
