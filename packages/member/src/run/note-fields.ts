/**
 * A run's note in a commit's metadata is a list of fields: `name:value;name:value`. Readers ignore the fields that they
 * don't know. Earlier releases know only the crash guard's, and take any longer note as no note.
 */

/** @param fields each `name:value` without a semicolon, or empty */
export function joinFields(...fields: readonly string[]): string {
  return fields.filter((field) => field !== '').join(';')
}

/** @returns the field's value; null if the note lacks it */
export function fieldIn(note: string, name: string): string | null {
  const field = note.split(';').find((each) => each.startsWith(`${name}:`))
  return field?.slice(name.length + 1) ?? null
}

/** The field by which a run says that it has stopped at this offset, because the message there has failed. */
export function stoppedField(offset: number): string {
  return `stopped:${offset}`
}

/** Whether a run has stopped at the message at the committed offset. False if somebody else has moved the offset. */
export function hasStoppedAt(note: string, committedOffset: number): boolean {
  return fieldIn(note, 'stopped') === String(committedOffset)
}

/** The field by which a run says what holds it back; empty if nothing does. */
export function brakeField(reason: string | null): string {
  return reason === null ? '' : `brake:${reason}`
}

/** The note without the long fields of a `ProgressNote`. */
export function withoutProgress(note: string): string {
  return joinFields(...note.split(';').filter((field) => !/^(at|done|failed):/.test(field)))
}
