/**
 * Gives a client the methods of kafkajs, BullMQ and event emitters that it lacks, so that a JavaScript caller learns the right call
 * instead of "is not a function". The types don't declare them, so TypeScript still rejects such a call.
 */
import { ConfigError } from '../errors.ts'
import { warnProcess } from '../serde/serde-warnings.ts'

/**
 * Does nothing if `type` already has them. Call it in the constructor: a call at module level would keep an unused class in bundles.
 *
 * @param name the class's name, which a minifier may have changed
 * @param methods for each method, either what to call instead, or an implementation
 */
export function addForeignMethods<Client>(
  type: { readonly prototype: Client },
  name: string,
  methods: Readonly<Record<string, string | ((this: Client) => unknown)>>,
): void {
  if (Object.getPrototypeOf(type.prototype) !== Object.prototype) return
  function on(this: Client): Client {
    warnProcess(
      `${name} is not an event emitter, and ignores listeners: each call rejects with its own error, and the option onEvent reports connections and retries`,
    )
    return this
  }
  // The methods get a prototype of their own, so that they don't appear among the members of the class.
  const parent = {}
  // A kafkajs program reads the names of events from `events`.
  const members = { on, once: on, addListener: on, events: {}, ...methods }
  for (const [method, member] of Object.entries(members)) {
    const reject = (): never => {
      throw new ConfigError(`${name} has no method ${method}: use ${member as string}`)
    }
    const value = typeof member === 'string' ? reject : member
    Object.defineProperty(parent, method, { value, writable: true, configurable: true })
  }
  Object.setPrototypeOf(type.prototype, parent)
}
