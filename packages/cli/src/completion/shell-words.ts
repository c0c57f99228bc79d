/** Splits an unfinished command line into words, and quotes text for it. Nothing in the line is run. Pure. */

export type Quote = '' | "'" | '"'

export interface ShellWords {
  /** Without quotes and backslashes. The last word is the unfinished one, which is empty after a space. */
  readonly words: readonly string[]
  /** The quote that is open at the end of the line. */
  readonly quote: Quote
}

/** @param variables replace `$NAME`, `${NAME}` and, with `HOME`, a leading `~/` */
export function splitShellWords(
  line: string,
  variables: Readonly<Record<string, string | undefined>>,
): ShellWords {
  const words: string[] = []
  let word: string | null = null
  let quote: Quote = ''
  for (let at = 0; at < line.length; at++) {
    const character = line.charAt(at)
    let text = character
    if (character === quote) [quote, text] = ['', '']
    else if (quote === '' && (character === "'" || character === '"')) [quote, text] = [character, '']
    else if (quote === '' && /[ \t\n]/.test(character)) {
      if (word !== null) words.push(word)
      word = null
      continue
    } else if (character === '\\' && quote !== "'") {
      const isEscape = quote === '' || /^[$`"\\\n]?$/.test(line.charAt(at + 1))
      if (isEscape) text = line.charAt(++at)
      if (text === '\n') continue
    } else if (character === '$' && quote !== "'") {
      const [whole = '$', bare, braced] = /^\$(?:(\w+)|\{(\w+)\})/.exec(line.slice(at)) ?? []
      text = variables[bare ?? braced ?? ''] ?? whole
      at += whole.length - 1
    } else if (word === null && line.startsWith('~/', at)) text = variables['HOME'] ?? character
    word = (word ?? '') + text
  }
  return { words: [...words, word ?? ''], quote }
}

/** Escapes text that bash inserts into a line in which `quote` is open, so that the command gets it unchanged. */
export function escapeForBash(text: string, quote: Quote): string {
  if (quote === "'") return text.replaceAll("'", String.raw`'\''`)
  // Within double quotes, a backslash would stop the history expansion of `!`, but stay in the word.
  if (quote === '"') return text.replaceAll(/[$`"\\]/g, '\\$&').replaceAll('!', String.raw`"\!"`)
  return text.replaceAll(/[^\w./,+%=\P{ASCII}-]/gu, '\\$&')
}
