/** Shared code of the commands that create or update SCRAM users. */
import { escapeControls } from '@millrace/base'
import { type Admin, BrokerError, type ScramMechanism, type ScramUser } from '@millrace/client'
import { usageError } from '../program/cli-error.ts'
import type { Output } from '../terminal/output.ts'
import { obtainPassword, type PasswordOptions } from './password-source.ts'
import { runAllSteps } from './stored-revocation.ts'

/** @throws CliError */
export function validateUserName(name: string): void {
  // These names are rejected, because an ACL for them would match other users.
  if (name === '' || name === '*' || name.startsWith('User:'))
    throw usageError("a user's name can't be empty or *, or start with User:", 'Give a name such as billing.')
}

export async function findUser(admin: Admin, name: string): Promise<ScramUser | null> {
  try {
    return (await admin.describeScramUsers([name]))[0]!
  } catch (error) {
    if (error instanceof BrokerError && error.code === 'RESOURCE_NOT_FOUND') return null
    throw error
  }
}

/** Obtains the password, stores its hashes and prints the result. `done` starts the message, as in `added user`. */
export async function storePassword(
  admin: Admin,
  user: { readonly name: string; readonly mechanisms: readonly ScramMechanism[] },
  {
    options,
    output,
    done,
  }: { readonly options: PasswordOptions; readonly output: Output; readonly done: string },
): Promise<void> {
  const password = await obtainPassword(options)
  const result = { user: user.name, mechanisms: user.mechanisms }
  const text = `${done} ${escapeControls(user.name)}`
  const print = async (): Promise<void> => {
    if (options.generate === undefined) return output.printResult(result, () => text)
    // The password stands alone on standard output, so that a script can capture it.
    output.info(`${text}; this password is shown only once:`)
    output.printResult({ ...result, password }, () => password)
  }
  await runAllSteps([
    () => admin.setScramUsers([{ ...user, password, iterations: options.iterations }]),
    print,
  ])
}
