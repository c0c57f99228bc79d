/** A cluster to inject faults into, made of processes, containers or pods. Every call resolves when its work is done. */
import type { FaultKind } from './fault.ts'

export type NodeState = 'running' | 'paused' | 'down'

export interface ChaosTarget extends AsyncDisposable {
  /** Addresses of all brokers, as `host:port,…`. */
  readonly bootstrap: string
  /** The command that a client must run under, if it can't reach those addresses otherwise. */
  readonly clientPrefix?: string | undefined
  /** Names of all nodes, `broker-1`, `controller-101`, … */
  readonly nodes: readonly string[]
  /** What can't be done to this target, with the reason. */
  readonly missing: ReadonlyMap<FaultKind, string>
  /** Whether the end of a node's process also ends the link faults that were injected at it, or aimed at it. */
  readonly forgetsLinkFaults: { readonly ofSender: boolean; readonly ofReceiver: boolean }
  /** Whether `wipe` also makes room on a full disk. */
  readonly wipeFreesDisk: boolean
  states(): Promise<ReadonlyMap<string, NodeState>>
  /** One sentence for each node that exited unexpectedly. */
  crashes(): Promise<readonly string[]>
  kill(node: string): Promise<void>
  stop(node: string): Promise<void>
  /** Does nothing if the node is already running. */
  start(node: string): Promise<void>
  pause(node: string): Promise<void>
  resume(node: string): Promise<void>
  /** What `from` sends to `to` is lost; clients still reach both. */
  cut(from: string, to: string): Promise<void>
  /** All that the node sends to others is lost, and unless `oneWay` what they send to it. */
  isolate(node: string, oneWay: boolean): Promise<void>
  /** Its links to all other nodes. */
  slow(node: string): Promise<void>
  /** No link is cut or slow any more. */
  heal(): Promise<void>
  fillDisk(node: string): Promise<void>
  freeDisk(node: string): Promise<void>
  /** @param skewMs ahead of this machine's wall clock */
  setClock(node: string, skewMs: number): Promise<void>
  /** @param delayMs added to each sync; `Infinity` hangs them until the next call */
  delaySyncs(node: string, delayMs: number): Promise<void>
  /** Flips a bit in one of its segments. @returns false if it has no records */
  corruptSegment(node: string): Promise<boolean>
  /** Empties the disk of a stopped node. */
  wipe(node: string): Promise<void>
}

/** Controllers and clients still reach it. */
export async function isolateFromBrokers(target: ChaosTarget, node: string): Promise<void> {
  for (const other of target.nodes.filter((name) => name.startsWith('broker') && name !== node)) {
    await target.cut(node, other)
    await target.cut(other, node)
  }
}

/** Everything that runs is killed at once, and everything started. */
export async function restartAll(target: ChaosTarget): Promise<void> {
  const states = await target.states()
  await Promise.all(
    target.nodes.filter((name) => states.get(name) !== 'down').map((name) => target.kill(name)),
  )
  await Promise.all(target.nodes.map((name) => target.start(name)))
}
