/** Hints for a rejected command line: what the user probably meant, and what to type instead. Pure. */
import type { Command } from 'commander'
import { commandTable } from './command-table.ts'

/** Options that users know from Kafka's scripts, kcat and rpk. `synonyms.ts` has those that work. */
const UNKNOWN_OPTION_HINTS: ReadonlyMap<string, string> = new Map([
  ['--port', 'Give the whole address, such as `--listen 127.0.0.1:9092`.'],
  ['--brokers', 'The address of the cluster is --bootstrap here, or MILLRACE_BOOTSTRAP in the environment.'],
  ['--zookeeper', 'There is no ZooKeeper. Give the address of a broker with --bootstrap.'],
  ['--tail', 'The newest records are printed by `millrace consume TOPIC --last COUNT`.'],
  ['--to-datetime', 'Write the time after --to, such as `--to 2026-11-23T08:00Z`.'],
  ['--all-topics', 'Without --topic, all topics of the group are meant.'],
  [
    '--property',
    'Keys are read with `produce --key-separator :`, and printed with `consume --format key-value`.',
  ],
  ['--reset-offsets', 'It is a command here: `millrace group reset-offsets GROUP --to earliest`.'],
  ['--all-groups', 'Name one group. `millrace group list` lists them.'],
  ['--under-replicated-partitions', 'Use `millrace partition list --under-replicated`.'],
  ['--unavailable-partitions', 'Use `millrace partition list --leaderless`.'],
  ['--exclude-internal', '`millrace topic list` shows internal topics only with --internal.'],
  ['--if-exists', 'Use `millrace kafka-tool kafka-topics`, which takes the options of that script.'],
  ['-C', 'It is a command here: `millrace consume TOPIC`.'],
  ['-P', 'It is a command here: `millrace produce TOPIC`.'],
  ['-L', 'See `millrace cluster describe` and `millrace topic list`.'],
  [
    '-D',
    'Records are lines here. For text with line breaks, use `produce --json` or `consume --output json`.',
  ],
  ['-G', 'It is called -g or --group here.'],
  ...['-o', '-J'].map((name): [string, string] => [name, 'For JSON, write `--output json`.']),
  ...['--producer.config', '--consumer.config', '-F'].map((name): [string, string] => [
    name,
    'It is called --config here.',
  ]),
  ...[
    '--tls',
    '--ssl',
    '--sasl',
    '--sasl-mechanism',
    '--sasl-username',
    '--sasl-password',
    '--username',
    '--password',
    '-X',
  ].map((name): [string, string] => [
    name,
    'Configure TLS and authentication with --config FILE, or as MILLRACE_SECURITY_PROTOCOL, MILLRACE_SASL_MECHANISM, MILLRACE_SASL_USERNAME and MILLRACE_SASL_PASSWORD.',
  ]),
])

/** By command and option. These come before the hints for all commands. */
const COMMAND_OPTION_HINTS: ReadonlyMap<string, string> = new Map([
  ['millrace group reset-offsets --dry-run', 'Without --execute, the command only shows what it would do.'],
  ['millrace consume -c', 'The number of records is -n or --max here.'],
  ...['-f', '-l'].map((name): [string, string] => [`millrace produce ${name}`, 'Name a file with --file.']),
  ...['-k', '--key'].map((name): [string, string] => [
    `millrace produce ${name}`,
    'Each line has its own key: with `-K :`, the line `ada:12.50` has the key ada.',
  ]),
  ...['-c', '--add-config'].map((name): [string, string] => [
    `millrace topic alter ${name}`,
    'Write `--set KEY=VALUE`.',
  ]),
  ...['-r', '--replication-factor'].map((name): [string, string] => [
    `millrace topic alter ${name}`,
    'To change the replication factor, run `millrace partition reassign --topic TOPIC --replication-factor 3`.',
  ]),
])

/** Our command for one of rpk's, or for a usual guess. */
const COUNTERPARTS: ReadonlyMap<string, string> = new Map([
  ['millrace tail', 'consume TOPIC --last 10'],
  ['millrace topic tail', 'consume TOPIC --last 10'],
  ['millrace topic consume', 'consume TOPIC'],
  ['millrace topic produce', 'produce TOPIC'],
  ['millrace topic add-partitions', 'topic alter TOPIC --partitions TOTAL'],
  ['millrace topic alter-config', 'topic alter TOPIC --set KEY=VALUE'],
  ['millrace topic trim-prefix', 'topic purge TOPIC'],
  ['millrace topic truncate', 'topic purge TOPIC'],
  ['millrace group seek', 'group reset-offsets GROUP --to earliest'],
  ['millrace cluster info', 'cluster describe'],
  ['millrace cluster metadata', 'cluster describe'],
  ['millrace consumer-groups', 'group list'],
])

const EXCESS_ARGUMENT_HINTS: ReadonlyMap<string, string> = new Map([
  ['millrace produce', 'Name a file with --file; without it, records come from standard input.'],
  ['millrace consume', 'Say where to start with --from, and how many records with --max or --last.'],
  ['millrace topic create', 'Give one name, and the number of partitions with --partitions.'],
  ['millrace topic list', 'One topic is shown by `millrace topic describe NAME`.'],
  ['millrace topic describe', 'Give one name; `millrace partition list` takes several.'],
  ['millrace partition elect', 'Name the topic with --topic.'],
  ['millrace partition reassign', 'Name the topic with --topic.'],
])

/**
 * @param message the parser's error message
 * @param reached the deepest command parsed
 * @param similar the parser's spelling suggestion, or null
 */
export function usageHint(message: string, reached: Command, similar: string | null = null): string | null {
  const command = fullNameOf(reached)
  const [, what, name = ''] =
    /^(unknown option|unknown command|too many arguments) (?:for )?'(.*?)'/.exec(message) ?? []
  if (what === 'unknown command')
    return counterpartHint(name, command) ?? similar ?? unknownCommandHint(name, command)
  if (what === 'unknown option') return unknownOptionHint(name, reached) ?? similar
  return what === undefined ? similar : (EXCESS_ARGUMENT_HINTS.get(command) ?? null)
}

/** Such as `millrace topic create`. */
export function fullNameOf(command: Command): string {
  return command.parent === null ? command.name() : `${fullNameOf(command.parent)} ${command.name()}`
}

function unknownOptionHint(flag: string, reached: Command): string | undefined {
  const command = fullNameOf(reached)
  const known = COMMAND_OPTION_HINTS.get(`${command} ${flag}`) ?? UNKNOWN_OPTION_HINTS.get(flag)
  if (known !== undefined) return known
  const verb = flag.slice('--'.length)
  if (reached.commands.some((each) => each.name() === verb))
    return `It is a command here: \`${command} ${verb}\`.`
  if (/^--(?:create|list|describe|alter|delete)$/.test(flag))
    return `It is a command here, such as \`millrace topic ${verb}\`.`
  const noun = ['topic', 'group'].find((name) => flag === `--${name}` || flag === `-${name.charAt(0)}`)
  if (reached.commands.length > 0 && (noun !== undefined || /^-b$|^--bootstrap/.test(flag)))
    return `The command comes before its options, such as in \`millrace topic list -b HOST:PORT\`. See \`${command} --help\`.`
  if (noun === undefined) return undefined
  const names = reached.registeredArguments.map((each) => each.name())
  return names.includes(noun)
    ? `The name of the ${noun} comes without an option: \`${command} ${names.join(' ').toUpperCase()}\`.`
    : `\`${command}\` takes no ${noun}. One ${noun} is shown by \`millrace ${noun} describe NAME\`.`
}

function counterpartHint(unknown: string, command: string): string | null {
  const [, script] = /^(kafka-[a-z-]+?)(?:\.sh)?$/.exec(unknown) ?? []
  const counterpart =
    script === undefined ? COUNTERPARTS.get(`${command} ${unknown}`) : `kafka-tool ${script}`
  return counterpart === undefined ? null : `Use \`millrace ${counterpart}\`.`
}

/** Lists the valid subcommands, or suggests `millrace topic create` for `millrace create topic`. */
function unknownCommandHint(unknown: string, command: string): string | null {
  const groups = commandTable.filter((entry) => 'commands' in entry)
  const within = groups.find(({ name }) => command === `millrace ${name}`)
  if (within !== undefined) {
    return `\`${command}\` has ${within.commands.map(({ name }) => name).join(', ')}. See \`${command} --help\`.`
  }
  const paths = groups.flatMap(({ name, commands }) =>
    commands.filter((each) => each.name === unknown).map((each) => `\`millrace ${name} ${each.name}\``),
  )
  return paths.length === 0 ? null : `The noun comes first: ${paths.join(', ')}.`
}
