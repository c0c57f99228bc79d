import { ConfigResourceType } from '@millrace/metadata'
import { ErrorCode } from '@millrace/protocol'
import { expect, test } from 'vitest'
import { handleIncrementalAlterConfigs } from '../src/alter-configs.ts'
import { handleCreateTopics } from '../src/create-topics.ts'
import { handleDeleteTopics } from '../src/delete-topics.ts'
import { createTopics, TestCluster, topic } from './cluster.ts'

const { NONE, POLICY_VIOLATION } = ErrorCode
const { GROUP, TOPIC } = ConfigResourceType
const RESET = 'share.auto.offset.reset'
const THROTTLE = 'leader.replication.throttled.replicas'

/** @returns the error codes, without repeats */
function set(
  cluster: TestCluster,
  principal: string,
  resourceType: number,
  names: string[],
  name: string,
  value: string | null,
): number[] {
  const configs = [{ name, value, configOperation: value === null ? 1 : 0 }]
  const resources = names.map((resourceName) => ({ resourceType, resourceName, configs }))
  const { responses } = cluster.run(
    handleIncrementalAlterConfigs,
    { resources, validateOnly: false },
    principal,
  )
  return [...new Set(responses.map(({ errorCode }) => errorCode))]
}

const numbered = (prefix: string, length: number) => Array.from({ length }, (_, at) => `${prefix}${at}`)

test('whoever fills the group configs leaves a reserve to others, also after a snapshot', () => {
  const cluster = new TestCluster(1)
  const configure = (user: string, groups: string[], value: string | null = 'earliest') =>
    set(cluster, user, GROUP, groups, RESET, value)
  for (const prefix of numbered('a', 10))
    expect(configure('User:a', numbered(`${prefix}-`, 1000))).toEqual([NONE])
  cluster.loadSnapshot()
  expect(configure('User:a', ['more'])).toEqual([POLICY_VIOLATION])
  expect(configure('User:a', ['a0-0'], 'latest')).toEqual([NONE])
  expect(configure('User:b', numbered('b', 1000))).toEqual([NONE])
  expect(configure('User:b', numbered('bb', 251))).toEqual([NONE, POLICY_VIOLATION])
  expect(configure('User:c', ['c'])).toEqual([NONE])
  configure('User:admin', ['c'], null)
  expect([...cluster.image.configs.resources()].filter(({ name }) => name === 'c')).toEqual([])
})

test("long values count against whoever set them, so an operator can still throttle a tenant's topics", () => {
  const cluster = new TestCluster(1)
  const topics = numbered('t', 130)
  cluster.run(handleCreateTopics, createTopics(topics.map((name) => topic(name))), 'User:a')
  const pad = (name: string, length = 32_767) =>
    set(cluster, 'User:a', TOPIC, [name], 'retention.ms', '1'.padEnd(length))[0]
  expect(topics.map((name) => pad(name)).indexOf(POLICY_VIOLATION)).toBe(128)
  expect([pad('t129', 64), pad('t129', 200)]).toEqual([NONE, POLICY_VIOLATION])
  const replicas = numbered('', 1000).join(':1,').concat(':1')
  expect(set(cluster, 'User:admin', TOPIC, topics.slice(0, 20), THROTTLE, replicas)).toEqual([NONE])
  expect([pad('t0', 32_000), pad('t0', 32_001)]).toEqual([NONE, POLICY_VIOLATION])
  cluster.run(handleDeleteTopics, { topics: [], topicNames: topics, timeoutMs: 0 })
  expect([...cluster.image.configs.resources()]).toEqual([])
})
