/** Splits JSON into indented tokens for colouring. Digits and key order stay as they were written. Pure. */

type TokenKind = 'name' | 'string' | 'number' | 'word' | 'mark'

export interface Token {
  readonly kind: TokenKind
  readonly text: string
}

const TOKEN = /"(?:[^"\\]|\\.)*"|-?\d[\d.eE+-]*|true|false|null|[[\]{},:]/g

/** @returns null unless the text is a JSON object or array */
export function jsonTokens(text: string): readonly Token[] | null {
  if (!/^\s*[[{]/.test(text)) return null
  try {
    JSON.parse(text)
  } catch {
    // It only begins like JSON.
    return null
  }
  const words = text.match(TOKEN) ?? []
  const tokens: Token[] = []
  let depth = 0
  const line = (): string => `\n${'  '.repeat(depth)}`
  for (const [index, word] of words.entries()) {
    const next = words[index + 1]
    if (word === '{' || word === '[') {
      depth += 1
      const isEmpty = next === '}' || next === ']'
      tokens.push({ kind: 'mark', text: isEmpty ? word : word + line() })
    } else if (word === '}' || word === ']') {
      depth -= 1
      const isEmpty = words[index - 1] === '{' || words[index - 1] === '['
      tokens.push({ kind: 'mark', text: isEmpty ? word : line() + word })
    } else if (word === ',') tokens.push({ kind: 'mark', text: `,${line()}` })
    else if (word === ':') tokens.push({ kind: 'mark', text: ': ' })
    else tokens.push({ kind: kindOf(word, next), text: word })
  }
  return tokens
}

function kindOf(word: string, next: string | undefined): TokenKind {
  if (word.startsWith('"')) return next === ':' ? 'name' : 'string'
  return /^[tfn]/.test(word) ? 'word' : 'number'
}
