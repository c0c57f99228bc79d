/** Runs a load of client-loads.ts in a process of its own, so that the CPU time is the client's alone. */
import { join } from 'node:path'
import { jsonOf } from '../rig/system.ts'
import type { Load } from './client-loads.ts'

export interface ClientResult {
  readonly records: number
  readonly seconds: number
  readonly clientCpuSeconds: number
  readonly majorCollections?: number
}

/** @param preloads modules that the process imports first */
export function runClient(
  client: string,
  load: Load,
  preloads: readonly string[] = [],
): Promise<ClientResult> {
  const imports = preloads.map((path) => `--import=${path}`)
  const program = join(import.meta.dirname, 'client-run.ts')
  return jsonOf([process.execPath, ...imports, program, JSON.stringify({ ...load, client })])
}
