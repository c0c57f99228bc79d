/**
 * One file to which all workers append the attempts that have ended. An entry is written before its handler returns, so
 * it survives `kill -9`, and the file has the entries of all workers in the order in which they happened.
 */
import { closeSync, openSync, readSync, writeSync } from 'node:fs'

export interface Entry {
  readonly worker: number
  /** How often the worker had been assigned the order's partition. */
  readonly ownership: number
  readonly order: number
  readonly isCharged: boolean
}

const FIELDS = 4

export class Ledger implements Disposable {
  readonly #file: number
  readonly #entries: Entry[] = []
  readonly #chunk = new Int32Array(FIELDS * 4096)

  constructor(path: string) {
    this.#file = openSync(path, 'a+')
  }

  append({ worker, ownership, order, isCharged }: Entry): void {
    writeSync(this.#file, Int32Array.of(worker, ownership, order, Number(isCharged)))
  }

  /** All entries so far. */
  read(): readonly Entry[] {
    const [chunk, entryBytes] = [this.#chunk, FIELDS * Int32Array.BYTES_PER_ELEMENT]
    for (;;) {
      const bytes = readSync(this.#file, chunk, { position: this.#entries.length * entryBytes })
      if (bytes < entryBytes) return this.#entries
      for (let index = 0; index < Math.floor(bytes / entryBytes); index++) {
        const [worker, ownership, order, charged] = chunk.subarray(index * FIELDS)
        this.#entries.push({
          worker: worker!,
          ownership: ownership!,
          order: order!,
          isCharged: charged === 1,
        })
      }
    }
  }

  [Symbol.dispose](): void {
    closeSync(this.#file)
  }
}
