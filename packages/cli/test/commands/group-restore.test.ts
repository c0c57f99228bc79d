import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { Admin, ConnectionError } from '@millrace/client'
import { startEmbeddedServer } from '@millrace/server'
import { afterAll, expect, onTestFinished, test, vi } from 'vitest'
import { PATIENT } from '../../../../test/rig/patient-settings.ts'
import { sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { ApplicationRig } from '../application-rig.ts'
import { awaitFirstBackup } from '../first-backup.ts'

const bucket = mkdtempSync(join(tmpdir(), 'millrace-bucket-'))
const server = await startEmbeddedServer({
  settings: {
    ...PATIENT,
    'remote.storage.url': pathToFileURL(bucket).href,
    'remote.backup.interval.ms': 3_600_000,
  },
})
const rig = new ApplicationRig(server.bootstrap)
afterAll(async () => {
  for (const each of [rig, server]) await each.close()
  rmSync(bucket, { recursive: true, force: true, maxRetries: 3 })
})

async function backUp(): Promise<string> {
  await awaitFirstBackup(server)
  return `--backup=${(await rig.succeeds('backup now')).stdout.split(' ')[1]}`
}

async function deleteInput(group: string): Promise<void> {
  const ends = await rig.admin.listOffsets(
    [0, 1].map((partition) => ({ topic: `${group}-in`, partition, at: 'latest' })),
  )
  await rig.admin.deleteRecords(
    ends.map(({ topic, partition, offset }) => ({ topic, partition, before: offset })),
  )
}

/** Calls `before` ahead of each change that an admin client makes, until the result is called. */
function interceptChanges(before: () => unknown): () => void {
  const names = ['deleteTopics', 'deleteGroups', 'alterGroupOffsets', 'deleteGroupOffsets'] as const
  const spies = names.map((name) => {
    const original = Object.getOwnPropertyDescriptor(Admin.prototype, name)!.value
    return vi.spyOn(Admin.prototype, name).mockImplementation(async function (...args) {
      await before()
      return original.apply(this, args)
    })
  })
  const stop = () => spies.forEach((spy) => spy.mockRestore())
  onTestFinished(stop)
  return stop
}

sampledTests(1, [
  ['transform', 'counts'],
  ['aggregate', '_windows'],
  ['pipeline', '_state'],
] as const)(
  'one changelog topic of a %s is not restored alone, and the whole application counts each record once',
  async (sort, store) => {
    await rig.count(sort, sort, 'aba', { a: 2, b: 1 })
    await rig.create(`store.${sort}.notes`)
    const backup = await backUp()
    await rig.count(sort, sort, 'abc', { a: 3, b: 2, c: 1 })
    await rig.producer.send(`store.${sort}.notes`, { value: 'mine' })
    const alone = `topic restore store.${sort}.${store} ${backup}`
    await rig.succeeds(`${alone} --dry-run`)
    const { code, stderr } = await rig.cli(alone)
    expect(code).toBe(1)
    await rig.follow(stderr, 'group restore')
    expect(
      (await rig.admin.listGroupOffsets(sort))
        .filter(({ topic }) => topic === `${sort}-in`)
        .reduce((sum, { offset }) => sum + offset, 0),
    ).toBe(3)
    await rig.count(sort, sort, 'abcd', { a: 4, b: 3, c: 2, d: 1 })
    expect((await rig.cli(`consume store.${sort}.notes --from earliest --exit-at-end`)).stdout).toContain(
      'mine',
    )
  },
)

volumeTest(
  'a backup of a running pipeline undoes a later reset, and a restore can be undone and repeated',
  async () => {
    await rig.send('busy', 'a')
    let [backup, sent] = ['', 1]
    {
      await using run = rig.startCounter('pipeline', 'busy')
      await rig.awaitCounts('busy', { a: 1 })
      const taken = backUp().then((option) => (backup = option))
      for (; backup === ''; sent++) await rig.producer.send('busy-in', { key: 'a', value: '1' })
      await Promise.race([run.done, taken.then(() => rig.awaitCounts('busy', { a: sent }))])
      expect((await rig.cli(`group restore busy ${backup}`)).stderr).toContain('has 1 member')
    }
    await rig.succeeds('group reset busy --execute')
    await rig.succeeds(`group restore busy ${backup}`)
    await rig.count('pipeline', 'busy', 'ab', { a: sent + 1, b: 1 })
    const [, undo] = /To undo it: millrace (.*)/.exec(
      (await rig.succeeds(`group restore busy ${backup}`)).stdout,
    )!
    await rig.succeeds(undo!)
    await rig.count('pipeline', 'busy', 'ab', { a: sent + 2, b: 2 })
  },
)

test('a deleted changelog topic comes back alone if the backup has all of it', async () => {
  await rig.count('transform', 'quiet', 'aba', { a: 2, b: 1 })
  const backup = await backUp()
  await rig.admin.deleteTopics(['store.quiet.counts'])
  expect((await rig.cli(`group restore quiet ${await backUp()}`)).stderr).toContain(
    'Choose an earlier backup',
  )
  expect((await rig.succeeds(`topic restore store.quiet.counts ${backup}`)).stderr).not.toContain('warning')
  await rig.count('transform', 'quiet', 'ab', { a: 3, b: 2 })
})

volumeTest('nothing is restored while an input lacks records that the state needs', async () => {
  await rig.count('transform', 'short', 'a', { a: 1 })
  const backup = await backUp()
  await rig.count('transform', 'short', 'a', { a: 2 })
  await backUp()
  await deleteInput('short')
  const before = await rig.admin.listTopics()
  const { code, stderr } = await rig.cli(`group restore short ${backup}`)
  expect([code, await rig.admin.listTopics()]).toEqual([1, before])
  await rig.follow(stderr, 'topic restore')
  await rig.succeeds(`group restore short ${backup}`)
  await rig.count('transform', 'short', 'a', { a: 3 })
})

test('a backup is rejected if a repartition topic starts above its offsets', async () => {
  await rig.count('pipeline', 'trimmed', 'ab', { a: 1, b: 1 })
  const commits = await rig.admin.listGroupOffsets('trimmed')
  const { topic, partition, offset } = commits.find((one) => one.topic !== 'trimmed-in' && one.offset > 0)!
  await rig.admin.deleteRecords([{ topic, partition, before: offset }])
  await rig.succeeds(`group restore trimmed ${await backUp()} --dry-run`)
  await rig.admin.alterGroupOffsets('trimmed', [{ topic, partition, offset: offset - 1 }])
  const { code, stderr } = await rig.cli(`group restore trimmed ${await backUp()}`)
  expect([code, stderr]).toEqual([1, expect.stringContaining(`lacks records of ${topic}-${partition}`)])
})

volumeTest('input that expires during a restore stops the application, and is not skipped', async () => {
  await rig.count('transform', 'late', 'a', { a: 1 })
  const backup = await backUp()
  await rig.count('transform', 'late', 'a', { a: 2 })
  const offsets = async () => (await rig.admin.listGroupOffsets('late')).map(({ offset }) => offset)
  const stop = interceptChanges(() => deleteInput('late'))
  await rig.succeeds(`group restore late ${backup}`).finally(stop)
  expect(await offsets()).toContain(1)
  await using run = rig.startCounter('transform', 'late')
  await expect(run.done).rejects.toMatchObject({ code: 'STATE_MISMATCH' })
})

volumeTest(
  'wherever a restore is interrupted, the application does not start until the restore is repeated',
  async () => {
    await rig.count('aggregate', 'cut', 'abda', { a: 2, b: 1, d: 1 })
    const backup = await backUp()
    await rig.count('aggregate', 'cut', 'abc', { a: 3, b: 2, c: 1, d: 1 })
    let allowed = 1
    for (; ; allowed++) {
      let changes = 0
      const stop = interceptChanges(() => {
        if (changes++ === allowed) throw new ConnectionError('the connection is lost')
      })
      const { code, stderr } = await rig.cli(`group restore cut ${backup}`).finally(stop)
      if (code === 0) break
      expect(stderr).toContain(`To finish it, run \`millrace group restore cut ${backup}\``)
      expect(await rig.admin.listGroupOffsets('cut')).not.toEqual([])
      await using run = rig.startCounter('aggregate', 'cut')
      await expect(run.done).rejects.toMatchObject({ code: 'STATE_MISMATCH' })
    }
    expect(allowed).toBeGreaterThan(4)
    await rig.count('aggregate', 'cut', 'abcd', { a: 4, b: 3, c: 2, d: 2 })
  },
)

volumeTest(
  "a scheduler's topics can be restored in turn, by force or after its group is deleted",
  async () => {
    const group = 'millrace-schedule.texts'
    await rig.schedule('texts', 'stored')
    const backup = await backUp()
    await rig.schedule('texts', 'later')
    const stores = await rig.topics(`store.${group}.`)
    await rig.succeeds(`topic delete store.${group}._messages --force`)
    expect((await rig.succeeds(`topic restore ${stores[0]} ${backup} --force`)).stderr).toContain(
      'group restore',
    )
    await rig.succeeds(`group delete ${group}`)
    for (const topic of stores.slice(1)) await rig.succeeds(`topic restore ${topic} ${backup}`)
    await rig.schedule('texts', 'last')
    const messages = await rig.consumer.scheduled('texts').list()
    expect(messages.map(({ value }) => String(value))).toEqual(expect.arrayContaining(['stored', 'last']))
  },
)

volumeTest(
  'a scheduler gets its messages back, with the calls that it had not read and those that it has not deleted',
  async () => {
    const group = 'millrace-schedule.mails'
    const call = (id: string) => rig.producer.schedule('mails', { value: id }, { id, delayMs: 3_600_000 })
    await rig.schedule('mails', 'stored')
    await call('unread')
    const backup = await backUp()
    await rig.schedule('mails')
    const commits = await rig.admin.listGroupOffsets(group)
    await rig.admin.deleteRecords(
      commits.map(({ topic, partition, offset }) => ({ topic, partition, before: offset })),
    )
    await rig.admin.deleteTopics([`store.${group}._messages`])
    await call('later')
    await rig.follow(
      (await rig.cli(`topic restore store.${group}._messages ${backup}`)).stderr,
      'group restore',
    )
    await rig.schedule('mails', 'last')
    const messages = await rig.consumer.scheduled('mails').list()
    expect(messages.map(({ value }) => String(value))).toEqual(['stored', 'unread', 'later', 'last'])
  },
)
