/** A broker with one listener of any protocol, the files that it needs for TLS, and a topic. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Admin, type ClientOptions } from '@millrace/client'
import { Authority } from '../../rig/certificates.ts'
import { millrace, type RunningSystem } from '../../rig/system.ts'

export const TOPIC = 'bench'
export const ADMIN = { mechanism: 'scram-sha-256', username: 'admin', password: 'bench-secret' } as const
export const FIRST_USER = [`initial.user.name=${ADMIN.username}`, `initial.user.password=${ADMIN.password}`]

export interface TlsFiles extends Disposable {
  readonly authority: Authority
  /** Paths of PEM files. */
  readonly ca: string
  readonly keystore: string
}

export interface BrokerPlan {
  readonly protocol?: 'SSL' | 'SASL_SSL' | 'SASL_PLAINTEXT'
  readonly settings?: readonly string[]
  /** What a client needs to get in. */
  readonly client?: Omit<ClientOptions, 'bootstrap'>
  readonly commit?: string
  readonly pin?: string
}

export interface Broker extends RunningSystem, AsyncDisposable {
  readonly client: ClientOptions
}

export async function tlsFiles(): Promise<TlsFiles> {
  const folder = mkdtempSync(join(tmpdir(), 'millrace-bench-tls-'))
  const authority = await Authority.create()
  const { key, cert } = await authority.issue(['127.0.0.1'])
  const [ca, keystore] = [join(folder, 'ca.pem'), join(folder, 'node.pem')]
  writeFileSync(ca, authority.cert)
  writeFileSync(keystore, `${key}\n${cert}`, { mode: 0o600 })
  return { authority, ca, keystore, [Symbol.dispose]: () => rmSync(folder, { recursive: true }) }
}

/** Resolves when `TOPIC` exists, with one partition. */
export async function startBroker({
  protocol,
  settings = [],
  client,
  commit,
  pin,
}: BrokerPlan): Promise<Broker> {
  const listener = protocol === undefined ? [] : [`listener.security.protocol.map=PLAINTEXT:${protocol}`]
  const running = await millrace('os', [...listener, ...settings], commit).start({ pin })
  const options = { ...client, bootstrap: running.bootstrap }
  try {
    await using admin = new Admin(options)
    await admin.createTopics([{ name: TOPIC, partitions: 1 }])
  } catch (error) {
    await running.stop()
    throw error
  }
  return { ...running, client: options, [Symbol.asyncDispose]: () => running.stop() }
}
