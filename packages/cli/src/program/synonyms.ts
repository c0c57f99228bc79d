/**
 * Rewrites the spellings of Kafka's scripts, kcat and rpk as ours, where they mean exactly the same. The help lists only ours.
 * `usage-hint.ts` covers the habits that have no exact counterpart. Pure.
 *
 * Invariant: a word that the command itself declares, and the value of a flag, are never rewritten.
 */
import type { Command, Option } from 'commander'
import { commandTable } from './command-table.ts'

interface FlagSynonym {
  /** Our flag, as its declaration begins. The synonym applies to the commands that have it. */
  readonly of: string
  /** The value that the synonym implies. */
  readonly value?: string
}

const FLAG_SYNONYMS: ReadonlyMap<string, FlagSynonym> = new Map([
  ['--bootstrap-server', { of: '--bootstrap <' }],
  ['--bootstrap-servers', { of: '--bootstrap <' }],
  ['--broker-list', { of: '--bootstrap <' }],
  ['--from-beginning', { of: '--from <position>', value: 'earliest' }],
  ['--offset', { of: '--from <position>' }],
  ['--to-earliest', { of: '--to <position>', value: 'earliest' }],
  ['--to-latest', { of: '--to <position>', value: 'latest' }],
  ['--to-offset', { of: '--to <position>' }],
  ['--max-messages', { of: '--max <' }],
  ['--num', { of: '--max <' }],
  ['--partition', { of: '--partitions <list>' }],
  ['--partitions', { of: '--partition <list>' }],
  ['--header', { of: '--headers <' }],
  ['--headers', { of: '--header <' }],
  ['--replicas', { of: '--replication-factor <' }],
  ['--topic-config', { of: '--config <key=value>' }],
])

const COMMAND_SYNONYMS: ReadonlyMap<string, string> = new Map([
  ['ls', 'list'],
  ['rm', 'delete'],
])

/** Rewrites `topics ls` as `topic list`, and `help topic create` as `topic create --help`. */
export function rewriteCommandNames(argv: readonly string[]): string[] {
  if (argv[0] === 'help') return [...rewriteCommandNames(argv.slice(1)), '--help']
  const [noun, verb = ''] = argv
  const entry = commandTable.find(({ name }) => name === noun || `${name}s` === noun)
  if (entry === undefined || !('commands' in entry)) return [...argv]
  const member = entry.commands.find(({ name }) => name === COMMAND_SYNONYMS.get(verb))
  return member === undefined ? argv.with(0, entry.name) : [entry.name, member.name, ...argv.slice(2)]
}

/** Rewrites the flags of a command that has no subcommands. As in rpk, `-g=billing` means `-g billing`. */
export function rewriteFlags(command: Command, words: readonly string[]): string[] {
  const rewritten: string[] = []
  const rest = [...words]
  for (let word = rest.shift(); word !== undefined; word = rest.shift()) {
    if (word === '--') return [...rewritten, word, ...rest]
    const [, flag = word, attached] = /^(--[^=]+|-\w)=(.*)$/s.exec(word) ?? []
    const declared = findOption(command, flag)
    const synonym = declared === undefined ? FLAG_SYNONYMS.get(flag) : undefined
    const option = declared ?? command.options.find((each) => synonym && each.flags.includes(synonym.of))
    if (option?.required === true && (synonym?.value === undefined || attached === undefined)) {
      const value = synonym?.value ?? attached ?? rest.shift()
      if (value === undefined) rewritten.push(option.long!)
      // Only a value of its own lets a variadic flag take the next words too.
      else if (attached === undefined) rewritten.push(option.long!, value)
      else rewritten.push(`${option.long}=${value}`)
    } else if (option === undefined && namesArgument(command, flag)) {
      if (attached !== undefined) rewritten.push(attached)
    } else rewritten.push(word)
  }
  return rewritten
}

export function findOption({ options }: Command, flag: string): Option | undefined {
  return options.find(({ long, short }) => flag === long || flag === short)
}

/** Whether the flag is Kafka's for the command's only argument, as in `topic describe --topic orders`. */
function namesArgument({ registeredArguments: [only, ...others] }: Command, flag: string): boolean {
  const name = only?.name().replace(/s$/, '')
  if (others.length > 0 || (name !== 'topic' && name !== 'group')) return false
  return flag === `--${name}` || flag === `-${name.charAt(0)}`
}
