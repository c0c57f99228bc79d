/** Parses tests such as `$.to.city = BOS`: a path into a JSON value, and a comparison. Pure. */
import { parseExactJson, stringifyExactJson } from '@millrace/base'

export type JsonCondition = (value: unknown) => boolean

export class FilterError extends Error {
  override readonly name = 'FilterError'
}

const WILDCARD = Symbol('[*]')
type PathSegment = string | number | typeof WILDCARD

const PATH_SEGMENT = /^(?:\.([\p{L}\p{N}_$-]+)|\[(\d+)\]|\[(\*)\]|\[(?:'([^']*)'|"([^"]*)")\])/u
const COMPARISON = /^\s*(==|=|!=|<=|>=|<|>|~)\s*(.+)$/s
/** Detects a second condition, which would otherwise be read as part of the first one's value. */
const SECOND_CONDITION = /^[^'"].*(?:\sand\s|\sor\s|&&|\|\|) ?\$[.[]/is

/** @throws FilterError */
export function parseJsonCondition(text: string): JsonCondition {
  const steps: PathSegment[] = []
  let rest = text.slice(1)
  for (let match = PATH_SEGMENT.exec(rest); match !== null; match = PATH_SEGMENT.exec(rest)) {
    const [all, name, index, every, single, double] = match
    steps.push(name ?? single ?? double ?? (every === undefined ? Number(index) : WILDCARD))
    rest = rest.slice(all.length)
  }
  if (steps.length > 0 && rest.trim() === '') return (value) => valuesAt(value, steps).length > 0
  const [, operator, wanted] = COMPARISON.exec(rest) ?? []
  if (steps.length === 0 || operator === undefined || wanted === undefined)
    throw new FilterError(
      `“${rest.trim() || text}” is not understood. Examples: $.to = BOS, $.items[0].price > 10`,
    )
  if (SECOND_CONDITION.test(wanted))
    throw new FilterError(
      'A filter takes one test, without “and” or “or”. To search for this text, put it in quotes',
    )
  const compare = createComparison(operator, parseLiteral(wanted.trim()))
  return (value) => valuesAt(value, steps).some(compare)
}

function valuesAt(value: unknown, steps: readonly PathSegment[]): unknown[] {
  let found = [value]
  for (const step of steps) {
    found = found.flatMap((from) => {
      if (typeof from !== 'object' || from === null) return []
      if (step === WILDCARD) return Object.values(from)
      return Object.hasOwn(from, step) ? [(from as Record<Exclude<PathSegment, symbol>, unknown>)[step]] : []
    })
  }
  return found
}

/** Parses a literal as JSON. Anything else is taken as text, without its single quotes. */
function parseLiteral(text: string): unknown {
  const quoted = /^'(.*)'$/s.exec(text)?.[1]
  if (quoted !== undefined) return quoted
  try {
    return parseExactJson(text)
  } catch {
    return text
  }
}

function createComparison(operator: string, wanted: unknown): JsonCondition {
  const text = stringifyValue(wanted)
  const order = (value: unknown): number => {
    if (isNumeric(wanted))
      return isNumeric(value) ? (value < wanted ? -1 : value > wanted ? 1 : 0) : Number.NaN
    return typeof value === 'string' ? (value < text ? -1 : value > text ? 1 : 0) : Number.NaN
  }
  const isEqual = (value: unknown): boolean => order(value) === 0 || stringifyValue(value) === text
  switch (operator) {
    case '<':
      return (value) => order(value) < 0
    case '<=':
      return (value) => order(value) <= 0
    case '>':
      return (value) => order(value) > 0
    case '>=':
      return (value) => order(value) >= 0
    case '~':
      return (value) => stringifyValue(value).toLowerCase().includes(text.toLowerCase())
    case '!=':
      return (value) => !isEqual(value)
    default:
      return isEqual
  }
}

function stringifyValue(value: unknown): string {
  return typeof value === 'string' ? value : stringifyExactJson(value)
}

function isNumeric(value: unknown): value is number | bigint {
  return typeof value === 'number' || typeof value === 'bigint'
}
