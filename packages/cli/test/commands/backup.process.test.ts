import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { silentLog } from '@millrace/base/node'
import { Admin } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import { startCluster, startEmbeddedServer } from '@millrace/server'
import { expect, onTestFinished, test, vi } from 'vitest'
import { PATIENT } from '../../../../test/rig/patient-settings.ts'
import { QUICK_COORDINATORS } from '../../../../test/rig/quick-coordinators.ts'
import { awaitFirstBackup } from '../first-backup.ts'
import { callCli, jsonLines, runCli } from '../run-cli.ts'
import { openTransaction } from '../transaction-rig.ts'

/** For tests that damage an object, which background verification could find and replace first. */
const UNVERIFIED = { 'remote.backup.verify.enable': false }

function newBucket(more = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'millrace-bucket-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }))
  const url = pathToFileURL(folder).href
  const settings = {
    ...PATIENT,
    ...QUICK_COORDINATORS,
    'remote.storage.url': url,
    'remote.backup.interval.ms': 3_600_000,
    'remote.log.storage.system.enable': true,
    'remote.log.manager.task.interval.ms': 20,
    ...more,
  }
  return { folder, url, settings }
}

const cliOf =
  ({ bootstrap }: { readonly bootstrap: string }) =>
  (args: string) =>
    callCli([...args.split(' '), '--bootstrap', bootstrap])

async function write(
  { bootstrap }: { readonly bootstrap: string },
  topic: string,
  count: number,
): Promise<void> {
  await using producer = new Producer({ bootstrap })
  await producer.sendMany(
    topic,
    Array.from({ length: count }, (_, at) => ({ partition: 0, value: `record ${at}` })),
  )
}

test('a backup is made, shown, listed, verified, and restored into a smaller cluster', async () => {
  const { url, settings } = newBucket()
  await using old = await startCluster({ controllers: 1, brokers: 2, settings })
  const cli = cliOf(old)
  await cli('topic create orders --partitions 2 --replication-factor 2')
  await cli('topic create clicks --partitions 1 --replication-factor 1 --config remote.storage.enable=true')
  await write(old, 'orders', 30)
  await write(old, 'clicks', 5)

  await awaitFirstBackup(old)
  const made = await cli('backup now')
  expect(made.stdout, made.stderr).toMatch(
    /^backup \S+\/\d+ of 20\S+Z is in the bucket: 2 topics, [1-9][\d.]* k?B\n$/,
  )
  const backupId = made.stdout.split(' ')[1]!
  await expect
    .poll(async () => jsonLines((await cli('backup status --output json')).stdout)[0])
    .toMatchObject({
      bucket: { url },
      backupId,
      atRisk: { bytes: 0, isComplete: true },
      problems: [],
      topics: [
        { name: 'clicks', isTiered: true },
        { name: 'orders', isTiered: false },
      ],
    })
  expect((await cli('topic describe clicks')).stdout).toMatch(
    /LOCAL START +LOCAL +REMOTE +TO UPLOAD +TIERED\n +0 +0 +(\d+ B) +\1 +0 B +yes\n/,
  )
  await write(old, 'orders', 7)
  expect(await cli('backup status')).toMatchObject({
    code: 0,
    stdout: expect.stringMatching(/would be lost +the last \d+ s, with [1-9]\d* B of records/),
  })
  expect(await cli('backup status --wire kafka')).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('--wire native'),
  })
  expect((await cli('backup list')).stdout).toMatch(new RegExp(`${backupId} .* this\n$`))
  expect(await cli('backup verify')).toMatchObject({ code: 0, stdout: expect.stringMatching(/is intact\n$/) })
  expect(await cli('cluster restore')).toMatchObject({ code: 1, stderr: expect.stringContaining('topics') })
  await old.close()
  expect((await cli(`backup list --from ${url}`)).stdout).toContain(backupId)

  await using fresh = await startEmbeddedServer({ settings })
  const restored = cliOf(fresh)
  expect(await restored('backup verify')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('no backup yet'),
  })
  expect((await restored('cluster restore --dry-run')).stdout).toMatch(
    /^would restore[^]*\norders +2 +1 +30 .* 1 of its 2 replicas\n$/,
  )
  expect((await restored('topic list')).stdout).toBe('')
  const { stdout, stderr } = await restored(`cluster restore --backup=${backupId}`)
  expect(stdout, stderr).toMatch(/\nrestored: every partition serves\n$/)
  expect((await restored(`cluster restore --backup=${backupId}`)).stderr).toContain('goes on by itself')
  expect(
    (await restored('consume orders --from earliest --exit-at-end')).stdout.match(/record \d+/g),
  ).toHaveLength(30)
})

test('a damaged object is named by verify and by a waiting restore, and `backup now --full` replaces it', async () => {
  const { folder, url, settings } = newBucket(UNVERIFIED)
  await using server = await startEmbeddedServer({ settings })
  const cli = cliOf(server)
  await cli('topic create orders --partitions 1')
  await write(server, 'orders', 30)
  const backupId = jsonLines((await cli('backup now --output json')).stdout)[0]!['backupId'] as string
  const [object = ''] = globSync(join(folder, '**/*.data'))
  const bytes = readFileSync(object)
  writeFileSync(object, Buffer.from(bytes).fill(0, 100, 110))
  expect(await cli(`backup verify --from ${url}`)).toMatchObject({
    code: 1,
    stdout: expect.stringContaining(basename(object)),
    stderr: expect.stringContaining('`millrace backup now --full`'),
  })

  expect((await cli('backup now --full')).code).toBe(0)
  expect((await cli('backup verify')).code).toBe(0)

  await using fresh = await startEmbeddedServer({ settings })
  const restoring = cliOf(fresh)(`cluster restore --backup=${backupId}`)
  await using admin = new Admin({ bootstrap: fresh.bootstrap })
  await expect.poll(() => String(vi.mocked(process.stderr).write.mock.calls)).toContain(basename(object))
  expect(await runCli(['backup', 'status', '--bootstrap', fresh.bootstrap])).toMatchObject({
    code: 1,
    stderr: expect.stringContaining(basename(object)),
  })
  writeFileSync(object, bytes)
  expect(await restoring).toMatchObject({
    code: 0,
    stderr: expect.stringMatching(`warning: orders-0: .*${basename(object)}`),
  })
  expect(await admin.listOffsets([{ topic: 'orders', partition: 0, at: 'latest' }])).toMatchObject([
    { offset: 30 },
  ])
})

test('`backup now` gives up at its timeout, and outlives the restart of its broker', async () => {
  const { settings } = newBucket()
  await using cluster = await startCluster({
    controllers: 1,
    brokers: 1,
    settings: { ...settings, 'http.listeners': '127.0.0.1:0' },
  })
  const cli = cliOf(cluster)
  await cli('topic create orders --partitions 1')
  const commit = await openTransaction(cluster.bootstrap, 'open', 'orders')
  expect(await cli('backup now --timeout 300')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('raise --timeout'),
  })

  const requests = async (): Promise<string | undefined> => {
    const metrics = await (await fetch(`http://${cluster.nodes[1]!.server!.httpListener}/metrics`)).text()
    return /requests_total\{request="Backup"\} (\d+)/.exec(metrics)?.[1]
  }
  const before = Number(await requests())
  const backingUp = cli('backup now')
  // One request describes the backups, and the second one waits for the transaction.
  await expect.poll(requests).toBe(String(before + 2))
  await cluster.restart(1)
  await commit()
  expect(await backingUp).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('is in the bucket'),
    stderr: expect.stringContaining('waiting up to 5 min'),
  })
})

test('a dead broker makes the backup partial, and its restore rewinds the groups', async () => {
  const settings = {
    ...newBucket().settings,
    'remote.backup.partition.wait.ms': 100,
    'offsets.topic.replication.factor': 1,
    'offsets.topic.num.partitions': 1,
  }
  await using old = await startCluster({ controllers: 1, brokers: 2, settings })
  const cli = cliOf(old)
  await using admin = new Admin({ bootstrap: old.bootstrap })
  await admin.createTopics([1, 2].map((broker) => ({ name: `on-${broker}`, assignments: [[broker]] })))
  const writeAndCommit = async (offset: number): Promise<void> => {
    for (const topic of ['on-1', 'on-2']) {
      await write(old, topic, 3)
      await admin.alterGroupOffsets('billing', [{ topic, partition: 0, offset }])
    }
  }
  await writeAndCommit(3)
  const coordinator = (await admin.describeTopics(['__consumer_offsets']))[0]!.partitions[0]!.leader
  const dead = 3 - coordinator
  await expect.poll(async () => (await cli('backup now')).code).toBe(0)
  await expect.poll(async () => (await cli('backup status')).stdout).toMatch(/last verified +\S+\/\d+ of /)
  await writeAndCommit(6)
  await old.stop(dead)

  const made = await cli('backup now')
  const row = expect.stringMatching(`PARTIAL[^]*\\non-${dead}-0 +20\\S+Z +\\S`)
  expect(made).toMatchObject({ code: 1, stdout: row, stderr: expect.stringContaining('is partial') })
  expect(await cli('backup status')).toMatchObject({ code: 1, stdout: row })
  expect(await cli('backup verify')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining('but partial'),
  })
  await old.close()

  await using fresh = await startEmbeddedServer({ settings })
  const restored = cliOf(fresh)
  const backupId = /backup (\S+) of/.exec(made.stdout)![1]!
  expect(await restored(`cluster restore --backup=${backupId}`)).toMatchObject({ code: 0 })
  await using restoredAdmin = new Admin({ bootstrap: fresh.bootstrap })
  const offsets = await restoredAdmin.listGroupOffsets('billing')
  expect(Object.fromEntries(offsets.map(({ topic, offset }) => [topic, offset]))).toEqual({
    [`on-${coordinator}`]: 6,
    [`on-${dead}`]: 3,
  })
})

test('without a bucket, each command names the setting', async () => {
  await using server = await startEmbeddedServer()
  for (const command of ['backup now', 'backup status', 'backup list', 'backup verify', 'cluster restore'])
    expect(await cliOf(server)(command)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('remote.storage.url='),
    })
})

test('a restore does not wait for a topic that the restored ACLs hide from its user', async () => {
  const settings = {
    ...newBucket().settings,
    'authorizer.class.name': 'StandardAuthorizer',
    'allow.everyone.if.no.acl.found': true,
  }
  await using old = await startEmbeddedServer({ settings })
  for (const command of [
    'topic create orders --partitions 1',
    'acl add shop --producer --topic orders',
    'backup now',
  ])
    expect(await cliOf(old)(command)).toMatchObject({ code: 0 })
  await using fresh = await startEmbeddedServer({ settings })
  expect(await cliOf(fresh)('cluster restore')).toMatchObject({
    code: 1,
    stdout: expect.stringMatching(/and [1-9] ACLs/),
    stderr: expect.stringMatching(
      /restore has begun.*needs describe on topic "orders".*\nThe restore continues/,
    ),
  })
})

test('a restore that meets a lost object goes on once the topic accepts the loss', async () => {
  const { folder, settings } = newBucket(UNVERIFIED)
  await using old = await startEmbeddedServer({ settings })
  await cliOf(old)('topic create orders --partitions 1')
  for (const count of [1, 2, 3]) {
    await write(old, 'orders', count)
    await cliOf(old)('backup now')
  }
  rmSync(globSync(join(folder, '*/topics/*/0/*.data')).sort()[1]!)

  await using fresh = await startEmbeddedServer({ settings })
  const cli = cliOf(fresh)
  await cli('cluster restore --no-wait')
  await expect
    .poll(async () => (await cli('backup status')).stderr)
    .toContain('unclean.leader.election.enable=true')
  await cli('topic alter orders --set unclean.leader.election.enable=true')
  const { stdout } = await cli('consume orders --from earliest --exit-at-end --output json')
  expect(jsonLines(stdout).map(({ offset }) => offset)).toEqual([0, 3, 4, 5])
  expect((await cli('backup now')).stdout).toContain('is in the bucket')
})

test('brokers with different folders make no backup', async () => {
  const { settings } = newBucket()
  const settingsByNode = new Map([[2, { 'remote.storage.url': newBucket().url }]])
  await using cluster = await startCluster({ controllers: 1, brokers: 2, settings, settingsByNode })
  await cliOf(cluster)('topic create orders --partitions 2 --replication-factor 1')
  await using producer = new Producer({ bootstrap: cluster.bootstrap })
  await producer.sendMany(
    'orders',
    [0, 1].map((partition) => ({ partition, value: 'one' })),
  )
  expect((await cliOf(cluster)('backup now')).stderr).toContain('the same place for all brokers')
})

test('a topic that is tiered only after the cut is restored whole', async () => {
  const { folder, settings } = newBucket()
  await using old = await startEmbeddedServer({ settings })
  const cli = cliOf(old)
  await cli('topic create other --partitions 1')
  await cli('backup now')
  await cli('topic create orders --partitions 1')
  await write(old, 'orders', 3)
  await write(old, 'other', 1)
  const commit = await openTransaction(old.bootstrap, 'open', 'orders')
  const backup = cli('backup now')
  // The other topic is uploaded after the cut.
  await expect.poll(() => globSync(join(folder, '*/topics/*/0/*.data'))).not.toEqual([])
  await cli('topic alter orders --set remote.storage.enable=true')
  await expect.poll(async () => (await cli('topic describe orders')).stdout).toMatch(/ yes\n/)
  await commit()
  await backup

  await using fresh = await startEmbeddedServer({ settings })
  await cliOf(fresh)('cluster restore')
  const { stdout } = await cliOf(fresh)('consume orders --from earliest --exit-at-end')
  expect(stdout).toBe('record 0\nrecord 1\nrecord 2\n')
})

test('the end of tiering deletes at once what a new replica lacks, not at its election', async () => {
  const { settings } = newBucket()
  await using cluster = await startCluster({ controllers: 1, brokers: 2, settings })
  const cli = cliOf(cluster)
  const moveTo = (replicas: string) =>
    cli(`partition reassign --topic clicks --partition 0 --replicas ${replicas} --wait`)
  await cli('topic create clicks --partitions 1 --replication-factor 1 --config remote.storage.enable=true')
  await moveTo('1')
  for (const count of [2, 3]) await write(cluster, 'clicks', count)
  await cli('backup now')
  await moveTo('1,2')
  await using admin = new Admin({ bootstrap: cluster.bootstrap })
  const start = async () =>
    (await admin.listOffsets([{ topic: 'clicks', partition: 0, at: 'earliest' }]))[0]!.offset
  expect(await start()).toBe(0)
  await cli('topic alter clicks --set remote.storage.enable=false --set remote.log.delete.on.disable=true')
  await expect.poll(start).toBe(2)
})

test('after a move to an empty bucket, no backup is made without the tiered records', async () => {
  const { folder, settings } = newBucket(UNVERIFIED)
  await using server = await startEmbeddedServer({
    settings: { ...settings, 'log.retention.check.interval.ms': 20 },
  })
  const cli = cliOf(server)
  await cli(
    'topic create clicks --partitions 1 --config remote.storage.enable=true --config local.retention.ms=1',
  )
  await write(server, 'clicks', 3)
  await cli('backup now')
  await expect
    .poll(async () => (await cli('topic describe clicks')).stdout)
    .toMatch(/ 0 +[1-9]\d* +0 B +\d+ B +0 B +yes\n/)
  for (const store of globSync(join(folder, '*'))) rmSync(store, { recursive: true })
  expect((await cli('backup now')).stderr).toContain("finds none of this cluster's backups")
  await write(server, 'clicks', 1)
  expect((await cli('backup now --full')).stderr).toContain(
    "clicks-0 has records that are not on its leader's disk",
  )
})

test('tiering does not bring back what compaction has removed', async () => {
  const { settings } = newBucket()
  const often = { 'log.retention.check.interval.ms': 20, 'log.cleaner.backoff.ms': 20 }
  await using server = await startEmbeddedServer({ settings: { ...settings, ...often } })
  const cli = cliOf(server)
  const values = async () => (await cli('consume table --from earliest --exit-at-end')).stdout
  await cli('topic create table --partitions 1 --config cleanup.policy=compact')
  await using producer = new Producer({ bootstrap: server.bootstrap })
  for (const value of ['old', 'new']) await producer.send('table', { key: 'one', value })
  await cli('backup now')
  await cli('topic alter table --set max.compaction.lag.ms=1')
  await expect.poll(values).toBe('new\n')
  await cli(
    'topic alter table --set cleanup.policy=delete --set remote.storage.enable=true --set local.retention.ms=1 --force',
  )
  await cli('backup now')
  await expect
    .poll(async () => (await cli('topic describe table')).stdout)
    .toMatch(/ 0 +[1-9]\d* +0 B +\d+ B +0 B +yes\n/)
  expect(await values()).toBe('new\n')
})

test('without backups, deleted records stay deleted after the end of tiering', async () => {
  const { settings } = newBucket()
  await using server = await startEmbeddedServer({ settings: { ...settings, 'remote.backup.enable': false } })
  const cli = cliOf(server)
  await cli('topic create clicks --partitions 1 --config remote.storage.enable=true')
  await write(server, 'clicks', 3)
  await expect.poll(async () => (await cli('topic describe clicks')).stdout).toMatch(/ yes\n/)
  await using admin = new Admin({ bootstrap: server.bootstrap })
  await admin.deleteRecords([{ topic: 'clicks', partition: 0, before: 2 }])
  await cli('topic alter clicks --set remote.storage.enable=false --set remote.log.delete.on.disable=true')
  await expect.poll(async () => (await cli('topic describe clicks')).stdout).not.toContain('TIERED')
  await write(server, 'clicks', 1)
  expect((await cli('consume clicks --from earliest --exit-at-end')).stdout).toBe('record 2\nrecord 0\n')
})

test('a restore with --retention off keeps records beyond their retention', async () => {
  const { settings } = newBucket()
  await using old = await startEmbeddedServer({ settings })
  const topics = {
    inherited: '',
    lasting: ' --config retention.ms=3600000',
    own: ' --config retention.ms=1 --config remote.storage.enable=true',
    table: ' --config cleanup.policy=compact',
  }
  await using producer = new Producer({ bootstrap: old.bootstrap })
  for (const [topic, configs] of Object.entries(topics)) {
    await cliOf(old)(`topic create ${topic} --partitions 1${configs}`)
    await producer.send(topic, { key: 'one', value: 'kept' })
  }
  await cliOf(old)('topic create empty --partitions 1')
  const backupId = (await cliOf(old)('backup now')).stdout.split(' ')[1]!
  const restore = `cluster restore --backup=${backupId}`

  const hasty = { ...settings, 'log.retention.ms': 2, 'log.retention.check.interval.ms': 20 }
  await using fresh = await startEmbeddedServer({ settings: hasty })
  const cli = cliOf(fresh)
  const kept = await cli(`${restore} --take-over --retention off`)
  expect(kept.stdout, kept.stderr).toMatch(/RETENTION.MS WAS[^]*\nlasting .* 3600000\n/)
  // Retention has run once this topic is empty.
  await cli('topic create later --partitions 1')
  await write(fresh, 'later', 1)
  const values = async (topic: string, on = cli) =>
    (await on(`consume ${topic} --from earliest --exit-at-end`)).stdout
  await expect.poll(() => values('later')).toBe('')
  for (const topic of Object.keys(topics)) expect(await values(topic), topic).toBe('kept\n')

  await using third = await startEmbeddedServer({ settings: hasty })
  expect(await cliOf(third)(`${restore} --take-over`)).toMatchObject({ code: 0 })
  await expect.poll(() => values('inherited', cliOf(third))).toBe('')
})

test('restored records stay for a whole retention, however old they are', async () => {
  const { settings } = newBucket()
  const old = await startEmbeddedServer({ settings })
  await cliOf(old)('topic create orders --partitions 1')
  await cliOf(old)('topic create clicks --partitions 1 --config remote.storage.enable=true')
  const producer = new Producer({ bootstrap: old.bootstrap })
  for (const topic of ['orders', 'clicks']) await producer.send(topic, { timestamp: 1000, value: 'kept' })
  await cliOf(old)('backup now')
  await producer.close()
  await old.close()

  await using fresh = await startEmbeddedServer({
    settings: { ...settings, 'log.retention.check.interval.ms': 20 },
  })
  const cli = cliOf(fresh)
  expect(await cli('cluster restore --take-over')).toMatchObject({ code: 0 })
  // Retention has run once this topic is empty.
  await cli('topic create later --partitions 1 --config retention.ms=1')
  await write(fresh, 'later', 1)
  const values = async (topic: string) => (await cli(`consume ${topic} --from earliest --exit-at-end`)).stdout
  await expect.poll(() => values('later')).toBe('')
  expect([await values('orders'), await values('clicks')]).toEqual(['kept\n', 'kept\n'])
})

test('a cluster with topics is refused before a backup is chosen', async () => {
  await using server = await startEmbeddedServer({ settings: newBucket().settings })
  await cliOf(server)('topic create orders --partitions 1')
  expect((await cliOf(server)('cluster restore --backup other')).stderr).toContain('needs an empty cluster')
})

test('`backup now` names a lost object that a broker knows of', async () => {
  const { folder, settings } = newBucket(UNVERIFIED)
  await using old = await startEmbeddedServer({ settings })
  await cliOf(old)('topic create clicks --partitions 1 --config remote.storage.enable=true')
  for (const count of [1, 2]) {
    await write(old, 'clicks', count)
    expect(await cliOf(old)('backup now')).toMatchObject({ code: 0, stderr: '' })
  }
  await using fresh = await startEmbeddedServer({ settings })
  const cli = cliOf(fresh)
  await cli('cluster restore')
  const [object = ''] = globSync(join(folder, '*/topics/*/0/*.data')).sort()
  const bytes = readFileSync(object)
  rmSync(object)
  const reading = runCli([
    'consume',
    'clicks',
    '--from',
    'earliest',
    '--exit-at-end',
    '--bootstrap',
    fresh.bootstrap,
  ])
  await expect.poll(async () => (await cli('backup status')).stderr).toContain(basename(object))
  const { stderr } = await cli('backup now')
  writeFileSync(object, bytes)
  expect(await reading).toMatchObject({ code: 0 })
  expect(stderr).toMatch(new RegExp(`${basename(object)}[^]*backup verify`))
})

test('a leader that is refilled after the loss of its disk warns of offsets that are given out again', async () => {
  const { settings } = newBucket()
  const warn = vi.fn()
  const log = { ...silentLog, warn, child: () => log }
  const warnings = () => warn.mock.calls.filter(([, message]) => message.includes('given out again'))
  await using cluster = await startCluster({ controllers: 1, brokers: 1, settings, log })
  await cliOf(cluster)('topic create orders --partitions 1')
  await write(cluster, 'orders', 3)
  await cliOf(cluster)('backup now')
  await using drill = await startEmbeddedServer({ settings, log })
  expect(await cliOf(drill)('cluster restore')).toMatchObject({ code: 0 })
  expect(warnings()).toEqual([])

  await cluster.stop(1)
  rmSync(cluster.nodes[1]!.data, { recursive: true })
  await cluster.restart(1)
  await expect.poll(warnings).toMatchObject([[{ topic: 'orders', logEndOffset: 3 }, expect.any(String)]])
})
