/**
 * Plans to store only new or changed passwords, because storing one makes brokers close that user's connections. Brokers never
 * reveal a hash, so a password is compared by authenticating with it.
 */
import { type Admin, SCRAM_MECHANISMS } from '@millrace/client'
import { withAdmin } from '../connection/client-session.ts'
import type { ConnectionOptions } from '../options/options.ts'
import { CliError } from '../program/cli-error.ts'
import { findUser } from '../security/scram-user.ts'
import type { UserSpec } from './cluster-file.ts'
import type { Change, Plan } from './plan.ts'

export async function planPasswords(
  admin: Admin,
  users: readonly UserSpec[],
  connection: ConnectionOptions,
): Promise<Plan> {
  const storing: { name: string; password: string }[] = []
  const changes: Change[] = []
  const warnings: string[] = []
  let isRevocation = false
  for (const { name, password } of users) {
    if (password === null) continue
    const exists = (await findUser(admin, name)) !== null
    if (exists && connection.sasl === undefined)
      warnings.push(
        `the password of ${name} is stored again, because only a listener with authentication can compare it`,
      )
    else if (exists && (await canAuthenticate(connection, name, password))) continue
    isRevocation ||= exists
    storing.push({ name, password })
    changes.push({ kind: 'user', name, text: exists ? 'change the password' : 'add' })
  }
  const run = (): Promise<void> =>
    admin.setScramUsers(storing.map((user) => ({ ...user, mechanisms: SCRAM_MECHANISMS })))
  return { steps: [{ changes, isRevocation, run }], warnings }
}

async function canAuthenticate(
  connection: ConnectionOptions,
  username: string,
  password: string,
): Promise<boolean> {
  // Use the connection's mechanism if it is PLAIN or SCRAM. Otherwise try only SCRAM, as PLAIN transmits the password.
  const own = (['plain', ...SCRAM_MECHANISMS] as const).filter((name) => name === connection.sasl?.mechanism)
  for (const mechanism of own.length > 0 ? own : SCRAM_MECHANISMS) {
    try {
      return await withAdmin({ ...connection, sasl: { mechanism, username, password } }, async () => true)
    } catch (error) {
      // A failed authentication means that the password differs.
      if (!(error instanceof CliError) || error.code !== 'SASL') throw error
    }
  }
  return false
}
