/** The entries of the command table. */
import type { CommandSpec } from './command.ts'

export interface CommandEntry {
  /** The bare command name. The command's own module declares its arguments. */
  readonly name: string
  readonly summary: string
  readonly load: () => Promise<{ readonly default: CommandSpec<never> }>
}

/** A name that only groups subcommands, such as `topic`, and cannot be run on its own. */
export interface CommandGroup {
  readonly name: string
  readonly summary: string
  readonly examples: readonly string[]
  readonly commands: readonly CommandEntry[]
}

/** A runnable command that also has subcommands, such as `broker` with `broker list`. */
export interface ParentCommand extends CommandEntry {
  readonly commands: readonly CommandEntry[]
}
