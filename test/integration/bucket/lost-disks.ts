/** A secured cluster under load loses all its disks, twice. After each restore the same applications go on. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { fileURLToPath } from 'node:url'
import { Admin, type ClientOptions } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { Producer } from '@millrace/producer-client'
import { expect, it, onTestFinished, vi } from 'vitest'
import { Authority } from '../../rig/certificates.ts'
import { freePort } from '../../rig/free-port.ts'
import { FROM_SOURCES } from '../../rig/from-sources.ts'
import type { S3Server } from '../../rig/s3-server.ts'
import { type BankEvent, entries, entriesOf, PASSWORDS, progress, totals } from './bank.ts'
import { BucketCluster, TIERED, WAIT } from './bucket-cluster.ts'

const WORKER = fileURLToPath(new URL('./bank-worker.ts', import.meta.url))
const PARTITIONS = [0, 1, 2]
/** Each phase of the load has at least this many transfers. */
const STEP = 12
const ACLS = [
  'shop --producer --topic entries --topic progress --transactional-id-prefix shop-',
  'shop --operation read --topic progress',
  'bank --consumer --state --topic entries --group bank --transactional-id-prefix bank-',
  'bank --producer --topic totals',
  'audit --consumer --topic entries --group audit',
]

interface Secured {
  readonly rig: BucketCluster
  readonly bootstrap: string
  readonly authorityFile: string
  login(username: keyof typeof PASSWORDS): ClientOptions
}

/** One process with the bank's applications. */
class Applications {
  resumed: number | null = null
  acknowledged = 0
  /** By partition, the offsets that the audit has got. */
  readonly audited: number[][] = PARTITIONS.map(() => [])
  readonly kill: () => Promise<unknown>
  readonly #failure: Promise<never>

  constructor({ bootstrap, authorityFile }: Secured, lastTransfer: number) {
    const args = [...FROM_SOURCES, WORKER, bootstrap, authorityFile, String(lastTransfer)]
    const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'pipe'] })
    let errors = ''
    child.stderr.on('data', (text: Buffer) => (errors += text.toString()))
    createInterface(child.stdout).on('line', (line) => this.#note(JSON.parse(line) as BankEvent))
    const closed = once(child, 'close')
    this.#failure = new Promise((_resolve, reject) =>
      child.on('close', (code) => code === null || reject(new Error(`the applications ended: ${errors}`))),
    )
    this.kill = () => {
      child.kill('SIGKILL')
      return closed
    }
    onTestFinished(async () => void (await this.kill()))
  }

  /** Repeats the assertions until they hold, unless the applications fail. */
  until<T>(check: () => T | Promise<T>): Promise<T> {
    return Promise.race([this.#failure, vi.waitFor(check, WAIT)])
  }

  /** The time limit applies to each transfer. */
  async reaches(transfer: number): Promise<void> {
    while (this.acknowledged < transfer) {
      const { acknowledged } = this
      await this.until(() => expect(this.acknowledged).toBeGreaterThan(acknowledged))
    }
  }

  #note(event: BankEvent): void {
    if (event.kind === 'audited') this.audited[event.partition]!.push(event.offset)
    else this[event.kind] = event.transfer
  }
}

async function startSecured(server: S3Server): Promise<Secured> {
  const folder = mkdtempSync(join(tmpdir(), 'millrace-bank-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const file = (name: string, content: string): string => {
    writeFileSync(join(folder, name), content, { mode: 0o600 })
    return join(folder, name)
  }
  const authority = await Authority.create()
  const { key, cert } = await authority.issue(['127.0.0.1'])
  const authorityFile = file('ca.pem', authority.cert)
  const addresses: string[] = []
  const rig = await BucketCluster.start(server, {
    brokers: 3,
    // The rig waits for a broker on a listener without security. No ACL allows anything there.
    async listeners(role, address) {
      if (role === 'controller') return `CONTROLLER://${address}`
      const secured = `127.0.0.1:${await freePort()}`
      addresses.push(secured)
      return `PLAINTEXT://${address},SASL_SSL://${secured}`
    },
    settings: {
      'listener.security.protocol.map': 'CONTROLLER:SASL_SSL',
      'inter.broker.listener.name': 'SASL_SSL',
      'ssl.keystore.location': file('node.pem', `${key}\n${cert}`),
      'ssl.truststore.location': authorityFile,
      'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-512',
      'sasl.node.username': 'node',
      'sasl.node.password': `\${file:${file('node.password', PASSWORDS.node)}}`,
      'initial.user.name': 'admin',
      'initial.user.password': `\${file:${file('admin.password', PASSWORDS.admin)}}`,
      'super.users': 'User:admin',
      'authorizer.class.name': 'StandardAuthorizer',
      'remote.storage.object.bytes': 4096,
    },
  })
  const bootstrap = addresses.join()
  const properties = [
    'security.protocol=SASL_SSL',
    `ssl.truststore.location=${authorityFile}`,
    'ssl.truststore.type=PEM',
    'sasl.mechanism=SCRAM-SHA-512',
    `sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required username="admin" password="${PASSWORDS.admin}";`,
  ]
  rig.connection = [
    '--bootstrap',
    bootstrap,
    '--command-config',
    file('admin.properties', properties.join('\n')),
  ]
  rig.secrets.push(...Object.values(PASSWORDS))
  const login: Secured['login'] = (username) => ({
    bootstrap,
    tls: { ca: authority.cert },
    sasl: { mechanism: 'scram-sha-512', username, password: PASSWORDS[username] },
  })
  return { rig, bootstrap, authorityFile, login }
}

async function openBank({ rig, login }: Secured): Promise<void> {
  await using admin = new Admin(login('admin'))
  await admin.setScramUsers(
    (['shop', 'bank', 'audit'] as const).map((name) => ({ name, password: PASSWORDS[name] })),
  )
  const layout = { partitions: PARTITIONS.length, replicationFactor: 3 }
  await admin.createTopics([
    // After a restore, this topic's old records are only in the bucket.
    { name: entries.name, ...layout, configs: TIERED },
    { name: totals.name, ...layout, configs: { 'retention.ms': '123456789' } },
    { name: progress.name, ...layout, configs: { 'cleanup.policy': 'compact' } },
  ])
  await Promise.all(ACLS.map((acl) => rig.succeeds(`acl add ${acl}`)))
}

/** What a restore must bring back besides the records. */
async function metadataOf({ rig, login }: Secured): Promise<unknown> {
  await using admin = new Admin(login('admin'))
  const names = (await admin.listTopics())
    .map(({ name }) => name)
    .filter((name) => !name.startsWith('__'))
    .sort()
  const topics = await admin.describeTopics(names)
  return {
    replicas: topics.map(({ name, partitions }) => [name, partitions.map(({ replicas }) => replicas.length)]),
    configs: await admin.describeConfigs(names.map((name) => ({ type: 'topic', name }))),
    schemas: await rig.succeeds('schema list'),
    users: new Set(await admin.describeScramUsers()),
    acls: new Set(await admin.describeAcls()),
  }
}

/** By partition. */
async function auditOffsets({ login }: Secured): Promise<number[]> {
  await using admin = new Admin(login('admin'))
  const committed = await admin.listGroupOffsets('audit')
  return PARTITIONS.map((index) => committed.find(({ partition }) => partition === index)?.offset ?? 0)
}

function expectAtLeast(offsets: readonly number[], least: readonly number[]): void {
  for (const partition of PARTITIONS) expect(offsets[partition]).toBeGreaterThanOrEqual(least[partition]!)
}

/** Each transfer has its entries and its totals exactly once. The audit has got exactly the entries after its commits. */
async function expectExactResults(
  { login }: Secured,
  applications: Applications,
  lastTransfer: number,
  auditedFrom: readonly number[],
): Promise<void> {
  const booked = Array.from({ length: lastTransfer }, (_, index) => entriesOf(index + 1)).flat()
  const balances = new Map<string, number>()
  const summed = booked.map(({ key, value: { transfer, cents } }) => {
    balances.set(key, (balances.get(key) ?? 0) + cents)
    return { key, value: { transfer, balance: balances.get(key) } }
  })
  const byKey = (records: readonly { key: string; value: unknown }[]): unknown =>
    Object.groupBy(
      records.map(({ key, value }) => ({ key, value })),
      ({ key }) => key,
    )
  await using consumer = new Consumer(login('admin'))
  const whole = { from: 'earliest', until: 'end' } as const
  await applications.until(async () =>
    expect((await Array.fromAsync(consumer.read(totals, whole))).length).toBeGreaterThanOrEqual(
      summed.length,
    ),
  )
  const stored = await Array.fromAsync(consumer.read(entries, whole))
  expect(byKey(stored)).toEqual(byKey(booked))
  expect(byKey(await Array.fromAsync(consumer.read(totals, whole)))).toEqual(byKey(summed))
  const unaudited = PARTITIONS.map((index) =>
    stored
      .filter(({ partition, offset }) => partition === index && offset >= auditedFrom[index]!)
      .map(({ offset }) => offset),
  )
  await applications.until(() => expect(applications.audited).toEqual(unaudited))
}

export function lostDisks(server: () => S3Server): void {
  it('a secured cluster that loses all disks comes back from its backup, and its applications go on', async () => {
    const secured = await startSecured(server())
    await using rig = secured.rig
    await openBank(secured)
    const recover = async (applications: Applications): Promise<void> => {
      const metadata = await metadataOf(secured)
      await applications.kill()
      await rig.loseDisks()
      await rig.succeeds('cluster restore --take-over')
      expect(await metadataOf(secured)).toEqual(metadata)
    }

    // The first backup is made in the middle of the load, which goes on after it.
    const first = new Applications(secured, Infinity)
    await first.reaches(STEP)
    await first.until(async () => expectAtLeast(await auditOffsets(secured), [1, 1, 1]))
    const before = { acknowledged: first.acknowledged, audit: await auditOffsets(secured) }
    await rig.succeeds('backup now')
    await first.reaches(first.acknowledged + STEP)
    await recover(first)
    const firstAudit = await auditOffsets(secured)
    expectAtLeast(firstAudit, before.audit)

    const lastTransfer = first.acknowledged + STEP
    const second = new Applications(secured, lastTransfer)
    await second.reaches(lastTransfer)
    expect(second.resumed).toBeGreaterThanOrEqual(before.acknowledged)
    await expectExactResults(secured, second, lastTransfer, firstAudit)

    // The second backup follows the last acknowledgement, so nothing may be missing.
    const committed = await auditOffsets(secured)
    await rig.succeeds('backup now')
    await recover(second)
    const secondAudit = await auditOffsets(secured)
    expectAtLeast(secondAudit, committed)

    const third = new Applications(secured, lastTransfer + STEP)
    await third.reaches(lastTransfer + STEP)
    expect(third.resumed).toBe(lastTransfer)
    await expectExactResults(secured, third, lastTransfer + STEP, secondAudit)
    await using intruder = new Producer(secured.login('audit'))
    await expect(intruder.send(totals.name, { value: 'x' })).rejects.toMatchObject({
      code: 'TOPIC_AUTHORIZATION_FAILED',
    })
  })
}
