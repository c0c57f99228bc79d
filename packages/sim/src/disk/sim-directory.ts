/**
 * The names in one simulated directory: the current ones, the durable ones, and the unsynced changes between them. It
 * does not manage content: a file keeps its synced bytes even while its name is not durable.
 */
import type { Rng } from '@millrace/base'
import { settleMode, survivors } from './crash-mode.ts'
import type { CrashMode } from './crash-mode.ts'
import type { SimFile } from './sim-file.ts'

export type TreeNode = SimFile | SimDirectory

/** One atomic change to a directory's names. A null value removes the name. */
type NameChange = ReadonlyMap<string, TreeNode | null>

export class SimDirectory {
  readonly kind = 'directory'
  #current = new Map<string, TreeNode>()
  readonly #durable = new Map<string, TreeNode>()
  #unsynced: NameChange[] = []
  #settledChanges = 0

  get(name: string): TreeNode | undefined {
    return this.#current.get(name)
  }

  entries(): [string, TreeNode][] {
    return [...this.#current].toSorted(([a], [b]) => (a < b ? -1 : 1))
  }

  get isEmpty(): boolean {
    return this.#current.size === 0
  }

  set(name: string, node: TreeNode | null): void {
    this.#change(new Map([[name, node]]))
  }

  rename(from: string, to: string): void {
    this.#change(
      new Map([
        [from, null],
        [to, this.#current.get(from)!],
      ]),
    )
  }

  /** A durable copy of the current names, with their content. */
  copy(): SimDirectory {
    const copy = new SimDirectory()
    for (const [name, node] of this.#current) copy.set(name, node.copy())
    copy.makeDurable(copy.mark())
    return copy
  }

  mark(): number {
    return this.#settledChanges + this.#unsynced.length
  }

  makeDurable(mark: number): void {
    for (const change of this.#takeUntil(mark)) applyNames(this.#durable, change)
  }

  dropUnsynced(mark: number): void {
    this.#takeUntil(mark)
  }

  /**
   * Applies a power cut: first to this directory's names, then to every file and subdirectory that still has a name.
   */
  crash(crashMode: CrashMode, rng: Rng): void {
    const kept = survivors(settleMode(crashMode, rng), this.#unsynced.length, rng)
    this.#unsynced.forEach((change, index) => {
      if (kept(index)) applyNames(this.#durable, change)
    })
    this.#settledChanges += this.#unsynced.length
    this.#unsynced = []
    this.#current = new Map(this.#durable)
    for (const [, node] of this.entries()) node.crash(crashMode, rng)
  }

  #change(change: NameChange): void {
    this.#unsynced.push(change)
    applyNames(this.#current, change)
  }

  #takeUntil(mark: number): NameChange[] {
    const taken = this.#unsynced.splice(0, Math.max(0, mark - this.#settledChanges))
    this.#settledChanges += taken.length
    return taken
  }
}

function applyNames(names: Map<string, TreeNode>, change: NameChange): void {
  for (const [name, node] of change) {
    if (node === null) names.delete(name)
    else names.set(name, node)
  }
}
