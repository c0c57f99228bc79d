/** A secured release with its clients, and what must hold after each change to it. */
import assert from 'node:assert/strict'
import { randomUUID, X509Certificate } from 'node:crypto'
import { Admin, type PartitionDescription } from '@millrace/client'
import type { Authority } from '../rig/certificates.ts'
import { CHART, type ChartRelease, imageValue, type Pod } from '../rig/chart-release.ts'
import { eventually } from '../rig/eventually.ts'
import { BULK, Bulk } from './bulk.ts'
import { type IsrChange, isrChanges } from './isr-changes.ts'
import { SINGLE_PREFIX } from './single-replicas.ts'
import { GROUP, type Login, ORDERS, Traffic } from './traffic.ts'

interface Images {
  /** The image that is installed. */
  readonly first: string
  readonly current: string
}

interface Expectation {
  /** The pods that the change replaces. All others must keep running. */
  readonly replaces: readonly number[]
  /** Only then may an ISR fall below 2, and the group read a record again. */
  readonly isOutage?: boolean
}

export const CONTROLLERS = [0, 1, 2]

export class Installation {
  readonly release: ChartRelease
  readonly authority: Authority
  /** The CA to rotate to. The clients trust both. */
  readonly nextAuthority: Authority
  readonly images: Images
  readonly admin: Admin
  readonly traffic: Traffic
  readonly bulk: Bulk
  readonly #passwords = { admin: randomUUID(), shop: randomUUID() }
  readonly #auth = {
    'node-password': randomUUID(),
    'admin-password': this.#passwords.admin,
    'metrics-token': randomUUID(),
  }
  /** The ISRs up to this offset of the metadata log are judged. Those between two changes count for the second. */
  #judgedOffset = 0

  constructor(release: ChartRelease, authorities: readonly [Authority, Authority], images: Images) {
    this.release = release
    this.authority = authorities[0]
    this.nextAuthority = authorities[1]
    this.images = images
    this.admin = new Admin(this.#login('admin'))
    this.bulk = new Bulk(this.#login('admin'))
    this.traffic = new Traffic(this.#login('shop'))
  }

  /** The traffic's topic, user and permissions all come from the values. */
  async install(): Promise<void> {
    await this.issueCertificate()
    await this.setAuth({})
    await this.release.setSecret('shop', { password: this.#passwords.shop })
    const acls = [
      { producer: true, topics: [ORDERS.name] },
      { consumer: true, topics: [ORDERS.name], groups: [GROUP] },
    ]
    await this.release.upgrade({
      image: imageValue(this.images.first),
      jobs: { image: this.images.current },
      // The current image must be safe by its probe and its preStop hook alone. The chart's pause would hide their faults.
      ...(this.images.first === this.images.current && { minReadySeconds: 0 }),
      // An image before 0.7.0 gives new topics one replica.
      ...(this.images.first !== this.images.current &&
        this.release.chart === CHART && {
          config: { 'default.replication.factor': 3, 'min.insync.replicas': 2 },
        }),
      // With a short grace period, only the chart's hook protects a rollout.
      ...(this.release.chart !== CHART && { terminationGracePeriodSeconds: 120 }),
      schemaRegistry: { enabled: true },
      tls: { existingSecret: 'tls' },
      auth: { existingSecret: 'auth' },
      topics: [ORDERS, BULK],
      users: [{ name: 'shop', passwordSecret: { name: 'shop', key: 'password' }, acls }],
    })
    this.traffic.start()
    assert.deepEqual((await this.traffic.takeTally()).errors, [])
    await this.#whole()
    await this.#takeIsrChanges()
  }

  /** The administrator's login for HTTP. */
  get basicLogin(): string {
    return `admin:${this.#passwords.admin}`
  }

  /** Writes the Secret of the installation, with these keys changed. */
  setAuth(changes: Readonly<Record<string, string>>): Promise<void> {
    return this.release.setSecret('auth', { ...this.#auth, ...changes })
  }

  /** Puts a new certificate into the Secret. @returns its fingerprint */
  async issueCertificate(authority = this.authority): Promise<string> {
    const { cert, key } = await authority.issue([this.release.serviceHost, `*.${this.release.podDomain}`])
    await this.release.setSecret('tls', { 'tls.crt': cert, 'tls.key': key, 'ca.crt': authority.cert })
    return new X509Certificate(cert).fingerprint256
  }

  /** Makes a change, waits until the cluster is whole again, and checks what happened meanwhile. @returns the figures */
  async change({ replaces, isOutage = false }: Expectation, act: () => Promise<unknown>): Promise<string[]> {
    const before = await this.#whole()
    await act()
    const after = await this.#whole()
    const { acknowledged, repeated, pauseMs, errors } = await this.traffic.takeTally()
    const changes = await this.#takeIsrChanges()
    assert.deepEqual(errors, [])

    const replaced = after.filter(({ id, uid }) => before.some((old) => old.id === id && old.uid !== uid))
    assert.deepEqual({ replaced: replaced.map(({ id }) => id) }, { replaced: replaces })
    for (const { id, restarts } of after)
      assert.equal(restarts, 0, `the container of pod ${id} has restarted`)

    const smallest = Math.min(3, ...changes.map(({ isr }) => isr.length))
    if (replaces.length > 0) assert.ok(smallest < 3, 'the metadata log does not show the restart')
    if (!isOutage) {
      const small = changes.filter(({ isr }) => isr.length < 2)
      assert.equal(small.length, 0, `${small.length} ISRs fell below 2, first ${JSON.stringify(small[0])}`)
      assert.equal(repeated, 0, `the group has read ${repeated} records twice`)
    }
    return [
      `${acknowledged} records, ${repeated} read twice`,
      `longest pause ${(pauseMs / 1000).toFixed(1)} s`,
      `smallest ISR ${smallest} in ${changes.length} changes`,
    ]
  }

  /** The partitions of all topics, internal ones too. */
  async partitions(isWanted: (topic: string) => boolean = () => true): Promise<PartitionDescription[]> {
    const names = (await this.admin.listTopics()).map(({ name }) => name).filter(isWanted)
    return (await this.admin.describeTopics(names)).flatMap(({ partitions }) => partitions)
  }

  /** Waits until all pods are ready, and each replicated partition has three replicas in sync. */
  async #whole(): Promise<Pod[]> {
    const count = Number(
      await this.release.kubectl('get', 'statefulset/millrace', '--output=jsonpath={.spec.replicas}'),
    )
    return await eventually(async () => {
      const pods = await this.release.pods()
      assert.ok(
        pods.length === count && pods.every(({ isReady }) => isReady),
        `there are not ${count} ready pods`,
      )
      for (const partition of await this.partitions(isReplicated))
        assert.ok(
          partition.isr.length === 3 && partition.replicas.length === 3,
          `not in sync: ${JSON.stringify(partition)}`,
        )
      return pods
    })
  }

  async #takeIsrChanges(): Promise<IsrChange[]> {
    const { leaderId, highWatermark } = await this.admin.describeQuorum()
    const all = isrChanges(await this.release.volumeOf(leaderId), highWatermark)
    const fresh = all.filter(
      ({ offset, partition }) => offset >= this.#judgedOffset && isReplicated(partition),
    )
    this.#judgedOffset = highWatermark
    return fresh
  }

  #login(username: 'admin' | 'shop'): Login {
    return {
      bootstrap: `${this.release.serviceHost}:9092`,
      tls: { ca: `${this.authority.cert}\n${this.nextAuthority.cert}` },
      sasl: { mechanism: 'scram-sha-512', username, password: this.#passwords[username] },
    }
  }
}

function isReplicated(name: string): boolean {
  return !name.startsWith(SINGLE_PREFIX)
}
