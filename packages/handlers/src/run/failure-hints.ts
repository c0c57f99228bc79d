/**
 * Names the remedy for a handler that fails because a record's value has an unexpected type. The handler's own error, such as
 * "Cannot mix BigInt and other types", doesn't say where the value came from. A hint is only a likely cause.
 */
import { SerdeError } from '@millrace/client'
import type { AttemptedJobs } from './attempts.ts'

const LONG_INTEGER = /(?<=^|[:,[\s])-?\d{16,}(?=$|[,\]}\s])/g
const BIGINT_HINT =
  "The record has an integer beyond 2^53, which JSON serdes read as a bigint. For a number, give the serde { bigNumbers: 'round' }"
const WRAPPED_START = '{"$millrace.value":'
const WRAPPED_HINT =
  "The record is a state store's value that is wrapped with its types, such as a Date. Read value['$millrace.value']"

/** @returns a sentence to append to the error's message, or an empty string */
export function formatFailureHint({ jobs }: AttemptedJobs, error: unknown): string {
  let hint: string | undefined
  for (const { message } of jobs) hint ??= findRecordHint(message.raw.value, error)
  return hint === undefined ? '' : `. ${hint}`
}

function findRecordHint(value: Buffer | null, error: unknown): string | undefined {
  if (value === null || !isTypeMismatch(error)) return undefined
  if (value.toString('latin1', 0, WRAPPED_START.length) === WRAPPED_START) return WRAPPED_HINT
  // A serde that fails to decode a bigint names the remedy itself.
  if (error instanceof SerdeError && error.code === 'DECODE') return undefined
  const integers = value.toString('latin1').match(LONG_INTEGER) ?? []
  return integers.some((digits) => String(Number(digits)) !== digits) ? BIGINT_HINT : undefined
}

function isTypeMismatch(error: unknown): error is Error {
  return error instanceof TypeError || error instanceof RangeError || error instanceof SerdeError
}
