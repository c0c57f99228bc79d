/** A message's identity. Pure. */
import { createHash } from 'node:crypto'
import type { MessageHeader, RawMessage } from '@millrace/reader'
import type { Origin } from './failures/failure-headers.ts'

/** Keeps the id of a dead letter that a redrive has edited. */
export const ID_HEADER = 'millrace.id'

/** A message as it was in its original topic. Retries and dead letters keep all of these fields. */
export interface IdentifiedMessage extends Origin {
  readonly timestamp: number
  readonly raw: RawMessage
  readonly headers: readonly MessageHeader[]
}

/**
 * Returns `TOPIC/PARTITION/OFFSET/HASH`. The position alone would repeat in a recreated topic and in another cluster. Never change
 * the hash: applications and the receivers of webhooks store ids across an upgrade.
 */
export function messageId({ topic, partition, offset, timestamp, raw, headers }: IdentifiedMessage): string {
  const position = `${topic}/${partition}/${offset}/`
  const kept = headers.findLast(({ key }) => key === ID_HEADER)?.value?.toString()
  // A header that an application has forwarded to another record names another position.
  if (kept?.startsWith(position) === true && /^[\da-f]{32}$/.test(kept.slice(position.length))) return kept
  const hash = createHash('sha256').update(`${position}${timestamp}/${raw.key?.length ?? -1}/`)
  for (const bytes of [raw.key, raw.value]) if (bytes !== null) hash.update(bytes)
  return position + hash.digest('hex').slice(0, 32)
}
