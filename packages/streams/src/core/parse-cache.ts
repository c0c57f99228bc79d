/** Remembers what short stored strings have been parsed to. The results must not be changed. */

const ENTRIES_MAX = 4096
const LENGTH_MAX = 1024

export class ParseCache<Parsed> {
  readonly #parse: (stored: string) => Parsed
  readonly #entries = new Map<string, Parsed>()

  constructor(parse: (stored: string) => Parsed) {
    this.#parse = parse
  }

  get(stored: string): Parsed {
    if (stored.length > LENGTH_MAX) return this.#parse(stored)
    let parsed = this.#entries.get(stored)
    if (parsed !== undefined) return parsed
    if (this.#entries.size === ENTRIES_MAX) this.#entries.clear()
    this.#entries.set(stored, (parsed = this.#parse(stored)))
    return parsed
  }
}
