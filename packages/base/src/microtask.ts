const settled = Promise.resolve()

/**
 * Like the global `queueMicrotask`, but built on a promise. Fake timers in tests replace the global function, and disk
 * callbacks would then never run. Fake timers don't affect promises.
 */
export function queueMicrotask(task: () => void): void {
  void settled.then(task)
}
