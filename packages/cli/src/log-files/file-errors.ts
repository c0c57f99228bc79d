/** Turns expected file errors into readable messages. */
import { CliError } from '../program/cli-error.ts'

/** @throws CliError if the path is missing, unreadable, or of the wrong type */
export function withFileErrors<Result>(path: string, work: () => Result): Result {
  try {
    return work()
  } catch (error) {
    throw asCliError(path, error)
  }
}

export function asCliError(path: string, error: unknown): unknown {
  const { code } = error as NodeJS.ErrnoException
  switch (code) {
    case 'ENOENT':
      return new CliError(
        'NO_SUCH_FILE',
        `${path} does not exist`,
        'Segments are in DATA/TOPIC-PARTITION/*.log.',
      )
    case 'EISDIR':
      return new CliError(
        'NOT_A_FILE',
        `${path} is a directory`,
        'Name one of its .log files, or use `millrace log verify`.',
      )
    case 'ENOTDIR':
      return new CliError(
        'NOT_A_FOLDER',
        `${path} is not a directory`,
        'Name a directory or a segment, or look into this file with `millrace log dump`.',
      )
    case 'EACCES':
    case 'EPERM':
      return new CliError('NOT_READABLE', `${path} may not be read by this user`)
    default:
      return error
  }
}
