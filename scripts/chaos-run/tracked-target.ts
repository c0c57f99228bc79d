/**
 * Wraps a target, and remembers which faults are active on each node. Scheduled and manual faults both pass through it, so
 * either can end the other's.
 *
 * Invariant: a fault is listed from when the target has injected it until the target has undone it.
 */
import type { ChaosTarget } from './chaos-target.ts'
import type { FaultKind } from './fault.ts'

interface ActiveFault {
  readonly node: string
  readonly kind: FaultKind
  readonly detail: string
  /** Set if the fault affects only the link to this node. */
  readonly receiver?: string
}

const LINK_FAULTS: readonly FaultKind[] = ['partition', 'oneway', 'slow']

export class TrackedTarget implements ChaosTarget {
  readonly bootstrap: string
  readonly clientPrefix: string | undefined
  readonly nodes: readonly string[]
  readonly missing: ChaosTarget['missing']
  readonly forgetsLinkFaults: ChaosTarget['forgetsLinkFaults']
  readonly wipeFreesDisk: boolean
  readonly #target: ChaosTarget
  #faults: readonly ActiveFault[] = []

  constructor(target: ChaosTarget) {
    this.#target = target
    this.bootstrap = target.bootstrap
    this.clientPrefix = target.clientPrefix
    this.nodes = target.nodes
    this.missing = target.missing
    this.forgetsLinkFaults = target.forgetsLinkFaults
    this.wipeFreesDisk = target.wipeFreesDisk
  }

  /** Oldest first. A link that is cut in both directions is a partition at each of its ends. */
  faultsOf(node: string): ActiveFault[] {
    return this.#faults
      .filter((fault) => fault.node === node)
      .map((fault) =>
        this.#faults.some((back) => back.node === fault.receiver && back.receiver === node)
          ? { node, kind: 'partition', detail: `nothing passes between it and ${fault.receiver}` }
          : fault,
      )
  }

  states(): ReturnType<ChaosTarget['states']> {
    return this.#target.states()
  }

  crashes(): Promise<readonly string[]> {
    return this.#target.crashes()
  }

  async kill(node: string): Promise<void> {
    await this.#target.kill(node)
    this.#onExit({ node, kind: 'kill', detail: 'it got SIGKILL' })
  }

  async stop(node: string): Promise<void> {
    await this.#target.stop(node)
    this.#onExit({ node, kind: 'stop', detail: 'it got SIGTERM' })
  }

  async start(node: string): Promise<void> {
    await this.#target.start(node)
    this.#end(node, 'kill', 'stop', 'wipe')
  }

  async pause(node: string): Promise<void> {
    await this.#target.pause(node)
    this.#begin({ node, kind: 'pause', detail: 'its process is frozen' })
  }

  async resume(node: string): Promise<void> {
    await this.#target.resume(node)
    this.#end(node, 'pause')
  }

  async cut(node: string, receiver: string): Promise<void> {
    await this.#target.cut(node, receiver)
    this.#begin({ node, kind: 'oneway', detail: `what it sends to ${receiver} is lost`, receiver })
  }

  async isolate(node: string, oneWay: boolean): Promise<void> {
    await this.#target.isolate(node, oneWay)
    if (oneWay) this.#begin({ node, kind: 'oneway', detail: 'what it sends to any other node is lost' })
    else this.#begin({ node, kind: 'partition', detail: 'nothing passes between it and any other node' })
  }

  async slow(node: string): Promise<void> {
    await this.#target.slow(node)
    this.#begin({ node, kind: 'slow', detail: 'its links to other nodes are slow and narrow' })
  }

  async heal(): Promise<void> {
    await this.#target.heal()
    this.#remove(({ kind }) => LINK_FAULTS.includes(kind))
  }

  async fillDisk(node: string): Promise<void> {
    await this.#target.fillDisk(node)
    this.#begin({ node, kind: 'full-disk', detail: 'its disk is full' })
  }

  async freeDisk(node: string): Promise<void> {
    await this.#target.freeDisk(node)
    this.#end(node, 'full-disk')
  }

  async setClock(node: string, skewMs: number): Promise<void> {
    await this.#target.setClock(node, skewMs)
    if (skewMs === 0) return this.#end(node, 'clock')
    const detail = `its clock is ${Math.abs(skewMs) / 1000} s ${skewMs > 0 ? 'ahead' : 'behind'}`
    this.#begin({ node, kind: 'clock', detail })
  }

  async delaySyncs(node: string, delayMs: number): Promise<void> {
    await this.#target.delaySyncs(node, delayMs)
    this.#end(node, 'hung-disk', 'slow-disk')
    if (delayMs === Infinity) this.#begin({ node, kind: 'hung-disk', detail: 'none of its syncs completes' })
    else if (delayMs > 0)
      this.#begin({ node, kind: 'slow-disk', detail: `each of its syncs takes ${delayMs} ms` })
  }

  async corruptSegment(node: string): Promise<boolean> {
    const isCorrupt = await this.#target.corruptSegment(node)
    const detail = 'a bit was flipped in a segment; `millrace scrub status` shows whether it is repaired'
    if (isCorrupt) this.#begin({ node, kind: 'corrupt', detail })
    return isCorrupt
  }

  async wipe(node: string): Promise<void> {
    await this.#target.wipe(node)
    this.#end(node, 'corrupt')
    if (this.wipeFreesDisk) this.#end(node, 'full-disk')
    this.#begin({ node, kind: 'wipe', detail: 'its disk is empty' })
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#target[Symbol.asyncDispose]()
  }

  #onExit(fault: ActiveFault): void {
    const { ofSender, ofReceiver } = this.forgetsLinkFaults
    this.#end(fault.node, 'pause', ...(ofSender ? LINK_FAULTS : []))
    if (ofReceiver) this.#remove(({ receiver }) => receiver === fault.node)
    this.#begin(fault)
  }

  #begin(fault: ActiveFault): void {
    this.#remove(
      ({ node, kind, receiver }) => node === fault.node && kind === fault.kind && receiver === fault.receiver,
    )
    this.#faults = [...this.#faults, fault]
  }

  #end(node: string, ...kinds: readonly FaultKind[]): void {
    this.#remove((fault) => fault.node === node && kinds.includes(fault.kind))
  }

  #remove(isOver: (fault: ActiveFault) => boolean): void {
    this.#faults = this.#faults.filter((fault) => !isOver(fault))
  }
}
