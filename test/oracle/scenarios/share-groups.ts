/** Share groups (KIP-932) at their coordinator: members, assignments, configs, and the APIs of other group types. */
import { eventually } from '../consumer-group-transcript.ts'
import { TIMEOUT_MS } from '../group-transcript.ts'
import { errorName, scenario } from '../scenario.ts'
import {
  GROUP_RESOURCE,
  type ShareBeat,
  type ShareGroupTranscript,
  shareScenario,
} from '../share-group-transcript.ts'
import { alter, describeConfigs } from './configs.ts'
import { AT_ONCE } from './groups.ts'

/** Both brokers run with these. */
export const SHARE_GROUP_SETTINGS = {
  'group.share.max.size': 5,
  'group.share.max.share.sessions': 20,
  'group.share.partition.max.record.locks': 100,
  'group.share.heartbeat.interval.ms': 5000,
  'group.share.min.heartbeat.interval.ms': 50,
  'group.share.session.timeout.ms': TIMEOUT_MS,
  'group.share.min.session.timeout.ms': 200,
  'group.share.max.session.timeout.ms': 2 * TIMEOUT_MS,
  'group.share.record.lock.duration.ms': TIMEOUT_MS,
  'group.share.min.record.lock.duration.ms': 1000,
  'group.share.max.record.lock.duration.ms': 2 * TIMEOUT_MS,
}

const BAD_FIELDS: Readonly<Record<string, ShareBeat>> = {
  'an empty group id': { groupId: '' },
  'a blank group id': { groupId: ' ' },
  'an empty member id': { memberId: '' },
  'a blank member id': { memberId: ' ' },
  'an empty rack': { rackId: '' },
  'epoch -2': { memberEpoch: -2 },
  'no list of topics': { subscribedTopicNames: null },
  'an empty list of topics': { subscribedTopicNames: [] },
}

const CONFIG_VALUES: Readonly<Record<string, readonly string[]>> = {
  'share.auto.offset.reset': [
    ...['earliest', 'latest', 'none', 'EARLIEST', '', 'by_duration'],
    ...['', 'PT1H', 'P2DT3H4M5.5S', 'pt1h', 'PT0S', '-PT1H', 'P1M', 'P', '1h'].map(
      (text) => `by_duration:${text}`,
    ),
  ],
  'share.isolation.level': ['read_committed', 'read_uncommitted', 'READ_COMMITTED', 'serializable'],
  'share.record.lock.duration.ms': ['999', '1000', '600000', '600001', 'long'],
  'share.session.timeout.ms': ['199', '5000', '5001', '600000', '600001'],
  'share.heartbeat.interval.ms': ['49', '50', '15000', '15001'],
}

async function meetShareApis(group: ShareGroupTranscript): Promise<void> {
  await group.showShareGroup()
  await group.offsets()
  await group.offsets(null)
  await group.alterOffsets({ t: [[0, 0]] })
  await group.deleteOffsets(['t'])
  await group.shareBeat('s')
  await group.shareBeat('s', 'leaves', { memberEpoch: -1 })
  await group.shareBeat('s', 'joins', group.joiningWith('t'))
  await group.list()
}

async function meetOtherApis(group: ShareGroupTranscript): Promise<void> {
  await group.describe(5)
  await group.describe(6)
  await group.show()
  await group.heartbeat('x')
  await group.sync('x')
  await group.leave(['x'])
  await group.commit(null, 1)
  await group.commit('owner', 1)
  await group.fetch([0])
  await group.fetch(null)
  await group.deleteOffset()
  await group.beat('c')
  await group.enter('c')
  await group.join('x', {}, AT_ONCE)
  await group.list()
}

export const shareGroups = [
  shareScenario('two members come and leave', async (group) => {
    await group.showShareGroup()
    await group.shareBeat('a', 'joins', { ...group.joiningWith('t'), rackId: 'east' })
    await group.untilSharing(['a'], 't:0,1')
    await group.showShareGroup()
    await group.shareBeat('a')
    await group.shareBeat('a', 'repeats its topics', { subscribedTopicNames: [group.topic] })
    await group.shareBeat('b', 'joins', group.joiningWith('t'))
    await group.showShareGroup()
    await group.shareBeat('a')
    await group.untilSharing(['a', 'b'], 't:0,1')
    await group.shareBeat('a', 'leaves', { memberEpoch: -1 })
    await group.shareBeat('a')
    await group.shareBeat('a', 'leaves again', { memberEpoch: -1 })
    await group.untilSharing(['b'], 't:0,1')
    await group.shareBeat('b', 'leaves', { memberEpoch: -1 })
    await group.showShareGroup()
  }),

  shareScenario('bad heartbeats are rejected', async (group) => {
    for (const [what, fields] of Object.entries(BAD_FIELDS))
      await group.shareBeat('a', `joins with ${what}`, { ...group.joiningWith('t'), ...fields })
    await group.shareBeat('a', 'beats in an unknown group')
    await group.shareBeat('a', 'leaves an unknown group', { memberEpoch: -1 })
    await group.showShareGroup()
    await group.showShareGroup('')
    for (const length of [36, 37]) {
      const { errorCode } = await group.sendBeat('m'.repeat(length), group.joiningWith('t'))
      group.note(`a member id of ${length} characters`, errorCode)
    }
  }),

  shareScenario('the previous epoch counts, and others are fenced', async (group) => {
    await group.subscribe('t')
    const epochs = [group.epochOf('owner')]
    for (const name of ['b', 'c']) {
      await group.sendBeat(name, group.joiningWith('t'))
      await group.sendBeat('owner')
      epochs.push(group.epochOf('owner'))
    }
    await group.shareBeat('owner', 'beats in a future epoch', { memberEpoch: epochs[2]! + 1 })
    await group.shareBeat('owner', 'beats two epochs back', { memberEpoch: epochs[0]! })
    await group.shareBeat('owner', 'beats in the previous epoch', { memberEpoch: epochs[1]! })
    await group.shareBeat('owner')
    await group.shareBeat('owner', 'joins again', group.joiningWith('t'))
    await group.shareBeat('stranger')
  }),

  shareScenario('members share partitions until the group is full', async (group) => {
    const names = ['a', 'b', 'c', 'd', 'e']
    for (const [index, name] of names.entries()) {
      await group.sendBeat(name, group.joiningWith('t'))
      await group.untilSharing(names.slice(0, index + 1), 't:0,1')
    }
    await group.shareBeat('f', 'joins', group.joiningWith('t'))
    await group.shareBeat('a', 'joins again', group.joiningWith('t'))
  }),

  shareScenario('assignments follow subscriptions and topics', async (group, { connection }) => {
    await group.shareBeat('a', 'joins', group.joiningWith('u'))
    await group.showShareGroup()
    await group.createTopic('u', 1)
    await group.untilSharing(['a'], 'u:0')
    const topics = [{ name: `${group.prefix}u`, count: 3, assignments: null }]
    await connection.request('CreatePartitions', 3, { topics, timeoutMs: 30_000, validateOnly: false })
    await group.untilSharing(['a'], 'u:0,1,2')
    await group.sendBeat('a', group.reading('t', 'u'))
    await group.untilSharing(['a'], 't:0,1 u:0,1,2')
    await group.deleteTopic('u')
    await group.untilSharing(['a'], 't:0,1')
    await group.showShareGroup()
    await group.shareBeat('a', 'drops all topics', group.reading())
    await group.showShareGroup()
  }),

  shareScenario("members get the group's interval, and expire after its session", async (group) => {
    await group.configure({ 'share.session.timeout.ms': '200', 'share.heartbeat.interval.ms': '50' })
    const { errorCode, heartbeatIntervalMs } = await group.sendBeat('a', group.joiningWith('t'))
    group.note('interval', errorCode, heartbeatIntervalMs)
    await eventually(
      () => group.describedShareGroup(),
      ({ members }) => members.length === 0,
    )
    await group.shareBeat('a')
    await group.showShareGroup()
  }),

  shareScenario('it is listed, and deleted once it is empty', async (group) => {
    await group.subscribe('t')
    await group.list()
    for (const type of ['share', 'Share', 'consumer', 'classic']) await group.list({ typesFilter: [type] })
    for (const state of ['stable', 'Empty']) await group.list({ statesFilter: [state] })
    await group.delete()
    await group.unsubscribe()
    await group.list()
    await group.delete()
    await group.list()
    await group.showShareGroup()
    await group.delete()
    await group.enter('c')
  }),

  scenario('values of configs', async (world) => {
    const lines: string[] = []
    for (const [name, values] of Object.entries(CONFIG_VALUES)) {
      for (const value of values) {
        const configs = [{ name, value, configOperation: 0 }]
        lines.push(`${name}=${value}: ${await alter(world, 'any', configs, true, GROUP_RESOURCE)}`)
      }
    }
    const { configs } = await describeConfigs(world, 'any', Object.keys(CONFIG_VALUES), GROUP_RESOURCE)
    return [
      ...lines,
      ...configs.map(({ name, value, configType }) => `${name} is ${value}, type ${configType}`),
    ]
  }),

  shareScenario('the APIs of other groups meet a share group', async (group) => {
    await group.subscribe('t')
    await meetOtherApis(group)
  }),

  shareScenario('the APIs of other groups meet an empty share group', async (group) => {
    await group.subscribe('t')
    await group.unsubscribe()
    await meetOtherApis(group)
  }),

  shareScenario('its APIs meet a classic group', async (group) => {
    await group.join('x', {}, AT_ONCE)
    await meetShareApis(group)
  }),

  shareScenario('its APIs meet a consumer group', async (group) => {
    await group.enter('c')
    await meetShareApis(group)
  }),

  shareScenario('its APIs meet an empty consumer group', async (group) => {
    await group.enter('c')
    await group.exit('c')
    await meetShareApis(group)
  }),

  shareScenario('its APIs meet a group that has only offsets', async (group) => {
    await group.commit(null, 1)
    await meetShareApis(group)
    await group.fetch([0])
  }),

  shareScenario('several groups are described at once', async (group, { connection }) => {
    await group.subscribe('t')
    const groupIds = [group.groupId, 'unknown', '']
    const request = { groupIds, includeAuthorizedOperations: true }
    const { groups } = await connection.request('ShareGroupDescribe', 1, request)
    for (const [index, id] of groupIds.entries()) {
      const { errorCode, authorizedOperations } = groups.find(({ groupId }) => groupId === id)!
      group.lines.push(`group ${index}: ${errorName(errorCode)} ${authorizedOperations}`)
    }
  }),
]
