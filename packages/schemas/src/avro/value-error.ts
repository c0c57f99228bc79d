import { isBytes } from '@millrace/base'
import { ExactNumber } from '@millrace/schema-formats'

const SHOWN_LENGTH_MAX = 60

/** A value does not match its schema. The field path is built as the error propagates, so valid values don't pay for it. */
export class ValueError extends Error {
  readonly #problem: string
  #path = ''

  constructor(problem: string) {
    super(problem)
    this.#problem = problem
  }

  static mismatch(what: string, value: unknown): ValueError {
    return new ValueError(`expected ${what}, got ${describeValue(value)}`)
  }

  /** Prepends a field, key or index to a `ValueError`'s path. Other errors are returned unchanged. */
  static prependPath(step: string | number, error: unknown): unknown {
    if (!(error instanceof ValueError)) return error
    const isName = typeof step === 'string' && /^[\p{L}\d_]{1,200}$/u.test(step)
    error.#path = (isName ? `.${step}` : `[${describeValue(step)}]`) + error.#path
    error.message = `${error.#path.slice(isName ? 1 : 0)}: ${error.#problem}`
    return error
  }
}

function describeValue(value: unknown): string {
  if (value === undefined) return 'nothing'
  if (typeof value === 'string') return JSON.stringify(truncate(value))
  if (isBytes(value)) return `${value.length} bytes`
  if (Object(value) !== value || value instanceof ExactNumber) return truncate(String(value as number))
  const tag = builtInTypeOf(value)
  return tag === 'Object' || tag === 'Array' ? `an ${tag.toLowerCase()}` : `a ${tag}`
}

/** Returns a name such as "Date" or "Map". Unlike `instanceof`, this works for objects from another `vm` context. */
export function builtInTypeOf(value: unknown): string {
  return Object.prototype.toString.call(value).slice(8, -1)
}

/** False for an array, a `Date`, a `Map` and the like, whose content is not in their properties. */
export function isOrdinaryObject(value: unknown): value is Record<string, unknown> {
  return Object.prototype.toString.call(value) === '[object Object]'
}

function truncate(text: string): string {
  return text.length > SHOWN_LENGTH_MAX ? `${text.slice(0, SHOWN_LENGTH_MAX)}…` : text
}
