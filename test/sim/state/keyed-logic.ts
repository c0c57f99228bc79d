/** What the keyed application does with one key's state. The members run it on Millrace's state, and the judge on plain maps. */
import type { KeyTimers } from '@millrace/consumer-client'
import type { Input } from './state-input.ts'

/** `chain` is a hash of all the key's steps. `recent` has a time to live. Only the judge reads `total`. */
export const STORE_NAMES = ['chain', 'note', 'recent', 'total'] as const
export type StoreName = (typeof STORE_NAMES)[number]

export interface KeyAccess {
  readonly get: (store: StoreName) => unknown
  /** Undefined deletes the value. */
  readonly set: (store: StoreName, value: unknown) => void
  /** Null if the application has no timers. */
  readonly timers: KeyTimers | null
}

/** The output of a message or a timer: what it was, and the values that it found. */
export interface KeyedStep {
  readonly cause: number | readonly [timerName: string, atMs: number]
  readonly found: readonly [chain: unknown, note: unknown, recent: unknown]
}

/** A timer of this name follows the clock. The others are in event time. */
export const CLOCK_TIMER = 'clock'

/** @returns null if the message has no output */
export function applyMessage(key: KeyAccess, input: Input): KeyedStep | null {
  const { id, action, timerName, time, delayMs, clockTime } = input
  key.set('total', Number(key.get('total') ?? 0) + id)
  if (action === 'silent') return null
  const step = stepOf(key, id, key.get('recent'))
  if (action === 'note') key.set('note', `ñ${id}`.padEnd(id % 200, '.'))
  else if (action === 'erase') key.set('note', undefined)
  else if (action === 'recent') key.set('recent', id)
  else if (action === 'timer') key.timers?.set(timerName, { eventTime: time + delayMs })
  else if (action === 'clock') key.timers?.set(CLOCK_TIMER, { clockTime })
  else key.timers?.cancel(id % 4 === 0 ? CLOCK_TIMER : timerName)
  return step
}

export function applyTimer(key: KeyAccess, name: string, atMs: number): KeyedStep {
  // The event time at which a clock timer fires is not determined, so it leaves the store with a time to live alone.
  const step = stepOf(key, [name, atMs], name === CLOCK_TIMER ? null : key.get('recent'))
  if (name === 'a') key.timers!.set('b', { eventTime: atMs + 250 })
  else if (name === 'ü') key.set('recent', atMs)
  return step
}

function stepOf(key: KeyAccess, cause: KeyedStep['cause'], recent: unknown): KeyedStep {
  const chain = key.get('chain') ?? null
  const salt = typeof cause === 'number' ? cause : cause[1] % 1000
  key.set('chain', (Number(chain) * 31 + salt + 1) % 1_000_003)
  return { cause, found: [chain, key.get('note') ?? null, recent ?? null] }
}
