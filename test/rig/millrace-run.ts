/** Runs a node or a command as a process until it exits, for tests of failed starts and failing commands. */
import { spawn } from 'node:child_process'
import { installedMain } from './installed-main.ts'
import { WAIT_MS } from './time-limits.ts'

export interface Finished {
  /** null: ended by a signal. */
  readonly code: number | null
  /** Standard output and standard error, as they came. */
  readonly output: string
}

/** @param timeoutMs after which the process is killed, so that a hang is a failure and not a stuck test */
export function runMillrace(args: readonly string[], timeoutMs = WAIT_MS): Promise<Finished> {
  return new Promise((resolve, reject) => {
    const child = spawn(process.execPath, [installedMain(), ...args], { stdio: ['ignore', 'pipe', 'pipe'] })
    let output = ''
    child.stdout.on('data', (text: Buffer) => (output += text.toString()))
    child.stderr.on('data', (text: Buffer) => (output += text.toString()))
    const timer = setTimeout(() => child.kill('SIGKILL'), timeoutMs)
    child.on('error', reject)
    child.on('close', (code) => {
      clearTimeout(timer)
      resolve({ code, output })
    })
  })
}
