/** Where misbehaving applications run: a simulated cluster, or real brokers in real time. */
import type { Env } from '@millrace/base'
import type { RudeFault } from './plan.ts'

export interface Stage {
  readonly bootstrap: string
  readonly replicationFactor: number
  /** How long the judge waits for a call to settle, or for a reader to catch up. */
  readonly patienceMs: number
  /** Runs `main` on the machine of that name. Machines share the judge's data, but never a promise. */
  run(machine: string, main: (env: Env) => void): void
  /** Blocks the machine's event loop for about this long. */
  compute(machine: string, durationMs: number): void
  /**
   * Resolves when the broker knows that the topic is there, or gone. Apache Kafka answers a deletion before its broker has heard of
   * it, and that broker acknowledges records into the old log meanwhile.
   */
  awaitTopic?(name: string, exists: boolean): Promise<void>
  /** Kills the machine's process, and starts an empty one. `onDead` is called in between. */
  kill(machine: string, onDead: () => void): void
  /** Begins a fault. @returns a function that ends it */
  strike(fault: RudeFault): () => void
}

const POLL_MS = 100

export function sleep(env: Env, durationMs: number): Promise<void> {
  return new Promise((resolve) => void env.timers.after(durationMs, resolve))
}

/** @returns whether `holds` came true within the limit */
export async function within(env: Env, limitMs: number, holds: () => boolean): Promise<boolean> {
  const endMs = env.clock.monoMs() + limitMs
  while (!holds() && env.clock.monoMs() < endMs) await sleep(env, POLL_MS)
  return holds()
}

export function slotMachine(slot: number): string {
  return `app${slot}`
}
