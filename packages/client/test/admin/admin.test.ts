import { nodeId, offset } from '@millrace/base'
import { Admin, BrokerError, PartialFailureError } from '@millrace/client'
import { ErrorCode, NATIVE_WIRE_VERSION } from '@millrace/protocol'
import { describe, expect, it } from 'vitest'
import { FakeCluster } from '../fake/fake-cluster.ts'

async function rig(brokers = 1): Promise<{ fake: FakeCluster; admin: Admin }> {
  const fake = await FakeCluster.start(brokers)
  return { fake, admin: new Admin({ bootstrap: fake.bootstrap, env: fake.env }) }
}

describe('admin client', () => {
  it('creates topics and tells what was created', async () => {
    const { fake, admin } = await rig()
    const created = await fake.until(
      admin.createTopics([{ name: 'flights', partitions: 6, configs: { 'retention.ms': '1' } }]),
    )
    expect(created).toEqual([
      { name: 'flights', topicId: fake.topics.get('flights')!.topicId, partitions: 6, replicationFactor: 1 },
    ])
    expect(fake.requests('CreateTopics')[0]!.topics[0]!.configs).toEqual([
      { name: 'retention.ms', value: '1' },
    ])
  })

  it('with ifNotExists, passes over topics that exist and tells of the others', async () => {
    const { fake, admin } = await rig()
    fake.createTopic('old')
    const created = await fake.until(
      admin.createTopics([{ name: 'old' }, { name: 'new' }], { ifNotExists: true }),
    )
    expect(created.map(({ name }) => name)).toEqual(['new'])
  })

  it("rejects with Kafka's code when the only topic is refused", async () => {
    const { fake, admin } = await rig()
    fake.createTopic('flights')
    const created = fake.until(admin.createTopics([{ name: 'flights' }]))
    await expect(created).rejects.toBeInstanceOf(BrokerError)
    await expect(created).rejects.toMatchObject({
      code: 'TOPIC_ALREADY_EXISTS',
      errorCode: 36,
      retriable: false,
    })
  })

  it('rejects with an error by topic when some of several are refused', async () => {
    const { fake, admin } = await rig()
    fake.createTopic('old')
    const error: unknown = await fake
      .until(admin.createTopics([{ name: 'old' }, { name: 'new' }]))
      .catch((caught: unknown) => caught)
    expect(error).toBeInstanceOf(PartialFailureError)
    expect([...(error as PartialFailureError).failures.keys()]).toEqual(['old'])
    expect(fake.topics.has('new')).toBe(true)
  })

  it('says that an own earlier try may have created the topic, when that got no answer', async () => {
    const { fake, admin } = await rig()
    let tries = 0
    fake.intercept('CreateTopics', ({ topics }) => ({
      topics: topics.map(({ name }) => ({
        name,
        errorCode: ++tries === 1 ? ErrorCode.REQUEST_TIMED_OUT : ErrorCode.TOPIC_ALREADY_EXISTS,
        errorMessage: `Topic '${name}' already exists.`,
      })),
    }))
    await expect(fake.until(admin.createTopics([{ name: 'flights' }]))).rejects.toMatchObject({
      code: 'TOPIC_ALREADY_EXISTS',
      message: expect.stringContaining(
        'An earlier try of this call, which got no response, may have created it',
      ),
    })
    const first = fake.until(admin.createTopics([{ name: 'flights' }]))
    await expect(first).rejects.toMatchObject({ message: expect.stringContaining('already exists.') })
  })

  it('blames no own earlier try that reached nobody', async () => {
    const { fake, admin } = await rig()
    fake.createTopic('flights')
    await fake.until(admin.listTopics())
    await fake.killBroker(1)
    const created = admin.createTopics([{ name: 'flights' }])
    created.catch(() => undefined)
    await fake.advance(500)
    await fake.startBroker(1)
    await expect(fake.until(created)).rejects.toMatchObject({
      code: 'TOPIC_ALREADY_EXISTS',
      message: expect.not.stringContaining('earlier try'),
    })
  })

  it('says that an own earlier try may have deleted the topic, or added its partitions', async () => {
    const { fake, admin } = await rig()
    fake.createTopic('flights', 6)
    let tries = 0
    fake.intercept('DeleteTopics', ({ topics }) => {
      const errorCode = ++tries === 1 ? ErrorCode.REQUEST_TIMED_OUT : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION
      return { responses: topics.map(({ name }) => ({ name, errorCode })) }
    })
    fake.intercept('CreatePartitions', ({ topics }) =>
      ++tries % 2 === 1
        ? 'drop'
        : { results: topics.map(({ name }) => ({ name, errorCode: ErrorCode.INVALID_PARTITIONS })) },
    )
    await expect(fake.until(admin.deleteTopics(['gone']))).rejects.toMatchObject({
      code: 'UNKNOWN_TOPIC_OR_PARTITION',
      message: expect.stringContaining('may have deleted it'),
    })
    const growth = fake.until(
      admin.createPartitions([{ name: 'flights', totalPartitions: 6 }], { force: true }),
    )
    await expect(growth).rejects.toMatchObject({
      code: 'INVALID_PARTITIONS',
      message: expect.stringContaining('may have added them'),
    })
  })

  it('sends again only what failed retriably', async () => {
    const { fake, admin } = await rig()
    const asked: string[][] = []
    fake.intercept('CreateTopics', ({ topics }) => {
      asked.push(topics.map(({ name }) => name))
      return {
        topics: topics.map(({ name }) => ({
          name,
          errorCode: name === 'slow' && asked.length < 3 ? ErrorCode.NOT_CONTROLLER : 0,
          numPartitions: 1,
          replicationFactor: 1,
        })),
      }
    })
    const created = await fake.until(admin.createTopics([{ name: 'quick' }, { name: 'slow' }]))
    expect(created.map(({ name }) => name)).toEqual(['quick', 'slow'])
    expect(asked).toEqual([['quick', 'slow'], ['slow'], ['slow']])
  })

  it.each([0, 1])(
    'says what is wrong with a number that no request can carry (native wire: %i)',
    async (wire) => {
      const { fake, admin } = await rig()
      fake.nativeWire = wire
      await expect(
        fake.until(admin.createTopics([{ name: 'flights', partitions: 2 ** 31 }])),
      ).rejects.toMatchObject({
        code: 'CONFIG',
        message: expect.stringMatching(/2147483648 is not a int32$/),
      })
    },
  )

  it('follows a controller that has moved', async () => {
    const { fake, admin } = await rig(2)
    let controller = 1
    fake.intercept('Metadata', () => ({
      brokers: fake.brokers,
      controllerId: nodeId(controller),
      topics: [],
    }))
    fake.intercept('CreateTopics', ({ topics }, broker) =>
      broker === controller
        ? undefined
        : { topics: topics.map(({ name }) => ({ name, errorCode: ErrorCode.NOT_CONTROLLER })) },
    )
    await fake.until(admin.createTopics([{ name: 'before' }]))
    controller = 2
    await fake.until(admin.createTopics([{ name: 'after' }]))
    expect([...fake.topics.keys()]).toEqual(['before', 'after'])
  })

  it('asks the leaders for offsets, and again where the leader has moved', async () => {
    const { fake, admin } = await rig(2)
    fake.createTopic('flights', 2)
    fake.partition('flights', 1).logStartOffset = 5
    fake.moveLeader('flights', 1, 2)
    await fake.until(admin.listOffsets([{ topic: 'flights', partition: 0, at: 'latest' }]))
    fake.moveLeader('flights', 0, 2)
    const found = await fake.until(
      admin.listOffsets([
        { topic: 'flights', partition: 1, at: 'earliest' },
        { topic: 'flights', partition: 0, at: 'latest' },
      ]),
    )
    expect(found.map(({ partition, offset }) => [partition, offset])).toEqual([
      [1, 5],
      [0, 0],
    ])
  })

  it('finds the beginning and the end of one partition in one call', async () => {
    const { fake, admin } = await rig()
    fake.createTopic('flights')
    fake.intercept('ListOffsets', ({ topics }) => ({
      topics: topics.map(({ name, partitions }) => ({
        name,
        partitions: partitions.map(({ partitionIndex, timestamp }) => ({
          partitionIndex,
          errorCode: 0,
          offset: offset(timestamp === -1 ? 9 : 5),
        })),
      })),
    }))
    const place = { topic: 'flights', partition: 0 }
    const found = await fake.until(
      admin.listOffsets([
        { ...place, at: 'earliest' },
        { ...place, at: 'latest' },
      ]),
    )
    expect(found.map((each) => each.offset)).toEqual([5, 9])
  })

  it('does not look for ever for the offsets of a topic that was deleted', async () => {
    const { fake, admin } = await rig()
    fake.createTopic('flights')
    await fake.until(admin.listOffsets([{ topic: 'flights', partition: 0, at: 'latest' }]))
    fake.topics.delete('flights')
    const startMs = fake.world.clock.monoMs()
    const found = fake.until(admin.listOffsets([{ topic: 'flights', partition: 0, at: 'latest' }]))
    await expect(found).rejects.toMatchObject({ code: 'UNKNOWN_TOPIC_OR_PARTITION' })
    expect(fake.world.clock.monoMs() - startMs).toBeLessThan(7_000)
  })

  it('says at once that a topic to describe does not exist', async () => {
    const { fake, admin } = await rig()
    const startMs = fake.world.clock.monoMs()
    const described = fake.until(admin.describeTopics(['nope']))
    await expect(described).rejects.toMatchObject({ code: 'UNKNOWN_TOPIC_OR_PARTITION' })
    expect(fake.world.clock.monoMs() - startMs).toBeLessThan(50)
  })

  it('names the partitions that there are when asked for one that is not', async () => {
    const { fake, admin } = await rig()
    fake.createTopic('flights', 2)
    const found = fake.until(
      admin.listOffsets([{ topic: 'flights', partition: 2, at: 'latest' }], { timeoutMs: 1000 }),
    )
    await expect(found).rejects.toThrow('partitions 0 to 1')
  })

  it('lists and describes topics and the cluster', async () => {
    const { fake, admin } = await rig(2)
    fake.createTopic('b', 2)
    fake.createTopic('a', 1)
    expect((await fake.until(admin.listTopics())).map(({ name, partitions }) => [name, partitions])).toEqual([
      ['a', 1],
      ['b', 2],
    ])
    const [described] = await fake.until(admin.describeTopics(['b']))
    expect(described!.partitions.map(({ leader }) => leader)).toEqual([1, 1])
    expect(await fake.until(admin.describeCluster())).toMatchObject({
      clusterId: 'fake',
      controllerId: 1,
      brokers: [{ nodeId: 1 }, { nodeId: 2 }],
    })
  })

  it("has each broker change its own configs, because Kafka's change no others", async () => {
    const { fake, admin } = await rig(3)
    fake.intercept('IncrementalAlterConfigs', ({ resources }, broker) => ({
      responses: resources.map(({ resourceType, resourceName }) => {
        const isForeign = resourceType === 4 && resourceName !== '' && resourceName !== String(broker)
        const errorCode = isForeign ? ErrorCode.INVALID_REQUEST : ErrorCode.NONE
        return { resourceType, resourceName, errorCode }
      }),
    }))
    const set = { 'leader.replication.throttled.rate': '1000' }
    const brokers = ['', '1', '2', '3'].map((name) => ({ type: 'broker' as const, name, set }))
    const topic = { type: 'topic' as const, name: 'flights', remove: ['retention.ms'] }
    await fake.until(admin.alterConfigs([topic, ...brokers]))
    const changed = fake
      .requests('IncrementalAlterConfigs')
      .map(({ resources }) => resources.map(({ resourceName }) => resourceName))
    expect(changed).toEqual([['flights', ''], ['1'], ['2'], ['3']])
  })

  it('has another broker change the configs of one that is gone', async () => {
    const { fake, admin } = await rig(1)
    fake.intercept('IncrementalAlterConfigs', ({ resources }) => ({
      responses: resources.map(({ resourceType, resourceName }) => ({
        resourceType,
        resourceName,
        errorCode: ErrorCode.NONE,
      })),
    }))
    await fake.until(admin.alterConfigs([{ type: 'broker', name: '7', remove: ['log.retention.ms'] }]))
    expect(fake.requests('IncrementalAlterConfigs')).toHaveLength(1)
  })

  it('has nothing sent again because a broker could not finish something else in time', async () => {
    const { fake, admin } = await rig()
    fake.nativeWire = NATIVE_WIRE_VERSION
    fake.createTopic('flights', 2)
    const afterMs = (ms: number) => new Promise<void>((resolve) => fake.world.timers.after(ms, resolve))
    fake.intercept('DeleteRecords', async ({ timeoutMs }) => {
      await afterMs(timeoutMs)
      const partition = {
        partitionIndex: 0,
        lowWatermark: offset(-1),
        errorCode: ErrorCode.REQUEST_TIMED_OUT,
      }
      return { topics: [{ name: 'flights', partitions: [partition] }] }
    })
    fake.intercept('CreateTopics', async ({ topics }) => {
      await afterMs(2_000)
      return { topics: topics.map(({ name }) => ({ name, errorCode: 0, errorMessage: null })) }
    })
    const slow = admin.deleteRecords([{ topic: 'flights', partition: 0, before: 'end' }])
    slow.catch(() => undefined)
    await fake.advance(28_500)
    await fake.until(admin.createTopics([{ name: 'other' }]))
    expect(fake.requests('CreateTopics')).toHaveLength(1)
    await fake.until(admin.close())
  })

  it('gives up at the deadline and when aborted', async () => {
    const { fake, admin } = await rig()
    fake.intercept('CreateTopics', () => 'ignore')
    await expect(fake.until(admin.createTopics([{ name: 'a' }], { timeoutMs: 500 }))).rejects.toMatchObject({
      code: 'TIMEOUT',
    })
    const controller = new AbortController()
    const aborted = admin.createTopics([{ name: 'b' }], { signal: controller.signal })
    const rejected = expect(aborted).rejects.toBe('changed my mind')
    await fake.rest()
    controller.abort('changed my mind')
    await rejected
  })

  it('rejects calls after it was closed', async () => {
    const { fake, admin } = await rig()
    await admin.close()
    await expect(fake.until(admin.listTopics())).rejects.toMatchObject({ code: 'CLOSED' })
  })
})

describe('an admin call from JavaScript', () => {
  const place = { topic: 'flights', partition: 0 }

  it.each([
    [
      'createTopics',
      [{ topics: [{ topic: 'trips' }] }],
      "createTopics takes a list such as [{ name: 'orders'",
    ],
    ['createTopics', [[{ topic: 'trips' }]], 'createTopics takes a list'],
    ['createPartitions', [[{ name: 'flights', count: 3 }]], 'totalPartitions: 6'],
    ['deleteTopics', ['flights'], "deleteTopics takes a list such as ['orders']"],
    ['describeTopics', [{ topics: ['flights'] }], 'describeTopics takes a list'],
    ['describeGroups', ['billing'], 'describeGroups takes a list'],
    ['deleteGroups', ['billing'], 'deleteGroups takes a list'],
    ['describeConfigs', [[{ type: 2, name: 'flights' }]], "type: 'topic'"],
    ['alterConfigs', [{ resources: [] }], 'alterConfigs takes a list'],
    ['alterGroupOffsets', ['billing', [{ ...place, offset: '1' }]], 'offset: 42'],
    ['deleteRecords', [[{ ...place, before: '1' }]], 'not the string "1"'],
    ['listOffsets', [[{ ...place, at: 'start' }]], "at must be 'earliest', 'latest'"],
  ] as const)('%s with %j says what it takes', async (method, given, message) => {
    const { fake, admin } = await rig()
    fake.createTopic('flights')
    const call = fake.until<unknown>(admin[method](given[0] as never, given[1] as never))
    await expect(call).rejects.toThrow(message)
    await expect(call).rejects.toMatchObject({ code: 'CONFIG' })
  })

  const flights = { type: 'topic', name: 'flights' }

  it.each([
    ['createTopics', { name: 'trips' }, 'numPartitions', 'partitions'],
    ['createTopics', { name: 'trips' }, 'replicas', 'replicationFactor'],
    ['createTopics', { name: 'trips' }, 'config', 'configs'],
    ['createTopics', { name: 'trips' }, 'configEntries', 'configs'],
    ['createTopics', { name: 'trips' }, 'replicaAssignment', 'assignments'],
    ['createPartitions', { name: 'flights', totalPartitions: 6 }, 'newAssignments', 'assignments'],
    ['alterConfigs', flights, 'configs', 'set'],
    ['alterConfigs', flights, 'configEntries', 'set'],
    ['alterConfigs', flights, 'delete', 'remove'],
  ] as const)('%s of %j rejects %s, and names %s', async (method, item, wrong, right) => {
    const fake = await FakeCluster.start(1)
    await using admin = new Admin({ bootstrap: fake.bootstrap, env: fake.env })
    await expect(admin[method]([{ ...item, [wrong]: 3 }] as never)).rejects.toThrow(
      `an item of ${method} has no option ${wrong}: did you mean ${right}?`,
    )
  })

  it('a reassignment without replicas is rejected, and cancels nothing', async () => {
    const fake = await FakeCluster.start(1)
    await using admin = new Admin({ bootstrap: fake.bootstrap, env: fake.env })
    const misspelled = [{ ...place, targetReplicas: [1] }]
    await expect(admin.alterPartitionReassignments(misspelled as never)).rejects.toThrow('needs replicas')
  })
})
