import { expect, test } from 'vitest'
import { volumeTest } from '../../../../test/rig/volume.ts'
import { numbers } from '../../../reader/test/reader-rig.ts'
import { FAILURE, LetterRig } from './letter-rig.ts'

const places = (letters: readonly { partition: number; offset: number }[]): string[] =>
  letters.map(({ partition, offset }) => `${partition}:${offset}`)

test('a list has the waiting letters with their failures, and on request those that were redriven', async () => {
  const rig = await LetterRig.start()
  const headers = [{ key: 'trace', value: Buffer.from('1') }]
  rig.add([
    { value: 'a', headers },
    'b',
    { value: 'c', failure: { group: 'audit' } },
    { value: 'd', failure: null },
  ])
  await rig.redrive({ at: { partition: 0, offset: 1 } })
  const [letter, ...others] = await rig.list()
  expect(others).toEqual([])
  expect([letter!.failure, letter!.originalHeaders, String(letter!.value)]).toEqual([FAILURE, headers, 'a'])
  expect((await rig.list({ includeRedriven: true })).map(({ isRedriven }) => isRedriven)).toEqual([
    false,
    true,
  ])
})

test('a list continues after a letter, across partitions', async () => {
  const rig = await LetterRig.start(3)
  for (const partition of [0, 1, 2]) rig.add(['a', 'b'], { partition })
  expect(places(await rig.list({ after: { partition: 1, offset: 0 } }))).toEqual(['1:1', '2:0', '2:1'])
})

volumeTest('one letter is read and redriven without a fetch of distant ones', async () => {
  const rig = await LetterRig.start()
  rig.add(numbers(0, 21_000))
  const at = { partition: 0, offset: 20_950 }
  expect(await rig.redrive({ at })).toEqual({ sent: 1 })
  const letter = await rig.until(rig.consumer.deadLetters().get(at))
  expect([String(letter.value), letter.isRedriven]).toEqual(['20950', true])
  const { topicId } = rig.cluster.topics.get('dlq.billing')!
  const fetched = rig.cluster
    .requests('Fetch')
    .flatMap(({ topics }) => topics.filter((t) => t.topicId === topicId))
  expect(Math.min(...fetched.map(({ partitions }) => partitions[0]!.fetchOffset))).toBe(950)
})

test.each([
  [{ partition: 2, offset: 0 }, 'the topic has partitions 0 to 1'],
  [{ partition: 1, offset: 0 }, 'the partition is empty'],
  [{ partition: 0, offset: 2 }, 'the partition has offsets 0 to 1'],
  [{ partition: 0, offset: 0 }, 'a dead letter of another group'],
  [{ partition: 0, offset: 1 }, "lacks a dead letter's headers"],
])('%o is no letter: %s', async (at, reason) => {
  const rig = await LetterRig.start(2)
  rig.add([
    { value: 'a', failure: { group: 'audit' } },
    { value: 'b', failure: null },
  ])
  const error = { code: 'NO_DEAD_LETTER', message: expect.stringContaining(reason) }
  await expect(rig.until(rig.consumer.deadLetters().get(at))).rejects.toMatchObject(error)
  await expect(rig.redrive({ at })).rejects.toMatchObject(error)
})

test('a plan counts by source and error, writes nothing, and limits the redrive to what it saw', async () => {
  const rig = await LetterRig.start(2)
  const trip = {
    origin: { topic: 'trips', partition: 0, offset: 0 },
    exception: 'TypeError',
    message: 'no fare',
  }
  rig.add([{ value: 't', failure: trip }, 'a', 'b', { value: 'x', failure: null }])
  const plan = await rig.until(rig.consumer.deadLetters().plan())
  expect(plan).toEqual({
    group: 'billing',
    topic: 'dlq.billing',
    to: 'group',
    letters: 3,
    redriven: 0,
    sources: [
      { topic: 'orders', target: 'retry.billing.0', letters: 2 },
      { topic: 'trips', target: 'retry.billing.0', letters: 1 },
    ],
    errors: [
      { topic: 'orders', exception: 'Error', message: 'card declined', letters: 2 },
      { topic: 'trips', exception: 'TypeError', message: 'no fare', letters: 1 },
    ],
    otherErrors: 0,
    unreadable: 1,
    until: [{ partition: 0, offset: 4 }],
  })
  expect([...rig.cluster.requests('Produce'), ...rig.cluster.requests('CreateTopics')]).toEqual([])
  rig.add(['late'])
  rig.add(['late'], { partition: 1 })
  expect(await rig.redrive({ until: plan.until })).toEqual({ sent: 3 })
})

test('a plan has at most 1,000 errors, and counts the rest', async () => {
  const rig = await LetterRig.start()
  rig.add(numbers(0, 1200).map((value) => ({ value, failure: { message: `order ${value}` } })))
  const { errors, otherErrors, sources } = await rig.until(rig.consumer.deadLetters().plan({ to: 'source' }))
  expect([errors.length, otherErrors]).toEqual([1000, 200])
  expect(sources).toEqual([{ topic: 'orders', target: 'orders', letters: 1200 }])
})

test('a count follows redrives and deletions, and is null without the topic', async () => {
  const rig = await LetterRig.start()
  const count = (group = 'billing') => rig.until(rig.consumer.deadLetters({ group }).count())
  rig.add(numbers(0, 10))
  await rig.redrive({ filter: ({ offset }) => offset < 3 || offset === 8 })
  expect(await count()).toEqual({ total: 10, waiting: 6 })
  rig.cluster.partition('dlq.billing').logStartOffset = 5
  expect(await count()).toEqual({ total: 5, waiting: 4 })
  expect(await count('audit')).toBeNull()
})

test('dead letters need a group and an open consumer', async () => {
  const rig = await LetterRig.start()
  expect(() => rig.newConsumer({ group: undefined }).deadLetters()).toThrow('dead letters belong to a group')
  await rig.consumer.close()
  await expect(rig.list()).rejects.toMatchObject({ name: 'ClosedError' })
})
