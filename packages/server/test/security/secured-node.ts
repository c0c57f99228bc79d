/** What the tests of secured nodes share: files, a log to look into, and a client that reports its principal. */
import { subscribe, unsubscribe } from 'node:diagnostics_channel'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Logger } from '@millrace/base'
import { requestChannel, type ServedRequest } from '@millrace/net'
import { Admin, type ClientOptions } from '../../../client/src/index.ts'

/** The path of a file in test/vectors/key-stores. */
export function store(name: string): string {
  return join(import.meta.dirname, '../../../../test/vectors/key-stores', name)
}

export const CA = store('ca.pem')

/** A client's TLS options, with the key and certificate in this file. */
export function showing(name: string): { ca: string; cert: string; key: string } {
  const pem = readFileSync(store(name), 'utf8')
  return { ca: CA, cert: pem.slice(pem.indexOf('-----BEGIN CERT')), key: pem }
}

export const SSL_NODE = {
  listeners: 'SSL://127.0.0.1:0',
  'ssl.keystore.location': store('node.pem'),
  'ssl.truststore.location': CA,
}

export function temporaryFolder(): { readonly path: string } & Disposable {
  const path = mkdtempSync(join(tmpdir(), 'millrace-secured-'))
  return { path, [Symbol.dispose]: () => rmSync(path, { recursive: true }) }
}

export function keptLog(): Logger & { text(): string } {
  const lines: string[] = []
  const keep = (fields: object, message: string): void =>
    void lines.push(
      `${message} ${JSON.stringify(fields, (_key, value: unknown) => (value instanceof Error ? value.stack : value))}`,
    )
  const log = {
    debug: keep,
    info: keep,
    warn: keep,
    error: keep,
    child: () => log,
    text: () => lines.join('\n'),
  }
  return log
}

/** Asks the cluster something. @returns the principal that the broker saw, or the client's error */
export async function principalSeen(options: ClientOptions): Promise<string> {
  let principal = 'nobody'
  const listen = (message: unknown): void => {
    const { request, requester } = message as ServedRequest
    if (request.api === 'Metadata' && requester.clientId === 'who') principal = requester.principal
  }
  subscribe(requestChannel.name, listen)
  try {
    await using admin = new Admin({ clientId: 'who', ...options })
    await admin.listTopics()
    return principal
  } catch (error) {
    return String(error)
  } finally {
    unsubscribe(requestChannel.name, listen)
  }
}
