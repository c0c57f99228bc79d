import { ZERO_UUID } from '@millrace/base'
import { readFailure } from '@millrace/consumer-client'
import { ErrorCode } from '@millrace/protocol'
import { describe, expect, test } from 'vitest'
import { sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { batchOf, numbers } from '../../../reader/test/reader-rig.ts'
import { FAILURE, LetterRig } from './letter-rig.ts'

const NOTES = 'retry.billing.redriven'
const isOdd = ({ offset }: { offset: number }): boolean => offset % 2 === 1

describe('what a redrive sends', () => {
  const original = {
    key: Buffer.from([0xff, 0]),
    value: Buffer.from([0xc3, 0x28]),
    headers: [
      { key: 'trace', value: Buffer.from([0x80]) },
      { key: 'trace', value: null },
    ],
  }

  test("the group gets the letter's bytes and its origin, and nobody joins or commits", async () => {
    const rig = await LetterRig.start()
    rig.add([original, { key: 'gone', value: null }])
    expect(await rig.redrive()).toEqual({ sent: 2 })
    const [first, second] = rig.stored('retry.billing.0')
    expect(first).toMatchObject({ key: original.key, value: original.value })
    expect(readFailure(first!.headers)).toEqual({ failure: FAILURE, headers: original.headers })
    expect(second).toMatchObject({ key: Buffer.from('gone'), value: null })
    expect(rig.stored('orders')).toEqual([])
    expect([...rig.cluster.requests('JoinGroup'), ...rig.cluster.requests('OffsetCommit')]).toEqual([])
  })

  test('the source gets the original record in its original partition', async () => {
    const rig = await LetterRig.start()
    rig.cluster.createTopic('trips', 20)
    rig.add([{ ...original, failure: { origin: { topic: 'trips', partition: 17, offset: 0 } } }, 'order'])
    expect(await rig.redrive({ to: 'source' })).toEqual({ sent: 2 })
    const headers = [...original.headers, { key: 'millrace.time', value: Buffer.from('1000') }]
    expect(rig.stored('trips', 17)).toEqual([{ ...original, headers }])
    expect(rig.values('orders')).toEqual(['order'])
    expect(rig.cluster.topics.has('retry.billing.0')).toBe(false)
  })

  volumeTest(
    'each partition keeps its order over many rounds, and no request is made for a single letter',
    async () => {
      const rig = await LetterRig.start(2)
      rig.add(numbers(0, 5000))
      rig.add(numbers(5000, 7500), { partition: 1 })
      expect(await rig.redrive()).toEqual({ sent: 7500 })
      expect(rig.values('retry.billing.0', 0)).toEqual(numbers(0, 5000))
      expect(rig.values('retry.billing.0', 1)).toEqual(numbers(5000, 7500))
      expect(rig.cluster.requests('Produce').length).toBeLessThan(100)
    },
  )

  test('a letter that fits only when compressed is not overtaken', async () => {
    const rig = await LetterRig.start()
    const large = 'x'.repeat(2_000_000)
    rig.add(['before', large, 'after'])
    const isLarge = (): boolean =>
      rig.cluster.requests('Produce').at(-1)!.topicData[0]!.partitionData[0]!.records!.length > 1e6
    rig.refuse('retry.billing.0', ErrorCode.MESSAGE_TOO_LARGE, isLarge)
    await rig.redrive()
    expect(rig.values().map(({ length }) => length)).toEqual([6, 2_000_000, 5])
  })

  test('it ends where the topic ended at its start, in every partition', async () => {
    const rig = await LetterRig.start(2)
    rig.add(['a'])
    rig.add(['b'], { partition: 1 })
    const filter = ({ value }: { value: Buffer | null }): boolean => {
      rig.add([`after ${String(value)}`])
      rig.add([`after ${String(value)}`], { partition: 1 })
      return true
    }
    expect(await rig.redrive({ filter })).toEqual({ sent: 2 })
    expect(await rig.redrive()).toEqual({ sent: 4 })
  })

  test('groups that share a topic each get their own letters', async () => {
    const rig = await LetterRig.start()
    const topic = rig.cluster.createTopic('failed').name
    rig.add(['mine', { value: 'theirs', failure: { group: 'audit' } }, 'mine too'], { topic })
    expect(await rig.redrive({ topic })).toEqual({ sent: 2 })
    expect(await rig.until(rig.consumer.deadLetters({ group: 'audit', topic }).redrive())).toEqual({
      sent: 1,
    })
    expect([rig.values(), rig.values('retry.audit.0')]).toEqual([['mine', 'mine too'], ['theirs']])
  })

  test('records that are no complete letters stay, with a warning', async () => {
    const rig = await LetterRig.start()
    rig.add([{ value: 'by hand', failure: null }, { value: null, failure: { exception: '' } }, 'letter'])
    expect(await rig.redrive()).toEqual({ sent: 1 })
    expect(rig.warnings).toEqual([expect.stringContaining('left out 2 of the records in dlq.billing')])
  })

  test('with nothing to send, it creates no topic', async () => {
    const rig = await LetterRig.start()
    expect(await rig.redrive()).toEqual({ sent: 0 })
    expect(rig.cluster.requests('CreateTopics')).toEqual([])
  })
})

describe('what a redrive remembers', () => {
  test('another process sends only new letters, and the notes are kept for ever', async () => {
    const rig = await LetterRig.start()
    rig.add(['a', 'b'])
    await rig.redrive()
    rig.add(['c'])
    expect(await rig.until(rig.newConsumer().redrive())).toEqual({ sent: 1 })
    expect(await rig.redrive()).toEqual({ sent: 0 })
    expect(rig.values()).toEqual(['a', 'b', 'c'])
    const created = rig.cluster.requests('CreateTopics').flatMap(({ topics }) => topics)
    expect(created.find(({ name }) => name === NOTES)!.configs).toContainEqual({
      name: 'retention.ms',
      value: '-1',
    })
  })

  test('letters that were sent by filter or by place are not sent again, and the others are not skipped', async () => {
    const rig = await LetterRig.start()
    rig.add(numbers(0, 6))
    expect(await rig.redrive({ filter: isOdd })).toEqual({ sent: 3 })
    expect(await rig.redrive({ at: { partition: 0, offset: 2 } })).toEqual({ sent: 1 })
    expect(await rig.redrive({ at: { partition: 0, offset: 2 } })).toEqual({ sent: 0 })
    expect(await rig.redrive()).toEqual({ sent: 2 })
    expect(rig.values()).toEqual(['1', '3', '5', '2', '0', '4'])
  })

  test('includeRedriven sends letters again', async () => {
    const rig = await LetterRig.start()
    rig.add(['a', 'b'])
    await rig.redrive()
    expect(await rig.redrive({ includeRedriven: true, filter: isOdd })).toEqual({ sent: 1 })
    expect(await rig.redrive()).toEqual({ sent: 0 })
  })

  test('two calls of one consumer at the same time send each letter once', async () => {
    const rig = await LetterRig.start()
    rig.add(['a', 'b'])
    const both = Promise.all([rig.consumer.redrive(), rig.consumer.redrive()])
    expect(await rig.until(both)).toEqual([{ sent: 2 }, { sent: 0 }])
  })

  test('a dead-letter topic that was created again starts afresh', async () => {
    const rig = await LetterRig.start()
    rig.add(['a', 'b'])
    await rig.redrive()
    rig.cluster.createTopic('dlq.billing')
    rig.add(['c', 'd', 'e'])
    expect(await rig.redrive()).toEqual({ sent: 3 })
  })

  test.each([1, 3])(
    'without topic ids, a topic that was created again with %i letters is an error',
    async (count) => {
      const rig = await LetterRig.start()
      Object.assign(rig.cluster.topics.get('dlq.billing')!, { topicId: ZERO_UUID })
      rig.add(['a', 'b'])
      await rig.redrive()
      rig.cluster.partition('dlq.billing').truncateTo(0)
      rig.add(numbers(0, count))
      await expect(rig.redrive()).rejects.toMatchObject({
        code: 'REDRIVE_PROGRESS_LOST',
        message: expect.stringContaining(`Delete the topic ${NOTES}`),
      })
      rig.cluster.topics.delete(NOTES)
      expect(await rig.redrive()).toEqual({ sent: count })
    },
  )

  test('deleting old letters loses no progress', async () => {
    const rig = await LetterRig.start()
    rig.add(['a', 'b'])
    await rig.redrive()
    rig.add(['c'])
    rig.cluster.partition('dlq.billing').logStartOffset = 2
    expect(await rig.redrive()).toEqual({ sent: 1 })
  })

  test.each([
    ['deleted', (rig: LetterRig) => void (rig.cluster.partition(NOTES).logStartOffset = 1)],
    ['not JSON', (rig: LetterRig) => void rig.cluster.partition(NOTES).append(batchOf(['{']))],
    ['other JSON', (rig: LetterRig) => void rig.cluster.partition(NOTES).append(batchOf(['null']))],
  ])('notes that are %s are an error, not a second redrive', async (_name, damage) => {
    const rig = await LetterRig.start()
    rig.add(['a'])
    await rig.redrive()
    damage(rig)
    await expect(rig.redrive()).rejects.toMatchObject({ code: 'REDRIVE_PROGRESS_LOST' })
    expect(rig.values()).toEqual(['a'])
  })
})

describe('a redrive that is cut short', () => {
  volumeTest('letters whose copies were never acknowledged are sent by the next one', async () => {
    const rig = await LetterRig.start()
    rig.add(numbers(0, 9000))
    rig.refuse('retry.billing.0', 'ignore', () => rig.values().length >= 3000)
    await expect(rig.redrive({ timeoutMs: 2000 })).rejects.toMatchObject({ code: 'TIMEOUT' })
    rig.heal()
    const { sent } = await rig.redrive()
    expect([...new Set(rig.values())]).toEqual(numbers(0, 9000))
    expect(sent).toBeLessThan(9000)
  })

  test('a refused letter stays, and the acknowledged ones beside it are not doubled', async () => {
    const rig = await LetterRig.start()
    rig.cluster.createTopic('trips')
    rig.add(['a', { value: 'trip', failure: { origin: { topic: 'trips', partition: 0, offset: 0 } } }, 'b'])
    rig.refuse('trips', ErrorCode.TOPIC_AUTHORIZATION_FAILED)
    await expect(rig.redrive({ to: 'source' })).rejects.toThrow(
      /Allow this client to describe and write to trips/,
    )
    rig.heal()
    await rig.redrive({ to: 'source' })
    expect([rig.values('orders'), rig.values('trips')]).toEqual([['a', 'b'], ['trip']])
  })

  sampledTests(1, ['abort', 'close', 'throw'])(
    'after %s, the next one doubles and skips nothing',
    async (how) => {
      const rig = await LetterRig.start()
      rig.add(numbers(0, 3000))
      const stop = new AbortController()
      const filter = ({ offset }: { offset: number }): boolean => {
        if (offset !== 2500) return true
        if (how === 'throw') throw new Error('stopped')
        if (how === 'abort') stop.abort(new Error('stopped'))
        else void rig.consumer.close()
        return true
      }
      await expect(rig.redrive({ filter, signal: stop.signal })).rejects.toThrow(/stopped|closed/)
      expect(rig.values().length).toBeLessThan(3000)
      await rig.until(rig.newConsumer().redrive())
      expect(rig.values()).toEqual(numbers(0, 3000))
    },
  )

  test('a client that may not write notes sends nothing', async () => {
    const rig = await LetterRig.start()
    rig.add(['a'])
    rig.refuse(NOTES, ErrorCode.TOPIC_AUTHORIZATION_FAILED)
    await expect(rig.redrive()).rejects.toThrow(`Allow this client to describe and write to ${NOTES}`)
    expect(rig.values()).toEqual([])
  })

  test('a letter whose partition is gone goes where a producer would send its key', async () => {
    const rig = await LetterRig.start(2)
    const letter = (key: string | null, partition: number) => ({
      key,
      value: `${key} from ${partition}`,
      failure: { origin: { topic: 'orders', partition, offset: 0 } },
    })
    // The Java client's murmur2 is even for "foobar" and odd for "abc".
    rig.add([letter('abc', 0), letter('abc', 2), letter('foobar', 5), letter(null, 5), letter('abc', 4)])
    expect(await rig.redrive({ to: 'source' })).toEqual({ sent: 5 })
    expect(rig.values('orders', 0)).toEqual(['abc from 0', 'foobar from 5'])
    expect(rig.values('orders', 1)).toEqual(['abc from 2', 'null from 5', 'abc from 4'])
    expect(await rig.list()).toEqual([])
  })

  test('a source that is gone is an error', async () => {
    const rig = await LetterRig.start()
    rig.add(['a', { value: 'b', failure: { origin: { topic: 'deleted', partition: 0, offset: 0 } } }])
    await expect(rig.redrive({ to: 'source', allowSources: ['deleted'] })).rejects.toThrow(
      'came from topic "deleted", which does not exist',
    )
    expect((await rig.list()).map(({ offset }) => offset)).toEqual([1])
  })
})

describe('a redrive to the source writes only where the group reads, or where the caller says', () => {
  const from = (topic: string) => ({ value: topic, failure: { origin: { topic, partition: 0, offset: 0 } } })

  test('a letter that names another topic stays and is reported, and the others are sent', async () => {
    const rig = await LetterRig.start()
    rig.cluster.createTopic('payments')
    rig.add(['a', from('payments'), 'b', from('\x1b[2J')])
    const held = { letters: 2, topics: ['payments'], first: { partition: 0, offset: 1 } }
    const plan = await rig.until(rig.consumer.deadLetters().plan({ to: 'source' }))
    expect(plan).toMatchObject({ letters: 2, sources: [{ topic: 'orders' }], held })
    await expect(rig.redrive({ to: 'source' })).rejects.toMatchObject({ code: 'LETTERS_HELD', sent: 2, held })
    expect([rig.values('orders'), rig.values('payments')]).toEqual([['a', 'b'], []])
    expect((await rig.list()).map(({ offset }) => offset)).toEqual([1, 3])
    const again = rig.redrive({ to: 'source', allowSources: ['payments'] })
    await expect(again).rejects.toMatchObject({ sent: 1, message: expect.stringContaining('no legal topic') })
    expect(rig.values('payments')).toEqual(['payments'])
  })

  test('a caller that may not see the group learns that, and can name the topic', async () => {
    const rig = await LetterRig.start()
    rig.committed = ErrorCode.GROUP_AUTHORIZATION_FAILED
    rig.add(['a'])
    await expect(rig.redrive({ to: 'source' })).rejects.toThrow('needs describe on group billing')
    expect(await rig.redrive({ to: 'source', allowSources: ['orders'] })).toEqual({ sent: 1 })
  })

  test('the report names at most 10 topics', async () => {
    const rig = await LetterRig.start()
    rig.add(numbers(0, 30).map((number) => from(`topic-${number}`)))
    const { held } = await rig.until(rig.consumer.deadLetters().plan({ to: 'source' }))
    expect([held!.letters, held!.topics.length]).toEqual([30, 10])
  })
})

test.each([
  [{ to: 'source', allowSources: 'orders' }, 'allowSources must be a list'],
  [{ to: 'source', allowSources: ['*'] }, 'Name each topic in full'],
  [{ to: 'orders' }, "to must be 'group' or 'source'"],
  [{ filters: isOdd }, 'redrive has no option filters'],
  [{ filter: 'declined' }, 'filter must be a function'],
  [{ filter: () => Promise.resolve(false) }, 'not a promise'],
  [{ at: { partition: 0 } }, 'at must be { partition, offset }'],
  [{ topic: 'dlq billing' }, 'is not a legal topic name'],
  [{ topic: 'dlq.biling' }, 'the topic dlq.biling does not exist'],
])('bad input sends nothing: %o', async (options, text) => {
  const rig = await LetterRig.start()
  rig.add(['a'])
  await expect(rig.redrive(options as never)).rejects.toThrow(text)
  expect(rig.values()).toEqual([])
})
