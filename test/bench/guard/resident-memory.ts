/** Runs resident.c, so that short writes don't pay for memory that a virtual machine has returned to its host. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { compiled } from '../../rig/system.ts'

/** The memory stays free for the page cache. */
export async function keepResident(bytes: number): Promise<AsyncDisposable | null> {
  if (bytes === 0) return null
  const mebibytes = Math.ceil(bytes / 2 ** 20)
  const child = spawn(compiled('resident'), [String(mebibytes)], { stdio: ['pipe', 'pipe', 'inherit'] })
  const exit = once(child, 'exit')
  await Promise.race([once(child.stdout, 'data'), exit])
  if (child.exitCode !== null || child.signalCode !== null)
    throw new Error(`resident.c could not touch ${mebibytes} MiB of memory`)
  return {
    async [Symbol.asyncDispose]() {
      child.stdin.end()
      await exit
    },
  }
}
