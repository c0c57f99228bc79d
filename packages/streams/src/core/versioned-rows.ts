/**
 * The versions of a table's row, for a lookup at any event time. Each version is the entry `vTIME:KEY`, and a deletion has none.
 * Stores have no range scans, so a B-tree of entries `nID:KEY` indexes the times. Its root is `n0:KEY`.
 *
 * Invariant: an inner node's times are lower bounds of its children, and exact for all but the first child.
 */
import { assert } from '@millrace/base'
import { ParseCache } from './parse-cache.ts'
import type { KeyView } from './windows.ts'

interface TreeNode {
  readonly times: number[]
  /** The ids of an inner node's children. */
  readonly children?: number[] | undefined
}

interface RootNode extends TreeNode {
  lastId: number
}

const FANOUT = 32

const roots = new ParseCache((stored) => JSON.parse(stored) as RootNode)

export class VersionedRows {
  readonly #view: KeyView
  readonly #historyMs: number
  /** The cache shares it, so a change begins with `#copyRoot`. */
  #root: RootNode

  /** @param historyMs how long a version is kept after the next one has replaced it */
  constructor(view: KeyView, historyMs: number) {
    const stored = view.draft.get(view.table, `n0:${view.key}`).value
    this.#view = view
    this.#historyMs = historyMs
    this.#root = stored === null ? { times: [], lastId: 0 } : roots.get(stored)
  }

  /** @returns null if the row was deleted at that time, and undefined if no version is that old */
  at(timeMs: number): string | null | undefined {
    let node: TreeNode = this.#root
    while (node.children !== undefined) node = this.#read(node.children[Math.max(0, indexAt(node, timeMs))]!)
    const versionMs = node.times[indexAt(node, timeMs)]
    return versionMs === undefined ? undefined : this.#valueAt(versionMs)
  }

  /** The earliest row that is newer than this time, not counting deletions. */
  firstAfter(timeMs: number, node: TreeNode = this.#root): string | undefined {
    for (let at = Math.max(0, indexAt(node, timeMs)); at < node.times.length; at++) {
      const versionMs = node.times[at]!
      const found = node.children
        ? this.firstAfter(timeMs, this.#read(node.children[at]!))
        : versionMs > timeMs && this.#valueAt(versionMs)
      if (typeof found === 'string') return found
    }
    return undefined
  }

  /** @param value null deletes the row from this time on */
  put(timeMs: number, value: string | null): void {
    const { draft, table, key } = this.#view
    if (value === null) draft.delete(table, `v${timeMs}:${key}`)
    else draft.set(table, `v${timeMs}:${key}`, value, Infinity)
    const right = this.#insert(this.#copyRoot(), timeMs)
    if (right !== null) {
      const { times, children } = this.#root
      const ids = [this.#append({ times, children }), this.#append(right)]
      this.#root = { times: [times[0]!, right.times[0]!], children: ids, lastId: this.#root.lastId }
    }
    this.#writeRoot()
  }

  /** Removes the oldest version. @returns the time before which lookups may now miss a version */
  expire(): number {
    const { draft, table, key } = this.#view
    const [oldestMs] = this.#oldestTimes(this.#root)
    const obsoleteMs = this.#obsoleteSinceMs()
    assert(obsoleteMs < Infinity, "a row's current version is due")
    draft.delete(table, `v${oldestMs}:${key}`)
    this.#removeOldest(this.#copyRoot())
    this.#writeRoot()
    return obsoleteMs
  }

  #copyRoot(): RootNode {
    const { times, children, lastId } = this.#root
    return (this.#root = { times: times.slice(), children: children?.slice(), lastId })
  }

  /** Changes `node` in place. @returns its upper half, if it had to be split */
  #insert(node: TreeNode, timeMs: number): TreeNode | null {
    const { times, children } = node
    const index = indexAt(node, timeMs)
    if (children !== undefined) {
      const at = Math.max(0, index)
      const child = this.#read(children[at]!)
      const right = this.#insert(child, timeMs)
      times[at] = child.times[0]!
      this.#write(children[at]!, child)
      if (right !== null) {
        times.splice(at + 1, 0, right.times[0]!)
        children.splice(at + 1, 0, this.#append(right))
      }
    } else if (times[index] !== timeMs) times.splice(index + 1, 0, timeMs)
    return times.length > FANOUT
      ? { times: times.splice(FANOUT / 2), children: children?.splice(FANOUT / 2) }
      : null
  }

  #removeOldest({ times, children }: TreeNode): void {
    if (children !== undefined) {
      const child = this.#read(children[0]!)
      this.#removeOldest(child)
      this.#write(children[0]!, child)
      if (child.times.length > 0) return
      children.shift()
    }
    times.shift()
  }

  /** The times of the two oldest versions. */
  #oldestTimes({ times, children }: TreeNode): number[] {
    const first = children?.[0]
    return (first === undefined ? times : [...this.#oldestTimes(this.#read(first)), ...times.slice(1)]).slice(
      0,
      2,
    )
  }

  /** When the oldest version was replaced. A deletion is obsolete from its own time on. */
  #obsoleteSinceMs(): number {
    const [oldestMs = Infinity, nextMs = Infinity] = this.#oldestTimes(this.#root)
    return this.#valueAt(oldestMs) === null ? oldestMs : nextMs
  }

  #valueAt(versionMs: number): string | null {
    const { draft, table, key } = this.#view
    return draft.get(table, `v${versionMs}:${key}`).value
  }

  #read(id: number): TreeNode {
    const { draft, table, key } = this.#view
    const { value } = draft.get(table, `n${id}:${key}`)
    assert(value !== null, "a node of a row's version index is missing")
    return JSON.parse(value) as TreeNode
  }

  #append(node: TreeNode): number {
    this.#write(++this.#root.lastId, node)
    return this.#root.lastId
  }

  #writeRoot(): void {
    this.#write(0, this.#root, this.#obsoleteSinceMs() + this.#historyMs)
  }

  #write(id: number, node: TreeNode, dueMs = Infinity): void {
    const { draft, table, key } = this.#view
    if (node.times.length === 0) draft.delete(table, `n${id}:${key}`)
    else draft.set(table, `n${id}:${key}`, JSON.stringify(node), dueMs)
  }
}

function indexAt({ times }: TreeNode, timeMs: number): number {
  return times.findLastIndex((each) => each <= timeMs)
}
