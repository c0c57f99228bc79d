/**
 * Gives a class the methods of kafkajs, BullMQ and event emitters that it lacks, so that a JavaScript caller learns the right call
 * instead of "is not a function". The types don't declare them, so TypeScript still rejects such a call.
 */
import { ConfigError } from '../errors.ts'
import type { Warnings } from './warnings.ts'

interface Closable {
  close(): Promise<void>
}

export interface ForeignMethods<Target> {
  /** The class's name, which a minifier may have changed. */
  readonly name: string
  readonly warningsOf: (target: Target) => Warnings
  /** Default: the advice for a client whose calls return promises. */
  readonly insteadOfEvents?: string
  /** Methods that only warn, because a program may call them if they exist: `target.pause?.()`. The keys are as in `methods`. */
  readonly ignored?: Readonly<Record<string, string>>
  /** Each key lists names, separated by spaces. Its value is either what to do instead, or an implementation. */
  readonly methods?: Readonly<Record<string, string | ((this: Target) => unknown)>>
}

const INSTEAD_OF_EVENTS =
  'each call rejects with its own error, and the option onEvent reports connections and retries'

/**
 * Does nothing if `type` already has them. Call it in the constructor: a call at module level would keep an unused class in bundles.
 * `disconnect` and `stop` call `close`. `on` only warns.
 */
export function addForeignMethods<Target extends Closable>(
  type: { readonly prototype: Target },
  { name, warningsOf, insteadOfEvents = INSTEAD_OF_EVENTS, ignored, methods }: ForeignMethods<Target>,
): void {
  if (Object.getPrototypeOf(type.prototype) !== Object.prototype) return
  // The methods get a prototype of their own, so that they don't appear among the members of the class.
  // A kafkajs program reads the names of events from `events`.
  const parent = Object.defineProperty({}, 'events', { value: {}, writable: true })
  const listeners = {
    'on once addListener addEventListener': `it is not an event emitter, and ignores listeners. Instead, ${insteadOfEvents}`,
  }
  const warnOnly: Record<string, string> = { ...listeners, ...ignored }
  const members = {
    'disconnect stop'(this: Target): Promise<void> {
      return this.close()
    },
    ...warnOnly,
    ...methods,
  }
  for (const [names, member] of Object.entries<unknown>(members))
    for (const method of names.split(' ')) {
      function explain(this: Target): Target {
        const text = `${name} has no method ${method}: ${member as string}`
        if (!(names in warnOnly)) throw new ConfigError(text)
        warningsOf(this).warn(text, text)
        return this
      }
      const value = typeof member === 'string' ? explain : member
      Object.defineProperty(parent, method, { value, writable: true, configurable: true })
    }
  Object.setPrototypeOf(type.prototype, parent)
}
