/** A key's event-time or wall-clock timers. The list is stored as one entry, with the due time of its earliest timer. */
import type { WriteBuffer } from './write-buffer.ts'
import type { StateTable } from './state-table.ts'

/** `setBy` is the id of the handler call that set the timer. Timers from earlier releases lack it. */
export type NamedTimer = readonly [name: string, atMs: number, setBy?: string]

export interface TimerList {
  /** The timers in firing order. */
  readonly timers: readonly NamedTimer[]
  /** A structured clone of the decoded record key. Set only if the key's serde can't decode synchronously. */
  readonly key?: string | undefined
}

export function loadTimers(draft: WriteBuffer, table: StateTable, key: string): TimerList {
  const { value } = draft.get(table, key)
  return value === null ? { timers: [] } : (JSON.parse(value) as TimerList)
}

export function storeTimers(draft: WriteBuffer, table: StateTable, key: string, list: TimerList): void {
  const [first] = list.timers
  if (first === undefined) return draft.delete(table, key)
  const ascii = JSON.stringify(list).replaceAll(
    /[\u0080-\uffff]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  )
  draft.set(table, key, ascii, first[1])
}

export function withoutTimer(timers: readonly NamedTimer[], name: string): NamedTimer[] {
  return timers.filter(([each]) => each !== name)
}

/** Timers of the same time fire in the order in which they were set. */
export function withTimer(timers: readonly NamedTimer[], timer: NamedTimer): NamedTimer[] {
  const others = withoutTimer(timers, timer[0])
  return others.toSpliced(others.findLastIndex(([, atMs]) => atMs <= timer[1]) + 1, 0, timer)
}
