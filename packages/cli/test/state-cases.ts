/** What the command line does with a group that has stores. The cases run on Millrace and on Apache Kafka. */
import kafkajs from 'kafkajs'
import { expect, onTestFinished, test } from 'vitest'
import { watermarkMetadata } from '../../../test/rig/committed-watermark.ts'
import { Admin } from '../../client/src/index.ts'
import { Consumer } from '../../consumer-client/src/index.ts'
import { Producer } from '../../producer-client/src/index.ts'
import { callCli, jsonLines } from './run-cli.ts'

const STORES = ['_by', '_checkpoint', 'sums']
const NOTES = [
  ';state:1;figures:86400000,2,40,sums=1500/2500,_timers=1/9',
  ';state:1;figures:90000000,1,,sums=1/500',
]

export function stateCases(bootstrapOf: () => string): void {
  const cli = (line: string) => callCli([...line.split(' '), '--bootstrap', bootstrapOf()])
  const json = async (line: string) => jsonLines((await cli(`${line} --output json`)).stdout)[0]!

  /** Leaves behind what a run with state would. The input has the group's name. */
  async function stopped(group: string) {
    const bootstrap = bootstrapOf()
    const admin = new Admin({ bootstrap })
    onTestFinished(() => admin.close())
    const stores = STORES.map((name) => `store.${group}.${name}`)
    await admin.createTopics([group, ...stores].map((name) => ({ name, partitions: 2 })))
    await using producer = new Producer({ bootstrap })
    for (const topic of [group, ...stores])
      await producer.sendMany(
        topic,
        [0, 0, 1, 1].map((partition) => ({ partition, value: 'record' })),
      )
    for (const [partition, metadata] of NOTES.entries())
      await admin.alterGroupOffsets(group, [{ topic: group, partition, offset: 1 }], { metadata })
    const left = async () => ({
      stores: (await admin.listTopics()).filter(({ name }) => stores.includes(name)).length,
      offsets: (await admin.listGroupOffsets(group)).length,
    })
    return { bootstrap, admin, stores, left }
  }

  /** A transaction with an offset of the group, which stays open. @returns a function that tries to commit it */
  async function leaveOpen(transactionalId: string, group: string): Promise<() => Promise<void>> {
    // Our producer sends offsets only just before it commits.
    const kafka = new kafkajs.Kafka({ brokers: [bootstrapOf()], logLevel: 0, connectionTimeout: 30_000 })
    const producer = kafka.producer({ transactionalId })
    await producer.connect()
    onTestFinished(() => producer.disconnect())
    const transaction = await producer.transaction()
    await transaction.send({ topic: `store.${group}.sums`, messages: [{ value: 'open' }] })
    const topics = [{ topic: group, partitions: [{ partition: 0, offset: '2' }] }]
    await transaction.sendOffsets({ consumerGroupId: group, topics })
    return () => transaction.commit()
  }

  test('group describe shows the figures of a run with state, and a restore only with a member', async () => {
    const { bootstrap } = await stopped('shown')
    const { stdout } = await cli('group describe shown')
    expect(stdout).toMatch(
      /\nits event time is 1970-01-02T00:00:00.000Z, [\d,]+ days behind the clock\n3 records came too late\n/,
    )
    expect(stdout).toMatch(/\n\nSTORE +KEYS +SIZE\nsums +1,501 +3.0 kB\n_timers +1 +9 B\n/)
    expect(stdout).not.toContain('restores')
    await using consumer = new Consumer({ bootstrap, group: 'shown' })
    await consumer.subscribe('shown').connect()
    expect((await cli('group describe shown')).stdout).toContain(
      'restores the state of 1 partition: shown-0 at 40 %',
    )
    expect(await json('group describe shown')).toMatchObject({
      state: 'Stable',
      keyedState: { eventTime: 86_400_000, late: 3, restoring: [{ partition: 0, percent: 40 }] },
    })
  })

  test("group reset shows its plan, and with --execute deletes the group's stores and offsets, and nothing else", async () => {
    const [{ admin, left }, neighbour] = [await stopped('pay'), await stopped('pay.eu')]
    const plan = await cli('group reset pay')
    expect(plan).toMatchObject({ code: 0, stderr: 'nothing was changed: add --execute\n' })
    expect(plan.stdout).toMatch(
      /^store.pay.sums +2 +[1-9]\d* B$[^]*^pay +1 +1$[^]*`from`[^]*output topics stay/m,
    )
    expect(await left()).toEqual({ stores: 3, offsets: 2 })
    expect(await json('group reset pay --execute')).toMatchObject({ executed: true, topics: { length: 3 } })
    await expect.poll(left).toEqual({ stores: 0, offsets: 0 })
    expect(await neighbour.left()).toEqual({ stores: 3, offsets: 2 })
    expect(await admin.describeTopics(['pay'])).toHaveLength(1)
    expect(await cli('group reset pay --execute')).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('nothing to reset'),
    })
  })

  test('group describe names the topic of late records, and group reset keeps it unless it is empty', async () => {
    const { admin, bootstrap, left } = await stopped('tardy')
    const late = 'store.tardy._late'
    await admin.createTopics([{ name: late, partitions: 1 }])
    await expect
      .poll(() => json('group reset tardy'))
      .toMatchObject({ topics: { length: 4 }, keptTopics: [] })
    await using producer = new Producer({ bootstrap })
    await producer.send(late, { value: 'uncounted' })
    const [, command] = /too late: see `millrace (.*)`/.exec((await cli('group describe tardy')).stdout)
    expect((await cli('group reset tardy --execute')).stdout).toContain(`The late records in ${late} stay`)
    await expect.poll(left).toEqual({ stores: 0, offsets: 0 })
    expect((await cli(command)).stdout).toContain('uncounted')
  })

  test('group describe names what holds the watermark back, and its remedies work', async () => {
    const { admin, bootstrap } = await stopped('held')
    const writer = 'old \u001B[2J'
    const commit = (group, topic, fields) =>
      admin.alterGroupOffsets(
        group,
        [0, 1].map((partition) => ({ topic, partition, offset: 2 })),
        { metadata: watermarkMetadata(fields) },
      )
    await commit(writer, 'held', {})
    await commit('reader', 'held', { inputMs: 2000, reason: 'writer', writers: [writer] })
    await commit('reader', 'store.held.sums', { inputMs: 1000 })
    await using consumer = new Consumer({ bootstrap, group: 'reader' })
    await consumer.subscribe('held').connect()
    const described = async () => (await cli('group describe reader')).stdout
    const [, remedy] = /sums-0, which no member reads\n.*`millrace (.*)`/.exec(await described())
    expect((await cli(`${remedy} typo`)).stderr).toContain('has no offsets for typo')
    expect(await cli('group delete-offsets reader --topic held')).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/subscribe/i),
    })
    expect(await json(remedy)).toMatchObject({ deleted: { length: 2 } })

    const text = await described()
    expect(text).toMatch(
      /watermark is 1970-01-01T00:00:02.000Z, and waits for group old .*\n.*group delete (\$'|")old /,
    )
    expect(text).not.toContain('\u001B')
    await admin.deleteGroups([writer])
    expect((await json('group describe reader')).watermark).toEqual({
      topic: 'held',
      partition: 0,
      time: 2000,
      reason: 'writer',
      writer,
      writerMembers: null,
    })
  })

  test('after group reset-offsets a group is still a writer, and has lost its times only where it moved back', async () => {
    const { admin } = await stopped('writing')
    const metadata = watermarkMetadata({ inputMs: 9, outputMs: 8, producerMs: 9, outputs: ['abc'] })
    const offsets = [0, 1].map((partition) => ({ topic: 'writing', partition, offset: 2 * partition }))
    await admin.alterGroupOffsets('writing', offsets, { metadata: `;stopped:0${metadata}` })
    await cli('group reset-offsets writing --to 1 --execute')
    expect(await admin.listGroupOffsets('writing')).toMatchObject([
      { offset: 1, metadata },
      { offset: 1, metadata: watermarkMetadata({ outputs: ['abc'] }) },
    ])
  })

  test("one of a group's stores is neither deleted nor given a retention alone, unless forced", async () => {
    const { admin, left } = await stopped('kept')
    await admin.alterConfigs([
      { type: 'topic', name: 'store.kept.sums', set: { 'cleanup.policy': 'compact' } },
    ])
    const rejection = { code: 1, stderr: expect.stringContaining('`millrace group reset kept --execute`') }
    for (const line of [
      'topic delete store.kept.sums',
      'topic alter store.kept.sums --partitions 3',
      'topic alter store.kept.sums --set cleanup.policy=delete --set retention.ms=1',
    ])
      expect(await cli(line)).toMatchObject(rejection)
    expect(await cli('topic delete store.kept.sums --force')).toMatchObject({ code: 0 })
    await expect.poll(left).toEqual({ stores: 2, offsets: 2 })
  })

  test('group reset refuses a group with members', async () => {
    const { bootstrap, left } = await stopped('busy')
    await using consumer = new Consumer({ bootstrap, group: 'busy' })
    await consumer.subscribe('busy').connect()
    const refusal = { code: 1, stderr: expect.stringContaining('has 1 member') }
    expect(await cli('group reset busy --execute')).toMatchObject(refusal)
    expect(await left()).toEqual({ stores: 3, offsets: 2 })
  })

  test('group reset finishes what was interrupted, and finds the stores of a deleted group', async () => {
    const [half, orphan] = [await stopped('half'), await stopped('orphan')]
    await half.admin.deleteTopics(['store.half._checkpoint'])
    await expect.poll(half.left).toMatchObject({ stores: 2 })
    expect((await cli('group reset half --execute')).stderr).toMatch(/has no checkpoint topic[^]*was reset/)
    expect((await cli('group delete orphan')).stderr).toMatch(
      /refuse to start.*`millrace group reset orphan`/,
    )
    expect(await cli('group reset orphan --execute')).toMatchObject({ code: 0 })
    for (const { left } of [half, orphan]) await expect.poll(left).toEqual({ stores: 0, offsets: 0 })
  })

  test.each([
    ['killed', `killed-${'a'.repeat(24)}`, 'killed-2'],
    ['fixed', 'fixed-static-pod-0', 'fixed-static-pages'],
  ])(
    'group reset %s aborts the open transaction %s, and not one of the group %s',
    async (group, id, neighbour) => {
      const [{ left }] = [await stopped(group), await stopped(neighbour)]
      const own = await leaveOpen(id, group)
      const other = await leaveOpen(`${neighbour}-${'a'.repeat(24)}`, neighbour)
      expect(await cli(`group reset ${group} --execute`)).toMatchObject({ code: 0 })
      await expect(own()).rejects.toThrow(/epoch/i)
      await other()
      await expect.poll(left).toEqual({ stores: 0, offsets: 0 })
    },
  )

  test('group reset deletes nothing while an unknown transaction could still commit offsets', async () => {
    const { left } = await stopped('foreign')
    const commit = await leaveOpen('by-hand', 'foreign')
    expect((await cli('group reset foreign --execute')).stderr).toContain('an open transaction has offsets')
    expect(await left()).toEqual({ stores: 3, offsets: 2 })
    await commit()
  })

  test('group reset-offsets warns only if it moves a group with stores backward', async () => {
    const { admin } = await stopped('moved')
    await admin.alterGroupOffsets('plain', [{ topic: 'moved', partition: 0, offset: 1 }])
    const warning = async (line: string) => (await cli(`group reset-offsets ${line}`)).stderr
    expect(await warning('moved --to earliest')).toMatch(/refuse to start.*`millrace group reset moved`/)
    expect(await warning('moved --to latest')).not.toContain('warning')
    expect(await warning('plain --to earliest')).not.toContain('warning')
    expect((await cli('group delete plain')).stderr).toBe('')
  })
}
