/** Prepares a node for a full disk: the space watch, a disk that draws on the reserve, and a rate-limited logger. */
import type { Env } from '@millrace/base'
import { reservedDisk, SpaceWatch } from '@millrace/storage'
import type { NodeConfig } from '../config/node-config.ts'
import { fullDiskLog } from '../logging/full-disk-log.ts'

export function nodeSpace(world: Env, config: NodeConfig): { readonly env: Env; readonly space: SpaceWatch } {
  const space = new SpaceWatch(world, config.dataDirectory, config.reserveBytes)
  const disk = reservedDisk(world.disk, config.dataDirectory, (bytes) => space.onRefused(bytes))
  return { env: { ...world, disk, log: fullDiskLog(world.log, world.clock) }, space }
}
