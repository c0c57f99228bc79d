/** Shows which steps are running. A terminal gets one line that is redrawn, and a log gets a new line every 15 seconds. */
import { clearLine, cursorTo } from 'node:readline'

const TERMINAL_INTERVAL_MS = 1000
const LOG_INTERVAL_MS = 15_000

export class Progress {
  /** The latest status of each running step. */
  readonly running: Map<string, string> = new Map()
  readonly #output: NodeJS.WriteStream
  readonly #isRedrawn: boolean
  readonly #timer: NodeJS.Timeout
  readonly #startedMs = performance.now()

  constructor(output: NodeJS.WriteStream, isRedrawn: boolean) {
    this.#output = output
    this.#isRedrawn = isRedrawn
    this.#timer = setInterval(() => this.#show(), isRedrawn ? TERMINAL_INTERVAL_MS : LOG_INTERVAL_MS)
  }

  /** Prints a line that stays. */
  print(line: string): void {
    this.#replaceLine(`${line}\n`)
  }

  stop(): void {
    clearInterval(this.#timer)
  }

  #show(): void {
    const steps = [...this.running].map(([name, status]) => (status === '' ? name : `${name}: ${status}`))
    const line = `  ${Math.round((performance.now() - this.#startedMs) / 1000)} s, running ${steps.join('; ')}`
    // A line that wraps can't be redrawn.
    this.#replaceLine(this.#isRedrawn ? line.slice(0, this.#output.columns - 1) : `${line}\n`)
  }

  #replaceLine(text: string): void {
    if (this.#isRedrawn) {
      cursorTo(this.#output, 0)
      clearLine(this.#output, 0)
    }
    this.#output.write(text)
  }
}
