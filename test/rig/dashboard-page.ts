/** Serves the dashboard from this process, for a cluster of other processes, and opens it in Debian's Chromium. */
import { once } from 'node:events'
import { createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { createDashboard, type DashboardOptions } from '@millrace/dashboard'
import { type Browser, chromium, type Page } from 'playwright-core'
import { WAIT_MS } from './time-limits.ts'
import { findTool, onPath } from './tool.ts'

const FLAGS = [
  '--no-sandbox',
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
]

/** A notice goes away after a few seconds, so the page keeps their texts for a test that looks late. */
const KEEP_NOTICES = `{
  const shown = (globalThis.noticesShown = new Set())
  new MutationObserver(() => {
    for (const notice of document.querySelectorAll('.notice')) shown.add(notice.textContent)
  }).observe(document, { subtree: true, childList: true, characterData: true })
}`

/** Null, with a loud line, where there is none. */
export async function openBrowser(): Promise<Browser | null> {
  // The headless shell is the same engine without the browser's own user interface, which costs CPU time for each page.
  const executablePath = onPath('chromium-headless-shell') ?? findTool('chromium', 'chromium-headless-shell')
  return executablePath === null
    ? null
    : await chromium.launch({ executablePath, args: FLAGS, timeout: WAIT_MS })
}

export interface ServedDashboard extends AsyncDisposable {
  readonly url: string
}

export async function serveDashboard(options: DashboardOptions): Promise<ServedDashboard> {
  const dashboard = createDashboard(options)
  const server = createServer((request, response) => {
    dashboard.handle(request, response).then(
      (isKnown) => isKnown || response.writeHead(404).end(),
      (error: unknown) => response.destroy(error as Error),
    )
  })
  server.listen({ host: '127.0.0.1', port: 0 })
  await once(server, 'listening')
  return {
    url: `http://127.0.0.1:${(server.address() as AddressInfo).port}`,
    async [Symbol.asyncDispose]() {
      const isClosed = once(server, 'close')
      server.close()
      server.closeAllConnections()
      await Promise.all([isClosed, dashboard.close()])
    },
  }
}

/** A page that collects its exceptions and policy violations in `failures`, to be checked at the end. */
export async function openPage(
  browser: Browser,
  url: string,
): Promise<{ readonly page: Page; readonly failures: string[] }> {
  const page = await browser.newPage({ viewport: { width: 1400, height: 1000 } })
  page.setDefaultTimeout(WAIT_MS)
  await page.addInitScript(KEEP_NOTICES)
  const failures: string[] = []
  page.on('pageerror', (error) => failures.push(error.message))
  page.on('console', (message) => {
    if (message.type() === 'error') failures.push(message.text())
  })
  await page.goto(url)
  return { page, failures }
}

/** The notices that the page has shown since it was loaded, one in each line. */
export function noticesShown(page: Page): Promise<string> {
  return page.evaluate("[...noticesShown].join('\\n')")
}
