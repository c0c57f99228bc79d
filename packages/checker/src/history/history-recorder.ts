/**
 * Writes a history as text, and adds each line's number and time.
 * Must not know: the clock, and where the text goes.
 */
import type { HistoryLine } from './history-line.ts'

export type RecordedLine = Omit<HistoryLine, 'i' | 't'>

export class HistoryRecorder {
  readonly #nowMs: () => number
  readonly #write: (text: string) => void
  #next = 0

  /**
   * @param nowMs a monotonic clock
   * @param write receives each line with its line break, in the order of the history
   */
  constructor(nowMs: () => number, write: (text: string) => void) {
    this.#nowMs = nowMs
    this.#write = write
  }

  record(line: RecordedLine): void {
    const { proc, f, type, ...rest } = line
    const i = this.#next
    this.#next += 1
    this.#write(formatHistoryLine({ i, proc, f, type, t: this.#nowMs(), ...rest }))
  }
}

/** One line of text, with its line break. */
export function formatHistoryLine(line: HistoryLine): string {
  return `${JSON.stringify(line)}\n`
}
