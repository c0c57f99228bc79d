/** Share sessions (KIP-932): their epochs, their partitions, and what happens to acquired records when they end. */
import type { Uuid } from '@millrace/base'
import { AcknowledgeType, ErrorCode } from '@millrace/protocol'
import { eventually } from '../consumer-group-transcript.ts'
import { deliveryScenario, shareScenario } from '../share-group-transcript.ts'
import type { ShareSession } from '../share-session.ts'

const { ACCEPT } = AcknowledgeType
const UNKNOWN_ID = 'AAAAAAAAAAAAAAAAAAAAKg' as Uuid
const BAD_IDS = {
  'no group id': { groupId: null },
  'an empty group id': { groupId: '' },
  'no member id': { memberId: null },
  'an empty member id': { memberId: '' },
  'a member id of 37 characters': { memberId: 'm'.repeat(37) },
  'a member id of 36 characters': { memberId: 'm'.repeat(36) },
}

export const shareSessions = [
  deliveryScenario('each request has the next epoch', async (group) => {
    const a = await group.session('a')
    await a.fetch('fetches without a session', { shareSessionEpoch: 1 })
    await a.acknowledgeWith('acknowledges without a session', { shareSessionEpoch: 1 })
    await a.fetch('closes no session by a fetch', { shareSessionEpoch: -1 })
    await a.close()
    await a.acknowledgeWith('acknowledges in epoch 0', { shareSessionEpoch: 0 })
    await a.fetch('opens with', { acknowledging: [[0, 0, ACCEPT]] })
    await a.fetch('opens')
    await a.fetch()
    await a.acknowledgeWith('acknowledges nothing', { partitions: [] })
    for (const shareSessionEpoch of [2, 4, -2]) {
      await a.fetch(`fetches in epoch ${shareSessionEpoch}`, { shareSessionEpoch })
      await a.acknowledgeWith(`acknowledges in epoch ${shareSessionEpoch}`, { shareSessionEpoch })
    }
    await a.acknowledgeWith('acknowledges in epoch 0', { shareSessionEpoch: 0 })
    await a.fetch('fetches in epoch 3', { shareSessionEpoch: 3 })
    await a.close()
    await a.fetch('fetches in epoch 4', { shareSessionEpoch: 4 })
  }),

  deliveryScenario('bad ids are rejected', async (group) => {
    for (const [what, ids] of Object.entries(BAD_IDS)) {
      const a = await group.session('a')
      await a.fetch(`opens with ${what}`, { ...ids, partitions: [] })
      await a.acknowledgeWith(`acknowledges with ${what}`, { ...ids, partitions: [], shareSessionEpoch: 1 })
    }
  }),

  deliveryScenario('a partition stays in the session until it is forgotten', async (group) => {
    const a = await group.session('a')
    await a.fetch('opens without partitions', { partitions: [] })
    await a.fetch('adds both', { partitions: [0, 1] })
    await group.append([2], { partition: 1 })
    await a.acquire('names none', { partitions: [] })
    const forgottenTopicsData = [{ topicId: group.topicId, partitions: [1] }]
    await a.fetch('forgets 1', { partitions: [], forgottenTopicsData })
    await group.append([2], { partition: 1 })
    await a.fetch('names none', { partitions: [] })
    await a.acknowledgeWith('sends for 1', { partitions: [1], acknowledging: [[0, 0, ACCEPT]] })
    await a.fetch('names none', { partitions: [] })
    await a.fetch('forgets 1 and sends', {
      partitions: [1],
      forgottenTopicsData,
      acknowledging: [[1, 1, ACCEPT]],
    })
    await a.acquire('adds 1 again', { partitions: [1] })
  }),

  deliveryScenario('closing applies its acknowledgements, and releases the rest', async (group) => {
    await group.append([4])
    const [a, b, c] = [await group.session('a'), await group.session('b'), await group.session('c')]
    await a.acquire()
    await a.close([0, 0, ACCEPT])
    await b.acquire()
    await b.fetch('closes by a fetch', { shareSessionEpoch: -1, acknowledging: [[1, 1, ACCEPT]] })
    await c.acquire()
    await group.lag()
  }),

  deliveryScenario('losing the connection releases the records', async (group, world) => {
    await group.append([3])
    const [a, b] = [await group.session('a'), await group.session('b')]
    await a.acquire()
    a.connection[Symbol.dispose]()
    await b.acquire()
    a.connection = await world.open()
    await a.acknowledge([0, 2, ACCEPT])
  }),

  deliveryScenario('a session is used on a second connection', async (group, world) => {
    await group.append([3])
    const a = await group.session('a')
    await a.acquire()
    const first = a.connection
    a.connection = await world.open()
    await a.acknowledge([0, 0, ACCEPT])
    a.connection[Symbol.dispose]()
    a.connection = first
    await a.fetch()
    await a.acknowledge([1, 1, ACCEPT])
  }),

  deliveryScenario('a member that opens its session again keeps its records', async (group, world) => {
    await group.append([3])
    const [a, b] = [await group.session('a'), await group.session('b')]
    await a.acquire()
    await a.fetch('opens again', { shareSessionEpoch: 0 })
    await a.acknowledge([0, 0, ACCEPT])
    const first = a.connection
    a.connection = await world.open()
    await a.fetch('opens on another connection', { shareSessionEpoch: 0 })
    first[Symbol.dispose]()
    await b.fetch()
    await a.acknowledge([1, 1, ACCEPT])
  }),

  deliveryScenario('unknown topics and partitions', async (group) => {
    const [a, b] = [await group.session('a'), await group.session('b')]
    await a.acquire('fetches', { topicId: UNKNOWN_ID })
    await a.acknowledgeWith('sends', { topicId: UNKNOWN_ID, acknowledging: [[0, 0, ACCEPT]] })
    await a.fetch('fetches with', { topicId: UNKNOWN_ID, acknowledging: [[0, 0, ACCEPT]] })
    await b.acquire('fetches', { partitions: [2, -1] })
    await b.acknowledgeWith('sends', { partitions: [2], acknowledging: [[0, 0, ACCEPT]] })
    await b.acknowledgeWith('sends for a partition that nobody has fetched', {
      partitions: [1],
      acknowledging: [[0, 0, ACCEPT]],
    })
  }),

  deliveryScenario('a topic of the session is deleted', async (group) => {
    await group.createTopic('u', 1)
    await group.subscribe('t', 'u')
    const [a, topicId] = [await group.session('a'), group.idOf('u')]
    await a.fetch('opens', { topicId })
    await group.deleteTopic('u')
    await a.acquire('fetches', { topicId })
    await a.acknowledgeWith('sends', { topicId, acknowledging: [[0, 0, ACCEPT]] })
  }),

  shareScenario('a fetch for a group that does not exist', async (group) => {
    await group.configure({ 'share.auto.offset.reset': 'earliest' })
    await group.append([1])
    const a = await group.session('a')
    await a.fetch('fetches', { maxWaitMs: 1000 })
    await group.list()
  }),

  deliveryScenario('sessions have a limit', async (group) => {
    const open: ShareSession[] = []
    const tryOpen = async (): Promise<number> => {
      const session = await group.session(`m${open.length}`)
      const { errorCode } = await session.send({ partitions: [], maxWaitMs: 0 })
      if (errorCode === ErrorCode.NONE) open.push(session)
      return errorCode
    }
    group.note('one too many', await eventually(tryOpen, (errorCode) => errorCode !== ErrorCode.NONE))
    await open[0]!.fetch('opens again', { shareSessionEpoch: 0, partitions: [] })
    for (const session of open) await session.send({ shareSessionEpoch: -1, partitions: [] })
    group.note('after closing', await tryOpen())
  }),
]
