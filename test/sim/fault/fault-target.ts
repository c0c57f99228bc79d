/** The target of a nemesis: a world of bare nodes, or a cluster. */
import type { CrashMode, Network, SimClock, SimDisk, SimThread, World } from '@millrace/sim'

export interface FaultTarget {
  readonly network: Network
  /** All machines that faults may hit. */
  readonly nodes: readonly string[]
  /** The machine of the quorum's leader; null while there is none. */
  leader(): string | null
  isUp(node: string): boolean
  /** No effect on a running node. */
  start(node: string): void
  kill(node: string): void
  /** Like SIGTERM. @param onStopped called when the process has ended */
  stop(node: string, onStopped: () => void): void
  wipe(node: string): void
  /** Only for nodes with a data directory. @returns a function that kills the node and restores the directory */
  snapshot?(node: string): () => void
  powerCut(node: string, mode: CrashMode): void
  /** @param onCut called after the cut */
  powerCutAtWrite(node: string, changes: number, mode: CrashMode, onCut: () => void): void
  pause(node: string): void
  resume(node: string): void
  setEventMs(node: string, eventMs: number): void
  jumpWall(node: string, deltaMs: number): void
  clock(node: string): SimClock
  disk(node: string): SimDisk
  threads(node: string): readonly SimThread[]
  killThread(node: string, thread: SimThread): void
}

/** A target of bare nodes. By default it has no leader, and `stop` kills. */
export function worldTarget(world: World, leader: () => string | null = () => null): FaultTarget {
  return {
    network: world.network,
    get nodes() {
      return world.nodes.map(({ name }) => name)
    },
    leader,
    isUp: (node) => world.node(node).isAlive,
    start: (node) => world.node(node).restart(),
    kill: (node) => world.node(node).kill(),
    stop(node, onStopped) {
      world.node(node).kill()
      onStopped()
    },
    wipe: (node) => world.node(node).wipe(),
    powerCut: (node, mode) => world.node(node).powerCut(mode),
    powerCutAtWrite: (node, changes, mode, onCut) => world.node(node).powerCutAtWrite(changes, mode, onCut),
    pause: (node) => world.node(node).pause(),
    resume: (node) => world.node(node).resume(),
    setEventMs: (node, eventMs) => world.node(node).setEventMs(eventMs),
    jumpWall: (node, deltaMs) => world.node(node).clock.jumpWall(deltaMs),
    clock: (node) => world.node(node).clock,
    disk: (node) => world.node(node).disk,
    threads: (node) => world.node(node).threads,
    killThread: (_, thread) => thread.terminate(),
  }
}
