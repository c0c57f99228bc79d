/**
 * The simulation's only object storage bucket. It outlives all nodes, and every `remote.storage.url` resolves to it. The URL's path is a key prefix.
 *
 * Owns: the objects, when each was created and deleted, and the active faults. Must not know: processes, what a key means.
 * Its methods take effect immediately and bypass faults. Simulated processes use a `ProcessStore` instead.
 */
import type { Rng } from '@millrace/base'
import type { Scheduler } from '../kernel/scheduler.ts'
import { type BucketCall, type BucketFault, isInScope } from './bucket-fault.ts'

export interface BucketChange {
  readonly key: string
  /** Null if the object is deleted. */
  readonly content: Buffer | null
  /** Null if there was no such object. */
  readonly previous: Buffer | null
  /** The machine that made the change; null if the test made it directly. */
  readonly node: string | null
}

interface ObjectLifetime {
  readonly key: string
  readonly fromMs: number
  untilMs: number
}

export class SimBucket {
  /** Called after each change. */
  readonly listeners: ((change: BucketChange) => void)[] = []
  /** Called when a process reads an object. */
  readonly readListeners: ((key: string, position: number, node: string) => void)[] = []
  /** The bucket rejects a process's write that would take it beyond this size. */
  capacityBytes = Infinity
  readonly #scheduler: Scheduler
  readonly #objects = new Map<string, { readonly content: Buffer; readonly lifetime: ObjectLifetime }>()
  readonly #lifetimes: ObjectLifetime[] = []
  readonly #faults = new Set<BucketFault>()

  constructor(scheduler: Scheduler) {
    this.#scheduler = scheduler
  }

  get sizeBytes(): number {
    return [...this.#objects.values()].reduce((sum, { content }) => sum + content.length, 0)
  }

  /** Returns the object's bytes without copying them; undefined if there is no such object. */
  contentOf(key: string): Buffer | undefined {
    return this.#objects.get(key)?.content
  }

  /** The keys in order. @param agoMs shows the bucket as it was that long ago */
  keys(prefix = '', agoMs = 0): string[] {
    const atMs = this.#scheduler.nowMs - agoMs
    return this.#lifetimes
      .filter(({ key, fromMs, untilMs }) => fromMs <= atMs && atMs < untilMs && key.startsWith(prefix))
      .map(({ key }) => key)
      .toSorted()
  }

  store(key: string, content: Buffer, node: string | null = null): void {
    const known = this.#objects.get(key)
    const lifetime = known?.lifetime ?? { key, fromMs: this.#scheduler.nowMs, untilMs: Infinity }
    if (known === undefined) this.#lifetimes.push(lifetime)
    this.#objects.set(key, { content, lifetime })
    this.#scheduler.trace.hashBytes(content)
    for (const listener of this.listeners) listener({ key, content, previous: known?.content ?? null, node })
  }

  remove(key: string, node: string | null = null): void {
    const known = this.#objects.get(key)
    if (known === undefined) return
    known.lifetime.untilMs = this.#scheduler.nowMs
    this.#objects.delete(key)
    for (const listener of this.listeners) listener({ key, content: null, previous: known.content, node })
  }

  /** Applies the fault to calls that begin from now on. @returns a function that removes the fault */
  injectFault(fault: BucketFault): () => void {
    const own = { ...fault }
    this.#faults.add(own)
    return () => void this.#faults.delete(own)
  }

  /** Removes all faults. Writes already delayed by a `late` fault still take effect. */
  heal(): void {
    this.#faults.clear()
  }

  drawFaults(call: BucketCall, rng: Rng): BucketFault[] {
    return [...this.#faults].filter((fault) => isInScope(fault, call) && rng.below(fault.oneIn ?? 1) === 0)
  }
}
