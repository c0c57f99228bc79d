import { plainText } from './plain-text.ts'

/**
 * Quotes the text as one word of a POSIX shell. Control characters are written as escapes, so that a terminal
 * does not obey them.
 */
export function shellWord(text: string): string {
  if (/^[\w@%+=:,./-]+$/.test(text)) return text
  if (plainText(text) === text) return `'${text.replaceAll("'", String.raw`'\''`)}'`
  return `'${plainText(text).replaceAll("'", String.raw`'\''`)}'`
}
