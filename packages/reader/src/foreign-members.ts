/**
 * Names the right call for a method or field that kafkajs, BullMQ or an EventEmitter has, and our classes lack. The members exist
 * only at run time, so that TypeScript still rejects them. A subclass or an assignment may replace each of them.
 */
import { ConfigError } from '@millrace/client'

/** The keys are names that are separated by spaces, and the values say what to use instead. */
type Remedies = Readonly<Record<string, string>>

const EMITTER_METHODS = 'on once addListener addEventListener'

/** Each method throws a `ConfigError`, except `disconnect` and `stop`, which call `close`. */
export function defineForeignMethods(
  prototype: { close(): Promise<void> },
  what: string,
  insteadOfEvents: string,
  remedies: Remedies = {},
): void {
  const define = (name: string, value: (this: typeof prototype) => unknown): unknown =>
    Object.defineProperty(prototype, name, { value, writable: true, configurable: true })
  for (const name of ['disconnect', 'stop'])
    define(name, function () {
      return this.close()
    })
  for (const [name, remedy] of listRemedies({ [EMITTER_METHODS]: insteadOfEvents, ...remedies }))
    define(name, () => {
      throw new ConfigError(`${what} has no method ${name}: ${remedy}`)
    })
}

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

export function listRemedies(remedies: Remedies): (readonly [name: string, remedy: string])[] {
  return Object.entries(remedies).flatMap(([names, remedy]) =>
    names.split(' ').map((name) => [name, remedy] as const),
  )
}
