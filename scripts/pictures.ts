/**
 * Makes the screenshots in docs/pictures from real runs, on Linux with Chromium. `--review` also saves each view
 * of the dashboard, light and dark, wide and narrow, for checking after a change.
 *
 *   node --conditions=source scripts/pictures.ts [--no-chaos] [--review FOLDER] [--base-port 9092]
 */
import { mkdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import type { Page } from 'playwright-core'
import { root } from '../test/rig/broker-process.ts'
import { openBrowser, openPage } from '../test/rig/dashboard-page.ts'
import { scriptArguments } from '../test/rig/script-arguments.ts'
import { RecordedTerminal } from './pictures/recorded-terminal.ts'
import { startTraffic } from './pictures/traffic.ts'

const { values: flags } = scriptArguments(import.meta.filename, {
  options: { 'no-chaos': { type: 'boolean' }, review: { type: 'string' }, 'base-port': { type: 'string' } },
})

const FOLDER = join(root, 'docs/pictures')
const WIDE = { width: 1360, height: 900 }
const NARROW = { width: 400, height: 800 }

async function saveForReview(page: Page, view: string): Promise<void> {
  if (flags.review === undefined) return
  for (const size of [NARROW, WIDE]) {
    await page.setViewportSize(size)
    for (const colorScheme of ['dark', 'light'] as const) {
      await page.emulateMedia({ colorScheme })
      await page.screenshot({
        path: join(flags.review, `${view}-${size.width}-${colorScheme}.png`),
        fullPage: true,
      })
    }
  }
}

async function pictureDashboard(page: Page): Promise<void> {
  await page
    .getByRole('status')
    .getByText(/billing.* falls behind/)
    .waitFor({ timeout: 120_000 })
  await page.getByRole('link', { name: /billing/ }).click()
  await saveForReview(page, 'overview')
  await page.goBack()
  await page.getByRole('link', { name: 'flights', exact: true }).click()
  await page.getByRole('searchbox', { name: /Filter/ }).fill('$.delay > 120')
  await page.getByText(/Searched all/).waitFor()
  await page.getByRole('list', { name: 'Records, newest first' }).getByRole('link').first().click()
  await page.getByRole('button', { name: 'Edit and send' }).waitFor()
  await saveForReview(page, 'record')
  await page.screenshot({ path: join(FOLDER, 'dashboard.png') })
  await page.getByRole('button', { name: 'Edit and send' }).click()
  await saveForReview(page, 'edit')
}

async function pictureCluster(): Promise<void> {
  await using browser = await openBrowser()
  if (browser === null) throw new Error('the pictures need Chromium')
  const port = flags['base-port'] === undefined ? '' : ` --base-port ${Number(flags['base-port'])}`
  await using dev = new RecordedTerminal(`scripts/millrace dev${port}`)
  const { page } = await openPage(browser, await dev.find(/dashboard (http\S+)\s/))
  await page.setViewportSize(WIDE)
  await page.getByRole('status').getByText('and no topic yet').waitFor()
  await saveForReview(page, 'empty')
  await using running = new AsyncDisposableStack()
  running.use(await startTraffic(await dev.find(/MILLRACE_BOOTSTRAP=(\S+)\s/)))
  await pictureDashboard(page)
  writeFileSync(join(FOLDER, 'dev.svg'), dev.svg())
}

async function pictureChaos(): Promise<void> {
  await using chaos = new RecordedTerminal('scripts/chaos run --minutes 0.5 --seed 7')
  await chaos.succeeded()
  writeFileSync(join(FOLDER, 'chaos.svg'), chaos.svg())
}

mkdirSync(FOLDER, { recursive: true })
await pictureCluster()
if (flags['no-chaos'] !== true) await pictureChaos()
