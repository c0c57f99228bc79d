/** The cores and the memory that this process may use: the machine's, or less in a container or a systemd unit. */
import { readFileSync } from 'node:fs'
import { availableParallelism, totalmem } from 'node:os'

export interface ProcessLimits {
  /** A CPU limit can make it a fraction. */
  readonly cores: number
  readonly memoryBytes: number
}

let known: ProcessLimits | undefined

export function processLimits(): ProcessLimits {
  return (known ??= {
    cores: Math.min(availableParallelism(), cpuQuota()),
    // Without a memory limit, `constrainedMemory` returns 0 or a huge number, depending on the system.
    memoryBytes: Math.min(totalmem(), process.constrainedMemory() || Infinity),
  })
}

/**
 * The lowest CPU limit of this process's cgroup and its parents, in cores. Node misses it on some systems with cgroup v1.
 * In a container, the path may be that of the host, and the container's own group is then the root.
 */
export function cpuQuota(read: (path: string) => string = readIfPresent): number {
  let cores = Infinity
  for (const [, controllers = '', path = ''] of read('/proc/self/cgroup').matchAll(/^\d+:([^:]*):(.*)$/gm)) {
    const isVersion2 = controllers === ''
    if (!isVersion2 && !controllers.split(',').includes('cpu')) continue
    let folder = isVersion2 ? '/sys/fs/cgroup' : '/sys/fs/cgroup/cpu'
    for (const part of path.split('/')) {
      folder += `${part}/`
      const [quota, period] = isVersion2
        ? read(`${folder}cpu.max`).split(' ')
        : [read(`${folder}cpu.cfs_quota_us`), read(`${folder}cpu.cfs_period_us`)]
      const limit = Number(quota) / Number(period)
      if (limit > 0) cores = Math.min(cores, limit)
    }
  }
  return cores
}

function readIfPresent(path: string): string {
  try {
    return readFileSync(path, 'utf8')
  } catch {
    // This system has no cgroups, or does not show this one. Then Node's own count applies.
    return ''
  }
}
