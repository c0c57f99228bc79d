/** Finds the reason why a partition's state does not belong to the group's offsets, or to the run's steps. */
import type { StateTotals } from '@millrace/base'
import { checkpointedOffset } from './checkpoint.ts'
import type { Checkpoint, InputStart, StateLayout } from './checkpoint.ts'
import { isSameTotals, NO_TOTALS } from './row-hash.ts'
import type { StoredShape } from './stored-shape.ts'

export type StateMismatch =
  /** The committed offsets refer to a checkpoint that is missing from the checkpoint topic. */
  | { readonly kind: 'lost' }
  | {
      readonly kind: 'shape'
      readonly stored: StoredShape
      readonly wanted: StoredShape
      readonly store?: string
    }
  /** A change of `keyBy` has moved a step to another stage, away from its entries. */
  | { readonly kind: 'moved'; readonly store: string }
  | { readonly kind: 'partitions'; readonly topic: string; readonly count: number; readonly stored: number }
  | { readonly kind: 'topics'; readonly stored: readonly string[] }
  /** The group's offset is below the checkpoint's, so messages would be applied to the state twice. */
  | { readonly kind: 'rewound'; readonly input: InputStart; readonly offset: number }
  /** The state or the offset was copied from another cluster, where the input's records have other offsets. */
  | { readonly kind: 'copied'; readonly topic: string }
  /** The input has a new id, and an offset that was committed with an earlier checkpoint. Only a topic's restore does that. */
  | { readonly kind: 'restored'; readonly topic: string }
  | {
      readonly kind: 'store'
      readonly name: string
      readonly expected: StateTotals
      readonly found: StateTotals
    }

/** Compares the last checkpoint with the committed offsets, and with the run's current operator and input topics. */
export function findLayoutMismatch(checkpoint: Checkpoint | null, layout: StateLayout): StateMismatch | null {
  const { shape, inputs, partitionCount: count } = layout
  if (checkpoint !== null && checkpoint.shape !== shape)
    return { kind: 'shape', stored: checkpoint.shape, wanted: shape }
  const copied = inputs.find((input) => isFromCopy(checkpoint, layout, input))
  if (copied !== undefined) return { kind: 'copied', topic: copied.topic }
  if (inputs.some(({ sequence }) => (sequence ?? 0) > (checkpoint?.sequence ?? 0))) return { kind: 'lost' }
  if (checkpoint === null) return null
  const stored = checkpoint.inputs.map(({ topic }) => topic)
  if (!inputs.some(({ topic }) => stored.includes(topic))) return { kind: 'topics', stored }
  for (const input of inputs) {
    const offset = checkpointedOffset(checkpoint, input)
    if (input.offset < offset) return { kind: 'rewound', input, offset }
    if (hasNewId(checkpoint, input) && (input.sequence ?? Infinity) < checkpoint.sequence)
      return { kind: 'restored', topic: input.topic }
  }
  const { partitionCount = count } = checkpoint
  const hasState = layout.stores.some(
    ({ name, isUnkeyed }) => !isUnkeyed && checkpoint.stores.some(([each]) => each === name),
  )
  if (partitionCount !== count && hasState)
    return { kind: 'partitions', topic: inputs[0]!.topic, count, stored: partitionCount }
  return findStepMismatch(checkpoint, layout)
}

/**
 * Whether the input's offset can't be related to the state. An input with a new id is either a new topic, all of whose records are
 * unread, or a copy. It is a copy if the offset or the checkpoint was written for another topic too. Its offset then counts only if
 * it names the input's new id, as after `millrace group migrate` or a topic's restore.
 */
function isFromCopy(checkpoint: Checkpoint | null, layout: StateLayout, input: InputStart): boolean {
  if (input.committedTopicId === input.topicId) return false
  if (input.committedTopicId !== undefined && input.sequence !== null) return true
  if (checkpoint?.topicId === undefined || checkpoint.topicId === layout.checkpointTopicId) return false
  const hasRead = checkpoint.inputs.some(({ topic, offset }) => topic === input.topic && offset > 0)
  return hasNewId(checkpoint, input) && (hasRead || input.offset > 0)
}

/** Whether the checkpoint was written for other topics than the task reads. Until it is replaced, it can't vouch for their offsets. */
export function isOutdated(checkpoint: Checkpoint | null, { inputs }: StateLayout): boolean {
  if (checkpoint === null) return false
  return (
    checkpoint.inputs[0]?.topic !== inputs[0]!.topic || inputs.some((input) => hasNewId(checkpoint, input))
  )
}

/** Whether the checkpoint vouches only for offsets, so that a task can take another stage's in its place. */
export function hasNoState(checkpoint: Checkpoint | null, { stores }: StateLayout): boolean {
  const matters = ([name, { keys }]: Checkpoint['stores'][number]): boolean =>
    keys > 0 || stores.some((store) => store.name === name)
  return checkpoint?.stores.some(matters) !== true
}

function hasNewId({ inputs }: Checkpoint, { topic, topicId }: InputStart): boolean {
  return inputs.some((stored) => stored.topic === topic && stored.topicId !== topicId)
}

function findStepMismatch(
  checkpoint: Checkpoint,
  { stores, otherStores }: StateLayout,
): StateMismatch | null {
  const shapes = new Map(checkpoint.shapes)
  for (const { name: store, shape: wanted } of stores) {
    const stored = shapes.get(store)
    if (stored && wanted && stored !== wanted) return { kind: 'shape', stored, wanted, store }
  }
  const moved = checkpoint.stores.find(([name, { keys }]) => keys > 0 && otherStores.includes(name))
  return moved ? { kind: 'moved', store: moved[0] } : null
}

export function findStoreMismatch(
  checkpoint: Checkpoint | null,
  restored: readonly { readonly name: string; readonly totals: StateTotals }[],
): StateMismatch | null {
  const stores = new Map(checkpoint?.stores)
  for (const { name, totals: found } of restored) {
    const expected = stores.get(name) ?? NO_TOTALS
    if (!isSameTotals(expected, found)) return { kind: 'store', name, expected, found }
  }
  return null
}
