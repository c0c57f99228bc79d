import { registeredSerde, registrationOf } from './registration.ts'
import { type Serde, withValidation } from './serde.ts'

/**
 * Adds null to the values of `inner`, for tombstones of a compacted topic and for optional keys.
 *
 * @example
 * ```ts
 * const profiles = topic('profiles', { key: string(), value: nullable(json(profileSchema)) })
 * await producer.send(profiles, { key: 'ada', value: null })
 * ```
 */
export function nullable<Out, In>(inner: Serde<Out, In>): Serde<Out | null, In | null> {
  const registration = registrationOf(inner)
  if (registration !== undefined) return registeredSerde(registration.wrapped(nullable))
  const serde: Serde<Out | null, In | null> = {
    encode: (value) => (value === null ? null : inner.encode(value)),
    decode: (stored) => (stored === null ? null : inner.decode(stored)),
  }
  const { validation } = inner
  if (validation === undefined) return serde
  return withValidation(serde, {
    mayBeAsync: () => validation.mayBeAsync(),
    isOneWay: () => validation.isOneWay?.() === true,
    check: (value) => (value === null ? null : validation.check(value)),
    encode: (value) => (value === null ? null : validation.encode(value)),
    decode: (stored) => (stored === null ? Promise.resolve(null) : validation.decode(stored)),
  })
}
