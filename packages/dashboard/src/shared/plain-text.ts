/** Escapes control and bidirectional characters in user data, so that one name can't pose as another. Pure. */

const SHORT_ESCAPES: Readonly<Record<string, string>> = { '\t': '\\t', '\n': '\\n', '\r': '\\r' }
/** C0, DEL and C1, soft hyphen, zero-width spaces, line separators, and bidirectional text controls. */
// oxlint-disable-next-line no-control-regex -- control characters are what this is about
const CONTROL = /[\0-\x1f\x7f-\x9f\xad\u061c\u200b\u200e\u200f\u2028-\u202e\u2060-\u206f\ufeff]/g

/** Escapes all control characters, including newlines and tabs. */
export function escapeControls(text: string): string {
  return text.replace(CONTROL, escapeCharacter)
}

/** Escapes control characters, except newlines and tabs. */
export function escapeMultiline(text: string): string {
  return text.replace(CONTROL, (character) =>
    character === '\n' || character === '\t' ? character : escapeCharacter(character),
  )
}

/** Isolates a name, so that right-to-left letters in it don't reorder the sentence around it. */
export function bidiIsolate(text: string): string {
  return `\u2068${escapeControls(text)}\u2069`
}

/** Removes the marks of `bidiIsolate`, which terminals and scripts don't expect. */
export function withoutIsolates(text: string): string {
  return text.replace(/[\u2068\u2069]/g, '')
}

function escapeCharacter(character: string): string {
  return SHORT_ESCAPES[character] ?? `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`
}
