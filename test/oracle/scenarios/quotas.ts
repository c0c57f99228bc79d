/** AlterClientQuotas and DescribeClientQuotas. The quotas name clients that no other scenario uses. */
import { expect } from 'vitest'
import { errorName, scenario, type World } from '../scenario.ts'

type Entity = Readonly<Record<string, string | null>>
/** A value of null removes the quota. */
type Op = [key: string, value: number | null]
type Component = [entityType: string, matchType: number, match: string | null]

const [NAME, DEFAULT, ANY] = [0, 1, 2]

async function alter(world: World, entity: Entity, ops: Op[], validateOnly = false): Promise<string> {
  const entry = {
    entity: Object.entries(entity).map(([entityType, entityName]) => ({ entityType, entityName })),
    ops: ops.map(([key, value]) => ({ key, value: value ?? 0, remove: value === null })),
  }
  const { entries } = await world.connection.request('AlterClientQuotas', 1, {
    entries: [entry],
    validateOnly,
  })
  return errorName(entries[0]!.errorCode)
}

async function described(world: World, filter: Component[], strict = false): Promise<string | string[]> {
  const components = filter.map(([entityType, matchType, match]) => ({ entityType, matchType, match }))
  const { errorCode, entries } = await world.connection.request('DescribeClientQuotas', 1, {
    components,
    strict,
  })
  if (errorCode !== 0) return errorName(errorCode)
  const lines = entries!.map(({ entity, values }) => [
    ...entity.map(({ entityType, entityName }) => `${entityType}=${entityName}`).toSorted(),
    ...values.map(({ key, value }) => `${key}=${value}`),
  ])
  return lines.map((line) => line.join(' ')).toSorted()
}

export const quotas = [
  scenario('bad changes', async (world) => {
    const user = { user: 'refused' }
    const rate: Op = ['producer_byte_rate', 1000]
    return {
      noEntity: await alter(world, {}, [rate]),
      unknownType: await alter(world, { team: 'a' }, [rate]),
      emptyName: await alter(world, { user: '' }, [rate]),
      userWithIp: await alter(world, { ...user, ip: '10.0.0.1' }, [rate]),
      unknownKey: await alter(world, user, [['speed', 1]]),
      unknownKeyRemoved: await alter(world, user, [['speed', null]]),
      keyTwice: await alter(world, user, [rate, rate]),
      zero: await alter(world, user, [['producer_byte_rate', 0]]),
      negative: await alter(world, user, [['request_percentage', -1]]),
      fraction: await alter(world, user, [['consumer_byte_rate', 1.5]]),
      huge: await alter(world, user, [['consumer_byte_rate', 1e19]]),
      noOps: await alter(world, user, []),
    }
  }),

  scenario('bad filters', async (world) => ({
    emptyType: await described(world, [['', ANY, null]]),
    unknownType: await described(world, [['team', ANY, null]]),
    typeTwice: await described(world, [
      ['user', ANY, null],
      ['user', ANY, null],
    ]),
    nameMissing: await described(world, [['user', NAME, null]]),
    nameSurplus: await described(world, [['user', DEFAULT, 'a']]),
    unknownMatch: await described(world, [['user', 3, null]]),
    userWithIp: await described(world, [
      ['user', ANY, null],
      ['ip', ANY, null],
    ]),
    ip: await described(world, [['ip', ANY, null]]),
  })),

  scenario('set, filter and remove', async (world) => {
    await alter(world, { user: 'only-validated' }, [['producer_byte_rate', 1]], true)
    await alter(world, { user: 'ann' }, [
      ['producer_byte_rate', 1000],
      ['consumer_byte_rate', 2000],
    ])
    await alter(world, { user: 'ann' }, [
      ['producer_byte_rate', null],
      ['request_percentage', 12.5],
    ])
    await alter(world, { user: 'ann', 'client-id': null }, [['producer_byte_rate', 3000]])
    await alter(world, { user: null, 'client-id': 'etl' }, [['producer_byte_rate', 4000]])
    await alter(world, { 'client-id': 'etl' }, [['producer_byte_rate', 5000]])
    // Kafka answers before its broker has applied the change.
    await expect.poll(() => described(world, [])).toHaveLength(4)
    return {
      all: await described(world, []),
      noneStrictly: await described(world, [], true),
      ann: await described(world, [['user', NAME, 'ann']]),
      annStrictly: await described(world, [['user', NAME, 'ann']], true),
      defaultUser: await described(world, [['user', DEFAULT, null]]),
      anyClient: await described(world, [['client-id', ANY, null]]),
      anyClientStrictly: await described(world, [['client-id', ANY, null]], true),
    }
  }),
]
