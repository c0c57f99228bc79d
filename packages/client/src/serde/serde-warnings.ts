/** A serde's warnings. A serde belongs to no client, so its warnings go to the clients that use it. */
import { processWarnings, type Warnings } from '../observe/warnings.ts'
import type { Serde } from './serde.ts'

/** Reports a problem that makes no call fail. A repeated message is dropped, so a message must not quote a value. */
export type Warn = (message: string) => void

const MESSAGES_MAX = 100

/** Warns through `process.emitWarning`, for a serde that no client is known to use. */
export const warnProcess: Warn = (message) => processWarnings.warn(`serde:${message}`, message)

/** Sends each of a serde's warnings once to the log of every client that uses the serde at that time. */
export class SerdeWarnings {
  readonly #messages = new Set<string>()
  /** The messages that came while the serde had no client. */
  readonly #unreported: string[] = []
  readonly #known = new WeakSet<Warnings>()
  /** The references are weak, because a serde usually outlives its clients. */
  readonly #clients = new Set<WeakRef<Warnings>>()
  readonly #withoutClient: Warn | undefined

  /** @param withoutClient gets the warnings while no client is known, for a serde that also works without one */
  constructor(withoutClient?: Warn) {
    this.#withoutClient = withoutClient
  }

  /** A warning that comes before the first client is kept for that client. Only the first 100 messages are reported. */
  readonly warn: Warn = (message) => {
    if (this.#messages.has(message) || this.#messages.size >= MESSAGES_MAX) return
    this.#messages.add(message)
    for (const client of this.#clients) {
      try {
        if (client.deref() === undefined) this.#clients.delete(client)
        else client.deref()!.warn(`serde:${message}`, message)
      } catch {
        // The log of a client that has ended may throw, as in an earlier simulation. That must not fail another client's record.
        this.#clients.delete(client)
      }
    }
    if (this.#clients.size > 0) return
    this.#unreported.push(message)
    this.#withoutClient?.(message)
  }

  /** Reports all later warnings to this client, and the earlier ones that no client has got. */
  reportTo(client: Warnings): void {
    if (this.#known.has(client)) return
    this.#known.add(client)
    for (const other of this.#clients) if (other.deref() === undefined) this.#clients.delete(other)
    this.#clients.add(new WeakRef(client))
    for (const message of this.#unreported.splice(0)) client.warn(`serde:${message}`, message)
  }
}

const WARNINGS: unique symbol = Symbol.for('millrace.serdeWarnings')

/** Attaches `warnings` as an enumerable property, so that a serde that is built with `{ ...serde }` keeps them. */
export function withWarnings<Out, In>(
  serde: Serde<Out, In>,
  warnings: SerdeWarnings | undefined,
): Serde<Out, In> {
  return warnings === undefined ? serde : Object.assign(serde, { [WARNINGS]: warnings })
}

/** The warnings of a serde that needs no registry; undefined if it never warns. */
export function warningsOf(serde: Serde<unknown, never>): SerdeWarnings | undefined {
  return (serde as { [WARNINGS]?: SerdeWarnings })[WARNINGS]
}
