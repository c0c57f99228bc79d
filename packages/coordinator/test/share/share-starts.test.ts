/** A share group needs every record of a topic that has the name of one that it has read. */
import { ErrorCode } from '@millrace/protocol'
import { expect, test } from 'vitest'
import { DAY_MS, GroupDriver, topicsNamed } from '../group-driver.ts'
import { checkCore } from '../random/check-core.ts'
import { alter, changeTopics, joined, startOffsets } from './workers.ts'

/** The group is at offset 7 of the topic's only partition, and has no members. */
function stopped(): GroupDriver {
  const driver = new GroupDriver({}, topicsNamed(['t'], 0, 1))
  driver.offsetReset = 'latest'
  alter(driver, 7)
  return driver
}

/** The offsets at which retention stops in the next topic of that name, which the coordinator need not know. */
function held(driver: GroupDriver): number[] {
  const topics = [{ name: 't', topicId: topicsNamed(['t'], 1).byName('t')!.id, partitions: [0, 1] }]
  const { shareStarts } = driver.ask('ListGroups', { shareQuery: { coordinators: [0], topics } }, 5)
  return shareStarts!.map(({ offset }) => offset)
}

function missRecreation(driver: GroupDriver): void {
  driver.topics = topicsNamed(['t'], 1, 2)
  driver.failOver()
}

function dropNames(driver: GroupDriver): void {
  for (const { record } of driver.log) if (record.type === 'ShareGroupTopic') record.value.name = ''
  driver.failOver()
}

test.for<[string, (driver: GroupDriver) => void]>([
  ['has seen the deletion', (driver) => changeTopics(driver, [])],
  ['has missed the deletion', missRecreation],
  ['has just loaded records without names', (driver) => (dropNames(driver), changeTopics(driver, []))],
  [
    'has loaded records without names, and its successor has missed the deletion',
    (driver) => (dropNames(driver), driver.advance(10_000), missRecreation(driver)),
  ],
])('a recreated topic is held and read from offset 0 if the coordinator %s', ([, deleteTopic]) => {
  const driver = stopped()
  deleteTopic(driver)
  expect(held(driver)).toEqual([0, 0])
  driver.advance(DAY_MS)
  checkCore(driver.core, driver.log)
  missRecreation(driver)
  expect([held(driver), startOffsets(driver)]).toEqual([[0, 0], { t: [0, 0] }])
  expect([joined(driver).partitions, startOffsets(driver)]).toEqual([['t0', 't1'], { t: [0, 0] }])
})

test('a reset in a recreated topic moves only its own partition', () => {
  const driver = stopped()
  changeTopics(driver, ['t'], 1, 2)
  alter(driver, 3)
  expect(held(driver)).toEqual([3, 0])
  joined(driver)
  expect(startOffsets(driver)).toEqual({ t: [3, 0] })
})

test.for([[[]], [['t']]])(
  "deleting the group's offsets releases the name while the topics are %j",
  ([names]) => {
    const driver = stopped()
    changeTopics(driver, names, 1, 2)
    const { responses } = driver.ask('DeleteShareGroupOffsets', {
      groupId: 'g',
      topics: [{ topicName: 't' }],
    })
    expect([responses[0]!.errorCode, held(driver), startOffsets(driver)]).toEqual([ErrorCode.NONE, [], {}])
  },
)

test('a group keeps one record for a name, however often the topic is recreated', () => {
  const driver = stopped()
  for (let generation = 2; generation < 6; generation++) {
    changeTopics(driver, ['t'], generation, 1)
    alter(driver, 7)
  }
  changeTopics(driver, [])
  expect([driver.core.store.get('g')!.share!.topics.size, held(driver)]).toEqual([1, [0, 0]])
  driver.ask('DeleteGroups', { groupsNames: ['g'] })
  expect([driver.core.store.bytes, held(driver)]).toEqual([0, []])
})
