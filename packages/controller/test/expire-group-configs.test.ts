import {
  ConfigResourceType,
  describeConfigs,
  groupConfigAge,
  groupIdsWithOverrides,
  NO_AGE,
} from '@millrace/metadata'
import { metadataRecord } from '@millrace/protocol'
import { expect, test } from 'vitest'
import { handleIncrementalAlterConfigs } from '../src/alter-configs.ts'
import { handleCreateTopics } from '../src/create-topics.ts'
import { handleExpireGroupConfigs } from '../src/expire-group-configs.ts'
import { createTopics, TestCluster, topic } from './cluster.ts'

const retentionMs = 30_000
const RESET = { name: 'share.auto.offset.reset', value: 'earliest' }
const SESSION = { name: 'consumer.session.timeout.ms', value: '7000' }
const resourceType = ConfigResourceType.GROUP

function clusterWith(config: typeof RESET, groups = ['g']): TestCluster {
  const cluster = new TestCluster(1)
  cluster.apply([
    ...groups.map((resourceName) =>
      metadataRecord('ConfigRecord', { resourceType, resourceName, ...config }),
    ),
  ])
  return cluster
}

/** What a coordinator sends after one more step without any of the groups. */
function reportOf({ image }: TestCluster, coordinatorEpoch = -1) {
  const missingGroups = [...groupIdsWithOverrides(image)].map((groupId) => ({
    groupId,
    coordinatorEpoch,
    ...groupConfigAge(image, groupId),
  }))
  return { retentionMs, usedGroups: [], missingGroups, startedSteps: [] }
}

/** @returns the number of steps until the config of `g` was expired */
function age(cluster: TestCluster): number {
  let steps = 0
  for (; steps < 1000 && !groupConfigAge(cluster.image, 'g').isExpired; steps++)
    cluster.run(handleExpireGroupConfigs, reportOf(cluster))
  return steps
}

function configure(cluster: TestCluster, resourceName: string, principal?: string): void {
  const resources = [{ resourceType, resourceName, configs: [{ ...RESET, configOperation: 0 }] }]
  cluster.run(handleIncrementalAlterConfigs, { resources, validateOnly: false }, principal)
}

const others = (length: number) => Array.from({ length }, (_, at) => `ci-${at}`)

test("a config outlasts the retention, and a share group's twelve of them unless its owner leaves many behind", () => {
  expect(age(clusterWith(SESSION))).toBe(31)
  expect(age(clusterWith(RESET, ['g', ...others(99)]))).toBe(361)
  expect(age(clusterWith(RESET, ['g', ...others(100)]))).toBe(31)
  const shared = clusterWith(RESET, others(200))
  configure(shared, 'g', 'User:careful')
  expect(age(shared)).toBe(361)
})

test('an expired config is hidden, and the next step removes every trace of it', () => {
  const cluster = clusterWith(RESET, [])
  configure(cluster, 'g', 'User:a')
  age(cluster)
  cluster.loadSnapshot()
  const request = { resources: [{ resourceType, resourceName: 'g', configurationKeys: [RESET.name] }] }
  const broker = { id: 1, keys: cluster.config.brokerKeys, staticEntries: new Map() }
  expect(describeConfigs(request, cluster.image, broker).results[0].configs).toMatchObject([
    { value: 'latest' },
  ])
  const decision = handleExpireGroupConfigs(reportOf(cluster), cluster)
  expect(decision.expiredGroupConfigs).toEqual([
    { groupId: 'g', owner: 'User:a', entries: new Map([[RESET.name, RESET.value]]) },
  ])
  cluster.carryOut(decision)
  expect([...cluster.image.configs.resources()]).toEqual([])
})

test.for<[string, (cluster: TestCluster) => unknown]>([
  [
    'the group is used',
    (cluster) =>
      cluster.run(handleExpireGroupConfigs, {
        retentionMs,
        usedGroups: ['g'],
        missingGroups: [],
        startedSteps: [],
      }),
  ],
  ['the same value is set again', (cluster) => configure(cluster, 'g')],
])('an expired config is valid again once %s, and a late report leaves it alone', ([, revive]) => {
  const cluster = clusterWith(RESET)
  age(cluster)
  const late = reportOf(cluster)
  revive(cluster)
  expect(groupConfigAge(cluster.image, 'g')).toEqual(NO_AGE)
  expect(handleExpireGroupConfigs(late, cluster).records).toEqual([])
})

test("a repeated report counts once, and a former coordinator's not at all", () => {
  const cluster = clusterWith(SESSION)
  const first = reportOf(cluster)
  cluster.run(handleExpireGroupConfigs, first)
  expect(handleExpireGroupConfigs(first, cluster).records).toEqual([])
  age(cluster)
  cluster.run(handleCreateTopics, createTopics([topic('__consumer_offsets')]))
  expect(handleExpireGroupConfigs(reportOf(cluster, -1), cluster).records).toEqual([])
  expect(handleExpireGroupConfigs(reportOf(cluster, 0), cluster).expiredGroupConfigs).toHaveLength(1)
})
