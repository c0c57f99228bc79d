import { ErrorCode } from '@millrace/protocol'
import { expect, test } from 'vitest'
import { volumeTest } from '../../../../test/rig/volume.ts'
import { numbers } from '../../../reader/test/reader-rig.ts'
import { LetterRig } from './letter-rig.ts'

const NOTES = 'retry.billing.redriven'
const at = (offset: number) => ({ at: { partition: 0, offset } })

async function start(letters: Parameters<LetterRig['add']>[0]) {
  const rig = await LetterRig.start()
  rig.add(letters)
  return { rig, letters: rig.consumer.deadLetters() }
}

test('a discarded letter does not wait, and no redrive sends it', async () => {
  const { rig, letters } = await start(['a', 'b', 'c', 'd'])
  expect(await rig.until(letters.discard(at(1)))).toEqual({ discarded: 1 })
  expect(await rig.until(letters.discard({ filter: ({ offset }) => offset < 3 && offset > 0 }))).toEqual({
    discarded: 1,
  })
  expect(await rig.until(letters.count())).toEqual({ total: 4, waiting: 2 })
  await rig.redrive()
  await rig.redrive({ includeRedriven: true })
  expect(await rig.redrive({ ...at(1), includeRedriven: true })).toEqual({ sent: 0 })
  expect(rig.values()).toEqual(['a', 'd', 'a', 'd'])
  expect((await rig.list({ includeDiscarded: true })).map(({ offset }) => offset)).toEqual([1, 2])
  expect(await rig.until(letters.get(at(1).at))).toMatchObject({ isDiscarded: true, isRedriven: false })
})

test('a letter that was redriven stays so when all around it are discarded', async () => {
  const { rig, letters } = await start(['a', 'b', 'c'])
  await rig.redrive(at(1))
  expect(await rig.until(letters.discard())).toEqual({ discarded: 2 })
  expect(await rig.list({ includeRedriven: true })).toMatchObject([{ offset: 1, isDiscarded: false }])
})

test('a plan changes nothing, and its ends keep later letters out', async () => {
  const { rig, letters } = await start(['a', 'b'])
  const plan = await rig.until(letters.planDiscard())
  expect(plan).toMatchObject({ letters: 2, errors: [{ message: 'card declined', letters: 2 }] })
  expect(rig.cluster.topics.has(NOTES)).toBe(false)
  rig.add(['late'])
  await rig.until(letters.discard({ until: plan.until }))
  expect(await rig.list()).toMatchObject([{ offset: 2 }])
})

test("other groups' letters stay theirs, and only a discard without a filter closes unreadable records", async () => {
  const { rig, letters } = await start([
    'a',
    { value: 'x', failure: null },
    { value: 'b', failure: { group: 'audit' } },
  ])
  await rig.until(letters.discard({ filter: () => true }))
  expect(await rig.until(letters.count())).toMatchObject({ waiting: 1 })
  await rig.until(letters.discard())
  expect(await rig.until(letters.count())).toMatchObject({ waiting: 0 })
  const audit = rig.consumer.deadLetters({ group: 'audit', topic: 'dlq.billing' })
  expect(await rig.until(audit.plan())).toMatchObject({ letters: 1 })
})

volumeTest(
  'a note has every field that earlier releases read, and covers a bounded number of records',
  async () => {
    const { rig, letters } = await start(numbers(0, 10_002))
    expect(await rig.until(letters.discard())).toEqual({ discarded: 10_002 })
    const shared = { topic: 'dlq.billing', topicId: expect.any(String), partition: 0, discarded: true }
    expect(rig.values(NOTES).map((text) => JSON.parse(text))).toEqual([
      { ...shared, ranges: [[0, 10_000]], last: { offset: 9999, timestamp: 10_000 } },
      { ...shared, ranges: [[10_000, 10_002]], last: { offset: 10_001, timestamp: 10_002 } },
    ])
  },
)

test('a client that may not write notes is told so, and the letters go on waiting', async () => {
  const { rig, letters } = await start(['a'])
  rig.refuse(NOTES, ErrorCode.TOPIC_AUTHORIZATION_FAILED)
  await expect(rig.until(letters.discard())).rejects.toThrow(`write to ${NOTES}`)
  expect(await rig.list()).toHaveLength(1)
})

test.each([{ fitler: () => false }, { partition: 0, offset: 0 }, () => false, 3, { includeRedriven: true }])(
  'the mistaken selection %o discards nothing',
  async (options) => {
    const { letters } = await start(['a'])
    await expect(letters.discard(options)).rejects.toMatchObject({ code: 'CONFIG' })
  },
)
