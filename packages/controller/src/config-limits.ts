/**
 * Limits how much configuration one request may set, because every node keeps it in memory and it is written in one
 * append.
 */
import { ErrorCode } from '@millrace/protocol'
import { type Refusal, refusal } from './decision.ts'

interface ConfigSetting {
  readonly name: string
  readonly value: string | null
}

/** Limit on all keys and values of a request together, in UTF-16 units. */
const REQUEST_LENGTH_MAX = 2 ** 20
/** Limit on one value, as in Kafka. */
const VALUE_LENGTH_MAX = 32_767

/** @returns POLICY_VIOLATION for the whole request if it sets too much; otherwise null */
export function tooMuchConfig(
  resources: readonly { readonly configs: readonly ConfigSetting[] }[],
): Refusal | null {
  let length = 0
  for (const { configs } of resources) {
    for (const { name, value } of configs) length += name.length + (value?.length ?? 0)
  }
  if (length <= REQUEST_LENGTH_MAX) return null
  return refusal(
    ErrorCode.POLICY_VIOLATION,
    `The request sets ${length} characters of configuration, and at most ${REQUEST_LENGTH_MAX} are allowed at once. Set fewer keys per request, or shorter values.`,
  )
}

/** @returns INVALID_REQUEST if the value is too long; otherwise null */
export function tooLongValue(name: string, value: string): Refusal | null {
  if (value.length <= VALUE_LENGTH_MAX) return null
  return refusal(
    ErrorCode.INVALID_REQUEST,
    `The value of ${name} would be ${value.length} characters long, and at most ${VALUE_LENGTH_MAX} are allowed.`,
  )
}
