/** What browser tests do with the dashboard's dialogs. */
import { execFile } from 'node:child_process'
import { promisify } from 'node:util'
import type { Locator, Page } from 'playwright-core'
import { expect } from 'vitest'
import { noticesShown } from './dashboard-page.ts'
import { installedMain } from './installed-main.ts'

/** The dialog's button, once it can be pressed. */
export function ready(page: Page, name: string): Locator {
  return page.getByRole('dialog').getByRole('button', { name, disabled: false })
}

export async function notice(page: Page, text: string): Promise<void> {
  await expect.poll(() => noticesShown(page)).toContain(text)
}

/** Runs the command that the dialog shows, in a shell. */
export async function runCommand(page: Page): Promise<void> {
  const command = await page.getByRole('dialog').locator('code').textContent()
  const script = `millrace() { "$0" "$MAIN" "$@"; }; ${command}`
  await promisify(execFile)('sh', ['-c', script, process.execPath], {
    env: { ...process.env, MAIN: installedMain() },
  })
}
