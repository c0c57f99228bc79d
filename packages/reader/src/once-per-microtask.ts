/** Returns a function that schedules `action` as a microtask, unless it is already scheduled. */
export function oncePerMicrotask(action: () => void): () => void {
  let isScheduled = false
  return () => {
    if (isScheduled) return
    isScheduled = true
    void Promise.resolve().then(() => {
      isScheduled = false
      action()
    })
  }
}
