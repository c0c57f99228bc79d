/**
 * Finds what may stand at the cursor, from the declarations of the commands. The name of an argument or of a flag's placeholder
 * says what its values are: `<topic>`, `<group>`, `<file>`, `<dir>` and so on.
 */
import type { Command, Option } from 'commander'
import { findOption, rewriteCommandNames, rewriteFlags } from '../program/synonyms.ts'

export interface Candidate {
  readonly word: string
  readonly description?: string
}

/** The shell completes the names of files and directories itself. */
export type Candidates = readonly Candidate[] | 'files' | 'directories'

export type CommandLoader = (words: readonly string[]) => Promise<{ command: Command; rest: string[] }>

interface Line {
  readonly command: Command
  /** The words between the command and the cursor's word, without synonyms. */
  readonly before: readonly string[]
  readonly after: readonly string[]
}

/**
 * @param words those after `millrace`, up to the cursor; the last one is being completed
 * @param after the words after the cursor, which may name the cluster
 */
export async function findCandidates(
  words: readonly string[],
  after: readonly string[],
  load: CommandLoader,
): Promise<Candidates> {
  const current = words.at(-1) ?? ''
  const complete = words.slice(0, -1)
  // Only these may stand before the command's name.
  const skipped =
    complete[0] === '--output' && complete.length > 1
      ? 2
      : /^help$|^--output=/.test(complete[0] ?? '')
        ? 1
        : 0
  const { command, rest } = await load(rewriteCommandNames(complete.slice(skipped)))
  const [, flag, typed = current] = /^(--[^=]+)=(.*)$/s.exec(current) ?? []
  const before = rewriteFlags(command, flag === undefined ? rest : [...rest, flag])
  const found = await findAll({ command, before, after: rewriteFlags(command, after) }, typed)
  if (typeof found === 'string') return found
  return found
    .filter(({ word }) => word.startsWith(typed))
    .map((each) => (flag === undefined ? each : { ...each, word: `${flag}=${each.word}` }))
}

async function findAll(line: Line, typed: string): Promise<Candidates> {
  const { command, before } = line
  const { operands, option, needsValue } = parseWords(command, before)
  if (!needsValue && typed.startsWith('-') && !before.includes('--')) return flagsOf(command)
  if (option !== undefined) {
    const name = /^--(topic|group)$/.exec(option.long!)?.[1] ?? /[<[](\w+)[.\]>]/.exec(option.flags)?.[1]
    return await valuesOf(line, name, option.argChoices)
  }
  if (command.commands.length > 0 && before.length === 0)
    return command.commands.map((each) => ({ word: each.name(), description: each.summary() }))
  const last = command.registeredArguments.at(-1)
  const argument = command.registeredArguments[operands.length] ?? (last?.variadic ? last : undefined)
  if (argument === undefined) return flagsOf(command)
  // What a command creates has no name in the cluster yet.
  if (command.name() === 'create') return []
  const values = await valuesOf(line, argument.name(), argument.argChoices)
  if (typeof values === 'string' || !argument.variadic) return values
  return values.filter(({ word }) => !operands.includes(word))
}

/** @returns `option` is the flag that would take the next word as its value */
function parseWords(
  command: Command,
  words: readonly string[],
): { operands: string[]; option: Option | undefined; needsValue: boolean } {
  const operands: string[] = []
  let option: Option | undefined
  let needsValue = false
  for (const word of words) {
    if (!needsValue && word.startsWith('-')) {
      const found = findOption(command, word)
      option = found?.required === true || found?.optional === true ? found : undefined
      needsValue = option?.required === true
      continue
    }
    if (option === undefined) operands.push(word)
    if (option?.variadic !== true) option = undefined
    needsValue = false
  }
  return { operands, option, needsValue }
}

function flagsOf(command: Command): Candidate[] {
  return command
    .createHelp()
    .visibleOptions(command)
    .map(({ long, description }) => ({ word: long!, description }))
}

async function valuesOf(
  { before, after }: Line,
  placeholder: string | undefined,
  choices: readonly string[] | undefined,
): Promise<Candidates> {
  const name = placeholder?.replace(/s$/, '')
  if (choices !== undefined) return choices.map((word) => ({ word }))
  if (name === 'file' || name === 'path') return 'files'
  if (name === 'dir') return 'directories'
  if (name === 'position') return [{ word: 'earliest' }, { word: 'latest' }]
  if (name !== 'topic' && name !== 'group') return []
  const { fetchClusterNames } = await import('./cluster-names.ts')
  return (await fetchClusterNames(name, [...before, ...after])).map((word) => ({ word }))
}
