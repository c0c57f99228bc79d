/** Parses tests such as `$.to.city = BOS`: a path into a JSON value, and a comparison. Pure. */
import type { ValueShape } from '@millrace/schemas/tools'
import {
  NumberText,
  type PathSegment,
  parseValue,
  type TypedValue,
  valuesAt,
  WILDCARD,
} from './typed-value.ts'
import { Literal, textOf } from './value-order.ts'

/** Text that is not JSON matches no condition. */
export type JsonCondition = (json: string, shape?: ValueShape) => boolean

export class FilterError extends Error {
  override readonly name = 'FilterError'
}

const PATH_SEGMENT = /^(?:\.([\p{L}\p{N}_$-]+)|\[(\d+)\]|\[(\*)\]|\[(?:'([^']*)'|"([^"]*)")\])/u
const COMPARISON = /^\s*(==|=|!=|<=|>=|<|>|~)\s*(.+)$/s
/** Detects a second condition, which would otherwise be read as part of the first one's value. */
const SECOND_CONDITION = /^[^'"].*(?:\sand\s|\sor\s|&&|\|\|) ?\$[.[]/is

/** @returns null for the other forms of filter @throws FilterError */
export function jsonConditionOf(filter: string): JsonCondition | null {
  const text = filter.trim()
  if (!/^\$[.[]/.test(text)) return null
  const steps: PathSegment[] = []
  let rest = text.slice(1)
  for (let match = PATH_SEGMENT.exec(rest); match !== null; match = PATH_SEGMENT.exec(rest)) {
    const [all, name, index, every, single, double] = match
    steps.push(name ?? single ?? double ?? (every === undefined ? Number(index) : WILDCARD))
    rest = rest.slice(all.length)
  }
  if (steps.length > 0 && rest.trim() === '') return anyAt(steps, ({ isOmitted }) => isOmitted !== true)
  const [, operator, wanted] = COMPARISON.exec(rest) ?? []
  if (steps.length === 0 || operator === undefined || wanted === undefined)
    throw new FilterError(
      `“${rest.trim() || text}” is not understood. Examples: $.to = BOS, $.items[0].price > 10`,
    )
  if (SECOND_CONDITION.test(wanted))
    throw new FilterError(
      'A filter takes one test, without “and” or “or”. To search for this text, put it in quotes',
    )
  return anyAt(steps, createComparison(operator, parseLiteral(wanted.trim())))
}

function anyAt(path: readonly PathSegment[], test: (found: TypedValue) => boolean): JsonCondition {
  return (json, shape) => {
    try {
      return valuesAt({ value: parseValue(json), shape }, path).some(test)
    } catch (error) {
      // The text is not JSON, or is nested too deeply to print.
      if (error instanceof SyntaxError || error instanceof RangeError) return false
      throw error
    }
  }
}

/** Parses a literal as JSON. Anything else is taken as text, without its single quotes. */
function parseLiteral(text: string): Literal {
  const quoted = /^'(.*)'$/s.exec(text)?.[1]
  if (quoted !== undefined) return new Literal(quoted)
  try {
    const value = parseValue(text)
    // A number keeps its spelling, so that 12.30 also finds the string "12.30".
    return new Literal(typeof value === 'number' ? new NumberText(text) : value)
  } catch {
    return new Literal(text)
  }
}

function createComparison(operator: string, wanted: Literal): (found: TypedValue) => boolean {
  switch (operator) {
    case '<':
      return (found) => wanted.order(found) < 0
    case '<=':
      return (found) => wanted.order(found) <= 0
    case '>':
      return (found) => wanted.order(found) > 0
    case '>=':
      return (found) => wanted.order(found) >= 0
    case '~':
      return ({ value, isOmitted }) =>
        !(isOmitted === true && value === null) &&
        textOf(value).toLowerCase().includes(wanted.text.toLowerCase())
    case '!=':
      return (found) => !wanted.isEqualTo(found)
    default:
      return (found) => wanted.isEqualTo(found)
  }
}
