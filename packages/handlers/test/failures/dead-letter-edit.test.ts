import { readFailure } from '@millrace/consumer-client'
import { expect, test } from 'vitest'
import { FAILURE, LetterRig } from './letter-rig.ts'

const BYTES = Buffer.from([0xff, 0, 0x0d])

test('only the group gets the edit, with the origin and the bytes of the other fields', async () => {
  const rig = await LetterRig.start()
  const headers = [{ key: 'trace', value: BYTES }]
  rig.add(['older', 'old'].map((value) => ({ key: BYTES, value, headers })))
  const forged = [{ key: '__dlq.errors.topic', value: Buffer.from('trips') }]
  await rig.redrive({
    edit: ({ offset }) => (offset === 0 ? { value: 'né' } : { key: null, headers: forged }),
  })
  const id = { key: 'millrace.id', value: expect.any(Buffer) }
  expect(
    rig
      .stored('retry.billing.0')
      .map(({ key, value, headers: all }) => ({ key, value, ...readFailure(all) })),
  ).toEqual([
    { key: BYTES, value: Buffer.from('né'), headers: [...headers, id], failure: FAILURE },
    { key: null, value: Buffer.from('old'), headers: [...forged, id], failure: FAILURE },
  ])
  expect([rig.values('orders'), rig.values('dlq.billing'), await rig.list()]).toEqual([
    [],
    ['older', 'old'],
    [],
  ])
})

test('an edit that throws fails the plan, and leaves its letter and the later ones waiting', async () => {
  const rig = await LetterRig.start()
  rig.add(['1', '{', '3'])
  const edit = ({ value }) => ({ value: String(JSON.parse(value) * 2) })
  await expect(rig.until(rig.consumer.deadLetters().plan({ edit }))).rejects.toThrow(SyntaxError)
  await expect(rig.redrive({ edit })).rejects.toThrow(SyntaxError)
  expect(rig.values()).toEqual(['2'])
  expect(await rig.list()).toMatchObject([{ offset: 1 }, { offset: 2 }])
})

test.each([
  [{ edit: { value: 'x' } }, 'must be a function'],
  [{ edit: () => ({}), to: 'source' }, 'only to its group'],
  [{ edit: () => Promise.resolve({ value: 'x' }) }, 'must not be async'],
  [{ edit: () => 'x' }, 'fields to change'],
  [{ edit: () => ({ amount: 1 }) }, "can't change amount"],
  [{ edit: () => ({ value: { amount: 1 } }) }, 'JSON.stringify'],
  [{ edit: () => ({ headers: { trace: '1' } }) }, 'list of { key, value }'],
])('the mistaken edit %o sends nothing', async (options, text) => {
  const rig = await LetterRig.start()
  rig.add(['a'])
  await expect(rig.redrive(options)).rejects.toThrow(text)
  expect([rig.values(), (await rig.list()).length]).toEqual([[], 1])
})
