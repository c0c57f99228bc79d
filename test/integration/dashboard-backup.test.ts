/** The dashboard of a cluster with a bucket, in a real browser. */
import { mkdirSync, mkdtempSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Admin } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import type { Browser } from 'playwright-core'
import { afterAll, describe, expect, it } from 'vitest'
import { startEmbeddedServer } from '../../packages/server/src/index.ts'
import { openBrowser, openPage, serveDashboard } from '../rig/dashboard-page.ts'

const browser = await openBrowser()

describe.skipIf(browser === null)('the dashboard of a cluster with a bucket', () => {
  const parent = mkdtempSync(join(tmpdir(), 'millrace-bucket-'))
  afterAll(async () => {
    await browser?.close()
    rmSync(parent, { recursive: true, force: true, maxRetries: 3 })
  })

  it('shows the newest backup and the sizes, and then what a failing bucket puts at risk', async () => {
    const folder = join(parent, '<i>bucket')
    mkdirSync(folder)
    await using server = await startEmbeddedServer({
      settings: {
        'remote.storage.url': `file://${folder}`,
        'remote.backup.interval.ms': 500,
        'remote.storage.upload.interval.ms': 1,
        'remote.log.storage.system.enable': true,
      },
    })
    const { bootstrap } = server
    await using admin = new Admin({ bootstrap })
    await using producer = new Producer({ bootstrap })
    await admin.createTopics([
      { name: 'clicks', partitions: 1, configs: { 'remote.storage.enable': 'true' } },
      { name: 'orders', partitions: 1 },
    ])
    await producer.send('clicks', { value: Buffer.alloc(30_000) })
    await using served = await serveDashboard({ bootstrap })
    const { page, failures } = await openPage(browser as Browser, served.url)
    const textOf = (selector: string) => () => page.locator(selector).innerText()
    await expect
      .poll(textOf('.bucket'))
      .toMatch(/The last \d+ s\s+0 B of records\s+Newest backup\s+\d\d:[^]*30 kB/)
    await expect.poll(textOf('.topics')).toContain('30 kB on disks · 30 kB tiered to the bucket')

    renameSync(folder, join(parent, 'away'))
    writeFileSync(folder, '')
    await producer.send('orders', { value: Buffer.alloc(20_000) })
    await expect
      .poll(textOf('.verdict'))
      .toMatch(/The last backup failed[^]*<i>bucket[^]*orders-0 has trouble with the bucket/)
    await expect.poll(textOf('.bucket')).toMatch(/20 kB of records[^]*<i>bucket/)
    expect(failures).toEqual([])
    await page.close()
  })
})
