/** Parses the position to start consuming from: `earliest`, `latest`, an offset, or an absolute or relative time. */
import { InvalidArgumentError } from 'commander'
import { parseDuration } from '../options/duration.ts'
import { parseDateTime } from './date-time.ts'

export type StartPosition =
  | 'earliest'
  | 'latest'
  | { readonly offset: number }
  | { readonly timestamp: number }

/** Numbers from this value up (September 2001 in ms) are read as timestamps, because no real offset is that large. */
const TIMESTAMP_MIN = 1e12

/** @throws InvalidArgumentError whose message lists the accepted formats */
export function parseStartPosition(text: string): StartPosition {
  if (text === 'earliest' || text === 'latest') return text
  if (/^\d{1,16}$/.test(text)) {
    const number = Number(text)
    return number < TIMESTAMP_MIN ? { offset: number } : { timestamp: number }
  }
  const agoMs = text.startsWith('-') ? parseDuration(text.slice(1)) : null
  if (agoMs !== null) return { timestamp: Date.now() - agoMs }
  const timestamp = parseDateTime(text)
  if (timestamp !== null) return { timestamp }
  // kcat and rpk count records back from the end with `-o -10`, and kubectl chooses the format with `-o json`.
  if (/^-\d+$/.test(text))
    throw new InvalidArgumentError(
      `For the newest records, use \`millrace consume TOPIC --last ${text.slice(1)}\`. A time needs a unit, such as ${text}m.`,
    )
  if (text === 'json' || text === 'csv') throw new InvalidArgumentError(`Write \`--output ${text}\`.`)
  throw new InvalidArgumentError(
    'Give earliest, latest, an offset, a time (2026-11-23T08:00Z, or 1795420800000 as consume prints it), or how long ago (-15m).',
  )
}
