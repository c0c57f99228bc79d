/**
 * Reads JSON without changing it: numbers keep their digits and objects their key order, which `JSON.parse` does not
 * guarantee. The input must be text that `isJson` or `JSON.parse` has accepted. Pure.
 */

export function isJson(text: string): boolean {
  try {
    JSON.parse(text)
    return true
  } catch {
    // The caller only asks whether the text is valid.
    return false
  }
}

/** Yields the name and raw JSON text of each property. */
export function* jsonObjectEntries(object: string): Generator<[name: string, text: string]> {
  for (let at = skipSpace(object, object.indexOf('{') + 1); object[at] !== '}';) {
    const nameEnd = endOfString(object, at)
    const start = skipSpace(object, object.indexOf(':', nameEnd) + 1)
    const end = endOfValue(object, start)
    yield [JSON.parse(object.slice(at, nameEnd)) as string, object.slice(start, end)]
    at = skipSeparator(object, end)
  }
}

/** Yields the raw JSON text of each element. */
export function* jsonArrayElements(list: string): Generator<string> {
  for (let at = skipSpace(list, list.indexOf('[') + 1); list[at] !== ']';) {
    const end = endOfValue(list, at)
    yield list.slice(at, end)
    at = skipSeparator(list, end)
  }
}

/** The same JSON on one line, without whitespace, and with strings as `JSON.stringify` writes them. */
export function compactJson(text: string): string {
  let compact = ''
  for (let at = 0; at < text.length;) {
    if (text[at] === '"') {
      const end = endOfString(text, at)
      const string = text.slice(at, end)
      compact += string.includes('\\') ? JSON.stringify(JSON.parse(string)) : string
      at = end
    } else {
      const quote = text.indexOf('"', at)
      const end = quote < 0 ? text.length : quote
      compact += text.slice(at, end).replace(/\s+/g, '')
      at = end
    }
  }
  return compact
}

function skipSpace(text: string, from: number): number {
  let at = from
  while (text.charCodeAt(at) <= 0x20) at += 1
  return at
}

function skipSeparator(text: string, from: number): number {
  const at = skipSpace(text, from)
  return text[at] === ',' ? skipSpace(text, at + 1) : at
}

function endOfString(text: string, quote: number): number {
  let end = text.indexOf('"', quote + 1)
  while (isEscaped(text, end)) end = text.indexOf('"', end + 1)
  return end + 1
}

function isEscaped(text: string, at: number): boolean {
  let backslashes = 0
  while (text[at - 1 - backslashes] === '\\') backslashes += 1
  return backslashes % 2 === 1
}

function endOfValue(text: string, start: number): number {
  if (text[start] === '"') return endOfString(text, start)
  const bracket = /["{}[\],\s]/g
  let depth = 0
  for (let at = start; ;) {
    bracket.lastIndex = at
    const found = bracket.exec(text)
    if (found === null) return text.length
    const [character] = found
    const isOpening = character === '{' || character === '['
    const isClosing = character === '}' || character === ']'
    // This character ends a number or literal, and is not part of it.
    if (depth === 0 && !isOpening) return found.index
    depth += isOpening ? 1 : isClosing ? -1 : 0
    at = character === '"' ? endOfString(text, found.index) : found.index + 1
    if (depth === 0) return at
  }
}
