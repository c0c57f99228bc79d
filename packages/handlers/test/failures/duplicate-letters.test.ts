import { ErrorCode } from '@millrace/protocol'
import { describe, expect, test } from 'vitest'
import { LetterRig } from './letter-rig.ts'

const letter = (offset, failure = {}) => ({
  value: `order ${offset}`,
  failure: { origin: { topic: 'orders', partition: 0, offset }, ...failure },
})

/** A consumer crashed twice, so message 1 has three dead letters and message 2 has two. */
async function afterCrashes() {
  const rig = await LetterRig.start()
  rig.add([letter(1), letter(2), letter(1, { message: 'timeout' }), letter(2), letter(1), letter(3)])
  return rig
}
const waiting = async (rig) => (await rig.list()).map(({ offset }) => offset)

describe('a message with several dead letters', () => {
  test.each([
    ['group', 'retry.billing.0'],
    ['source', 'orders'],
  ])('is planned and redriven once, to the %s', async (to, target) => {
    const rig = await afterCrashes()
    expect(await rig.until(rig.consumer.deadLetters().plan({ to }))).toMatchObject({
      letters: 3,
      duplicates: 3,
    })
    expect(await rig.redrive({ to })).toEqual({ sent: 3 })
    expect(rig.values(target)).toEqual(['order 1', 'order 2', 'order 3'])
    expect(await waiting(rig)).toEqual([])
    expect(await rig.redrive({ to, includeRedriven: true })).toEqual({ sent: 3 })
  })

  test.each([
    ['at', { at: { partition: 0, offset: 2 } }],
    ['filter', { filter: ({ failure }) => failure.message === 'timeout' }],
    ['until', { until: [{ partition: 0, offset: 1 }] }],
  ])('is not sent again after %s selected one of them', async (_, selection) => {
    const rig = await afterCrashes()
    expect(await rig.redrive(selection)).toEqual({ sent: 1 })
    expect(await waiting(rig)).toEqual([1, 3, 5])
    await rig.redrive()
    expect(rig.values()).toEqual(['order 1', 'order 2', 'order 3'])
  })

  test('is not redriven after one of them was discarded', async () => {
    const rig = await afterCrashes()
    const [letters, at] = [rig.consumer.deadLetters(), { partition: 0, offset: 4 }]
    expect(await rig.until(letters.planDiscard({ at }))).toMatchObject({ letters: 3 })
    expect(await rig.until(letters.discard({ at }))).toEqual({ discarded: 3 })
    await rig.redrive()
    expect(rig.values()).toEqual(['order 2', 'order 3'])
  })

  test('keeps them all if it could not be sent', async () => {
    const rig = await afterCrashes()
    rig.refuse('retry.billing.0', ErrorCode.TOPIC_AUTHORIZATION_FAILED)
    await expect(rig.redrive()).rejects.toThrow(/Allow this client/)
    expect(await waiting(rig)).toEqual([0, 1, 2, 3, 4, 5])
  })

  test('is sent once if they are many rounds apart', async () => {
    const rig = await LetterRig.start()
    const letters = Array.from({ length: 2500 }, (_, offset) => letter(offset))
    rig.add([...letters, ...letters])
    expect(await rig.redrive()).toEqual({ sent: 2500 })
    expect(await waiting(rig)).toEqual([])
  })
})

test('a message that fails again after its redrive is redriven again', async () => {
  const rig = await LetterRig.start()
  rig.add([letter(0), letter(1)])
  await rig.redrive({ at: { partition: 0, offset: 1 } })
  rig.add([letter(1)])
  await rig.redrive()
  expect(rig.values()).toEqual(['order 1', 'order 0', 'order 1'])
})

test('dead letters that differ in their origin, time or bytes are all sent', async () => {
  const rig = await LetterRig.start()
  rig.add([
    letter(1),
    letter(1, { origin: { topic: 'trips', partition: 0, offset: 1 } }),
    letter(1, { origin: { topic: 'orders', partition: 1, offset: 1 } }),
    letter(1, { origin: { topic: 'orders', partition: 0, offset: 1 + 2 ** 21 } }),
    letter(1, { timestamp: 2000 }),
    { ...letter(1), value: 'edited' },
    { ...letter(1), key: '' },
    { ...letter(1), headers: [{ key: 'trace', value: null }] },
  ])
  expect(await rig.redrive()).toEqual({ sent: 8 })
})
