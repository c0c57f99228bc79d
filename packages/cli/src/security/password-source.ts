/**
 * Where a new password comes from. No option takes the password itself, because every user of a machine can read the
 * arguments of its processes. Errors don't quote the options' values either, in case a password was given by mistake.
 */
import { randomBytes } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { Writable } from 'node:stream'
import { buffer as readAll } from 'node:stream/consumers'
import { withoutMark } from '@millrace/credentials'
import { type Command, Option } from 'commander'
import { type ConnectionOptions, integerParser } from '../options/options.ts'
import { CliError, usageError } from '../program/cli-error.ts'
import { isInteractive } from '../terminal/confirm.ts'
import { decodeSecret } from './secret-text.ts'
import { printText } from '../terminal/print-text.ts'

interface PasswordSource {
  readonly generate?: true
  readonly passwordStdin?: true
  readonly passwordFile?: string
  readonly passwordEnv?: string
}

export interface PasswordOptions extends PasswordSource, ConnectionOptions {
  readonly iterations?: number
}

const SOURCES = ['generate', 'passwordStdin', 'passwordFile', 'passwordEnv']
const SOURCES_HINT = 'Give --generate, --password-stdin, --password-file or --password-env.'
const GENERATED_BYTES = 20

export function addPasswordOptions(command: Command): void {
  // Reject extra arguments ourselves: commander's error would quote the argument, which is probably a password.
  command.allowExcessArguments().hook('preAction', ({ args }) => {
    if (args.length > 1)
      throw usageError("give only the user's name: a password is never an argument", SOURCES_HINT)
  })
  command.optionsGroup('Password (asked for in a terminal, if none of these is given):')
  for (const option of [
    new Option('--generate', 'generate a random password, and print it once'),
    new Option('--password-stdin', 'read it from standard input'),
    new Option('--password-file <file>', 'read it from this file'),
    new Option('--password-env <variable>', 'take it from this environment variable'),
  ])
    command.addOption(option.conflicts(SOURCES.filter((name) => name !== option.attributeName())))
  command
    .optionsGroup('Hashing:')
    .option('--iterations <count>', 'rounds of hashing (default: 8192)', integerParser(4096, 16_384))
}

/** A byte order mark and a final line break are not part of the password. @throws CliError */
export async function obtainPassword(options: PasswordSource): Promise<string> {
  const password = withoutMark(await readPasswordSource(options)).replace(/\r?\n?$/, '')
  if (password === '') throw usageError('the password is empty')
  if (/[\r\n]/.test(password))
    throw usageError('the password has several lines', 'Give the password alone, on one line.')
  return password
}

async function readPasswordSource({
  generate,
  passwordStdin,
  passwordFile,
  passwordEnv,
}: PasswordSource): Promise<string> {
  // Hexadecimal needs no quoting in a shell, a URL or a JAAS line.
  if (generate === true) return randomBytes(GENERATED_BYTES).toString('hex')
  if (passwordFile !== undefined) {
    const bytes = await readFile(passwordFile).catch(({ code }: NodeJS.ErrnoException) => {
      throw new CliError(
        'PASSWORD_FILE',
        `the file of --password-file can't be read (${code})`,
        'Check its path and its permissions.',
      )
    })
    return decodeSecret(bytes, 'the file of --password-file')
  }
  if (passwordEnv !== undefined) {
    if (Object.hasOwn(process.env, passwordEnv)) return process.env[passwordEnv]!
    throw usageError(
      'the variable that --password-env names is not set',
      'Give its name without $, and export it.',
    )
  }
  if (isInteractive()) return await promptForPassword()
  if (passwordStdin === true) return decodeSecret(await readAll(process.stdin), 'standard input')
  throw usageError('the password is missing', SOURCES_HINT)
}

async function promptForPassword(): Promise<string> {
  const { createInterface } = await import('node:readline')
  // Hide the typed password: readline turns off the terminal's echo, and this stream discards readline's own echo.
  const mutedOutput = new Writable({ write: (_chunk, _encoding, done) => done() })
  const dialog = createInterface({
    input: process.stdin,
    output: mutedOutput,
    terminal: true,
    historySize: 0,
  })
  dialog.once('SIGINT', () => dialog.close())
  const lines = dialog[Symbol.asyncIterator]()
  const ask = async (question: string): Promise<string> => {
    printText(process.stderr, question)
    const line = await lines.next()
    printText(process.stderr, '\n')
    if (line.done === true) throw usageError('nothing was changed')
    return line.value
  }
  try {
    const password = await ask('New password: ')
    if (password !== (await ask('Once more: ')))
      throw usageError('the passwords differ, so nothing was changed')
    return password
  } finally {
    dialog.close()
  }
}
