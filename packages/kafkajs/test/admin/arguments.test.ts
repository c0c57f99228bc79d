/** A call with a mistake changes nothing. The client is a stand-in that notes what it is asked to change. */
import { expect, test } from 'vitest'
import * as acls from '../../src/admin/acl-methods.ts'
import * as configs from '../../src/admin/config-methods.ts'
import * as groups from '../../src/admin/group-methods.ts'
import * as groupOffsets from '../../src/admin/group-offset-methods.ts'
import * as moves from '../../src/admin/reassignment-methods.ts'
import * as topics from '../../src/admin/topic-methods.ts'
import * as offsets from '../../src/admin/topic-offset-methods.ts'

const METHODS = { ...acls, ...configs, ...groups, ...groupOffsets, ...moves, ...topics, ...offsets }
const ACL = {
  principal: 'User:ann',
  host: '*',
  resourceName: 'a',
  resourceType: 2,
  resourcePatternType: 3,
  operation: 3,
  permissionType: 3,
}
const at = (offset, own = {}) => ({
  groupId: 'g',
  topic: 'a',
  partitions: [{ partition: 0, offset }],
  ...own,
})
const resource = (own) => ({ resources: [{ type: 2, name: 'a', configEntries: [], ...own }] })
const move = (partitionAssignment) => ({ topics: [{ topic: 'a', partitionAssignment }] })

function rig(state = 'Empty') {
  const changes = []
  const answers = {
    describeCluster: async () => ({ brokers: [{ nodeId: 1 }], controllerId: -1 }),
    describeTopics: async () => [{ name: 'a', partitions: [{ partition: 0 }] }],
    describeGroups: async () => [{ state, members: [] }],
    listOffsets: async (queries) =>
      queries.map(({ at: place }) => ({ offset: place === 'earliest' ? 0 : 9 })),
  }
  const note =
    (name) =>
    async (wanted, more, ...rest) => (changes.push([name, wanted, more, ...rest]), [])
  const client = new Proxy(answers, { get: (known, name) => known[name] ?? note(name) })
  const logger = { warn: () => changes.push(['warning']) }
  return { changes, call: (name, ...given) => METHODS[name]({ client, logger }, ...given) }
}

test.each([
  ['createAcls', { acl: [{ ...ACL, host: 1 }] }, 'the hosts have to be'],
  ['createAcls', { acl: [{ ...ACL, operation: 1 }] }, { type: 'INVALID_REQUEST' }],
  ['deleteAcls', { filters: [ACL, { ...ACL, operation: 0 }] }, { type: 'INVALID_REQUEST' }],
  ['deleteAcls', { filters: [] }, 'Empty ACL Filter array'],
  ['alterConfigs', resource({ type: 4, name: '2' }), 'Broker 2 not found'],
  ['alterConfigs', resource({ type: 0 }), { type: 'INVALID_REQUEST' }],
  ['alterConfigs', resource({ name: '' }), 'Invalid resource name'],
  ['alterConfigs', resource({ type: 4, name: '2', configEntries: 1 }), 'Invalid resource configEntries'],
  ['alterConfigs', resource({ configEntries: [{ name: 'a', value: 1 }] }), 'Invalid resource config value'],
  ['describeConfigs', resource({ type: 8, name: '2' }), 'Broker 2 not found'],
  ['describeConfigs', resource({ type: 4, name: '2', configNames: 'a' }), 'Invalid resource configNames'],
  ['deleteGroups', ['g', 1], 'Invalid groupId name: 1'],
  ['describeGroups', 'g', 'Invalid groupIds array'],
  ['setOffsets', at('-3'), 'must not be a negative'],
  ['setOffsets', at('0', { topic: '' }), 'Invalid topic'],
  ['setOffsets', at('0', { groupId: '' }), 'Invalid groupId'],
  ['setOffsets', at('0', { partitions: [] }), 'Invalid partitions'],
  ['setOffsets', at('0', { partitions: [{ partition: '0', offset: '0' }] }), 'Invalid partition,'],
  ['resetOffsets', { groupId: '', topic: 'a' }, 'Invalid groupId'],
  ['resetOffsets', { groupId: 'g', topic: '' }, 'Invalid topic'],
  ['deleteTopicRecords', at('0', { topic: '' }), 'Invalid topic'],
  ['deleteTopicRecords', at('0', { partitions: [{ partition: 1, offset: '0' }] }), { retriable: false }],
  ['alterPartitionReassignments', move([{ partition: -1, replicas: [] }]), 'Invalid partitions index'],
  ['alterPartitionReassignments', move([{ partition: 0, replicas: ['1'] }]), 'non negative number'],
  ['createTopics', { topics: [{ topic: 'a', configEntries: [null] }] }, 'Entry 0 must be an object'],
  ['createPartitions', { topicPartitions: [] }, 'Empty topic partitions array'],
  ['createPartitions', { topicPartitions: [{ topic: 'a' }, { topic: 'a' }] }, 'multiple entries'],
  ['deleteTopics', { topics: ['a', 1] }, 'must be a valid string'],
])('%s refuses %j, and changes nothing', async (name, given, problem) => {
  const { call, changes } = rig()
  const expected = typeof problem === 'string' ? { message: expect.stringContaining(problem) } : problem
  await expect(call(name, given)).rejects.toMatchObject(expected)
  expect(changes).toEqual([])
})

test('the offsets of a group with members stay as they are', async () => {
  const { call, changes } = rig('Stable')
  await expect(call('setOffsets', at('0'))).rejects.toThrow('current state: Stable')
  expect(changes).toEqual([])
})

test.each([
  ['setOffsets', at('-2'), ['alterGroupOffsets', 'g', [{ offset: 0 }], { allowNegative: true }]],
  [
    'resetOffsets',
    { groupId: 'g', topic: 'a' },
    ['alterGroupOffsets', 'g', [{ offset: -1 }], { allowNegative: true }],
  ],
  ['deleteTopicRecords', at('-1'), ['deleteRecords', [{ before: 'end' }], undefined]],
  ...[[[1]], []].map((assignments) => [
    'createPartitions',
    { topicPartitions: [{ topic: 'a', count: 2, assignments }] },
    ['createPartitions', [{ assignments: assignments.length > 0 ? assignments : undefined }], {}],
  ]),
])('%s with %j asks for %j', async (name, given, expected) => {
  const { call, changes } = rig()
  await call(name, given)
  expect(changes).toMatchObject([expected])
})

test('an ACL that can never match is created after a warning', async () => {
  const { call, changes } = rig()
  await call('createAcls', { acl: [ACL, { ...ACL, principal: 'user:ann' }] })
  expect(changes).toMatchObject([['warning'], ['createAcls', [{}, {}], { allowUnmatchable: true }]])
})

test('a cluster without a controller names none, and the times −2 and −1 stand for the ends', async () => {
  const { call } = rig()
  expect(await call('describeCluster')).toMatchObject({ controller: null })
  const found = await Promise.all([-2, -1].map((time) => call('fetchTopicOffsetsByTimestamp', 'a', time)))
  expect(found.flat().map(({ offset }) => offset)).toEqual(['0', '9'])
})
