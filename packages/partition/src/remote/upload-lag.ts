/** How long the oldest record that is not uploaded has waited. A record's own timestamp would not do: its producer chooses it. */
export class UploadLag {
  /** The records below `endOffset`, and from the mark before it on, were first seen at `atMs`. */
  #marks: { readonly endOffset: number; readonly atMs: number }[] = []

  /** @returns the wait in milliseconds; 0 if all is uploaded */
  measure(nowMs: number, uploadedEndOffset: number, logEndOffset: number): number {
    const marks = this.#marks
    while (marks.length > 0 && marks[0]!.endOffset <= uploadedEndOffset) marks.shift()
    if (logEndOffset > (marks.at(-1)?.endOffset ?? uploadedEndOffset))
      marks.push({ endOffset: logEndOffset, atMs: nowMs })
    if (marks.length === MARKS_MAX)
      this.#marks = marks.flatMap(({ endOffset }, at) =>
        at % 2 === 0 ? [] : { ...marks[at - 1]!, endOffset },
      )
    return marks.length === 0 ? 0 : nowMs - marks[0]!.atMs
  }
}

/** At this number, each two neighbours are merged. */
const MARKS_MAX = 32
