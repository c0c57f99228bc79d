/**
 * A JSON parser that leaves numbers to its caller, which `JSON.parse` can't do on Node 20. It also accepts comments, limits the
 * nesting, and names the line and column of an error. It is several times slower than `JSON.parse`. Pure.
 */

/** The keys and array indexes that lead to a part of a value. */
export type JsonPath = readonly (string | number)[]

export interface JsonReadOptions {
  /** Makes the value of a number from its text. `path` is valid only during the call. */
  readonly number: (text: string, path: JsonPath) => unknown
  /** Called for a key that its object already has. The last value counts. */
  readonly onDuplicateKey?: (path: JsonPath) => void
  /** The maximum nesting of arrays and objects. Default: 1,000. */
  readonly depthMax?: number
}

const DEPTH_MAX = 1000
/** Limits the length of a number, because converting digits to a `bigint` takes more than linear time. */
const NUMBER_LENGTH_MAX = 1000
const NUMBER = /-?(?:0|[1-9]\d*)(?:\.\d+)?(?:[eE][+-]?\d+)?/y
const KEYWORD_LITERAL = /true|false|null/y
const ESCAPE = /\\(?:["\\/bfnrt]|u[\da-fA-F]{4})/y
const LINE_COMMENT = /\/\/[^\r\n]*/y

/** @throws SyntaxError */
export function readJson(text: string, options: JsonReadOptions): unknown {
  return new JsonReader(text, options).readDocument()
}

/** Like `object[key] = value`, but `__proto__` is an ordinary key. */
export function setOwnValue<T>(object: Record<string, T>, key: string, value: T): void {
  if (key !== '__proto__') object[key] = value
  else Object.defineProperty(object, key, { value, enumerable: true, writable: true, configurable: true })
}

class JsonReader {
  readonly #text: string
  readonly #options: JsonReadOptions
  readonly #path: (string | number)[] = []
  #position = 0

  constructor(text: string, options: JsonReadOptions) {
    this.#text = text
    this.#options = options
  }

  readDocument(): unknown {
    const value = this.#readValue()
    if (this.#peek() !== undefined) this.#failExpecting('the end')
    return value
  }

  #readValue(): unknown {
    const first = this.#peek()
    if (first === '"') return this.#readString()
    if (first === '{' || first === '[') {
      const { depthMax = DEPTH_MAX } = this.#options
      if (this.#path.length === depthMax) this.#fail(`it is nested more than ${depthMax} levels deep`)
      this.#position++
      return first === '{' ? this.#readObject() : this.#readArray()
    }
    const word = this.#consumePattern(KEYWORD_LITERAL)
    if (word !== undefined) return word === 'null' ? null : word === 'true'
    const number = this.#consumePattern(NUMBER) ?? this.#failExpecting('a value')
    if (number.length > NUMBER_LENGTH_MAX)
      this.#fail(`a number has more than ${NUMBER_LENGTH_MAX} characters`)
    return this.#options.number(number, this.#path)
  }

  #readObject(): Record<string, unknown> {
    const object: Record<string, unknown> = {}
    if (this.#accept('}')) return object
    do {
      if (this.#peek() !== '"') this.#failExpecting('a key in double quotes')
      const key = this.#readString()
      if (!this.#accept(':')) this.#failExpecting('":"')
      if (Object.hasOwn(object, key)) this.#options.onDuplicateKey?.([...this.#path, key])
      setOwnValue(object, key, this.#readPart(key))
    } while (this.#accept(','))
    return this.#accept('}') ? object : this.#failExpecting('"," or "}"')
  }

  #readArray(): unknown[] {
    const items: unknown[] = []
    if (this.#accept(']')) return items
    do items.push(this.#readPart(items.length))
    while (this.#accept(','))
    return this.#accept(']') ? items : this.#failExpecting('"," or "]"')
  }

  #readPart(name: string | number): unknown {
    this.#path.push(name)
    const value = this.#readValue()
    this.#path.pop()
    return value
  }

  #readString(): string {
    const start = this.#position++
    for (let next = this.#text[this.#position]; next !== '"'; next = this.#text[this.#position]) {
      if (next === undefined || next < ' ') this.#failExpecting('a closing quote')
      if (next !== '\\') this.#position++
      else if (this.#consumePattern(ESCAPE) === undefined) this.#fail('the escape is not valid')
    }
    return JSON.parse(this.#text.slice(start, ++this.#position)) as string
  }

  /** Skips spaces and comments, and returns the next character. */
  #peek(): string | undefined {
    for (;;) {
      const next = this.#text[this.#position]
      if (next === ' ' || next === '\n' || next === '\r' || next === '\t') this.#position++
      else if (next !== '/') return next
      else if (this.#text[this.#position + 1] === '*') {
        const end = this.#text.indexOf('*/', this.#position + 2)
        if (end < 0) this.#fail('the comment is not closed')
        this.#position = end + 2
      } else if (this.#consumePattern(LINE_COMMENT) === undefined) return next
    }
  }

  #accept(character: string): boolean {
    if (this.#peek() !== character) return false
    this.#position++
    return true
  }

  #consumePattern(pattern: RegExp): string | undefined {
    pattern.lastIndex = this.#position
    const match = pattern.exec(this.#text)?.[0]
    this.#position += match?.length ?? 0
    return match
  }

  #failExpecting(expected: string): never {
    const found = this.#text[this.#position]
    return this.#fail(
      `expected ${expected}, found ${found === undefined ? 'the end' : JSON.stringify(found)}`,
    )
  }

  #fail(problem: string): never {
    const lines = this.#text.slice(0, this.#position).split('\n')
    throw new SyntaxError(
      `invalid JSON at line ${lines.length}, column ${lines.at(-1)!.length + 1}: ${problem}`,
    )
  }
}
