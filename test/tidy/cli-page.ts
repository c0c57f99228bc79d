/** Writes docs/reference/cli.md from the commands as the program declares them. */
import { stripVTControlCharacters } from 'node:util'
import type { Command, Option } from 'commander'
import { GENERATED, slugOf, table } from '../../docs/.tools/markdown.ts'
import { STOP_EXIT_CODES } from '../../packages/base/src/node/stop-signals.ts'
import { ExitCode } from '../../packages/cli/src/program/cli-error.ts'
import { EXIT_UNEXPECTED } from '../../packages/server/src/run-node.ts'

const EXIT_CODES = [
  [
    ExitCode.ok,
    'Success. Also: a node or `dev` has stopped cleanly after a signal, or the reader of the output has closed it.',
  ],
  [ExitCode.failure, 'The command has failed.'],
  [ExitCode.usage, 'The command was called wrongly.'],
  [ExitCode.noRegistry, 'A `schema` command could not reach the registry, or was denied access.'],
  [EXIT_UNEXPECTED, 'A node has stopped after an unexpected error. Its log has the cause.'],
  ...Object.entries(STOP_EXIT_CODES).map(([signal, code]) => [
    code,
    `${signal} has interrupted the command.`,
  ]),
]

export function cliPage(root: Command): string {
  const general = flagRows(root)
  const topicList = below(root).find((command) => nameOf(command) === 'millrace topic list')!
  const connection = flagRows(topicList, ({ helpGroupHeading }) => helpGroupHeading === 'Connection:')
  const shared = new Set([...general, ...connection].map(String))
  return `# Command line

${GENERATED}

${commandList(root)}

## General flags

Every command takes these. \`millrace --version --verbose\` also says which native parts are in use.

${table(['flag', 'meaning'], general)}

## Connection flags

Commands that talk to a cluster take these. \`--command-config\` is another name for \`--config\`, and the only one where
\`--config\` sets a topic's key.

${table(['flag', 'meaning'], connection)}

## Exit codes

${table(['code', 'meaning'], EXIT_CODES)}

Errors go to standard error. With \`--output json\`, an error is \`{ "error": { "code", "message", "hint" } }\`; see
[the codes](errors.md#codes-of-the-command-line).

${below(root)
  .map((command) => section(command, shared))
  .join('\n\n')}
`
}

function section(command: Command, shared: ReadonlySet<string>): string {
  const help = command.createHelp()
  const rows = [
    ...help
      .visibleArguments(command)
      .map((each) => [`\`${each.name()}\``, prose(help.argumentDescription(each))]),
    ...flagRows(command).filter((row) => !shared.has(String(row))),
  ]
  const [notes, examples] = helpEnding(command).split(/^Examples?:\n/m)
  return [
    `${command.parent!.parent === null ? '##' : '###'} \`${nameOf(command)}\``,
    prose(command.description()),
    `\`${help.commandUsage(command)}\``,
    command.commands.length > 0 && commandList(command),
    rows.length > 0 && table(['argument or flag', 'meaning'], rows),
    command.options.some(({ long }) => long === '--wire') &&
      'It takes the [connection flags](#connection-flags).',
    prose(notes!.trim()),
    `\`\`\`sh\n${examples!.replaceAll(/^ {2}/gm, '')}\`\`\``,
  ]
    .filter(Boolean)
    .join('\n\n')
}

/** The text that `--help` prints below the flags. */
function helpEnding(command: Command): string {
  let text = ''
  command.configureOutput({ writeOut: (part) => void (text += part) }).outputHelp()
  return stripVTControlCharacters(text.slice(command.helpInformation().length))
}

function flagRows(command: Command, isWanted = (_: Option): boolean => true): string[][] {
  const help = command.createHelp()
  return help
    .visibleOptions(command)
    .filter(isWanted)
    .map((option) => [`\`${help.optionTerm(option)}\``, prose(help.optionDescription(option))])
}

function commandList({ commands }: Command): string {
  return table(
    ['command', 'purpose'],
    commands.map((each) => [`[\`${each.name()}\`](#${slugOf(nameOf(each))})`, each.summary()]),
  )
}

function below({ commands }: Command): Command[] {
  return commands.flatMap((command) => [command, ...below(command)])
}

function nameOf(command: Command): string {
  return command.parent === null ? command.name() : `${nameOf(command.parent)} ${command.name()}`
}

/** Escapes what Markdown would misread in a help text, outside its code. */
function prose(text: string): string {
  return text.replaceAll(/`[^`]*`|[<*\\]/g, (found) => (found.length === 1 ? `\\${found}` : found))
}
