/** The steps of a run as data. A step that two others take as their input is a branch. */

export type Window =
  | { readonly sizeMs: number; readonly advanceMs?: number }
  | { readonly gapMs: number }
  | { readonly calendar: 'day'; readonly timeZone: string }

export type KeySerde = 'string' | 'json' | 'avro'

/** How a deploy changes a `relay`. A rollback undoes it. */
export type Change = 'add' | 'remove' | 'rename' | 'stop sorting'

/** An undefined option has its default. */
export interface Sorting {
  readonly order?: 'event-time' | 'arrival' | undefined
  readonly graceMs?: number | undefined
}

export interface Aggregation extends Sorting {
  readonly kind: 'aggregate'
  /** Null for running totals. */
  readonly window: Window | null
  readonly emit?: 'updates' | undefined
  readonly allowedLatenessMs?: number | undefined
}

interface Pairing {
  readonly isLeft: boolean
  readonly graceMs?: number | undefined
}

export type Operation =
  | { readonly kind: 'filter' | 'flatMap' | 'to' }
  | { readonly kind: 'map'; readonly makesNull?: boolean; readonly concurrency?: number | undefined }
  | { readonly kind: 'keyBy'; readonly serde?: KeySerde | undefined }
  | ({ readonly kind: 'deduplicate' } & Sorting)
  /** Collects records in buckets, which timers emit. */
  | { readonly kind: 'process'; readonly graceMs?: number | undefined }
  /** Passes every record on, so a deploy may change it. */
  | ({
      readonly kind: 'relay'
      readonly method: 'process' | 'deduplicate'
      readonly change?: Change
    } & Sorting)
  | Aggregation
  | { readonly kind: 'merge'; readonly other: Flow }
  | ({ readonly kind: 'join'; readonly other: Flow; readonly withinMs: number } & Pairing)
  | ({ readonly kind: 'joinTable'; readonly table: string } & Pairing)

export type Step = Operation & { readonly name: string; readonly input: Flow }

/** A topic's name, or a step with all that comes before it in the same run. */
export type Flow = string | Step

export function inputsOf(step: Step): Flow[] {
  return 'other' in step ? [step.input, step.other] : [step.input]
}

/** @returns each topic and step once, inputs first */
export function partsOf(...flows: readonly Flow[]): Flow[] {
  return [
    ...new Set(
      flows.flatMap((flow) => (typeof flow === 'string' ? flow : [...partsOf(...inputsOf(flow)), flow])),
    ),
  ]
}

export function stepsOf(...flows: readonly Flow[]): Step[] {
  return partsOf(...flows).filter((part) => typeof part !== 'string')
}

/** Includes tables. */
export function topicsOf(...flows: readonly Flow[]): string[] {
  return partsOf(...flows).flatMap((part) =>
    typeof part === 'string' ? part : 'table' in part ? part.table : [],
  )
}

/** Whether the step's results replace each other. Which of them appear depends on the order of arrival. */
export function isRevising(step: Operation): boolean {
  return step.kind === 'aggregate' && (emitsUpdates(step) || step.allowedLatenessMs !== undefined)
}

export function emitsUpdates({ window, emit }: Aggregation): boolean {
  return window === null || emit === 'updates'
}

/** Whether the step's results go to a topic with its name. The plain computation learns from it which revisions have appeared. */
export function isWritten(step: Step): boolean {
  return step.kind === 'to' || isRevising(step)
}

/** Whether the step's two inputs have a common origin. */
export function isBranchMeeting(step: Step): boolean {
  return 'other' in step && partsOf(step.other).some((part) => partsOf(step.input).includes(part))
}
