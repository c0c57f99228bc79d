/**
 * Runs the batches of moves that one command plans, under one throttle, and cleans up after them.
 * It keeps no state outside the cluster, so the next command can finish what a killed one began.
 */
import { messageOf } from '@millrace/base'
import { type Admin, BrokerError, PartialFailureError, partitionName } from '@millrace/client'
import type { Reassignment } from '../partitions/reassignment-file.ts'
import { throttledText, throttlesText } from '../partitions/reassignment-state.ts'
import { clearThrottles, setThrottles } from '../partitions/reassignment-throttle.ts'
import type { Place } from '../partitions/selection.ts'
import { type WatchOptions, watchReassignments } from '../partitions/watched-run.ts'
import type { Output } from '../terminal/output.ts'
import { plural } from '../terminal/units.ts'
import { patiently } from './patience.ts'

const CLEAN_UP_MS = 20_000

interface BatchOptions extends WatchOptions {
  /** Bytes a second for each broker. */
  readonly throttle: number | undefined
}

export class MoveBatches {
  readonly #admin: Admin
  readonly #options: BatchOptions
  readonly #names = new Set<string>()

  constructor(admin: Admin, options: BatchOptions) {
    this.#admin = admin
    this.#options = options
  }

  async run(moves: readonly Reassignment[], onPoll?: () => void): Promise<void> {
    const { throttle, output } = this.#options
    for (const move of moves) this.#names.add(partitionName(move))
    if (throttle !== undefined)
      output.note(throttledText(await setThrottles(this.#admin, moves, throttle), throttle))
    await watchReassignments(this.#admin, moves, { ...this.#options, onPoll, keepsFactor: true })
  }

  /** Cancels the unfinished moves after a failure or Ctrl-C, and removes the throttles. */
  async abandon(): Promise<void> {
    if (this.#names.size === 0) return
    const { output } = this.#options
    try {
      const cancelled = await cancelMoves(this.#admin, output, this.#names)
      output.note(
        `${plural(cancelled.length, 'move')} cancelled. Finished moves stay, and the same command goes on from there.`,
      )
    } catch (error) {
      // The caller reports the first failure, which this one must not hide.
      output.error({
        code: 'CLEAN_UP_FAILED',
        message: `moves or throttles may be left: ${messageOf(error)}`,
        hint: 'Repeat the command, or run `millrace cluster rebalance --cancel`.',
      })
    }
  }
}

/** Also removes the throttles. @param names of the partitions; all if left out */
export async function cancelMoves(
  admin: Admin,
  output: Output,
  names?: ReadonlySet<string>,
): Promise<Place[]> {
  const cancelled = new Map<string, Place>()
  await patiently({ waitMs: CLEAN_UP_MS, output }, async () => {
    const places = (await admin.listPartitionReassignments())
      .filter((move) => names?.has(partitionName(move)) ?? true)
      .map(({ topic, partition }) => ({ topic, partition }))
    for (const place of places) cancelled.set(partitionName(place), place)
    for (const name of await cancel(admin, places)) cancelled.delete(name)
    await removeThrottles(admin, output)
  })
  return [...cancelled.values()]
}

/** @returns the names of the partitions that finished their move first */
async function cancel(admin: Admin, places: readonly Place[]): Promise<string[]> {
  try {
    await admin.alterPartitionReassignments(places.map((place) => ({ ...place, replicas: null })))
    return []
  } catch (error) {
    if (isTooLate(error)) return places.map(partitionName)
    if (error instanceof PartialFailureError && [...error.failures.values()].every(isTooLate))
      return [...error.failures.keys()]
    throw error
  }
}

function isTooLate(error: unknown): boolean {
  return error instanceof BrokerError && error.code === 'NO_REASSIGNMENT_IN_PROGRESS'
}

export async function removeThrottles(admin: Admin, output: Output): Promise<void> {
  const text = throttlesText(await clearThrottles(admin, null))
  if (text !== null) output.note(text)
}
