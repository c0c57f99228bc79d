/** Reads the files of the configuration, and checks whether other users can read their secrets. */
import { readFileSync, statSync } from 'node:fs'
import { decodeText, SAVE_AS_UTF8, TextEncodingError, textEncodingOf } from '@millrace/base'
import { StartupError } from '../startup/startup-error.ts'

const READ_OR_WRITE_BY_OTHERS = 0o006

/** @param subject begins the message @throws StartupError CONFIG_UNREADABLE */
export function readConfigFile(path: string, subject = `configuration file ${path}`): Buffer {
  try {
    return readFileSync(path)
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException
    const reason =
      code === 'ENOENT' ? 'does not exist' : code === 'EISDIR' ? 'is a folder' : `cannot be read (${code})`
    throw new StartupError('CONFIG_UNREADABLE', `${subject} ${reason}`)
  }
}

/**
 * Decodes a file, with every line ending in a line feed.
 * @param mayBeLatin1 whether to fall back to Java's encoding for .properties files
 * @throws StartupError CONFIG_INVALID
 */
export function configText(bytes: Buffer, path: string, { mayBeLatin1 = false } = {}): string {
  let text: string
  try {
    text = decodeText(bytes)
  } catch (error) {
    if (!(error instanceof TextEncodingError)) throw error
    if (!mayBeLatin1 || textEncodingOf(bytes) !== 'utf-8') {
      // The error's own message quotes the line, which may hold a secret.
      const isSecret = /password|jaas/i.test(bytes.toString('latin1').split('\n')[error.line - 1] ?? '')
      const problem = isSecret || mayBeLatin1 ? 'is not UTF-8' : error.message
      throw new StartupError('CONFIG_INVALID', `${path}:${error.line}: the file ${problem}`, SAVE_AS_UTF8)
    }
    text = bytes.toString('latin1')
  }
  return text.replaceAll(/\r\n?/g, '\n')
}

/**
 * This only warns, because Docker and Kubernetes mount secrets as readable for all by default.
 * @returns null if other users have no access, or if the file can't be examined
 */
export function secretFileWarning(path: string): string | null {
  // Windows has no such modes.
  if (process.platform === 'win32') return null
  let mode: number
  try {
    mode = statSync(path).mode
  } catch {
    // The code that reads the file reports this.
    return null
  }
  if ((mode & READ_OR_WRITE_BY_OTHERS) === 0) return null
  return `${path} holds a secret, but other users of this machine have access (mode ${(mode & 0o777).toString(8)}): chmod 600 it`
}
