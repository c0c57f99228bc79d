/** At most one deadline for each transactional id. Only ids with an open transaction have one. */
import { DueHeap } from '@millrace/base'

interface IdDeadline {
  readonly transactionalId: string
  readonly dueMs: number
  position: number
}

export class IdDeadlines {
  readonly #byId = new Map<string, IdDeadline>()
  readonly #heap = new DueHeap<IdDeadline>()

  get nextMonoMs(): number {
    return this.#heap.first?.dueMs ?? Infinity
  }

  has(transactionalId: string): boolean {
    return this.#byId.has(transactionalId)
  }

  set(transactionalId: string, dueMonoMs: number): void {
    this.delete(transactionalId)
    const deadline = { transactionalId, dueMs: dueMonoMs, position: -1 }
    this.#byId.set(transactionalId, deadline)
    this.#heap.add(deadline)
  }

  delete(transactionalId: string): void {
    const deadline = this.#byId.get(transactionalId)
    if (deadline === undefined) return
    this.#byId.delete(transactionalId)
    this.#heap.remove(deadline)
  }

  /** @returns an id that is past its deadline, or null. The deadline stays until it is set again or deleted. */
  firstDue(monoMs: number): string | null {
    return this.nextMonoMs <= monoMs ? this.#heap.first!.transactionalId : null
  }
}
