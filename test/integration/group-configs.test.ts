/** Configs of groups, from the wire through the controller to the coordinator; and the level that they need. */
import { CONFIGURED_GROUPS_LIMIT } from '@millrace/metadata'
import { ErrorCode } from '@millrace/protocol'
import { startEmbeddedServer } from '@millrace/server'
import { expect, it, onTestFinished } from 'vitest'
import { RawConnection } from '../rig/raw-connection.ts'
import { WAIT_MS } from '../rig/time-limits.ts'

const GROUP = 32
const SESSION = 'consumer.session.timeout.ms'
const HEARTBEAT = 'consumer.heartbeat.interval.ms'
const DONE = { errorCode: ErrorCode.NONE }
const PATIENT = { timeout: WAIT_MS, interval: 5 }
const JOIN = {
  groupId: 'g',
  memberId: 'm',
  memberEpoch: 0,
  rebalanceTimeoutMs: 60_000,
  subscribedTopicNames: ['t'],
  topicPartitions: [],
}

const refusal = (errorCode: number, text: string) => ({
  errorCode,
  errorMessage: expect.stringContaining(text),
})

async function open(settings: Record<string, number> = {}) {
  const server = await startEmbeddedServer({ settings })
  onTestFinished(() => server.close())
  const connection = await RawConnection.open(Number(server.bootstrap.split(':').at(-1)), 'native')
  onTestFinished(() => connection[Symbol.dispose]())
  const named = (groupIds: string[]) =>
    groupIds.map((resourceName) => ({ resourceType: GROUP, resourceName }))
  return {
    connection,
    /** A null value deletes the key. */
    alter: async (groupIds: string[], values: Record<string, string | null>, validateOnly = false) => {
      const configs = Object.entries(values).map(([name, value]) => ({
        name,
        value,
        configOperation: Number(value === null),
      }))
      const resources = named(groupIds).map((resource) => ({ ...resource, configs }))
      return (await connection.request('IncrementalAlterConfigs', 1, { resources, validateOnly })).responses
    },
    describe: async (groupIds: string[]) => {
      const resources = named(groupIds).map((resource) => ({ ...resource, configurationKeys: null }))
      return (await connection.request('DescribeConfigs', 4, { resources, includeSynonyms: true })).results
    },
    list: async () => {
      const { configResources } = await connection.request('ListConfigResources', 1, {
        resourceTypes: [GROUP],
      })
      return configResources.map(({ resourceName }) => resourceName)
    },
    join: async () => {
      await connection.request('FindCoordinator', 3, { key: JOIN.groupId })
      return await connection.request('ConsumerGroupHeartbeat', 1, JOIN)
    },
  }
}

it("a group inherits the broker's values until it sets its own, and its members get them", async () => {
  const { connection, alter, describe, list, join } = await open({ [`group.${SESSION}`]: 50_000 })
  await expect.poll(join, PATIENT).toMatchObject({ ...DONE, sessionTimeoutMs: 50_000 })
  expect(await alter(['tried'], { [SESSION]: '7000' }, true)).toMatchObject([DONE])
  expect(await alter(['g'], { [SESSION]: '70000' })).toMatchObject([DONE])
  expect(await list()).toEqual(['g'])
  const synonyms = [{ name: SESSION }, { name: `group.${SESSION}`, value: '50000' }, { value: '45000' }]
  expect((await describe(['g']))[0]!.configs.slice(0, 2)).toMatchObject([
    { name: HEARTBEAT, value: '2000', configSource: 5 },
    { name: SESSION, value: '70000', configSource: 8, synonyms },
  ])
  expect(await join()).toMatchObject({ sessionTimeoutMs: 70_000 })

  const resources = [{ resourceType: GROUP, resourceName: 'g', configs: [{ name: HEARTBEAT, value: '100' }] }]
  await connection.request('AlterConfigs', 2, { resources, validateOnly: false })
  expect((await describe(['g']))[0]!.configs.slice(0, 2)).toMatchObject([
    { value: '100', configSource: 8 },
    { value: '50000', configSource: 4 },
  ])
  expect((await join()).heartbeatIntervalMs).toBeLessThanOrEqual(100)
  await alter(['g'], { [HEARTBEAT]: null })
  expect(await list()).toEqual([])
})

it('a refusal names the bound or the mistake, and stores nothing', async () => {
  const { alter, describe, list } = await open({ 'group.consumer.max.session.timeout.ms': 60_000 })
  for (const [values, text] of [
    [{ [SESSION]: '5999' }, 'at least 6000 (group.consumer.min.session.timeout.ms)'],
    [{ [SESSION]: '60001' }, 'at most 60000 (group.consumer.max.session.timeout.ms)'],
    [{ [HEARTBEAT]: '99' }, 'at least 100'],
    [{ [HEARTBEAT]: '15001' }, 'at most 15000'],
    [{ [HEARTBEAT]: '6000', [SESSION]: '6000' }, 'must be less than'],
    [{ [SESSION]: 'soon' }, 'Invalid value soon'],
    [{ 'consumer.session.timeout': '7000' }, `Did you mean ${SESSION}?`],
  ] as const)
    expect(await alter(['g'], values)).toMatchObject([refusal(ErrorCode.INVALID_CONFIG, text)])
  const empty = refusal(ErrorCode.INVALID_REQUEST, "can't be empty")
  expect(await alter(['', 'g'.repeat(509)], { [SESSION]: '7000' })).toMatchObject([
    empty,
    refusal(ErrorCode.INVALID_REQUEST, '512 characters'),
  ])
  expect(await describe([''])).toMatchObject([empty])
  expect(await list()).toEqual([])
})

it('the number of groups with configs is limited, and a deletion makes room', async () => {
  const { alter, describe } = await open()
  const { limit, reserve } = CONFIGURED_GROUPS_LIMIT
  const groupIds = Array.from({ length: limit + reserve + 1 }, (_, index) => `g${index}`)
  const full = refusal(ErrorCode.POLICY_VIOLATION, 'At most 10000 groups')
  expect((await alter(groupIds.slice(0, 1001), {}))[0]).toMatchObject(
    refusal(ErrorCode.POLICY_VIOLATION, 'at most 1000 groups'),
  )
  for (let from = 0; from < limit; from += 1000)
    await alter(groupIds.slice(from, from + 1000), { [SESSION]: '7000' })
  expect(await alter(['g0', 'new'], { [SESSION]: '8000' })).toMatchObject([DONE, full])
  await alter(['g0'], { [SESSION]: null })
  expect(await alter(['new', 'newer'], { [SESSION]: '8000' })).toMatchObject([DONE, full])
  expect((await describe(groupIds))[0]).toMatchObject(refusal(ErrorCode.INVALID_REQUEST, 'at most 12500'))
})
