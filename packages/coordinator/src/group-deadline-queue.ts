/**
 * Schedules when each group's deadlines are checked. A check is never later than the group's earliest
 * deadline, but may be earlier, because a heartbeat extends a deadline without updating this queue. An early
 * check just schedules the next one.
 */
import { type DueEntry, DueHeap } from '@millrace/base'

interface DeadlineCheck extends DueEntry {
  readonly groupId: string
}

export class GroupDeadlineQueue {
  readonly #heap = new DueHeap<DeadlineCheck>()
  readonly #byGroup = new Map<string, DeadlineCheck>()

  get size(): number {
    return this.#heap.size
  }

  get earliestMonoMs(): number | null {
    return this.#heap.first?.dueMs ?? null
  }

  /** Schedules a check of the group, unless an earlier one is scheduled already. */
  add(groupId: string, atMonoMs: number): void {
    const scheduled = this.#byGroup.get(groupId)
    if (scheduled !== undefined && scheduled.dueMs <= atMonoMs) return
    this.remove(groupId)
    const check = { groupId, dueMs: atMonoMs, position: -1 }
    this.#byGroup.set(groupId, check)
    this.#heap.add(check)
  }

  remove(groupId: string): void {
    const check = this.#byGroup.get(groupId)
    if (check === undefined) return
    this.#byGroup.delete(groupId)
    this.#heap.remove(check)
  }

  takeDue(nowMonoMs: number): string[] {
    const groupIds: string[] = []
    for (;;) {
      const { first } = this.#heap
      if (first === undefined || first.dueMs > nowMonoMs) return groupIds
      this.remove(first.groupId)
      groupIds.push(first.groupId)
    }
  }
}
