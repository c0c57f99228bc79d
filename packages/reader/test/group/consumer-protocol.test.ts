/** A member of the consumer protocol (KIP-848) in virtual time. The test plays the coordinator, as strict as Kafka 4.2. */
import { advertisedVersions, ErrorCode } from '@millrace/protocol'
import { describe, expect, it, onTestFinished } from 'vitest'
import { fill } from '../reader-rig.ts'
import { GroupRig } from './group-rig.ts'

const INTERVAL_MS = 3000
const SESSION = {
  errorCode: 0,
  configs: [
    {
      name: 'consumer.session.timeout.ms',
      value: '20000',
      readOnly: false,
      isSensitive: false,
      configSource: 5,
      synonyms: [],
      configType: 3,
      documentation: null,
    },
  ],
}

function playCoordinator(cluster, described) {
  const { topicId } = cluster.topics.get('flights')
  /** `next` replaces the next answers to heartbeats. */
  const group = { epoch: 1, topicId, partitions: [0], isTold: false, next: [], isSilent: false, stored: [] }
  cluster.intercept('ConsumerGroupHeartbeat', ({ memberId, memberEpoch, topicPartitions }) => {
    if (group.isSilent) return 'ignore'
    const tells = !group.isTold || topicPartitions !== null
    const assignment = tells
      ? { topicPartitions: [{ topicId: group.topicId, partitions: group.partitions }] }
      : null
    group.isTold = true
    const answer = { memberId, memberEpoch: group.epoch, heartbeatIntervalMs: INTERVAL_MS, assignment }
    return group.next.shift() ?? (memberEpoch < 0 ? { memberId, memberEpoch } : answer)
  })
  cluster.intercept('OffsetCommit', ({ generationIdOrMemberEpoch: epoch, topics }) => {
    const errorCode = epoch === group.epoch ? 0 : ErrorCode.STALE_MEMBER_EPOCH
    if (errorCode === 0) group.stored.push(topics[0].partitions[0].committedOffset)
    return {
      topics: topics.map((each) => ({
        ...each,
        partitions: each.partitions.map((one) => ({ ...one, errorCode })),
      })),
    }
  })
  cluster.intercept('ConsumerGroupDescribe', () => ({ groups: [] }))
  cluster.intercept('DescribeConfigs', ({ resources }) => ({
    results: [{ ...resources[0], errorMessage: null, ...described }],
  }))
  return group
}

async function start({
  options = {},
  onRevoked,
  described = SESSION,
  first = [],
  from,
  topics = 'flights',
} = {}) {
  const rig = await GroupRig.start(3)
  const { cluster } = rig
  const group = playCoordinator(cluster, described)
  group.next.push(...first)
  const seen = { warnings: [], lost: [], messages: [], task: null }
  const log = { debug() {}, info() {}, error() {}, warn: (_, text) => seen.warnings.push(text) }
  const env = { ...cluster.env, pulse: () => ({ begin: (task) => (seen.task = task), beat() {}, end() {} }) }
  const consumer = rig.consumer({ groupProtocol: 'consumer', env, log, maxWaitMs: 10_000, ...options })
  onTestFinished(() => cluster.until(consumer.close()))
  const reader = consumer.subscribe(topics, {
    from,
    onRevoked,
    onLost: (lost) => void seen.lost.push(...lost),
  })
  const connectedAtMs = await cluster.until(reader.connect().then(() => env.clock.wallMs()))
  const reading = Array.fromAsync(reader, ({ partition }) => seen.messages.push(partition))
  await cluster.advance(100)
  await cluster.until(reader.commit())
  const beats = () => cluster.requests('ConsumerGroupHeartbeat')
  return {
    cluster,
    group,
    reader,
    reading,
    seen,
    beats,
    connectedAtMs,
    assign: (epoch, partitions) => Object.assign(group, { epoch, partitions, isTold: false }),
    owned: () => reader.partitions.map(({ partition }) => partition),
    claimed: () =>
      beats()
        .findLast(({ topicPartitions }) => topicPartitions !== null)
        .topicPartitions.flatMap(({ partitions }) => partitions),
  }
}

describe('a change of the assignment', () => {
  it("is asked for at the coordinator's interval, with short requests", async () => {
    const { cluster, beats } = await start()
    const before = beats().length
    await cluster.advance(2 * INTERVAL_MS)
    const short = { memberEpoch: 1, subscribedTopicNames: null, topicPartitions: null }
    expect(beats().slice(before)).toMatchObject([short, short])
  })

  it('is acknowledged as soon as the revoked partition is committed, and stops no other', async () => {
    const revoked = Promise.withResolvers()
    const { cluster, group, assign, claimed, seen } = await start({
      onRevoked: () => revoked.promise,
      options: { commitIntervalMs: 60_000, maxWaitMs: 500 },
    })
    assign(2, [0, 1])
    fill(cluster, 2, 1)
    await cluster.advance(INTERVAL_MS)
    assign(2, [0])
    await cluster.advance(INTERVAL_MS)
    for (const partition of [0, 1]) fill(cluster, 1, partition)
    await cluster.advance(1)
    expect([seen.messages, claimed()]).toEqual([
      [1, 1, 0],
      [0, 1],
    ])
    revoked.resolve()
    await cluster.advance(1)
    expect([group.stored.at(-1), claimed()]).toEqual([2, [0]])
  })

  it.each([[[1, 2, 3]], [[1, 2, 2]], [[1, 2, 1]], [[1, 1, 1]]])(
    'starves no partition if there is memory for only one fetch: leaders %j',
    async (leaders) => {
      const { cluster, assign, seen } = await start({ options: { prefetchBytes: 1, maxWaitMs: 470 } })
      for (const broker of [2, 3]) await cluster.startBroker(broker)
      leaders.forEach((leader, partition) => cluster.moveLeader('flights', partition, leader))
      await cluster.advance(6000)
      for (const count of [2, 3]) {
        assign(count, [0, 1, 2].slice(0, count))
        await cluster.advance(2 * INTERVAL_MS)
      }
      const fetches = cluster.requests('Fetch').length
      await cluster.advance(2000)
      expect(cluster.requests('Fetch').length - fetches).toBeLessThanOrEqual(5)
      for (const partition of [0, 1, 2]) fill(cluster, 1, partition)
      await cluster.advance(2000)
      expect(seen.messages.toSorted((a, b) => a - b)).toEqual([0, 1, 2])
    },
  )

  it('reads a new partition while the fetch of the others waits, and then with them', async () => {
    const { cluster, assign, seen } = await start()
    const connections = cluster.connectionsOf(1)
    assign(2, [0, 1])
    await cluster.advance(INTERVAL_MS)
    for (const partition of [1, 1, 0]) {
      fill(cluster, 1, partition)
      await cluster.advance(1)
      expect(seen.messages.splice(0)).toEqual([partition])
    }
    await cluster.advance(100)
    expect(cluster.requests('Fetch').at(-1)).toMatchObject({
      maxWaitMs: 10_000,
      topics: [{ partitions: [{}, {}] }],
    })
    expect(cluster.connectionsOf(1)).toBe(connections)
  })

  it.each([
    ['was lost', 'drop'],
    ['went to an earlier request', { errorCode: ErrorCode.FENCED_MEMBER_EPOCH }],
  ])('arrives although its answer %s', async (_, answer) => {
    const { cluster, group, assign, owned, seen } = await start()
    assign(2, [0, 1])
    group.next.push(answer)
    await cluster.advance(INTERVAL_MS + 1000)
    expect([owned(), seen.lost]).toEqual([[0, 1], []])
  })

  it('is not taken from an answer that the heartbeat thread has overtaken', async () => {
    const { cluster, group, owned, seen, beats } = await start()
    const late = Promise.withResolvers()
    group.next.push(late.promise, 'ignore')
    await cluster.advance(INTERVAL_MS)
    seen.task.epoch.latest[0] = group.epoch = 4
    seen.task.epoch.activity[0]++
    const topicPartitions = [{ topicId: group.topicId, partitions: [0, 1] }]
    late.resolve({ memberEpoch: 2, heartbeatIntervalMs: INTERVAL_MS, assignment: { topicPartitions } })
    await cluster.advance(1)
    expect(beats().at(-1)).toMatchObject({ memberEpoch: 4, topicPartitions: [{ partitions: [0] }] })
    expect(owned()).toEqual([0])
  })

  it("that follows connect() starts from: 'latest' at the time of connect()", async () => {
    const { cluster, assign, connectedAtMs } = await start({ from: 'latest' })
    assign(2, [0, 1])
    await cluster.advance(INTERVAL_MS)
    const [{ timestamp }] = cluster.requests('ListOffsets').at(-1).topics[0].partitions
    expect(timestamp).toBeLessThan(connectedAtMs)
    expect(timestamp).toBeGreaterThan(connectedAtMs - 20)
  })

  it('does not fail a commit with the epoch before', async () => {
    const { cluster, group, assign, reader } = await start()
    fill(cluster, 3)
    await cluster.advance(1)
    assign(2, [0])
    await cluster.until(reader.commit(), 500)
    expect(group.stored.at(-1)).toBe(3)
  })

  it('is needed before the member reads a topic that was created again', async () => {
    const { cluster, group, assign, owned } = await start()
    const { topicId } = cluster.createTopic('flights', 3)
    await cluster.advance(6000)
    expect(owned()).toEqual([])
    group.topicId = topicId
    assign(2, [2])
    await cluster.advance(INTERVAL_MS)
    expect(owned()).toEqual([2])
  })
})

it.each([
  ['latest', [expect.stringMatching(/topic later does not exist.*may skip its first records/)]],
  ['earliest', [expect.stringMatching(/topic later does not exist$/)]],
])('a missing topic is a risk only for a start at the end: %s', async (from, expected) => {
  const { cluster, seen } = await start({ from, topics: ['flights', 'later'] })
  await cluster.advance(7000)
  expect(seen.warnings).toEqual(expected)
})

it('a classic member names that risk too, because the next member may convert the group', async () => {
  const rig = await GroupRig.start()
  const warnings = []
  const log = { debug() {}, info() {}, error() {}, warn: (_, text) => warnings.push(text) }
  const consumer = rig.consumer({ log })
  onTestFinished(() => rig.cluster.until(consumer.close()))
  await rig.cluster.until(consumer.subscribe(['flights', 'later'], { from: 'latest' }).connect())
  await rig.cluster.advance(7000)
  expect(warnings).toEqual([expect.stringMatching(/topic later does not exist.*may skip its first records/)])
})

describe('a member loses its partitions', () => {
  it.each([
    ["after the group's session", SESSION, 20_000],
    ["after three intervals if it may not read the group's config", { errorCode: 30, configs: [] }, 9000],
  ])('%s', async (_, described, sessionMs) => {
    const { cluster, group, owned, seen } = await start({ described })
    expect(seen.warnings.join().includes('DescribeConfigs')).toBe(described !== SESSION)
    group.isSilent = true
    await cluster.advance(sessionMs - 200)
    expect(owned()).toEqual([0])
    await cluster.advance(200)
    expect(seen.lost).toHaveLength(1)
    group.isSilent = false
    await cluster.advance(10_000)
    expect(owned()).toEqual([0])
  })

  it.each([
    [undefined, -1],
    ['static', -2],
  ])(
    'when it is fenced, and with the instance id %s leaves by %i before it takes a new id',
    async (groupInstanceId, leave) => {
      const { cluster, group, owned, seen, beats } = await start({ options: { groupInstanceId } })
      const before = beats()
      const fenced = { errorCode: ErrorCode.FENCED_MEMBER_EPOCH }
      group.next.push(fenced, fenced)
      await cluster.advance(INTERVAL_MS)
      const since = beats().slice(before.length + 2, -1)
      expect(
        since.map(({ memberEpoch, memberId }) => [memberEpoch, memberId === before[0].memberId]),
      ).toEqual([
        [leave, true],
        [0, false],
      ])
      expect([seen.lost.length, owned()]).toEqual([1, [0]])
    },
  )
})

it('a static member fails if two answers in a row say that it is displaced', async () => {
  const { cluster, group, owned, reading } = await start({ options: { groupInstanceId: 'a' } })
  const displaced = { errorCode: ErrorCode.FENCED_INSTANCE_ID }
  group.next.push(displaced)
  await cluster.advance(2 * INTERVAL_MS)
  expect(owned()).toEqual([0])
  group.next.push(displaced, displaced)
  await expect(cluster.until(reading)).rejects.toMatchObject({ code: 'FENCED_INSTANCE_ID' })
})

describe('a join', () => {
  it('frees the instance id that its own unanswered try holds', async () => {
    const first = ['drop', { errorCode: ErrorCode.UNRELEASED_INSTANCE_ID }]
    const { beats, seen } = await start({ first, options: { groupInstanceId: 'a' } })
    expect(beats().map(({ memberEpoch }) => memberEpoch)).toEqual([0, 0, -2, 0, 1])
    expect(seen.warnings).toEqual([])
  })

  it("waits with a warning while a classic group can't be converted", async () => {
    const errorMessage = 'Cannot upgrade classic group billing.'
    const { seen } = await start({ first: [{ errorCode: ErrorCode.GROUP_ID_NOT_FOUND, errorMessage }] })
    expect(seen.warnings.join()).toContain(`${errorMessage} Stop the group's other members`)
  })

  it('waits with a warning while Kafka fails to convert a classic group in its first round', async () => {
    const { seen, owned } = await start({ first: [{ errorCode: ErrorCode.UNKNOWN_SERVER_ERROR }] })
    expect(seen.warnings.join()).toContain('UNKNOWN_SERVER_ERROR')
    expect(owned()).toEqual([0])
  })

  it('fails with a remedy on a broker without the API', async () => {
    const rig = await GroupRig.start()
    const apiKeys = advertisedVersions('broker').filter(({ apiKey }) => apiKey !== 68)
    rig.cluster.intercept('ApiVersions', () => ({ apiKeys }))
    const consumer = rig.consumer({ groupProtocol: 'consumer' })
    await expect(rig.cluster.until(consumer.subscribe('flights').connect())).rejects.toThrow(
      "upgrade the brokers, or use groupProtocol: 'classic'",
    )
    await rig.cluster.until(consumer.close(), 100)
  })

  it.each(['UNSUPPORTED_VERSION', 'GROUP_ID_NOT_FOUND'])('fails with a remedy after %s', (code) =>
    expect(start({ first: [{ errorCode: ErrorCode[code] }] })).rejects.toMatchObject({
      code,
      message: expect.stringContaining("groupProtocol: 'classic'"),
    }),
  )
})
