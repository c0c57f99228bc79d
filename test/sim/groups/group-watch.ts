/** Watches every group coordinator of a cluster. Clients can't see a coordinator's log, so this wraps the core's `step`. */
import type { Incarnation } from '@millrace/sim'
import { GroupCoordinator } from '../../../packages/coordinator/src/index.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { GROUPS_TOPIC } from '../workload/group-history.ts'
import { withBrokerPattern } from './broker-patterns.ts'
import { type CoreObserver, CoreWatch, type Counted } from './core-watch.ts'
import { LoggedGroup } from './logged-group.ts'
import { OwnerClaims } from './owner-claims.ts'
import type { ProtocolPlan } from './protocol-plan.ts'

interface Watched {
  readonly watch: CoreWatch
  readonly thread: Incarnation
}

export class GroupWatch implements Disposable {
  readonly claims: OwnerClaims
  /** What was judged. Only groups that keep a member count as upgraded or downgraded. */
  readonly counts: Record<Counted, number> = {
    assignments: 0,
    'commits of owners': 0,
    upgrades: 0,
    downgrades: 0,
    replays: 0,
  }
  readonly #cluster: SimCluster
  readonly #plan: ProtocolPlan
  readonly #observer: CoreObserver
  readonly #watched = new Map<GroupCoordinator, Watched>()
  readonly #step = Object.getOwnPropertyDescriptor(GroupCoordinator.prototype, 'step')!

  constructor(cluster: SimCluster, plan: ProtocolPlan) {
    this.#plan = plan
    this.#cluster = cluster
    const mayHaveLost = (): boolean => cluster.brokers.some((broker) => broker.mayHaveLost(GROUPS_TOPIC))
    this.claims = new OwnerClaims(cluster, mayHaveLost)
    this.#observer = {
      rng: cluster.world.rng('remainders'),
      violate: (invariant, details) => cluster.checks.violate(invariant, details),
      mayHaveLost,
      topicName: (topicId) => cluster.active?.quorum!.image.topics.byId(topicId)?.name,
      count: (what) => void (this.counts[what] += 1),
      onRemoved: (memberId) => this.claims.onRemoved(memberId),
    }
  }

  /** Call it before the offsets topic exists, and dispose of the watch after the run. */
  start(): this {
    const step = this.#step.value as GroupCoordinator['step']
    const watchOf = (core: GroupCoordinator): CoreWatch => this.#watchOf(core)
    const { checks } = this.#cluster
    const plan = this.#plan
    GroupCoordinator.prototype.step = function (this: GroupCoordinator, now, event) {
      const watch = watchOf(this)
      if (event.kind === 'resign') watch.checkState()
      try {
        const effects = step.call(this, now, withBrokerPattern(plan, event))
        watch.onStep(event, effects)
        return effects
      } catch (error) {
        // The broker would only log this, and load the groups again.
        checks.violate('coordinator-throws', (error as Error).stack ?? String(error))
        throw error
      }
    }
    return this
  }

  [Symbol.dispose](): void {
    Object.defineProperty(GroupCoordinator.prototype, 'step', this.#step)
  }

  /** Says why the group is not at rest with so many members; null if it is. */
  unsettled(groupId: string, size: number): string | null {
    return (this.#serving(groupId)?.watch.find(groupId) ?? new LoggedGroup()).unsettled(size)
  }

  /** Compares each running coordinator with its log. @throws Violation */
  checkStates(): void {
    for (const { watch } of this.#active()) watch.checkState()
    const { violation } = this.#cluster.world.scheduler
    if (violation !== null) throw violation
  }

  #serving(groupId: string): Watched | undefined {
    return this.#active().findLast(({ watch }) => watch.find(groupId) !== undefined)
  }

  #active(): Watched[] {
    return [...this.#watched.values()].filter(({ watch, thread }) => watch.isActive && thread.alive)
  }

  #watchOf(core: GroupCoordinator): CoreWatch {
    const known = this.#watched.get(core)
    if (known !== undefined) return known.watch
    const watch = new CoreWatch(core, this.#observer)
    this.#watched.set(core, { watch, thread: this.#cluster.world.scheduler.owner! })
    return watch
  }
}
