/** Sends the clients' log lines to NestJS's logger. */
import { describeError, type Logger as ClientLogger } from '@millrace/client'
import { Logger } from '@nestjs/common'

const logger = new Logger('Millrace')

export const nestLog: ClientLogger = {
  // Drop debug lines, because NestJS would print them by default.
  debug: () => undefined,
  info: (_fields, message) => logger.log(message),
  warn: (_fields, message) => logger.warn(message),
  error: (_fields, message) => logger.error(message),
}

export function logError(what: string, error: unknown): void {
  const { message, stacktrace } = describeError(error)
  if (stacktrace === '') logger.error(`${what}: ${message}`)
  else logger.error(`${what}: ${message}`, stacktrace)
}
