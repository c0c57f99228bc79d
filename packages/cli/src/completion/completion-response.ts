/**
 * Handles `millrace __complete SHELL BEFORE AFTER [WORD]`, which the completion scripts call. BEFORE and AFTER are the line on
 * either side of the cursor, as typed. WORD is the end of BEFORE that bash will replace, which begins after a quote, `=` or `:`.
 *
 * The first line of the response is `files`, `directories` or `words`. After `words`, each line is a candidate in the shell's
 * own format. Users keep the scripts in files, so this contract must stay as it is.
 */
import { escapeControls } from '@millrace/base'
import { printText } from '../terminal/print-text.ts'
import { type Candidate, type CommandLoader, findCandidates } from './candidates.ts'
import { escapeForBash, splitShellWords } from './shell-words.ts'

export async function printCompletions(
  [shell, before = '', after = '', replaced = '']: readonly string[],
  load: CommandLoader,
): Promise<void> {
  const { words } = splitShellWords(before, process.env)
  const programAt = words.findIndex((word) => !/^\w+=/.test(word))
  const later = splitShellWords(after.replace(/^\S*/, ''), process.env).words
  const found = await findCandidates(words.slice(programAt + 1), later, load)
  if (typeof found === 'string') return void printText(process.stdout, `${found}\n`)
  const kept = splitShellWords(before.slice(0, before.length - replaced.length), process.env)
  const format = ({ word, description }: Candidate): string => {
    if (shell === 'bash') return escapeForBash(word.slice(kept.words.at(-1)!.length), kept.quote)
    const [text, separator] = shell === 'zsh' ? [word.replaceAll(/[\\:]/g, '\\$&'), ':'] : [word, '\t']
    return description === undefined ? text : text + separator + description
  }
  // A line break or a tab in a name would end the candidate, and other control characters would reach the terminal.
  const printable = found.filter(({ word }) => word !== '' && escapeControls(word) === word)
  printText(process.stdout, `${['words', ...printable.map(format)].join('\n')}\n`)
}
