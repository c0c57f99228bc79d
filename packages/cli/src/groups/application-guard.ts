/** Stops a command that needs --force and lacks it, and prints the warnings of the others. */
import type { Admin } from '@millrace/client'
import type { Consumer } from '@millrace/consumer-client'
import { type Change, checkChanges } from '@millrace/operations/applications'
import { clientOptions } from '../connection/client-session.ts'
import type { ConnectionOptions, ForceOption } from '../options/options.ts'
import type { Output } from '../terminal/output.ts'

interface GuardOptions extends ConnectionOptions, ForceOption {
  /** A command that only shows its plan warns of what it would reject. */
  readonly dryRun?: boolean | undefined
}

/** Call it before the first change. @throws OperationError BREAKS_APPLICATION */
export async function guardApplications(
  admin: Admin,
  changes: readonly Change[],
  options: GuardOptions,
  output: Output,
): Promise<void> {
  const isForced = options.force === true || options.dryRun === true
  let opened = undefined as Promise<Consumer> | undefined
  const open = async (): Promise<Consumer> =>
    new (await import('@millrace/consumer-client')).Consumer(clientOptions(options))
  try {
    const warnings = await checkChanges({ admin, consumer: () => (opened ??= open()) }, changes, isForced)
    for (const warning of warnings) output.warn(warning)
  } finally {
    await (await opened)?.close()
  }
}
