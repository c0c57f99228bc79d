/**
 * Names the right field for one that kafkajs or BullMQ has, and our classes lack. Such fields exist only at run time, so that
 * TypeScript still rejects them. A subclass or an assignment may replace each of them.
 */

/** Each field stays undefined, and only reports that it was read, because a program may test for it: `job.data ?? job.value`. */
export function defineForeignFields<Target extends object>(
  target: Target,
  remedies: Iterable<readonly [name: string, remedy: string]>,
  onRead: (target: Target, name: string, remedy: string) => void,
): void {
  for (const [name, remedy] of remedies)
    Object.defineProperty(target, name, {
      configurable: true,
      get(this: Target) {
        onRead(this, name, remedy)
      },
      set(this: Target, value: unknown) {
        Object.defineProperty(this, name, { value, writable: true, enumerable: true, configurable: true })
      },
    })
}
