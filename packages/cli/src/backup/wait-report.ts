/** The progress of a wait for the bucket: a bar on a terminal, lines in a log, and the faults of partitions. */
import type { Output } from '../terminal/output.ts'
import { ProgressBar } from '../terminal/progress-bar.ts'
import { faultTexts, type PartitionFault } from './storage-use.ts'

/** Time between two lines in a log, and between two reports of faults. */
const REPORT_MS = 10_000

export class WaitReport implements Disposable {
  readonly #label: string
  readonly #output: Output
  readonly #bar: ProgressBar
  #lineAtMs = performance.now()
  #faultsAtMs = -Infinity
  #toldFaults: readonly string[] = []

  constructor(label: string, output: Output) {
    this.#label = label
    this.#output = output
    this.#bar = new ProgressBar(label, output.format === 'text')
  }

  /** @param fraction the part of the work that is done, from 0 to 1 */
  update(fraction: number, text: string, faults: readonly PartitionFault[]): void {
    const nowMs = performance.now()
    if (nowMs - this.#faultsAtMs >= REPORT_MS) this.#tell(faultTexts(faults), nowMs)
    this.#bar.update(fraction, () => text)
    if (process.stderr.isTTY || nowMs - this.#lineAtMs < REPORT_MS) return
    this.#lineAtMs = nowMs
    this.#output.note(`${this.#label}: ${text}`)
  }

  clear(): void {
    this.#bar.clear()
  }

  [Symbol.dispose](): void {
    this.clear()
  }

  #tell(faults: readonly string[], nowMs: number): void {
    for (const fault of faults) {
      if (this.#toldFaults.includes(fault)) continue
      this.clear()
      this.#output.warn(fault)
      this.#faultsAtMs = nowMs
    }
    this.#toldFaults = faults
  }
}
