/** Classic consumer groups and their offsets: every API in every state of a group, and what each refuses. */
import { groupScenario } from '../group-transcript.ts'
import { createTopic } from '../scenario.ts'

/** Both brokers run with these. */
export const GROUP_SETTINGS = {
  'offsets.topic.num.partitions': 1,
  'group.initial.rebalance.delay.ms': 0,
  'group.min.session.timeout.ms': 200,
  'group.max.size': 2,
}
/** The last version of JoinGroup in which a member joins without asking for an id first. */
export const AT_ONCE = 3

export const consumerGroups = [
  groupScenario('coordinators are found, one or several at a time', async (group, { connection }) => {
    const one = await connection.request('FindCoordinator', 0, { key: group.groupId })
    group.note('one', one.errorCode, one.nodeId, one.host)
    const { coordinators } = await connection.request('FindCoordinator', 6, {
      coordinatorKeys: ['a', '', 'ü'],
    })
    for (const { key, errorCode, port } of coordinators)
      group.note('several', errorCode, key, port === one.port)
  }),

  groupScenario('a second member comes, and both leave', async (group) => {
    const askEverything = async (offset: number): Promise<void> => {
      await group.heartbeat('a')
      await group.commit('a', offset)
      await group.commit(null, offset)
      await group.describe()
      await group.list()
      await group.delete()
    }
    await group.beginWith('a')
    await askEverything(1)
    await group.join('b')
    const joined = await group.beginJoin('b')
    await group.until('PreparingRebalance')
    await group.sync('a')
    await askEverything(2)
    await group.join('a')
    await joined()
    await askEverything(3)
    await group.sync('a')
    await group.sync('b')
    await group.join('b')
    await group.join('one too many')
    await group.describe()
    await group.fetch()
    await group.leave(['a', 'stranger', 'b'])
    await group.sync('a')
    await askEverything(4)
    await group.fetch()
  }),

  groupScenario('the protocol is one that all members have', async (group) => {
    const protocols = group.protocols('sticky', 'range')
    await group.join('a', { protocols }, 0)
    await group.join('nothing shared', { protocols: group.protocols('roundrobin') })
    await group.join('another type', { protocolType: 'connect' })
    await group.join('b')
    const joined = await group.beginJoin('b')
    await group.until('PreparingRebalance')
    await group.join('a', { protocols })
    await joined()
    await group.sync('a', { protocolName: 'sticky' })
    await group.sync('a', { protocolType: 'connect' })
    await group.sync('a', { assignments: [] })
    await group.leave(['a'], 0)
    await group.heartbeat('b')
    await group.join('b')
  }),

  groupScenario('a static member fences its former self', async (group) => {
    await group.beginWith('old@one')
    await group.join('new@one')
    await group.sync('new@one')
    await group.heartbeat('old@one')
    await group.sync('old@one')
    await group.commit('old@one', 1)
    await group.join('old@one')
    await group.leave(['old@one', '@two'])
    await group.heartbeat('new@one', { groupInstanceId: 'two' })
    await group.join('older client@one', {}, 5)
    await group.describe()
    await group.leave(['@one'])
    await group.describe()
  }),

  groupScenario('unknown members and other generations are refused', async (group) => {
    await group.beginWith('a')
    await group.join('stranger', { memberId: 'stranger' })
    await group.sync('stranger')
    await group.heartbeat('stranger')
    await group.commit('stranger', 1)
    await group.leave(['stranger'], 0)
    for (const generationId of [-1, 0, 2]) {
      await group.sync('a', { generationId })
      await group.heartbeat('a', { generationId })
      await group.commit('a', 1, { generationId })
    }
    await group.fetch()
  }),

  groupScenario('a silent member expires', async (group) => {
    await group.join('a', { sessionTimeoutMs: GROUP_SETTINGS['group.min.session.timeout.ms'] }, AT_ONCE)
    await group.until('Empty')
    await group.heartbeat('a')
    await group.commit('a', 1)
    await group.join('a')
  }),

  groupScenario('a group that does not exist', async (group) => {
    await group.join('a', { memberId: 'a' })
    await group.sync('a')
    await group.heartbeat('a')
    await group.leave(['a'])
    await group.leave(['a'], 0)
    for (const version of [8, 9]) await group.commit('a', 1, { generationId: 1, version })
    await group.fetch([0])
    await group.deleteOffset()
    await group.delete()
    for (const version of [0, 5, 6]) await group.describe(version)
  }),

  groupScenario('bad joins are refused', async (group) => {
    for (const sessionTimeoutMs of [-1, 199, 1_800_001])
      await group.join(`for ${sessionTimeoutMs} ms`, { sessionTimeoutMs })
    await group.join('without protocols', { protocols: [] })
    await group.join('without a type', { protocolType: '' })
  }),

  groupScenario('an empty group id', async (group) => {
    await group.join('a', { groupId: '' })
    await group.sync('a', { groupId: '' })
    await group.heartbeat('a', { groupId: '' })
    await group.describe(6, '')
    await group.delete('')
  }),

  groupScenario('a group id of 70,000 bytes ends the connection', async (group, world) => {
    const connection = await world.open()
    // Our encoder refuses such a string, so it takes the place of a short one. 70,001 is f1 a2 04 as a varint.
    const short = connection.encode('Heartbeat', 4, { groupId: '#', generationId: 1, memberId: 'a' })
    const at = short.lastIndexOf('#')
    const long = [Buffer.from('f1a204', 'hex'), Buffer.alloc(70_000, 'g')]
    const frame = Buffer.concat([short.subarray(0, at - 1), ...long, short.subarray(at + 1)])
    frame.writeInt32BE(frame.length - 4)
    connection.send(frame)
    await connection.whenClosed()
    await group.heartbeat('on another connection')
  }),

  groupScenario('offsets are committed and fetched in old and new versions', async (group) => {
    await group.commit(null, 5, { metadata: 'note' })
    await group.commit(null, 6, { partition: 1, metadata: null, version: 2 })
    for (const version of [1, 5, 7, 9]) await group.fetch([0, 1, 2], version)
    await group.commit(null, -1)
    await group.fetch(null, 2)
    await group.describe()
    for (const statesFilter of [['empty'], ['Stable'], ['unknown']]) await group.list({ statesFilter })
    for (const typesFilter of [['Classic'], ['consumer']]) await group.list({ typesFilter })
  }),

  groupScenario('bad commits are refused', async (group) => {
    await group.commit(null, 1, { metadata: 'x'.repeat(4096) })
    await group.commit(null, 2, { metadata: 'x'.repeat(4097) })
    await group.commit(null, 3, { topic: 'no-such-topic' })
    await group.commit(null, 4, { partition: 2 })
    await group.commit(null, 5, { partition: -1 })
    await group.fetch()
  }),

  groupScenario('offsets are deleted unless a member reads their topic', async (group, world) => {
    const other = await createTopic(world, 'unread')
    await group.beginWith('a')
    await group.commit('a', 1)
    await group.commit('a', 2, { topic: other })
    await group.deleteOffset()
    await group.deleteOffset(other)
    await group.deleteOffset(other, 7)
    await group.deleteOffset('no-such-topic')
    await group.fetch()
    await group.leave(['a'])
    await group.deleteOffset()
    await group.fetch()
  }),
]
