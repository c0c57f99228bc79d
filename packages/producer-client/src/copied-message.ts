/** Completes a record such as `{ ...message, value }`, which has none of the message's fields. */
import { ORIGINAL_MESSAGE, type OriginalMessage } from '@millrace/base'
import { raw, type Warnings } from '@millrace/client'

/**
 * Takes a missing key, value or headers from the message, but not its partition or timestamp, which belong to its own topic. Also
 * warns, because `const { headers, ...rest } = message` makes the same copy, and is meant to drop the headers.
 */
export function completeCopy<Given extends object>(
  record: Given,
  topic: string | { readonly name: string; readonly key: unknown; readonly value: unknown },
  warnings: Warnings | undefined,
): Given {
  const original = (record as { [ORIGINAL_MESSAGE]?: OriginalMessage } | null)?.[ORIGINAL_MESSAGE]
  if (original === undefined || (original as object) === record) return record
  const completed = { ...record } as Record<string, unknown>
  const name = typeof topic === 'string' ? topic : topic.name
  for (const field of ['key', 'value', 'headers'] as const) {
    if (field in record) continue
    const isRaw = typeof topic === 'string' || (field !== 'headers' && topic[field] === raw())
    completed[field] = original.fieldForCopy(field, isRaw)
    warnings?.warn(
      `copy:${name}`,
      `a copy such as { ...message } lacks the message's fields, so a record for ${name} gets the missing ones from the message. Name them instead: { key: message.key, value, headers: message.headers }`,
    )
  }
  return completed as Given
}
