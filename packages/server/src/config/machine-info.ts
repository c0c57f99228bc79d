/** The properties of the machine that a node's configuration depends on. */
import { posix, resolve } from 'node:path'
import { openFilesMax } from '@millrace/base/node/platform'
import type { LoadedConfig } from './load-config.ts'
import { type ProcessLimits, processLimits } from './process-limits.ts'
import { oldGenerationBytes, mainHeapBytes } from './shard-sizes.ts'

interface MachineInfo {
  readonly limits: ProcessLimits
  readonly mainHeapBytes: number
  readonly oldGenerationBytes: number
  readonly openFilesMax: number
  absolutePath(path: string): string
}

/** Node 24's default heap limit on a machine with 16 GiB or more. */
const SIMULATED_HEAP_BYTES = 4288 * 2 ** 20

/** These values appear in requests and responses, so changing them changes the run of every simulator seed. */
const SIMULATED_MACHINE: MachineInfo = {
  limits: { cores: 2, memoryBytes: 16 * 2 ** 30 },
  mainHeapBytes: SIMULATED_HEAP_BYTES,
  oldGenerationBytes: SIMULATED_HEAP_BYTES,
  openFilesMax: Infinity,
  absolutePath: (path) => posix.resolve('/', path),
}

export function getMachineInfo({ isSimulated }: LoadedConfig): MachineInfo {
  if (isSimulated) return SIMULATED_MACHINE
  return {
    limits: processLimits(),
    mainHeapBytes: mainHeapBytes(),
    oldGenerationBytes: oldGenerationBytes(),
    openFilesMax: openFilesMax(),
    absolutePath: resolve,
  }
}
