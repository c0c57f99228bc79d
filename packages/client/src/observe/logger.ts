/** The clients' log. No logger gets more of an error than `describeError` keeps. */
import { isError } from '@millrace/base'
import type { Logger as EnvLogger } from '@millrace/base'
import { MillraceError } from '../errors.ts'
import { describeError } from './describe-error.ts'

/** Any logger with pino's methods. The field `err` has a copy of an error, with only its name, message and stack. */
export interface Logger {
  /** Logs a detail for debugging. */
  debug(fields: object, message: string): void
  /** Logs a normal event. */
  info(fields: object, message: string): void
  /** Logs a problem that may need attention. */
  warn(fields: object, message: string): void
  /** Logs a failure. */
  error(fields: object, message: string): void
}

const LEVELS = ['debug', 'info', 'warn', 'error'] as const

export function isLogger(value: unknown): value is Logger {
  return LEVELS.every((level) => typeof (value as Partial<Logger> | null)?.[level] === 'function')
}

/**
 * @param errorField where the logger expects an error
 * @param context is added to every line
 */
export function toClientLog(logger: Logger, errorField: 'err' | 'error', context: object = {}): EnvLogger {
  const createLogMethod = (level: keyof Logger) => (fields: object, message: string) => {
    const { error, ...others }: { readonly error?: unknown } = { ...context, ...fields }
    if (error === undefined) logger[level](others, message)
    else logger[level]({ ...others, [isError(error) ? errorField : 'error']: toLoggedError(error) }, message)
  }
  return {
    debug: createLogMethod('debug'),
    info: createLogMethod('info'),
    warn: createLogMethod('warn'),
    error: createLogMethod('error'),
    child: (fields) => toClientLog(logger, errorField, { ...context, ...fields }),
  }
}

/** A copy without `cause` and other properties, except a `MillraceError`'s code. A thrown value that is no error becomes text. */
export function toLoggedError(thrown: unknown): Error | string {
  const { message, exception: name, stacktrace: stack } = describeError(thrown)
  if (!isError(thrown)) return message
  return Object.assign(
    new Error(message),
    { name, stack },
    thrown instanceof MillraceError && { code: thrown.code },
  )
}
