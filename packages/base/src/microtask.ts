const settled = Promise.resolve()

/**
 * Like the global `queueMicrotask`, but built on a promise. Fake timers replace the global function, and disk callbacks
 * would then never run. They leave promises alone.
 */
export function queueMicrotask(task: () => void): void {
  void settled.then(task)
}
