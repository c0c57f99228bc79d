/** Reads a webhook's URL, secrets and headers. Errors don't quote the options' values, in case a secret was given by mistake. */
import { readFile } from 'node:fs/promises'
import { ConfigError } from '@millrace/client'
import { webhook } from '@millrace/webhook'
import type { WebhookMessage } from '@millrace/webhook'
import { usageError } from '../program/cli-error.ts'
import { decodeSecret } from '../security/secret-text.ts'

export interface WebhookSettings {
  readonly url?: string
  readonly urlEnv?: string
  readonly secretFile?: string
  readonly secretEnv?: string
  readonly headerFile?: string
  readonly body: 'event' | 'value'
}

/** @throws CliError */
export async function createWebhook(
  settings: WebhookSettings,
): Promise<ReturnType<typeof webhook<WebhookMessage>>> {
  const url = settings.url ?? readVariable('--url-env', settings.urlEnv)
  if (url === undefined) throw usageError('the URL is missing', 'Give --url or --url-env.')
  const secret =
    (await readText('--secret-file', settings.secretFile)) ?? readVariable('--secret-env', settings.secretEnv)
  if (secret === undefined) throw usageError('the secret is missing', 'Give --secret-file or --secret-env.')
  const headers = parseHeaders((await readText('--header-file', settings.headerFile)) ?? '')
  const body = settings.body === 'value' ? ({ value }: WebhookMessage): unknown => value ?? '' : undefined
  try {
    return webhook({ url, secret, headers, body })
  } catch (error) {
    // Invalid settings have the exit code of a usage error.
    throw error instanceof ConfigError ? usageError(error.message) : error
  }
}

function readVariable(option: string, name: string | undefined): string | undefined {
  if (name === undefined) return undefined
  if (Object.hasOwn(process.env, name)) return process.env[name]
  throw usageError(`the variable that ${option} names is not set`, 'Give its name without $, and export it.')
}

async function readText(option: string, path: string | undefined): Promise<string | undefined> {
  if (path === undefined) return undefined
  const bytes = await readFile(path).catch(({ code }: NodeJS.ErrnoException) => {
    throw usageError(`the file of ${option} can't be read (${code})`, 'Check its path and its permissions.')
  })
  return decodeSecret(bytes, `the file of ${option}`)
}

function parseHeaders(text: string): Record<string, string> {
  const headers = new Map<string, string>()
  for (const [index, line] of text.split(/\r\n?|\n/).entries()) {
    if (/^\s*(#|$)/.test(line)) continue
    const [, name, value] = /^\s*([^\s:]+)\s*:(.*)$/.exec(line) ?? []
    if (name === undefined || headers.has(name.toLowerCase()))
      throw usageError(
        `line ${index + 1} of --header-file is not a new header`,
        'Write each header once, as "Name: value".',
      )
    headers.set(name.toLowerCase(), value!)
  }
  return Object.fromEntries(headers)
}
