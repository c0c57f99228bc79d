/** The child of last-will.ts: reads commands until its input closes, then runs those that are left. */
import { spawnSync } from 'node:child_process'
import { createInterface } from 'node:readline'
import type { Bequest, WillLine } from './last-will.ts'
import { WAIT_MS } from './time-limits.ts'

const left = new Map<number, Bequest>()
for await (const text of createInterface({ input: process.stdin })) {
  const line = JSON.parse(text) as WillLine
  if ('add' in line) left.set(line.id, line.add)
  else left.delete(line.id)
}
for (const { command, env } of [...left.values()].reverse()) {
  const [program, ...args] = command
  // Ignore failures: the other commands must still run, and no parent is left to report to.
  spawnSync(program!, args, { env, stdio: 'ignore', timeout: WAIT_MS })
}
