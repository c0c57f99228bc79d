/** Configs of groups (KIP-848): the session timeout and heartbeat interval of one group. */
import { consumerScenario, eventually } from '../consumer-group-transcript.ts'
import { scenario, type World } from '../scenario.ts'
import { alter, describeConfigs, replace } from './configs.ts'

const GROUP = 32
const GROUP_SOURCE = 8
const SESSION = 'consumer.session.timeout.ms'
const INTERVAL = 'consumer.heartbeat.interval.ms'
const [SET, DELETE, APPEND] = [0, 1, 2]

/** @param values null deletes the key */
function change(
  world: World,
  groupId: string,
  values: Readonly<Record<string, string | null>>,
  validateOnly = false,
): Promise<string> {
  const configs = Object.entries(values).map(([name, value]) => ({
    name,
    value,
    configOperation: value === null ? DELETE : SET,
  }))
  return alter(world, groupId, configs, validateOnly, GROUP)
}

/** Describes both keys as soon as one of them has this value. */
async function describedWith(world: World, groupId: string, awaited: string) {
  const described = await eventually(
    () => describeConfigs(world, groupId, [SESSION, INTERVAL], GROUP),
    ({ configs }) => configs.some(({ value }) => value === awaited),
  )
  return described.configs.map(
    ({ name, value, configType, configSource }) =>
      `${name}=${value} of type ${configType}, ${configSource === GROUP_SOURCE ? 'set' : 'inherited'}`,
  )
}

async function isListed({ connection }: World, groupId: string): Promise<boolean> {
  const { configResources } = await connection.request('ListConfigResources', 1, { resourceTypes: [GROUP] })
  return configResources.some(({ resourceName }) => resourceName === groupId)
}

export const groupConfigs = [
  scenario('they are set, replaced and deleted before the group exists', async (world) => {
    const groupId = world.topicName('group')
    return {
      validated: await change(world, groupId, { [INTERVAL]: '999' }, true),
      isListedBefore: await isListed(world, groupId),
      set: await change(world, groupId, { [SESSION]: '50000' }),
      afterSetting: await describedWith(world, groupId, '50000'),
      isListed: await isListed(world, groupId),
      replaced: await replace(world, groupId, [{ name: INTERVAL, value: '700' }], false, GROUP),
      afterReplacing: await describedWith(world, groupId, '700'),
      deleted: await change(world, groupId, { [INTERVAL]: null }),
      afterDeleting: await describedWith(world, groupId, '5000'),
    }
  }),

  scenario(
    'the source of an inherited value',
    async (world) => (await describeConfigs(world, 'any', [SESSION], GROUP)).configs[0],
  ),

  scenario('bad values are refused', async (world) => {
    const set = (values: Record<string, string>): Promise<string> =>
      change(world, world.topicName('group'), values)
    return {
      unknown: await set({ 'no.such.key': '1' }),
      word: await set({ [SESSION]: 'long' }),
      shortSession: await set({ [SESSION]: '199', [INTERVAL]: '50' }),
      longSession: await set({ [SESSION]: '600001' }),
      shortInterval: await set({ [INTERVAL]: '49' }),
      longInterval: await set({ [INTERVAL]: '15001' }),
      equal: await set({ [SESSION]: '1000', [INTERVAL]: '1000' }),
      belowDefaultInterval: await set({ [SESSION]: '1000' }),
      appended: await alter(
        world,
        'any',
        [{ name: SESSION, value: '1', configOperation: APPEND }],
        false,
        GROUP,
      ),
      noName: await change(world, '', { [SESSION]: '50000' }),
      describedWithoutName: (await describeConfigs(world, '', [SESSION], GROUP)).error,
    }
  }),

  consumerScenario("members get the group's interval, and expire after its session", async (group, world) => {
    await change(world, group.groupId, { [SESSION]: '200', [INTERVAL]: '50' })
    await describedWith(world, group.groupId, '200')
    await group.untilPublished()
    const { errorCode, heartbeatIntervalMs } = await group.send('a', group.joining)
    group.note('interval', errorCode, heartbeatIntervalMs)
    await group.untilSize(0)
    await group.beat('a')
    await group.show()
    await group.delete()
    group.note('the config outlives the group', errorCode, await isListed(world, group.groupId))
  }),
]
