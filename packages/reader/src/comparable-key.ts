/**
 * Keys in a form that a `Map` can compare: their stored bytes, as a string with one character per byte. The schema id is left out,
 * so that a key stays the same when its schema changes.
 */
import { asBuffer } from '@millrace/base'
import { registrationOf, schemaHeaderOf, SerdeError } from '@millrace/client'
import type { Serde } from '@millrace/client'
import type { Message } from './message.ts'

/** Converts a key as a producer would get it. @throws the serde's error for a key that it rejects */
export function toComparableKey<KeyInput>(key: KeyInput, serde: Serde<unknown, KeyInput>): string {
  const registration = registrationOf(serde)
  if (registration !== undefined) return key === null ? '' : toLatin1(registration.payloadFor(key))
  // Skip an asynchronous validator, because a lookup cannot wait for it. That is safe: no record has an invalid key.
  const encoded = (serde.validation?.mayBeAsync() === true ? serde.validation : serde).encode(key)
  return encoded === null ? '' : toLatin1(typeof encoded === 'string' ? Buffer.from(encoded) : encoded)
}

/** @param stored the message's raw key */
export function comparableKeyOf(
  message: Message<unknown, unknown>,
  stored: Buffer,
  serde: Serde<unknown, never>,
): string {
  const registration = registrationOf(serde)
  if (registration === undefined) return toLatin1(stored)
  if (registration.comparesDecodedKeys !== true)
    return toLatin1(registration.payloadIn(stored, schemaHeaderOf(message.headers, 'key')))
  try {
    return toLatin1(registration.payloadFor(message.key as never))
  } catch (error) {
    // The caller decodes the key again, and reports the error.
    if (error instanceof SerdeError) return toLatin1(stored)
    throw error
  }
}

function toLatin1(bytes: Uint8Array): string {
  return asBuffer(bytes).toString('latin1')
}
