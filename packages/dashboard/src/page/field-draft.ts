/**
 * The editor state of a record's key, value or header value. Pure.
 *
 * Invariant: a field is editable as text only if a text area shows it fully and preserves its bytes. Browsers turn CR into LF,
 * and hide control characters.
 */
import { escapeMultiline } from '../shared/plain-text.ts'
import type { FieldView } from '../shared/record-view.ts'
import { byteLength, firstBytes, formatHexBytes } from './hex-text.ts'

export type FieldFormat = 'text' | 'hex' | 'null'

/** Longer text would make typing in a text area lag. */
const TEXT_CHARACTERS_MAX = 100_000
const HEX_BYTES_MAX = 16_384

interface EditorState {
  readonly format: 'text' | 'hex'
  readonly text: string
  /** Whether the original uses CRLF line endings, which are restored on sending. */
  readonly isCrlf: boolean
}

export class FieldDraft {
  readonly original: FieldView
  /** Why the last change of the format was rejected. */
  refusal: string | null = null
  /**
   * The editor's content, or null if the field is too long to edit. The content is kept when the user sets the field to null, so
   * that the user can switch back.
   */
  #editorState: EditorState | null
  #isNull: boolean
  #field: FieldView | undefined

  constructor(original: FieldView) {
    this.original = this.#field = original
    this.#isNull = original === null
    this.#editorState = toTextState(original ?? '') ?? toHexState(original ?? '')
  }

  get isTooLong(): boolean {
    return this.#editorState === null
  }

  get format(): FieldFormat {
    return this.#isNull ? 'null' : (this.#editorState?.format ?? 'text')
  }

  get text(): string {
    return this.#editorState?.text ?? ''
  }

  get isCrlf(): boolean {
    return this.#editorState?.isCrlf === true
  }

  /** The value to send; undefined while the input is invalid. */
  get field(): FieldView | undefined {
    return this.#isNull ? null : this.#field
  }

  get validationError(): string | null {
    if (this.field !== undefined) return null
    return this.format === 'hex'
      ? 'Hex needs two digits for each byte, such as 0d 0a.'
      : 'The text has half of a character, which UTF-8 can’t encode.'
  }

  get isChanged(): boolean {
    return this.field === undefined || !isSameField(this.field, this.original)
  }

  setText(text: string): void {
    if (this.#editorState === null) return
    this.refusal = null
    this.#editorState = { ...this.#editorState, text }
    this.#field = parseEditorState(this.#editorState)
  }

  /** Switching between text and hex preserves the bytes. If it can't, the format stays and `refusal` says why. */
  setFormat(format: FieldFormat): void {
    if (this.#editorState === null) return
    this.refusal = null
    const field = parseEditorState(this.#editorState)
    // Invalid input stays in its current format, so that `validationError` can describe it.
    if (format !== 'null' && format !== this.#editorState.format && field !== undefined) {
      const editorState = format === 'text' ? toTextState(field) : toHexState(field)
      if (editorState === null) {
        this.refusal =
          format === 'text'
            ? 'These bytes can’t be edited as text without changing them.'
            : 'This is too long to edit as hex.'
        return
      }
      this.#editorState = editorState
    }
    this.#isNull = format === 'null'
    this.#field = field
  }
}

/** Valid UTF-8 is always represented as a string, so a string and a base64 field are never equal. */
export function isSameField(one: FieldView, other: FieldView): boolean {
  if (one === null || other === null || typeof one === 'string' || typeof other === 'string')
    return one === other
  return one.base64 === other.base64
}

/** Whether the text has line breaks, and all of them are CRLF. */
export function usesCrlf(text: string): boolean {
  return text.includes('\r\n') && !/(?<!\r)\n|\r(?!\n)/.test(text)
}

function toTextState(field: NonNullable<FieldView>): EditorState | null {
  if (typeof field !== 'string' || field.length > TEXT_CHARACTERS_MAX) return null
  const isCrlf = usesCrlf(field)
  const text = isCrlf ? field.replaceAll('\r\n', '\n') : field
  return escapeMultiline(text) === text ? { format: 'text', text, isCrlf } : null
}

function toHexState(field: NonNullable<FieldView>): EditorState | null {
  if (byteLength(field) > HEX_BYTES_MAX) return null
  return { format: 'hex', text: formatHexBytes(firstBytes(field, HEX_BYTES_MAX)), isCrlf: false }
}

function parseEditorState({ format, text, isCrlf }: EditorState): NonNullable<FieldView> | undefined {
  if (format === 'text') {
    if (!text.isWellFormed()) return undefined
    return isCrlf ? text.replaceAll('\n', '\r\n') : text
  }
  // Reject a group with an odd number of hex digits as a typo, instead of pairing its last digit with the next group.
  if (text.split(/\s+/).some((word) => word.length % 2 === 1 || /[^\da-f]/i.test(word))) return undefined
  const bytes = Uint8Array.from(text.match(/\S\S/g) ?? [], (pair) => Number.parseInt(pair, 16))
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes)
  } catch {
    // The bytes are not UTF-8.
    return { base64: btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join('')) }
  }
}
