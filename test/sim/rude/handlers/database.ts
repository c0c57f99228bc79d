/** The database that all handlers of a run need. */

export class Database {
  /** The number of the present outage; null while the database is up. */
  outage: number | null = null
  #outageCount = 0

  goDown(): void {
    this.outage = ++this.#outageCount
  }

  comeBack(): void {
    this.outage = null
  }
}

/** The database asks its client to wait. */
export class Throttled extends Error {
  readonly delayMs: number

  constructor(delayMs: number) {
    super('too many requests')
    this.delayMs = delayMs
  }
}
