/**
 * The definition of a command. Its module is loaded only when it is called, which keeps `millrace --version` and
 * `millrace broker` quick to start. `command-table.ts` has the names and summaries of all commands.
 */
import type { Command } from 'commander'
import type { Output } from '../terminal/output.ts'

export interface Invocation<Options> {
  /** The positional arguments in declaration order, with variadic ones flattened. */
  readonly args: readonly string[]
  readonly options: Options
  readonly output: Output
  /** Aborted by Ctrl-C and SIGTERM if the command is interruptible. A second signal ends the process at once. */
  readonly signal: AbortSignal
}

export interface CommandSpec<Options> {
  /** Command lines shown at the end of `--help`, without prompt. */
  readonly examples: readonly string[]
  /** Declares arguments and options. `--output`, `--help` and `--version` are there already. */
  readonly configure: (command: Command) => void
  /** Throws a `CliError` on failure. */
  readonly run: (invocation: Invocation<Options>) => Promise<void>
  /** If set, `--output` also accepts `csv`, which the command finds in its options. */
  readonly printsCsv?: true
  /** If set, Ctrl-C and SIGTERM abort `signal` instead of ending the process, so the command can finish its output. */
  readonly interruptible?: true
}

/** Erases the `Options` type. Nothing checks that it matches the options that `configure` declares. */
export function defineCommand<Options>(spec: CommandSpec<Options>): CommandSpec<never> {
  return spec as CommandSpec<never>
}
