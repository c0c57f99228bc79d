/** Warnings for operators about problems that make no call fail. Each cause is reported once. */
import { escapeControls } from '@millrace/base'
import type { Logger } from '@millrace/base'

const CAUSES_MAX = 1000

/** A set that forgets its oldest entry when it is full. */
class RecentCauses {
  readonly #causes = new Set<string>()

  /** @returns false if the cause was already in the set */
  add(cause: string): boolean {
    if (this.#causes.has(cause)) return false
    if (this.#causes.size >= CAUSES_MAX) this.#causes.delete(this.#causes.values().next().value!)
    this.#causes.add(cause)
    return true
  }

  has(cause: string): boolean {
    return this.#causes.has(cause)
  }

  delete(cause: string): void {
    this.#causes.delete(cause)
  }
}

/** Shared by all clients. Otherwise a program that creates a client per request would repeat the same warning forever. */
const emittedWarnings = new RecentCauses()

/** Reports a client's warnings, without repeating recent ones. */
export class Warnings {
  readonly #logger: Logger | null
  readonly #reported = new RecentCauses()

  /** @param logger null: warnings go to `process.emitWarning` */
  constructor(logger: Logger | null) {
    this.#logger = logger
  }

  /**
   * Does nothing if this cause has already been reported.
   * @param cause tells warnings apart, such as `schema:orders`; never shown
   * @param message must make sense without `fields`, which only a logger gets
   */
  warn(cause: string, message: string, fields: object = {}): void {
    if (!this.#reported.add(cause)) return
    if (this.#logger !== null) this.#logger.warn(fields, message)
    else if (emittedWarnings.add(`${cause}\n${message}`))
      process.emitWarning(escapeControls(message), { type: 'MillraceWarning' })
  }

  /** @unpublished */
  hasReported(cause: string): boolean {
    return this.#reported.has(cause)
  }

  /** Lets the warning be logged again if the problem returns. `process.emitWarning` still never repeats a warning. */
  clear(cause: string): void {
    if (this.#logger !== null) this.#reported.delete(cause)
  }
}

/** For functions that have no client, and so no logger. */
export const processWarnings: Warnings = new Warnings(null)
