/** Values for the round-trip properties, drawn near the limits of the formats' types. */
import fc from 'fast-check'

const nearPowerOfTwo = fc
  .tuple(fc.constantFrom(0n, 24n, 31n, 32n, 53n, 63n, 64n), fc.bigInt(-2n, 2n), fc.constantFrom(1n, -1n))
  .map(([bits, offset, sign]) => sign * 2n ** bits + offset)

export const integers = fc.oneof(nearPowerOfTwo, fc.bigInt(-(2n ** 64n), 2n ** 64n), fc.bigInt(-999n, 999n))

/** JSON numbers, with more digits than any type holds. */
export const numberTexts = fc
  .tuple(
    integers,
    fc.constantFrom('', '', '', '.0', '.5', '.1', '.123456789', '.00000000000000000001'),
    fc.constantFrom('', '', '', '', 'e2', 'E-2', 'e40', 'e-60', 'e400', 'e-400'),
  )
  .map((parts) => parts.join(''))

/** Includes days that don't exist. */
export const dateTexts = fc
  .tuple(
    fc.integer({ min: 1900, max: 2099 }),
    fc.integer({ min: 1, max: 12 }),
    fc.constantFrom(1, 28, 29, 30, 31),
  )
  .map((parts) => parts.map((part) => String(part).padStart(2, '0')).join('-'))

/** Each is valid for some types, and nearly valid for others. */
export const programValues = fc.oneof(
  integers,
  integers.map(Number),
  fc.double(),
  fc.float(),
  numberTexts,
  dateTexts,
  fc.string({ unit: 'binary', maxLength: 3 }),
  fc.uint8Array({ maxLength: 3 }),
  fc.date(),
  fc.constantFrom<unknown>(
    null,
    true,
    false,
    'a\uD83D',
    [1],
    new Set([1]),
    new Map([['a', 1]]),
    Uint16Array.of(256),
  ),
)

/** The exact value of a decimal text, in a form that is equal for equal numbers. */
export function exactNumber(text: string): string {
  const [, sign, whole = '', fraction = '', exponent = '0'] = /^(-?)(\d+)(?:\.(\d+))?(?:e(.+))?$/i.exec(text)!
  const digits = (whole + fraction).replace(/0+$/, '')
  return digits === '' ? '0' : `${sign}${BigInt(digits)}e${Number(exponent) + whole.length - digits.length}`
}

/** Equal for values that differ only in their JavaScript type, such as 1 and 1n, or a Buffer and a Uint8Array. */
export function meaningOf(value: unknown): unknown {
  if (typeof value === 'bigint' || (Number.isInteger(value) && !Object.is(value, -0)))
    return BigInt(value as bigint)
  return value instanceof Uint8Array ? { bytes: [...value] } : value
}

/** Whether a printed number has the given one's value, or its exact binary value begins with the given digits. */
export function isSameAmount(printed: string, given: string, toStored: (value: number) => number): boolean {
  const exact = exactNumber(given)
  const digits = /\d+/.exec(exact)![0].length
  return (
    exactNumber(printed) === exact || exactNumber(toStored(Number(printed)).toPrecision(digits)) === exact
  )
}
