/**
 * The clock of a shard. It returns the machine's wall time as long as that is close to the estimated cluster time, and otherwise
 * returns the cluster time. The two are compared on every reading, so a jump of the machine's clock is caught at once, without
 * waiting for the next heartbeat.
 */
import type { Clock } from '@millrace/base'
import type { ClockConfig, ClusterTime } from './time-estimate.ts'

export function createClusterClock(machine: Clock, config: ClockConfig, time: () => ClusterTime): Clock {
  /** @param safer chooses between the machine's time and the cluster's, if no other node can tell which is right */
  const readWallMs = (offsetMs: number, safer: (a: number, b: number) => number): number => {
    const ownMs = machine.wallMs()
    const clusterMs = Math.max(0, Math.floor(machine.monoMs() + offsetMs))
    if (Math.abs(ownMs - clusterMs) <= config.skewMsMax) return ownMs
    if (!time().isAlone) return clusterMs
    return config.jumpDelayMs === 0 ? ownMs : safer(ownMs, clusterMs)
  }
  return {
    monoMs: () => machine.monoMs(),
    wallMs: () => readWallMs(time().latestOffsetMs, Math.max),
    earliestMs: () => readWallMs(time().earliestOffsetMs, Math.min),
    settledMs: () => {
      const ownMs = machine.wallMs()
      const settledMs = Math.max(0, Math.floor(machine.monoMs() + time().settledOffsetMs))
      return Math.abs(ownMs - settledMs) <= config.skewMsMax ? ownMs : settledMs
    },
    machineMs: () => machine.wallMs(),
    ...(machine.idleMs !== undefined && { idleMs: () => machine.idleMs!() }),
  }
}
