import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { Producer } from '@millrace/producer-client'
import { startEmbeddedServer } from '@millrace/server'
import { expect, onTestFinished, test } from 'vitest'
import { PATIENT } from '../../../../test/rig/patient-settings.ts'
import { QUICK_COORDINATORS } from '../../../../test/rig/quick-coordinators.ts'
import { callCli, jsonLines } from '../run-cli.ts'

const DAY_MS = 86_400_000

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
  const holds = (text: string): boolean =>
    globSync(`${folder}/**/*.data`).some((file) => {
      try {
        return readFileSync(file).includes(text)
      } catch {
        // The cleanup has just deleted the file.
        return false
      }
    })
  return { url, settings, holds }
}

function commandsOf({ bootstrap }: { readonly bootstrap: string }) {
  const cli = (args: string) => callCli([...args.split(' '), '--bootstrap', bootstrap])
  const json = async (args: string) => jsonLines((await cli(`${args} --output json`)).stdout)[0]
  return {
    cli,
    list: async (options = '') => (await json(`backup list${options}`)).backups,
    backUp: async (): Promise<string> => (await json('backup now')).backupId,
    configure: (change: string, entity = '--entity-default') =>
      callCli(
        `kafka-tool kafka-configs --bootstrap-server ${bootstrap} --alter --entity-type brokers ${entity} ${change}`.split(
          ' ',
        ),
      ),
    async write(topic: string, value: string) {
      await using producer = new Producer({ bootstrap })
      await producer.sendMany(topic, [{ value }])
    },
  }
}

test('backups are kept for a week by default, and the list follows a change of the policy', async () => {
  const { url, settings } = newBucket()
  await using server = await startEmbeddedServer({ settings })
  const { cli, list, backUp, configure, write } = commandsOf(server)
  await write('orders', 'one')
  await backUp()
  const daysOf = ([first]) => Math.round((first.earliestAtMs - first.backupAtMs) / DAY_MS)
  expect(daysOf(await list())).toBe(7)
  expect((await cli('backup list')).stdout).toMatch(/EXPIRES +NOTES +CLUSTER\n.*Z .*Z.* daily/)
  const change = '--add-config remote.backup.retention.weekly=4'
  expect((await configure(change, '--entity-name 1')).stderr).toContain('applies to the whole cluster')
  expect((await configure('--add-config remote.backup.retention.daily=-1')).code).toBe(1)
  expect(await configure(change)).toMatchObject({ code: 0 })
  await expect.poll(async () => daysOf(await list())).toBe(28)
  await backUp()
  await server.close()
  expect(daysOf(await list(` --from ${url}`))).toBe(28)
})

test('a short delay erases records soon, but not those of a pinned backup or of a restored cluster', async () => {
  const { settings, holds } = newBucket({ 'remote.storage.delete.delay.ms': 300 })
  await using server = await startEmbeddedServer({ settings })
  const { cli, list, backUp, write } = commandsOf(server)
  await cli('topic create orders --partitions 1 --config remote.storage.enable=true')
  await cli('topic create other --partitions 1')
  await write('orders', 'secret')
  const id = await backUp()
  const pin = (command: string, options = '') =>
    callCli(`backup ${command} --bootstrap ${server.bootstrap}${options} -- ${id}`.split(' '))
  expect((await pin('pin')).stdout).toBe(`backup ${id} is pinned\n`)
  expect((await pin('pin')).stdout).toContain('already pinned')
  await cli('topic delete orders')
  const expiring = await backUp()
  const ids = async () => (await backUp(), (await list()).map(({ backupId }) => backupId))
  await expect.poll(ids).not.toContain(expiring)
  expect((await cli('backup list')).stdout).toMatch(/not while pinned .*pinned by a user/)

  await using staging = await startEmbeddedServer({ settings })
  const restored = commandsOf(staging)
  expect(await restored.cli(`cluster restore --backup=${id}`)).toMatchObject({ code: 0 })
  const [stagingId] = (await restored.backUp()).split('/')
  expect((await pin('unpin')).stderr).toContain(`still pinned by the restored cluster ${stagingId}`)
  await expect.poll(ids).not.toContain(id)
  expect((await cli('backup list')).stdout).toContain(
    `some objects of ${id} are pinned by the restored cluster`,
  )
  expect((await restored.cli('consume orders --from earliest --exit-at-end')).stdout).toContain('secret')
  await staging.close()

  expect(await pin('unpin')).toMatchObject({
    code: 1,
    stderr: expect.stringContaining(`--cluster=${stagingId}`),
  })
  expect(await pin('unpin', ` --cluster=${stagingId}`)).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('--yes'),
  })
  expect(holds('secret')).toBe(true)
  expect((await pin('unpin', ` --cluster=${stagingId} --yes`)).stdout).toContain(
    `deleted backup ${stagingId}/`,
  )
  await expect.poll(() => holds('secret')).toBe(false)
})

test('a pin needs an existing backup', async () => {
  const { settings } = newBucket()
  await using server = await startEmbeddedServer({ settings })
  const { backUp, write } = commandsOf(server)
  await write('orders', 'one')
  const pin = (id: string) => callCli(['backup', 'pin', '--bootstrap', server.bootstrap, '--', id])
  const id = await backUp()
  expect(await pin(`${id}0`)).toMatchObject({ code: 1, stderr: expect.stringContaining('has no backup') })
})

test('the status reports what stops the cleanup, until it is repaired', async () => {
  const { url, settings } = newBucket({ 'remote.storage.delete.delay.ms': 300 })
  await using server = await startEmbeddedServer({ settings })
  const { cli, backUp, write } = commandsOf(server)
  await write('orders', 'one')
  const id = await backUp()
  await cli(`backup pin ${id}`)
  const [pin] = globSync(`${fileURLToPath(url)}/*/pins/*`)
  const damaged = pin.replace('-user-', '-topic-')
  writeFileSync(damaged, 'not a pin')
  const status = async () => (await cli('backup status')).stderr
  await expect.poll(status).toMatch(/no records are deleted from the bucket.*\.pin is damaged/)
  rmSync(damaged)
  await expect.poll(status).toBe('')
})

test('backup delete shows what is lost, deletes only with --yes, and backups resume', async () => {
  const { settings, holds } = newBucket({
    'remote.storage.delete.delay.ms': 300,
    'remote.backup.retention.daily': 7,
  })
  await using server = await startEmbeddedServer({ settings })
  const { cli, list, backUp, write } = commandsOf(server)
  await write('orders', 'needed')
  // The first scheduled backup could otherwise end after the requested one, and be the newest.
  await expect.poll(async () => (await list()).length).toBeGreaterThan(0)
  await write('debug', 'junk')
  const id = await backUp()
  await cli('topic delete debug')
  expect((await cli('backup delete')).code).toBe(2)
  expect((await cli(`backup delete --up-to=${id} --dry-run`)).stdout).toMatch(
    /debug .* records of this deleted topic[^]*NO complete backup remains/,
  )
  expect(await cli('backup delete --all')).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('--yes'),
  })
  expect(holds('junk')).toBe(true)
  const { stdout } = await cli('backup delete --all --yes --output json')
  expect(jsonLines(stdout)[0]).toMatchObject({
    topics: [{ name: 'debug', isDeleted: true }],
    remainingId: null,
  })
  expect([holds('junk'), holds('needed')]).toEqual([false, true])
  await expect.poll(async () => (await list()).length).toBeGreaterThan(0)
  expect((await cli('backup verify')).code).toBe(0)
})
