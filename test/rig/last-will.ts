/**
 * Cleanup commands that run when this process ends for any reason, such as Ctrl-C or SIGKILL in the middle of a test. A
 * command is removed from the list after a normal cleanup.
 *
 * A child process runs them. It has its own session, so the terminal's signals don't reach it, and it notices our end
 * when its input pipe closes.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { join } from 'node:path'

export interface Bequest {
  readonly command: readonly string[]
  readonly env: NodeJS.ProcessEnv
}

/** What the child reads, a line of JSON each. */
export type WillLine = { readonly id: number; readonly add: Bequest } | { readonly id: number }

let executor: ChildProcess | null = null
let lastId = 0

/**
 * The newest are run first.
 * @returns takes the command off the list again
 */
export function bequeath(command: readonly string[], env: NodeJS.ProcessEnv): () => void {
  const id = ++lastId
  write({ id, add: { command, env } })
  return () => write({ id })
}

function write(line: WillLine): void {
  executor ??= startExecutor()
  executor.stdin!.write(`${JSON.stringify(line)}\n`)
}

function startExecutor(): ChildProcess {
  const file = join(import.meta.dirname, 'last-will-executor.ts')
  const child = spawn(process.execPath, [file], { detached: true, stdio: ['pipe', 'ignore', 'ignore'] })
  child.unref()
  // Otherwise the pipe would keep this process alive for ever.
  ;(child.stdin as unknown as { unref(): void }).unref()
  return child
}
