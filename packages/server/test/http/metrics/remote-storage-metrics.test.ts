import { mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect, onTestFinished, test } from 'vitest'
import { QUICK_COORDINATORS } from '../../../../../test/rig/quick-coordinators.ts'
import { Admin } from '../../../../client/src/index.ts'
import { Producer } from '../../../../producer-client/src/index.ts'
import { backupMetrics, logMetrics, remoteMetrics } from '../../../src/http/metrics/metric-table.ts'
import { startEmbeddedServer } from '../../../src/index.ts'

async function start(settings: Record<string, string | number | boolean>) {
  const parent = mkdtempSync(join(tmpdir(), 'millrace-bucket-'))
  const folder = mkdtempSync(join(parent, 'bucket-'))
  const server = await startEmbeddedServer({
    settings: {
      ...QUICK_COORDINATORS,
      'http.listeners': '127.0.0.1:0',
      'remote.storage.url': pathToFileURL(folder).href,
      'remote.log.manager.task.interval.ms': 20,
      'remote.storage.upload.interval.ms': 1,
      ...settings,
    },
  })
  const admin = new Admin({ bootstrap: server.bootstrap })
  const producer = new Producer({ bootstrap: server.bootstrap })
  onTestFinished(async () => {
    await Promise.all([admin.close(), producer.close()])
    await server[Symbol.asyncDispose]()
    rmSync(parent, { recursive: true, force: true, maxRetries: 3 })
  })
  const sample = async (series: string): Promise<number | undefined> => {
    const lines = (await (await fetch(`http://${server.httpListener}/metrics`)).text()).split('\n')
    const line = lines.find((each) => each.startsWith(`${series} `))
    return line === undefined ? undefined : Number(line.slice(series.length))
  }
  return { folder, admin, producer, sample }
}

const ofOrders = ({ name }: { readonly name: string }): string => `${name}{topic="orders"}`

test('a broker shows what would be lost while its bucket fails, and that it has recovered', async () => {
  const { folder, admin, producer, sample } = await start({ 'remote.backup.interval.ms': 200 })
  await admin.createTopics([{ name: 'orders', partitions: 2 }])
  const write = () =>
    producer.sendMany(
      'orders',
      [0, 1].map((partition) => ({ partition, value: Buffer.alloc(1000) })),
    )
  await write()
  await expect.poll(() => sample(ofOrders(remoteMetrics.bytes))).toBeGreaterThan(2000)
  await expect.poll(() => sample(backupMetrics.unsavedBytes.name)).toBe(0)
  expect(await sample(backupMetrics.interval.name)).toBe(0.2)
  expect(await sample(backupMetrics.failed.name)).toBe(0)

  renameSync(folder, `${folder}-away`)
  writeFileSync(folder, '')
  await write()
  await expect.poll(() => sample(remoteMetrics.faults.name)).toBe(2)
  await expect.poll(() => sample(backupMetrics.failed.name)).toBe(1)
  expect(await sample(ofOrders(remoteMetrics.lagBytes))).toBeGreaterThan(2000)
  expect(await sample(ofOrders(backupMetrics.unsavedBytes))).toBeGreaterThan(2000)
  await expect.poll(() => sample(ofOrders(remoteMetrics.lagSeconds))).toBeGreaterThan(0)
  await expect.poll(() => sample(backupMetrics.age.name)).toBeGreaterThan(0.3)

  rmSync(folder)
  renameSync(`${folder}-away`, folder)
  for (const { name } of [
    remoteMetrics.faults,
    remoteMetrics.lagBytes,
    backupMetrics.failed,
    backupMetrics.unsavedBytes,
  ])
    await expect.poll(() => sample(name)).toBe(0)
})

test('records that are only in the bucket count as lag, and a cluster without backups shows none', async () => {
  const { admin, producer, sample } = await start({
    'remote.backup.enable': false,
    'remote.log.storage.system.enable': true,
    'log.retention.check.interval.ms': 20,
  })
  const configs = { 'remote.storage.enable': 'true', 'local.retention.ms': '1', 'segment.ms': '1' }
  await admin.createTopics([{ name: 'orders', partitions: 1, configs }])
  for (let at = 0; at < 10; at++) await producer.send('orders', { value: Buffer.alloc(1000) })
  await admin.alterGroupOffsets('billing', [{ topic: 'orders', partition: 0, offset: 1 }])
  const place = '{topic="orders",partition="0"}'
  await expect.poll(() => sample(logMetrics.size.name + place)).toBeLessThan(5000)
  expect(await sample(logMetrics.startOffset.name + place)).toBe(0)
  await expect.poll(() => sample('kafka_consumergroup_lag{consumergroup="billing",topic="orders"}')).toBe(9)
  expect(await sample(ofOrders(remoteMetrics.bytes))).toBeGreaterThan(5000)
  for (const { name } of Object.values(backupMetrics)) expect(await sample(name)).toBeUndefined()
})
