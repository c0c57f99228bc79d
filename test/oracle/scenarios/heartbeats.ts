/** Groups of the consumer protocol (KIP-848): how members join, hand over partitions, leave and are fenced. */
import { type Beat, consumerScenario } from '../consumer-group-transcript.ts'
import { TIMEOUT_MS } from '../group-transcript.ts'

/** Both brokers run with these. */
export const CONSUMER_GROUP_SETTINGS = {
  'group.consumer.max.size': 3,
  'group.consumer.heartbeat.interval.ms': 5000,
  'group.consumer.min.heartbeat.interval.ms': 50,
  'group.consumer.session.timeout.ms': TIMEOUT_MS,
  'group.consumer.min.session.timeout.ms': 200,
  'group.consumer.max.session.timeout.ms': 2 * TIMEOUT_MS,
}

const BAD_FIELDS: Readonly<Record<string, Beat>> = {
  'an empty group id': { groupId: '' },
  'a blank group id': { groupId: ' ' },
  'an empty member id': { memberId: '' },
  'a blank member id': { memberId: ' ' },
  'an empty instance id': { instanceId: '' },
  'a blank instance id': { instanceId: ' ' },
  'an empty rack': { rackId: '' },
  'epoch -2 and no instance id': { memberEpoch: -2 },
  'epoch -3': { memberEpoch: -3 },
  'an unknown assignor': { serverAssignor: 'sticky' },
  'an empty assignor': { serverAssignor: '' },
  'an assignor in capitals': { serverAssignor: 'RANGE' },
}

export const heartbeats = [
  consumerScenario('a second member comes, and both leave', async (group) => {
    await group.enter('a', { rackId: 'east' })
    await group.show()
    await group.confirm('a')
    await group.enter('b')
    await group.show()
    await group.beat('a')
    await group.beat('a')
    await group.beat('a', 'still owns one too many', group.owning(0, 1, 2))
    await group.beat('b')
    await group.show()
    await group.confirm('a')
    await group.show()
    await group.beat('b')
    await group.show(0)
    await group.exit('a')
    await group.show()
    await group.beat('a')
    await group.exit('a')
    await group.beat('b')
    await group.exit('b')
    await group.show()
    await group.enter('a')
  }),

  consumerScenario('only a full request gets an unchanged assignment', async (group) => {
    await group.enter('a')
    const full = { ...group.joining, ...group.owning(0, 1, 2, 3), memberEpoch: group.epochOf('a') }
    await group.beat('a', 'sends all', full)
    await group.beat('a', 'omits the assignor', { ...full, serverAssignor: null })
    await group.beat('a', 'omits the timeout', { ...full, rebalanceTimeoutMs: -1 })
    await group.beat('a', 'omits the topics', { ...full, subscribedTopicNames: null })
    await group.beat('a', 'sends an empty pattern instead', {
      ...full,
      subscribedTopicNames: null,
      subscribedTopicRegex: '',
    })
    await group.beat('a', 'omits what it owns', { ...full, topicPartitions: null })
    await group.beat('a', 'owns less', group.owning(0))
    await group.beat('a', 'owns what does not exist', group.owning(-1, 9))
    await group.beat('a', 'changes its rack and timeout', { rackId: 'north', rebalanceTimeoutMs: 70_000 })
    await group.show()
  }),

  consumerScenario('the target changes while a member gives up partitions', async (group) => {
    await group.enter('c')
    await group.enter('b')
    await group.beat('c')
    await group.enter('a')
    await group.beat('c')
    await group.confirm('c')
    await group.beat('a')
    await group.beat('b')
    await group.show()
    await group.exit('a')
    await group.exit('b')
    await group.beat('c')
    await group.confirm('c')
    await group.show()
  }),

  consumerScenario('a member gives up partitions that it never took', async (group) => {
    await group.enter('a')
    await group.enter('b')
    await group.beat('a', 'owns nothing', group.owning())
    await group.beat('b')
    await group.show()
  }),

  consumerScenario('the previous epoch counts after a lost answer, and others are fenced', async (group) => {
    await group.beginWithTwo()
    const previous = { memberEpoch: group.epochOf('a') - 1 }
    await group.beat('a', 'repeats', { ...previous, ...group.owning(0, 1) })
    await group.beat('a', 'repeats and owns less', { ...previous, ...group.owning() })
    await group.beat('a', 'repeats in full', { ...group.joining, ...previous })
    await group.beat('a', 'repeats and owns more', { ...previous, ...group.owning(0, 1, 2) })
    await group.beat('a', 'repeats without partitions', previous)
    await group.beat('a', 'is ahead', { memberEpoch: 99, ...group.owning(0, 1) })
    await group.show()
    await group.exit('b')
    await group.beat('a')
    await group.beat('a', 'is two behind', { ...previous, ...group.owning(0, 1) })
  }),

  consumerScenario('a member joins again with its id', async (group) => {
    await group.enter('a')
    await group.enter('a')
    await group.enter('b')
    await group.beat('a')
    await group.enter('a')
    await group.beat('b')
    await group.enter('a')
    await group.show()
  }),

  consumerScenario('in version 0 the coordinator makes the id', async (group) => {
    await group.enter('a', { memberId: '' }, 0)
    await group.beat('a', 'beats', {}, 0)
    await group.enter('b', {}, 0)
    for (const memberEpoch of [1, -1])
      await group.beat('a', `has no id in ${memberEpoch}`, { memberId: '', memberEpoch }, 0)
  }),

  consumerScenario('bad heartbeats are refused, and change nothing', async (group) => {
    const badJoins: Record<string, Beat> = {
      ...BAD_FIELDS,
      'no timeout': { rebalanceTimeoutMs: -1 },
      'no subscription': { subscribedTopicNames: null },
      'no list of partitions': { topicPartitions: null },
      partitions: group.owning(0),
    }
    for (const [what, bad] of Object.entries(badJoins))
      await group.beat('a', `joins with ${what}`, { ...group.joining, ...bad })
    await group.show()
    await group.enter('a')
    for (const [what, bad] of Object.entries(BAD_FIELDS)) await group.beat('a', `sends ${what}`, bad)
    await group.beat('a', 'leaves with an unknown assignor', { memberEpoch: -1, serverAssignor: 'sticky' })
    await group.show()
  }),

  consumerScenario('odd rebalance timeouts', async (group) => {
    for (const rebalanceTimeoutMs of [0, -2, 2 ** 31 - 1])
      await group.beat('a', `joins with ${rebalanceTimeoutMs}`, { ...group.joining, rebalanceTimeoutMs })
  }),

  consumerScenario('unknown groups and members', async (group) => {
    const ask = async (): Promise<void> => {
      await group.beat('stranger')
      await group.exit('stranger')
      await group.beat('stranger@one')
      await group.exit('stranger@one')
      await group.exit('stranger@one', -2)
      await group.show()
    }
    await ask()
    await group.commit(null, 1)
    await ask()
    await group.enter('a')
    await ask()
    await group.show(1, '')
  }),

  consumerScenario('a full group', async (group) => {
    for (const name of ['a', 'b', 'c@one', 'd', 'b']) await group.enter(name)
    await group.join('classic', group.classic())
    await group.exit('c@one', -2)
    await group.enter('d')
    await group.enter('new@one')
  }),

  consumerScenario('a member that keeps its partitions too long is removed', async (group) => {
    await group.enter('a', { rebalanceTimeoutMs: 50 })
    await group.enter('b')
    await group.beat('a')
    await group.untilSize(1)
    await group.confirm('a')
    await group.commit('a', 1)
    await group.beat('b')
    await group.enter('a')
  }),

  consumerScenario('a static member leaves for a while', async (group) => {
    await group.beginWithTwo('old@one', 'b')
    await group.enter('new@one')
    await group.beat('new@one')
    await group.exit('new@one', -2)
    await group.beat('old@one', 'omits its instance id', { instanceId: null })
    await group.beat('old@one', 'names another instance', { instanceId: 'two' })
    await group.beat('b', 'names the instance', { instanceId: 'one' })
    await group.exit('old@one', -2)
    await group.exit('old@one', -2)
    await group.beat('old@one')
    await group.commit('old@one', 1)
    await group.beat('b')
    await group.show()
    await group.enter('new@one')
    await group.beat('old@one')
    await group.commit('old@one', 2)
    await group.exit('old@one')
    await group.show()
    await group.exit('new@one')
    await group.beat('b')
  }),

  consumerScenario('a static member joins again with its id', async (group) => {
    await group.enter('a@one')
    await group.enter('a@one')
    await group.exit('a@one', -2)
    await group.enter('a@one')
    await group.show()
  }),

  consumerScenario('the group changes while a static member is away', async (group) => {
    await group.enter('old@one', { rackId: 'east' })
    await group.exit('old@one', -2)
    await group.enter('b')
    await group.show()
    await group.enter('new@one')
    await group.beat('b')
    await group.exit('new@one', -2)
    await group.createTopic('u', 1)
    await group.enter('newer@one', group.reading('u'))
    await group.show()
  }),

  consumerScenario('a static member leaves while it gives up partitions', async (group) => {
    await group.enter('old@one')
    await group.enter('b')
    await group.beat('old@one')
    await group.exit('old@one', -2)
    await group.beat('b')
    await group.show()
    await group.enter('new@one')
  }),

  consumerScenario('a tool removes members', async (group) => {
    await group.beginWithTwo('a@one', 'b@two')
    await group.enter('c')
    await group.leave(['stranger', 'stranger@one', '@three', ''])
    await group.exit('b@two', -2)
    await group.leave(['@one', '@two'])
    await group.beat('a@one')
    await group.show()
    await group.leave(['c'])
    await group.show()
  }),

  consumerScenario('tools list, describe and delete the group in each state', async (group) => {
    const ask = async (state: string): Promise<void> => {
      await group.list({ statesFilter: [state] })
      await group.delete()
    }
    await group.enter('a')
    await group.commit('a', 1)
    for (const version of [0, 5, 6]) await group.describe(version)
    for (const typesFilter of [['Consumer'], ['classic'], ['share', 'consumer'], ['unknown']])
      await group.list({ typesFilter })
    await ask('STABLE')
    await group.enter('b')
    await group.list({ statesFilter: ['Stable', 'PreparingRebalance', 'CompletingRebalance'] })
    await ask('reconciling')
    await group.exit('b')
    await ask('Assigning')
    await group.exit('a')
    await group.describe()
    await ask('Empty')
    await group.show()
    await group.fetch()
    await group.enter('a')
  }),

  consumerScenario('several groups are described at once', async (group, { connection }) => {
    await group.enter('a')
    for (const includeAuthorizedOperations of [false, true]) {
      const groupIds = [group.groupId, 'unknown']
      const { groups } = await connection.request('ConsumerGroupDescribe', 1, {
        groupIds,
        includeAuthorizedOperations,
      })
      for (const { errorCode, errorMessage, authorizedOperations, members } of groups)
        group.note(
          'show',
          errorCode,
          errorMessage !== null,
          authorizedOperations,
          members.map(({ clientId, clientHost }) => [clientId, clientHost]),
        )
    }
  }),
]
