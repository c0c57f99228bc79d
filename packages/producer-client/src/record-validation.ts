/** Runs the validators of a record's key and value, and keeps the result of asynchronous ones. */
import type { Serde, SerdeError, Topic } from '@millrace/client'
import { createEncodeError } from './encode-record.ts'

export class RecordValidation {
  /** False while a validator runs; then true if the record is valid, or else the validation error. */
  verdict: boolean | Error = false
  /** Resolves when `verdict` is final. Never rejects. */
  readonly settled: Promise<void>

  constructor(fields: readonly Promise<Error | null>[]) {
    this.settled = Promise.all(fields).then((errors) => {
      this.verdict = errors.find((error) => error !== null) ?? true
    })
  }
}

/** Returns null unless a validator is asynchronous. @throws SerdeError if a validator fails synchronously */
export function validateRecord<Key, Value>(
  topic: Topic<unknown, unknown, Key, Value>,
  key: Key,
  value: Value,
): RecordValidation | null {
  const keyCheck = validateField(topic.key, key, 'key', topic.name)
  const valueCheck = validateField(topic.value, value, 'value', topic.name)
  if (keyCheck === null && valueCheck === null) return null
  return new RecordValidation([keyCheck, valueCheck].filter((check) => check !== null))
}

function validateField<Input>(
  serde: Serde<unknown, Input>,
  value: Input,
  field: 'key' | 'value',
  topic: string,
): Promise<SerdeError | null> | null {
  const { validation } = serde
  if (validation === undefined) return null
  try {
    const pending = validation.check(value)
    return pending === null ? null : awaitValidationError(pending, value, field, topic)
  } catch (error) {
    throw createEncodeError(error, value, field, topic)
  }
}

function awaitValidationError(
  check: Promise<unknown>,
  value: unknown,
  field: 'key' | 'value',
  topic: string,
): Promise<SerdeError | null> {
  return check.then(
    () => null,
    (error: unknown) => createEncodeError(error, value, field, topic),
  )
}
