/** Checks the scalars, enums and map keys of a program's message. protobuf-es checks the ranges of integers. */
import { type DescEnum, type DescField, ScalarType } from '@bufbuild/protobuf'
import { describeFloat, type FloatKind } from '../float-rounding.ts'
import { integerTypeOf } from './message-shape.ts'

type Check = (value: unknown) => void

const DIGITS = /^-?\d{1,20}$/

export function scalarCheck(field: DescField, scalar: ScalarType): Check {
  if (scalar === ScalarType.STRING) return (value) => checkText(field, value)
  if (scalar === ScalarType.BOOL)
    return (value) => {
      if (typeof value !== 'boolean') throw wrongTypeError(field, 'a boolean')
    }
  if (scalar === ScalarType.BYTES)
    return (value) => {
      if (!ArrayBuffer.isView(value) || (value as Uint8Array).BYTES_PER_ELEMENT !== 1)
        throw wrongTypeError(field, 'a Uint8Array')
    }
  if (scalar === ScalarType.FLOAT) return floatCheck(field, 'float')
  if (scalar === ScalarType.DOUBLE) return floatCheck(field, 'double')
  return integerTypeOf(scalar)!.bits === 64 ? longCheck(field) : (value) => checkNumeric(field, value)
}

/** A consumer takes a number that a closed enum lacks for an unset field. */
export function enumCheck(field: DescField, { open, values, typeName }: DescEnum): Check {
  const numbers = new Set(values.map(({ number }) => number))
  return (value) => {
    if (!isNumeric(value) || !(open || numbers.has(Number(value))))
      throw wrongTypeError(field, `a number of the enum ${typeName}`)
  }
}

export function checkText(field: DescField, value: unknown): void {
  if (typeof value !== 'string') throw wrongTypeError(field, 'a string')
  if (!value.isWellFormed())
    throw wrongTypeError(field, 'a string without a lone surrogate, which UTF-8 lacks')
}

/** protobuf-es would take the key "12 eggs" for 12, and "no" for true. */
export function checkMapKey(field: DescField & { fieldKind: 'map' }, key: string): void {
  if (field.mapKey === ScalarType.STRING) return checkText(field, key)
  const isBoolean = field.mapKey === ScalarType.BOOL
  if (isBoolean ? key === 'true' || key === 'false' : /^(?:0|-?[1-9]\d*)$/.test(key)) return
  throw wrongTypeError(
    field,
    `a map whose keys are ${isBoolean ? 'true or false' : 'integers without leading zeros'}`,
  )
}

export function wrongTypeError(location: { toString(): string }, expected: string): TypeError {
  return new TypeError(`${location.toString()} must be ${expected}`)
}

function floatCheck(field: DescField, kind: FloatKind): Check {
  return (value) => {
    checkNumeric(field, value)
    const stored = kind === 'float' ? Math.fround(Number(value)) : Number(value)
    if (!Number.isFinite(stored) && (typeof value !== 'number' || Number.isFinite(value)))
      throw wrongTypeError(field, describeFloat(kind))
  }
}

/** A number beyond 2^53 may have lost digits already. */
function longCheck(field: DescField): Check {
  return (value) => {
    checkNumeric(field, value)
    if (typeof value === 'number' && !Number.isSafeInteger(value))
      throw wrongTypeError(field, 'a bigint or a safe integer')
  }
}

function checkNumeric(field: DescField, value: unknown): void {
  if (!isNumeric(value)) throw wrongTypeError(field, 'a number')
}

function isNumeric(value: unknown): boolean {
  return (
    typeof value === 'number' ||
    typeof value === 'bigint' ||
    (typeof value === 'string' && DIGITS.test(value))
  )
}
