/**
 * Decides what happens to a number that a float or a double can't hold. The schema's author chose that precision, so the number is
 * rounded. Only a number that would become an infinity is rejected.
 */
import { isSameNumber } from '@millrace/base'

export type FloatKind = 'float' | 'double'
type Rounding = 'exact' | 'rounded' | 'rejected'

/** An integer of up to 64 bits, written without an exponent. */
const PLAIN_INTEGER = /^-?\d{1,20}(?:\.0*)?$/
/** The limit of `toPrecision`. */
const DIGITS_MAX = 100

/** A decimal number counts as exact if the stored value prints with the same digits, as the float 0.1 does. */
export function roundingOfText(text: string, kind: FloatKind): Rounding {
  const stored = kind === 'float' ? Math.fround(Number(text)) : Number(text)
  if (!Number.isFinite(stored)) return 'rejected'
  if (isSameNumber(String(stored), text)) return 'exact'
  const digits = /[1-9](?:\d*[1-9])?/.exec(text.replaceAll(/\.|e.*/gi, ''))?.[0].length ?? 1
  return isSameNumber(stored.toPrecision(Math.min(digits, DIGITS_MAX)), text) ? 'exact' : 'rounded'
}

/** Integers are often ids, counts or amounts, so a union rounds one only if it has no other branch for it. */
export function isPlainInteger(text: string): boolean {
  return PLAIN_INTEGER.test(text)
}

/** Says what a field accepts, for the error about a rejected number. */
export function describeFloat(kind: FloatKind): string {
  return kind === 'float'
    ? 'a number that a float can hold (up to 3.4e38)'
    : 'a number that a double can hold (up to 1.7e308)'
}
