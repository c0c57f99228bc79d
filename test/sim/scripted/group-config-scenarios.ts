/** The expiry of groups' configs, with a retention of 30 steps of 400 ms. */
import { assert } from '@millrace/base'
import { ConfigResourceType, groupConfigAge } from '@millrace/metadata'
import { coordinatorPartitionFor } from '@millrace/protocol'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { GROUPS_TOPIC } from '../workload/group-history.ts'
import { RawClient } from './raw-client.ts'
import { ScriptedClient } from './scripted-client.ts'
import {
  requireActive,
  requireServing,
  restart,
  type ScriptedScenario,
  separate,
} from './scripted-cluster.ts'

const RETENTION_MS = 12_000
/** Steps take longer than their share of the retention, because each begins at a check. */
const EXPIRY_MS_MAX = 3 * RETENTION_MS
const LONG_STEP_MS = 4000
const YEAR_MS = 365 * 86_400_000
const TOPIC = 'input'
const settings = { 'group.config.retention.ms': RETENTION_MS }
const ownSettings = new Map([1, 2, 3, 101, 102, 103].map((id) => [id, settings]))

class ConfiguredGroups {
  readonly client: ScriptedClient
  readonly operator: RawClient
  readonly #cluster: SimCluster

  constructor(cluster: SimCluster, groups: readonly string[]) {
    this.#cluster = cluster
    this.client = new ScriptedClient(cluster)
    this.operator = new RawClient(cluster, 'operator')
    this.client.createTopic(TOPIC)
    const set = { 'consumer.session.timeout.ms': '20000' }
    this.client.alterConfigs(groups.map((name) => ({ type: 'group', name, set })))
  }

  coordinatorOf(group: string): ClusterNode {
    const { partitions } = this.#cluster.checks.image.latest!.topics.byName(GROUPS_TOPIC)!
    return this.#cluster.node(partitions[coordinatorPartitionFor(group, partitions.length)]!.leader)
  }

  hasConfig(group: string): boolean {
    return this.#cluster.checks.image.latest!.configs.forResource(ConfigResourceType.GROUP, group).size > 0
  }

  isExpired(group: string): boolean {
    return groupConfigAge(this.#cluster.checks.image.latest!, group).isExpired
  }

  requireConfig(group: string): void {
    assert(
      this.hasConfig(group) && !this.isExpired(group),
      `[config-stays] group ${group} has lost its config`,
    )
  }

  awaitRemoval(group: string): void {
    this.#cluster.world.runUntil(
      () => !this.hasConfig(group),
      EXPIRY_MS_MAX,
      `the expiry of ${group}'s config`,
    )
  }
}

const onlyMissing: ScriptedScenario = {
  id: 'config-expiry-faults',
  title: 'only the config of a missing group expires, and no sooner for clock jumps and failovers',
  shape: { brokers: 3, ownSettings },
  script(cluster) {
    const { world } = cluster
    const groups = new ConfiguredGroups(cluster, ['empty', 'missing'])
    groups.client.commit('empty', TOPIC, 0)
    for (const node of cluster.nodes) node.jumpWall(YEAR_MS)
    world.runFor(RETENTION_MS / 4)
    for (const node of cluster.nodes) node.jumpWall(-YEAR_MS)
    const failed = [groups.coordinatorOf('empty'), requireActive(cluster, RETENTION_MS)]
    for (const node of failed) node.kill()
    world.runFor(RETENTION_MS / 2)
    groups.requireConfig('missing')
    for (const node of failed) node.start()
    requireServing(cluster)
    groups.awaitRemoval('missing')
    world.runFor(RETENTION_MS)
    groups.requireConfig('empty')
  },
}

const frequentRestarts: ScriptedScenario = {
  id: 'config-expiry-frequent-restarts',
  title: 'a config expires although its coordinator never runs for a whole step',
  shape: { controllers: 1, ownSettings: new Map([[1, { 'group.config.retention.ms': 30 * LONG_STEP_MS }]]) },
  script(cluster) {
    const groups = new ConfiguredGroups(cluster, ['missing'])
    for (let run = 0; run < 4; run++) {
      cluster.world.runFor(0.6 * LONG_STEP_MS)
      restart(cluster, cluster.brokers[0]!)
    }
    const { missingMs } = groupConfigAge(cluster.checks.image.latest!, 'missing')
    assert(missingMs === LONG_STEP_MS, `the config has aged by ${missingMs} ms`)
    groups.requireConfig('missing')
  },
}

const briefGroup: ScriptedScenario = {
  id: 'config-expiry-brief-group',
  title: 'a group that exists only for moments keeps its config',
  shape: { controllers: 1, ownSettings },
  script(cluster) {
    const groups = new ConfiguredGroups(cluster, ['nightly'])
    for (let run = 0; run < 4; run++) {
      groups.client.commit('nightly', TOPIC, 0)
      groups.operator.perform(({ admin }) => admin.deleteGroups(['nightly']))
      cluster.world.runFor(RETENTION_MS * 0.8)
      groups.requireConfig('nightly')
    }
    groups.awaitRemoval('nightly')
  },
}

const lastMoment: ScriptedScenario = {
  id: 'config-expiry-last-moment',
  title: 'a group that appears while its config expires has the config for good, or never',
  shape: { controllers: 1, ownSettings },
  script(cluster) {
    const { world } = cluster
    const groups = new ConfiguredGroups(cluster, ['early', 'late'])
    groups.client.commit('other', TOPIC, 0)
    world.runUntil(() => groups.isExpired('early'), EXPIRY_MS_MAX, 'the expiry')
    world.runFor(50)
    groups.client.commit('early', TOPIC, 0)
    groups.requireConfig('early')
    // The coordinator's last report about `late` is delayed until that group has tried to appear.
    separate(cluster, groups.coordinatorOf('late').plan.name, [cluster.active!.plan.name])
    world.runFor(700)
    let hadConfig = false
    const commit = groups.operator.begin(async ({ admin }) => {
      await admin.alterGroupOffsets('late', [{ topic: TOPIC, partition: 0, offset: 0 }])
      hadConfig = groups.hasConfig('late')
    })
    world.runFor(150)
    world.network.healAll()
    commit()
    world.runFor(RETENTION_MS / 2)
    assert(groups.hasConfig('late') === hadConfig, '[config-stays] group late has lost its config')
    groups.requireConfig('early')
  },
}

export const groupConfigScenarios: readonly ScriptedScenario[] = [
  onlyMissing,
  frequentRestarts,
  briefGroup,
  lastMoment,
]
