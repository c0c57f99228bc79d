/** Nodes of 0.5.0 ignore what later releases add to the requests and the metadata of backups. */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { Cluster as Client } from '@millrace/client'
import { BackupAction } from '@millrace/protocol'
import { expect, it, onTestFinished } from 'vitest'
import { ApplicationRig } from '../../packages/cli/test/application-rig.ts'
import { awaitFirstBackup } from '../../packages/cli/test/first-backup.ts'
import { Cluster } from '../rig/cluster.ts'
import { installedMain } from '../rig/installed-main.ts'
import { PATIENT } from '../rig/patient-settings.ts'

const [OLD, NEW] = [installedMain('3463568'), installedMain()]

it('during an upgrade from 0.5.0, group restore and backup delete do all of their job or nothing', async () => {
  const bucket = mkdtempSync(join(tmpdir(), 'millrace-bucket-'))
  onTestFinished(() => rmSync(bucket, { recursive: true, force: true }))
  const settings = {
    ...PATIENT,
    'remote.storage.url': pathToFileURL(bucket).href,
    'remote.backup.interval.ms': 3_600_000,
  }
  await using cluster = await Cluster.start({ main: OLD, controllers: 1, brokers: 1, settings })
  const rig = new ApplicationRig(cluster.bootstrap)
  onTestFinished(() => rig.close())
  await rig.count('transform', 'bank', 'aba', { a: 2, b: 1 })
  await awaitFirstBackup(cluster)
  const backup = `--backup=${(await rig.succeeds('backup now')).stdout.split(' ')[1]}`
  await rig.count('transform', 'bank', 'ab', { a: 3, b: 2 })
  const snapshot = async () => [
    await rig.admin.listTopics(),
    await rig.admin.listGroupOffsets('bank'),
    readdirSync(bucket, { recursive: true }).filter((path) => /\.(?:backup|pin)$/.test(String(path))),
  ]
  const expectNoChange = async (line: string) => {
    const before = await snapshot()
    expect(await rig.cli(line)).toMatchObject({
      code: 1,
      stderr: expect.stringContaining('Upgrade every node'),
    })
    expect(await snapshot()).toEqual(before)
  }
  await expectNoChange(`group restore bank ${backup}`)
  await expectNoChange('backup delete --all --yes')

  const broker = cluster.node(1)
  expect(await broker.stop(), broker.output).toBe(0)
  broker.main = NEW
  await cluster.startAll()
  await expectNoChange('backup delete --all --yes')
  await rig.succeeds(`group restore bank ${backup}`)
  await rig.count('transform', 'bank', 'ab', { a: 4, b: 3 })
})

it('a broker of 0.5.0 and a newer one each make a complete backup of the other', async () => {
  const bucket = mkdtempSync(join(tmpdir(), 'millrace-bucket-'))
  onTestFinished(() => rmSync(bucket, { recursive: true, force: true }))
  const settings = { ...PATIENT, 'remote.storage.url': pathToFileURL(bucket).href }
  await using cluster = await Cluster.start({ main: OLD, controllers: 1, brokers: 2, settings })
  const broker = cluster.node(2)
  expect(await broker.stop(), broker.output).toBe(0)
  broker.main = NEW
  await cluster.startAll()
  const rig = new ApplicationRig(cluster.bootstrap)
  onTestFinished(() => rig.close())
  await rig.admin.createTopics([{ name: 'data', assignments: [[1], [2]] }])
  const client = new Client({ bootstrap: cluster.bootstrap })
  onTestFinished(() => client.close())
  await client.refresh(['data'])
  for (const [round, requester] of client.metadata.brokers.entries()) {
    for (const partition of [0, 1]) await rig.producer.send('data', { value: 'a', partition })
    const request = { action: BackupAction.create, timeoutMs: 30_000 }
    const { errorMessage, topics } = await client.request(requester, 'Backup', request)
    const ends = topics.find(({ name }) => name === 'data')?.partitions.map(({ endOffset }) => endOffset)
    expect(ends, errorMessage ?? '').toEqual([round + 1, round + 1])
  }
  expect(client.metadata.brokers).toHaveLength(2)
  const trims = [0, 1].map((partition) => ({ topic: 'data', partition, before: 1, yieldsToBackups: true }))
  expect(await rig.admin.deleteRecords(trims)).toMatchObject([{ logStartOffset: 1 }, { logStartOffset: 1 }])
})
