/** Waits for brokers to start or stop, also while no broker answers yet. */
import { setTimeout as delay } from 'node:timers/promises'
import { type Command, Option } from 'commander'
import { withAdmin } from '../connection/client-session.ts'
import { duration } from '../options/duration.ts'
import type { ConnectionOptions } from '../options/options.ts'
import { CliError } from '../program/cli-error.ts'
import type { Invocation } from '../program/command.ts'

export interface WaitOptions extends ConnectionOptions {
  /** Milliseconds. */
  readonly waitTimeout: number
}

const PAUSE_MS = 500
const PASSING_CODES: ReadonlySet<string> = new Set(['CONNECTION', 'TIMEOUT', 'NO_ACTIVE_CONTROLLER'])

export function addWaitOption(command: Command): void {
  command.addOption(
    new Option('--wait-timeout <time>', 'wait at most this long for brokers')
      .argParser(duration)
      .default(600_000, '10m'),
  )
}

/**
 * @param obstacle gets the ids of the brokers that are up, and returns the reason to go on waiting, or null
 * @throws CliError TIMEOUT
 */
export async function awaitBrokers(
  { options, output, signal }: Invocation<WaitOptions>,
  obstacle: (up: readonly number[]) => string | null,
): Promise<void> {
  const endMs = performance.now() + options.waitTimeout
  for (let told = ''; ; await delay(PAUSE_MS, undefined, { signal })) {
    const reason = await withAdmin(options, (admin) => admin.listBrokers()).then(
      (brokers) => obstacle(brokers.filter(({ isFenced }) => !isFenced).map(({ nodeId }) => nodeId)),
      (error: unknown) => {
        if (error instanceof CliError && PASSING_CODES.has(error.code)) return error.message
        throw error
      },
    )
    if (reason === null) return
    if (performance.now() >= endMs)
      throw new CliError(
        'TIMEOUT',
        `gave up waiting: ${reason}`,
        "Read the brokers' logs, and repeat the command.",
      )
    if (reason !== told) output.note(`waiting: ${reason}`)
    told = reason
  }
}
