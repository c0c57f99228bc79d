/**
 * What leaves the process of an error, in a log line or a dead letter: its name, message and stack, and those of its causes. Other
 * properties are left out, because they may hold credentials or records.
 */
import { inspect } from 'node:util'
import { isError, isSimulating, messageOf } from '@millrace/base'

export interface ErrorDescription {
  readonly message: string
  /** The error's name, or the name of its class if that sets none. */
  readonly exception: string
  /** Empty if the thrown value is no error. */
  readonly stacktrace: string
}

const CAUSES_MAX = 4
const BUILT_IN_ERROR_NAME = /^(?:Aggregate|Eval|Range|Reference|Syntax|Type|URI)?Error$/

/** Anything can be thrown, so this accepts any value. */
export function describeError(error: unknown): ErrorDescription {
  try {
    return {
      message: truncate(`${formatErrorMessage(error)}`, 1024),
      exception: truncate(`${exceptionNameOf(error)}`, 256),
      stacktrace: isError(error) ? truncate(formatStackTrace(error, CAUSES_MAX), 4096) : '',
    }
  } catch {
    // A getter or `toString` of the error threw. The log line or dead letter must still be written.
    return { message: 'the thrown value has no text', exception: typeof error, stacktrace: '' }
  }
}

/** Prefers an explicit `name`, then the class name, because subclasses inherit the uninformative name `Error`. */
function exceptionNameOf(error: unknown): string {
  if (typeof error !== 'object' || error === null) return typeof error
  const name: unknown = (Object.getPrototypeOf(error) as object | null)?.constructor?.name
  const className = typeof name === 'string' && name !== '' && name !== 'Object' ? name : null
  if (!isError(error)) return className ?? 'object'
  const hasExplicitName = Object.hasOwn(error, 'name') || !BUILT_IN_ERROR_NAME.test(error.name)
  return hasExplicitName ? error.name : (className ?? error.name)
}

function formatErrorMessage(error: unknown): string {
  if (!isError(error))
    return typeof error === 'string' ? error : inspect(error, { depth: 1, breakLength: Infinity })
  // If a host name has several addresses and connecting fails for all, Node throws an AggregateError with an empty message. Use
  // the messages of its inner errors.
  return error.message === '' ? innerErrors(error).map(messageOf).join('; ') : error.message
}

function formatStackTrace(error: unknown, depth: number): string {
  if (!isError(error)) return formatErrorMessage(error)
  const causes =
    depth <= 1 ? [] : [...innerErrors(error), ...(error.cause === undefined ? [] : [error.cause])]
  // Stack frames contain local paths, which would make a simulation seed replay differently on each machine.
  const own = isSimulating() ? String(error) : (error.stack ?? error.message)
  return [own, ...causes.map((cause) => formatStackTrace(cause, depth - 1))].join('\nCaused by: ')
}

function innerErrors(error: Error): unknown[] {
  const { errors } = error as Partial<AggregateError>
  return Array.isArray(errors) ? errors.slice(0, CAUSES_MAX) : []
}

/** Keeps at most `bytesMax` bytes of UTF-8, without splitting a character. */
function truncate(text: string, bytesMax: number): string {
  const bytes = Buffer.alloc(Math.min(bytesMax, text.length * 3))
  return bytes.toString('utf8', 0, bytes.write(text))
}
