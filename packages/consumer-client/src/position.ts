/** A place in a partition, as applications name it. */
import { ConfigError } from '@millrace/client'

/** An offset, the first record that is not older than a time, or one of the ends of the log. */
export type Position =
  | 'beginning'
  | 'end'
  | { readonly offset: number }
  | { readonly timestamp: number | Date }

/** @throws ConfigError for an invalid position */
export function requirePosition(option: string, position: Position): void {
  if (position === 'beginning' || position === 'end') return
  if (typeof position === 'object' && position !== null) {
    if ('offset' in position && Number.isSafeInteger(position.offset) && position.offset >= 0) return
    if ('timestamp' in position && Number.isSafeInteger(Number(position.timestamp))) return
  }
  const given = JSON.stringify(position)
  throw new ConfigError(`${option} must be 'beginning', 'end', { offset } or { timestamp }, not ${given}`)
}
