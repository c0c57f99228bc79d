import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { globSync, mkdtempSync, readdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { Admin } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import { startEmbeddedServer } from '@millrace/server'
import { DirectoryStore } from '../../../tiering/src/node/directory-store.ts'
import { ObjectStoreError } from '@millrace/base'
import { chooseBackup } from '@millrace/backup'
import { expect, onTestFinished, test, vi } from 'vitest'
import { PATIENT } from '../../../../test/rig/patient-settings.ts'
import { shellWord } from '@millrace/base'
import { awaitFirstBackup } from '../first-backup.ts'
import { callCli, MAIN } from '../run-cli.ts'

type Settings = Readonly<Record<string, number | boolean>>

function newBucket() {
  const folder = mkdtempSync(join(tmpdir(), 'millrace-bucket-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }))
  const url = pathToFileURL(folder).href
  const files = (pattern = '**') => globSync(pattern, { cwd: folder }).sort()
  const lineageOf = async (id: string) => (await chooseBackup(new DirectoryStore(url), id)).image.remoteStore!
  return { folder, url, files, lineageOf }
}

async function startOn({ url }: { readonly url: string }, more: Settings = {}) {
  const settings = {
    ...PATIENT,
    'remote.storage.url': url,
    'remote.backup.interval.ms': 3_600_000,
    'remote.log.storage.system.enable': url !== '',
    ...more,
  }
  const server = await startEmbeddedServer({ settings })
  onTestFinished(() => server.close())
  const cli = (args: string) => callCli([...args.split(' '), '--bootstrap', server.bootstrap])
  const backUp = async () => {
    await awaitFirstBackup(server)
    return (await cli('backup now')).stdout.split(' ')[1]!
  }
  const read = async (topic: string) => (await cli(`consume ${topic} --from earliest --exit-at-end`)).stdout
  return { server, cli, backUp, read }
}

/** A running cluster with a backup of a tiered and an untiered topic. */
async function startProduction(settings?: Settings) {
  const bucket = newBucket()
  const cluster = await startOn(bucket, settings)
  await cluster.cli('topic create clicks --partitions 1 --config remote.storage.enable=true')
  await cluster.cli('topic create orders --partitions 1 --config retention.ms=3600000')
  await using producer = new Producer({ bootstrap: cluster.server.bootstrap })
  await producer.send('clicks', { value: 'click' })
  await producer.send('orders', { value: 'order' })
  return { ...cluster, bucket, backupId: await cluster.backUp() }
}

test('--from changes nothing in its source, and the cluster needs nothing there afterwards', async () => {
  const { bucket: source, backupId, server } = await startProduction()
  await server.close()
  const before = source.files()
  const target = newBucket()
  const { cli, read, backUp } = await startOn(target)
  expect((await cli(`cluster restore --from ${source.url} --dry-run`)).stdout).toMatch(
    /^would restore[^]*\nclicks +1 +1 +1 /,
  )
  expect(target.files('*/*')).toEqual([])
  expect(await cli(`cluster restore --from ${source.url}`)).toMatchObject({
    code: 0,
    stdout: expect.stringContaining('every partition serves'),
    stderr: expect.not.stringContaining('warning'),
  })
  expect(source.files()).toEqual(before)
  rmSync(source.folder, { recursive: true })
  expect([await read('clicks'), await read('orders')]).toEqual(['click\n', 'order\n'])
  expect((await target.lineageOf(await backUp())).takenOver).toEqual([backupId.split('/')[0]])
})

test('a failed copy leaves the cluster empty, and a cluster with topics gets no copy', async () => {
  const production = await startProduction({ 'remote.backup.verify.enable': false })
  const { folder, url, files } = production.bucket
  const object = join(folder, files('**/*.data')[0]!)
  const bytes = readFileSync(object)
  writeFileSync(object, Buffer.from(bytes).fill(1, 0, 8))
  const { cli, read } = await startOn(newBucket())
  expect(await cli(`cluster restore --from ${url}`)).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(`${basename(object)} is damaged.*\n.*--allow-missing.*still empty`),
  })
  writeFileSync(object, bytes)
  const elsewhere = newBucket()
  expect((await cli(`cluster restore --from ${url} --target-url ${elsewhere.url}`)).stderr).toContain(
    'wrote to another place',
  )
  expect((await cli(`cluster restore --from ${url} --target-url ${elsewhere.url}/no`)).stderr).toMatch(
    /in the cluster's bucket, [^]*--target-url/,
  )
  expect(await cli(`cluster restore --from ${url}`)).toMatchObject({ code: 0 })
  expect(await read('orders')).toBe('order\n')
  const { stderr } = await cli(`cluster restore --from ${url}`)
  expect(stderr).toContain('needs an empty cluster')
  expect(stderr).not.toContain('copying')
})

test('--from warns of a backup that is about to expire, and needs a bucket to copy to', async () => {
  const { bucket, backupId } = await startProduction({ 'remote.storage.delete.delay.ms': 600_000 })
  const command = `cluster restore --from ${bucket.url} --dry-run`
  expect((await (await startOn(newBucket())).cli(command)).stderr).toMatch(
    new RegExp(`^warning: .*may expire.*millrace backup pin .*${backupId}`),
  )
  expect((await (await startOn({ url: '' })).cli(command)).stderr).toMatch(
    /which has none\n.*remote.storage.url=/,
  )
})

test('--from the own bucket under another name takes nothing over, and the result is no successor', async () => {
  const { bucket, backupId } = await startProduction()
  const alias = newBucket()
  symlinkSync(bucket.folder, join(alias.folder, 'link'), 'junction')
  const staging = await startOn(bucket)
  expect(await staging.cli(`cluster restore --from ${alias.url}/link`)).toMatchObject({
    code: 0,
    stderr: expect.stringContaining('never deletes them'),
  })
  const stagingId = await staging.backUp()
  expect((await bucket.lineageOf(stagingId)).takenOver).toEqual([])
  expect(await (await startOn(bucket)).cli('cluster restore')).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(`${stagingId} .*restored from.*\n${backupId} .* 2 .*original[^]*--backup`),
  })
})

test('after a deletion of all topics, a terminal asks for the backup, and --at names it', async () => {
  const { bucket, backupId, cli, backUp } = await startProduction()
  const beforeMs = Date.now()
  for (const topic of ['clicks', 'orders']) await cli(`topic delete ${topic} --yes`)
  await backUp()
  const fresh = await startOn(bucket)
  expect((await fresh.cli(`cluster restore --dry-run --at ${beforeMs}`)).stdout).toContain(backupId)
  expect((await fresh.cli(`cluster restore --from ${bucket.url}`)).stderr).toContain('has 2 topics that')
  if (process.platform !== 'linux') return
  const words = [
    process.execPath,
    '--conditions=source',
    MAIN,
    'cluster',
    'restore',
    '--bootstrap',
    fresh.server.bootstrap,
  ]
  const terminal = spawn('script', ['-qec', words.map(shellWord).join(' '), '/dev/null'])
  onTestFinished(() => void terminal.kill('SIGKILL'))
  let screen = ''
  terminal.stdout.on('data', (text: Buffer) => (screen += text.toString()))
  await expect.poll(() => screen).toContain('Which one? [1-2]')
  terminal.stdin.write('2\n')
  expect(await once(terminal, 'close'), screen).toEqual([0, null])
  expect(screen).toContain(`restoring backup ${backupId}`)
  expect(await fresh.read('orders')).toBe('order\n')
})

test('--take-over is rejected while the source writes, and works right after it has stopped', async () => {
  const { bucket, server } = await startProduction({ 'remote.backup.interval.ms': 500 })
  const { cli } = await startOn(bucket)
  expect(await cli('cluster restore --take-over')).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/seems to be running: it wrote .*omit --take-over/),
  })
  expect(await cli('cluster restore --take-over --force --dry-run')).toMatchObject({ code: 0 })
  await server.close()
  expect(await cli('cluster restore --take-over')).toMatchObject({ code: 0 })
})

test('a restore pins its backup, and deletes the pin of a failed attempt', async () => {
  const { bucket, backupId } = await startProduction()
  const { cli, backUp } = await startOn(bucket)
  const down = new ObjectStoreError('refused', 'the bucket is down')
  const { get } = DirectoryStore.prototype
  const reads = vi.spyOn(DirectoryStore.prototype, 'get').mockImplementation(function (
    this: DirectoryStore,
    ...args
  ) {
    return bucket.files('*/pins/*').length > 0 ? Promise.reject(down) : get.apply(this, args)
  })
  const deletions = vi.spyOn(DirectoryStore.prototype, 'delete').mockRejectedValue(down)
  expect((await cli('cluster restore')).stderr).toContain(down.message)
  const [leftover] = bucket.files('*/pins/*')
  expect(leftover).toBeDefined()
  for (const spy of [reads, deletions]) spy.mockRestore()
  expect(await cli('cluster restore')).toMatchObject({ code: 0 })
  expect(bucket.files('*/pins/*')).toHaveLength(1)
  const [storeId] = (await backUp()).split('/')
  expect(readdirSync(join(bucket.folder, storeId!, 'pins'))).toEqual([
    expect.stringContaining(`${backupId.replace('/', '-')}-cluster-`),
  ])
})

test.for([false, true])(
  'a cluster and a topic are restored from a read-only bucket, with warnings (backups on: %s)',
  async (makesBackups) => {
    const { bucket, backupId, server } = await startProduction()
    await server.close()
    const before = bucket.files()
    for (const change of ['put', 'delete'] as const) {
      const spy = vi.spyOn(DirectoryStore.prototype, change)
      spy.mockRejectedValue(new ObjectStoreError('refused', 'the bucket is read-only'))
      onTestFinished(() => spy.mockRestore())
    }
    const { cli, read } = await startOn(bucket, { 'remote.backup.enable': makesBackups })
    expect(await cli('cluster restore')).toMatchObject({
      code: 0,
      stderr: expect.stringMatching(/warning: .*not reserved.*\nwarning: .*not pinned.*read-only/),
    })
    expect(await cli(`topic restore orders --backup=${backupId} --as copy`)).toMatchObject({
      code: 0,
      stderr: expect.stringContaining('not pinned'),
    })
    expect([await read('clicks'), await read('orders'), await read('copy')]).toEqual([
      'click\n',
      'order\n',
      'order\n',
    ])
    expect(bucket.files()).toEqual(before)
  },
)

test.for([
  ['--from file:///a --take-over', 'only reads its source'],
  ['--force', '--force needs --take-over'],
  ['--endpoint http://127.0.0.1:1', '--endpoint needs --from'],
  ['--at 12', 'Give a time'],
])('cluster restore %s is a usage error', async ([args, message]) => {
  expect(await callCli(`cluster restore ${args}`.split(' '))).toMatchObject({
    code: 2,
    stderr: expect.stringContaining(message!),
  })
})

test('a restore names the groups whose next records the backup lacks', async () => {
  const { bucket, server, backUp } = await startProduction()
  {
    await using admin = new Admin({ bootstrap: server.bootstrap })
    const at = (topic: string, offset: number) => ({ topic, partition: 0, offset })
    await admin.alterGroupOffsets('behind', [at('orders', 0), at('clicks', 0)])
    await admin.alterGroupOffsets('level', [at('orders', 0)])
    await admin.alterGroupOffsets('level', [at('orders', 1)])
    await admin.deleteRecords([{ topic: 'orders', partition: 0, before: 1 }])
  }
  const backupId = await backUp()
  await server.close()
  const { cli } = await startOn(bucket)
  for (const option of [' --dry-run', '']) {
    const { code, stderr } = await cli(`cluster restore --backup=${backupId}${option}`)
    expect([code, stderr.match(/group .*/g)]).toEqual([
      0,
      [expect.stringMatching(/behind .*orders-0 \(offset 0, start 1\)\./)],
    ])
  }
})
