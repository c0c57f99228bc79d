/**
 * A checkpoint is the last record written in each commit of a partition's state. It links the stores' contents to the group's
 * committed offsets, so that a restore notices if either was changed externally.
 */
import type { StateTotals } from '@millrace/base'
import type { TaskPosition } from './change-log.ts'
import { NEW_CLOCK } from './input-clock.ts'
import type { ClockStart, NewestRecord } from './input-clock.ts'
import type { StoredShape } from './stored-shape.ts'

export interface Checkpoint {
  /** Stored checkpoints can have version 1, which has the same fields. */
  readonly version: 1 | 2
  /** The partition's checkpoints are numbered from 1. The commit metadata stores this number. */
  readonly sequence: number
  /** The id of the checkpoint topic that the run wrote to. Earlier releases don't store it. */
  readonly topicId?: string | undefined
  /** Identifies the operator that wrote the entries. */
  readonly shape: StoredShape
  readonly inputs: readonly {
    readonly topic: string
    readonly topicId: string
    readonly offset: number
    /** How many parts of the pack at `offset` the state includes. */
    readonly partCount?: number | undefined
  }[]
  /** Each input's highest event time, minus the grace period. Null stands for −Infinity, which JSON can't represent. */
  readonly watermarks: readonly (readonly [source: string, watermarkMs: number | null])[]
  /** The highest of `floors`. Earlier releases store only this. */
  readonly floorMs: number | null
  readonly floors?: readonly (readonly [store: string, floorMs: number | null])[]
  /** The operator of each of a pipeline's stores. */
  readonly shapes?: readonly (readonly [store: string, shape: StoredShape])[]
  /** Where each of a pipeline's buffers is, for a deploy that removes it. Older checkpoints lack it. */
  readonly places?: readonly StorePlace[] | undefined
  readonly partitionCount?: number
  readonly newest: readonly [timeMs: number | null, writtenMs: number | null]
  readonly lateCount: number
  /** Each store's totals. Stores that a deployment has removed stay listed, so that the application can roll back. */
  readonly stores: readonly (readonly [name: string, totals: StateTotals])[]
  /** The `ttlMs` of each store that has one. */
  readonly ttls: readonly StoreTtl[]
  /** Only in a scheduler's: the earliest due time of its messages, or null if it has none. */
  readonly nextDueMs?: number | null
}

type StoreTtl = readonly [name: string, ttlMs: number]
type StorePlace = readonly [name: string, place: BufferPlace]

/** The steps around a buffer and its step, as `BufferPlaces` describes them. */
export interface BufferPlace {
  readonly before: string
  readonly after: string
  /** The other branches that take the same records as the buffer. */
  readonly beside: readonly string[]
  /** Set for a `map` with `concurrency`. A `map` without a name may take its place. */
  readonly isMap?: true
}

/** An input partition with the group's committed offset. */
export interface InputStart {
  readonly topic: string
  readonly topicId: string
  /** −1 if the group has no offset. */
  readonly offset: number
  /** The checkpoint sequence number committed with the offset; null if another tool or client committed the offset. */
  readonly sequence: number | null
  /** The topic id that was committed with the offset. MirrorMaker copies it, so it may be that of another cluster's topic. */
  readonly committedTopicId: string | undefined
  /** The finished records of the pack at `offset`, as the commit metadata has them. */
  readonly partCount?: number | undefined
}

/** The operator, inputs and expiry settings that a partition's state depends on. */
export interface StateLayout {
  readonly shape: StoredShape
  readonly inputs: readonly InputStart[]
  /** Undefined if the brokers have no topic ids. */
  readonly checkpointTopicId: string | undefined
  readonly partitionCount: number
  readonly graceMs: number
  /** `floorShiftMs` converts the `floorMs` of an earlier release to the store's floor. */
  readonly stores: readonly {
    readonly name: string
    readonly shape?: StoredShape | undefined
    readonly floorShiftMs?: number
    readonly isUnkeyed?: true
  }[]
  /** The stores of the pipeline's other stages. */
  readonly otherStores: readonly string[]
  readonly places?: readonly StorePlace[]
  readonly ttls: readonly StoreTtl[]
}

export function createCheckpoint(
  position: TaskPosition,
  { shape, inputs, stores, places = [], ttls, graceMs, partitionCount, checkpointTopicId }: StateLayout,
  earlier: Checkpoint | null,
  totals: ReadonlyMap<string, StateTotals>,
  { newestMs, delayMs }: NewestRecord,
): Checkpoint {
  const removedInputs =
    earlier?.inputs.filter(({ topic }) => !inputs.some((input) => input.topic === topic)) ?? []
  return {
    version: 2,
    sequence: (earlier?.sequence ?? 0) + 1,
    topicId: checkpointTopicId,
    shape,
    inputs: [
      ...inputs.map(({ topic, topicId }, at) => ({
        topic,
        topicId,
        offset: position.offsets[at]!,
        partCount: position.partCounts[at] || undefined,
      })),
      ...removedInputs,
    ],
    watermarks: inputs.map(({ topic }, at) => [topic, position.producerTimes[at]! - graceMs]),
    floorMs: Math.max(...position.floors),
    floors: updated(
      earlier?.floors,
      stores.map(({ name }, at) => [name, position.floors[at]!]),
    ),
    shapes: updated(
      earlier?.shapes,
      stores.flatMap((store) => (store.shape ? [[store.name, store.shape] as const] : [])),
    ),
    places: places.length === 0 ? earlier?.places : updated(earlier?.places, places),
    // The entries of removed stores still belong to the earlier count.
    partitionCount: stores.length === 0 ? (earlier?.partitionCount ?? partitionCount) : partitionCount,
    newest: [newestMs, newestMs + delayMs],
    lateCount: position.lateCount,
    stores: updated(earlier?.stores, [...totals]),
    ttls: [...ttls, ...(earlier?.ttls.filter(([name]) => !totals.has(name)) ?? [])],
  }
}

function updated<Value>(
  earlier: readonly (readonly [string, Value])[] | undefined,
  current: readonly (readonly [string, Value])[],
): [string, Value][] {
  return [...new Map([...(earlier ?? []), ...current])]
}

/** @returns null if the text is not a checkpoint */
export function parseCheckpoint(text: string): Checkpoint | null {
  try {
    const found = JSON.parse(text) as Omit<Checkpoint, 'version'> & { version: unknown }
    const hasLists = [found.inputs, found.watermarks, found.newest, found.stores, found.ttls].every(
      Array.isArray,
    )
    return (found.version === 1 || found.version === 2) && hasLists ? (found as Checkpoint) : null
  } catch {
    // The record is not a checkpoint, so another producer must have written to the topic.
    return null
  }
}

/** The position at which a new owner resumes. */
export function resumePosition(
  checkpoint: Checkpoint | null,
  { inputs, stores }: StateLayout,
  producerTimes: number[],
): TaskPosition {
  const floors = checkpoint?.floors && new Map(checkpoint.floors)
  return {
    offsets: inputs.map(({ offset }) => offset),
    partCounts: inputs.map((input) => partCountOf(checkpoint, input)),
    producerTimes,
    floors: stores.map(({ name, floorShiftMs = 0 }) =>
      floors ? (floors.get(name) ?? -Infinity) : (checkpoint?.floorMs ?? -Infinity) + floorShiftMs,
    ),
    lateCount: checkpoint?.lateCount ?? 0,
  }
}

/**
 * Tools drop the commit metadata, and a deploy can move an input to another checkpoint, so either may tell. In a migrated topic, the
 * checkpoint's pack is at the offset that was committed with the checkpoint's number.
 */
function partCountOf(checkpoint: Checkpoint | null, input: InputStart): number {
  if (input.partCount !== undefined) return input.partCount
  const stored = checkpoint?.inputs.find(({ topic }) => topic === input.topic)
  if (stored?.partCount === undefined) return 0
  const isMigrated = stored.topicId !== input.topicId && input.sequence === checkpoint!.sequence
  return isMigrated || stored.offset === input.offset ? stored.partCount : 0
}

/** The event time of an input whose commit metadata has none, because an earlier release or a tool committed its offset. */
export function checkpointedClock(checkpoint: Checkpoint | null, topic: string): ClockStart {
  const producerMs = new Map(checkpoint?.watermarks).get(topic) ?? null
  const [timeMs = null, writtenMs = null] = checkpoint?.newest ?? []
  if (producerMs === null || timeMs === null || writtenMs === null) return NEW_CLOCK
  return {
    ...NEW_CLOCK,
    producerMs,
    newestMs: Math.min(producerMs, timeMs),
    delayMs: Math.max(0, writtenMs - timeMs),
  }
}

/** Moves each input's start up to its offset in the checkpoint, for a task that skips the messages below it. */
export function advanceToCheckpoint(layout: StateLayout, checkpoint: Checkpoint | null): StateLayout {
  const inputs = layout.inputs.map((input) => ({
    ...input,
    offset: Math.max(input.offset, checkpointedOffset(checkpoint, input)),
  }))
  return { ...layout, inputs }
}

/** The input's offset in the checkpoint; −1 if the checkpoint lacks the topic, or the topic has been recreated since. */
export function checkpointedOffset(checkpoint: Checkpoint | null, { topic, topicId }: InputStart): number {
  return checkpoint?.inputs.find((each) => each.topic === topic && each.topicId === topicId)?.offset ?? -1
}
