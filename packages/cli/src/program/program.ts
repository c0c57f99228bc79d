/** Builds the commander program from the command table. Each command is loaded just before its arguments are parsed. */
import { Command, CommanderError, type HelpConfiguration, Option, type ParseOptionsResult } from 'commander'
import { CliError, ExitCode, usageError } from './cli-error.ts'
import type { CommandEntry, CommandGroup, ParentCommand } from './command-entry.ts'
import { commandTable } from './command-table.ts'
import type { CommandSpec } from './command.ts'
import { Output, type OutputFormat } from '../terminal/output.ts'
import { interruptSignal } from './interrupt.ts'
import { addShortFlags } from './short-flags.ts'
import { rewriteCommandNames, rewriteFlags } from './synonyms.ts'
import { fullNameOf, usageHint } from './usage-hint.ts'
import { formatVersion } from '../version.ts'
import { colorize, printText } from '../terminal/print-text.ts'

/** Runs the command that `argv` (without node and script) names. @returns the exit code */
export async function runProgram(argv: readonly string[]): Promise<ExitCode> {
  const output = new Output(detectOutputFormat(argv), argv)
  const program = new Program(output)
  try {
    // The scripts of `millrace completion` make this call. It bypasses the parser, because its arguments are an unfinished line.
    if (argv[0] === '__complete') {
      const { printCompletions } = await import('../completion/completion-response.ts')
      await printCompletions(argv.slice(1), (words) => program.loadNamedCommand(words))
    } else await program.parse(rewriteCommandNames(argv))
    return ExitCode.ok
  } catch (error) {
    return reportFailure(error, output, program.reached)
  }
}

/** Loads every command and declares its options, for docs/reference/cli.md. */
export function loadFullProgram(): Promise<Command> {
  return new Program(new Output('text')).loadAllCommands()
}

class CommandWithSynonyms extends Command {
  override parseOptions(words: string[]): ParseOptionsResult {
    return super.parseOptions(this.commands.length === 0 ? rewriteFlags(this, words) : words)
  }
}

class Program {
  readonly #output: Output
  readonly #root: Command
  readonly #entries = new Map<Command, CommandEntry>()
  /** The deepest command parsed so far. */
  reached: Command

  constructor(output: Output) {
    this.#output = output
    this.#root = this.#configureParser(new Command('millrace'))
    this.reached = this.#root
    this.#root.description('Millrace, the event log for TypeScript teams.')
    this.#addCommonOptions(this.#root, ['millrace dev', 'millrace topic create flights --partitions 6'])
    for (const entry of commandTable) {
      const command = this.#addChild(this.#root, entry)
      if (!('load' in entry)) this.#addCommonOptions(command, entry.examples)
      if ('commands' in entry) for (const member of entry.commands) this.#addChild(command, member)
    }
  }

  async parse(argv: readonly string[]): Promise<void> {
    await this.#root.parseAsync(argv, { from: 'user' })
  }

  async loadAllCommands(): Promise<Command> {
    for (const command of this.#entries.keys()) await this.#loadCommand(command)
    return this.#root
  }

  /** @returns the deepest command that the first words name, and the other words */
  async loadNamedCommand(words: readonly string[]): Promise<{ command: Command; rest: string[] }> {
    const rest = [...words]
    for (let command = this.#root; ; rest.shift()) {
      const child = command.commands.find((each) => each.name() === rest[0])
      if (child === undefined) return { command, rest }
      await this.#loadCommand(child)
      command = child
    }
  }

  #addChild(parent: Command, entry: CommandEntry | CommandGroup | ParentCommand): Command {
    const command = this.#configureParser(new CommandWithSynonyms(entry.name))
      .summary(entry.summary)
      .description(toSentence(entry.summary))
    if ('load' in entry) this.#entries.set(command, entry)
    parent.addCommand(command)
    return command
  }

  /** Makes commander throw errors instead of printing them, and load each subcommand just before parsing it. */
  #configureParser(command: Command): Command {
    return command
      .helpCommand(false)
      .exitOverride()
      .configureOutput({
        writeOut: (text) => printText(process.stdout, text),
        writeErr: (text) => printText(process.stderr, text),
        outputError: () => {},
      })
      .configureHelp(helpStyle)
      .hook('preSubcommand', (_parent, subcommand) => this.#loadCommand(subcommand))
  }

  async #loadCommand(command: Command): Promise<void> {
    this.reached = command
    const entry = this.#entries.get(command)
    if (entry === undefined) return
    const { default: spec } = await entry.load()
    spec.configure(command)
    addShortFlags(command)
    this.#addCommonOptions(command, spec.examples, spec.printsCsv)
    // commander would report an unknown subcommand as a surplus argument. Allow it here, and report it properly below.
    if (command.commands.length > 0) command.allowExcessArguments()
    command.action((...actionArgs: unknown[]) => {
      rejectUnknownSubcommand(command)
      if (this.#root.getOptionValue('output') === 'csv') {
        if (spec.printsCsv !== true)
          throw usageError(`${fullNameOf(command)} can't print CSV`, 'Use --output text or --output json.')
        command.setOptionValue('output', 'csv')
      }
      return runCommand(spec, actionArgs, this.#output)
    })
  }

  #addCommonOptions(command: Command, examples: readonly string[], printsCsv = false): void {
    const title = colorize('bold', examples.length === 1 ? 'Example:' : 'Examples:')
    command
      .optionsGroup('General options:')
      .addOption(outputOption(printsCsv))
      .version(formatVersion(this.#output.format), '--version', 'print the version')
      .helpOption('-h, --help', 'print this help')
      .addHelpText('after', `\n${title}\n${examples.map((line) => `  ${line}`).join('\n')}`)
  }
}

/** The root command parses this option for all commands. So it accepts `csv` even where its help doesn't list that. */
function outputOption(printsCsv: boolean): Option {
  const option = new Option('--output <format>', 'how to print results').default('text')
  const parse = option.choices(['text', 'json', ...(printsCsv ? ['csv'] : [])]).parseArg!
  return option.argParser((format: string, previous: string) =>
    format === 'csv' ? format : parse(format, previous),
  )
}

const helpStyle: HelpConfiguration = {
  // By default commander stops wrapping below 40 columns of description (a 60-column terminal), and words get split.
  minWidthToWrap: 20,
  subcommandTerm: (command) => command.name(),
  styleTitle: (text) => colorize('bold', text),
  styleCommandText: (text) => colorize('cyan', text),
  styleSubcommandText: (text) => colorize('cyan', text),
  styleOptionText: (text) => colorize('yellow', text),
  styleArgumentText: (text) => colorize('green', text),
}

function rejectUnknownSubcommand(command: Command): void {
  const [unknown] = command.args
  if (command.commands.length === 0 || unknown === undefined) return
  const message = `unknown command '${unknown}'`
  throw usageError(message, usageHint(message, command))
}

/** commander hands over the declared arguments one by one, then the options, then the command. */
function runCommand(spec: CommandSpec<never>, actionArgs: unknown[], output: Output): Promise<void> {
  const args = actionArgs
    .slice(0, -2)
    .flat()
    .filter((arg) => arg !== undefined) as string[]
  const signal = spec.interruptible === true ? interruptSignal() : new AbortController().signal
  return spec.run({ args, options: actionArgs.at(-2) as never, output, signal })
}

function reportFailure(error: unknown, output: Output, command: Command): ExitCode {
  if (error instanceof CommanderError) {
    if (error.exitCode === 0) return ExitCode.ok
    // For a missing subcommand, commander has already printed the help.
    if (error.code !== 'commander.help') {
      // Strip an unknown option's value from the message, because it may be a secret, as in --password=….
      const text = error.message.replace(/(unknown option '[^=]*)=.*'/s, "$1'")
      const [message = '', ...rest] = text.replace(/^error: /, '').split('\n')
      const suggestion = rest.join(' ').replace(/^\((.*)\)$/, '$1')
      const hint = usageHint(message, command, suggestion || null) ?? `See \`${fullNameOf(command)} --help\`.`
      output.error({ code: 'USAGE', message, hint })
    }
    return ExitCode.usage
  }
  // After Ctrl-C, return `ok`, which leaves the exit code that `interruptSignal` has set unchanged.
  if (error instanceof DOMException && error.name === 'AbortError') return ExitCode.ok
  if (!(error instanceof CliError)) return reportUnexpectedError(error, output)
  output.error(error)
  return error.exitCode
}

function reportUnexpectedError(error: unknown, output: Output): ExitCode {
  const { message, stack } = error instanceof Error ? error : new Error(String(error))
  output.error({
    code: 'DEFECT',
    message,
    hint: 'This is a bug in Millrace. MILLRACE_DEBUG=1 shows where it arose.',
  })
  if (process.env.MILLRACE_DEBUG === '1') printText(process.stderr, `${stack}\n`)
  return ExitCode.failure
}

/** Finds `--output` before the command line is parsed, because parse errors are printed in that format too. */
function detectOutputFormat(argv: readonly string[]): OutputFormat {
  const at = argv.lastIndexOf('--output')
  return argv.includes('--output=json') || (at >= 0 && argv[at + 1] === 'json') ? 'json' : 'text'
}

function toSentence(summary: string): string {
  return summary.charAt(0).toUpperCase() + summary.slice(1) + '.'
}
