/**
 * Tries users and their rights on one broker, with single requests on both wires, and judges every answer by the
 * `RightsHistory`. Connections are kept, so that a change must also reach those that are open.
 */
import type { Env, Rng } from '@millrace/base'
import { AuthenticationError, type Link, MillraceError } from '@millrace/client'
import { ErrorCode } from '@millrace/protocol'
import { RecordBatchBuilder } from '@millrace/record'
import { Warnings } from '../../../packages/client/src/observe/warnings.ts'
import { ClientSecurity } from '../../../packages/client/src/security/client-security.ts'
import type { ClusterNode } from '../cluster/cluster-node.ts'
import { PORTS } from '../cluster/node-plan.ts'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import { loginOf, ROOT, VAULT } from './accounts.ts'
import type { Rights, RightsHistory } from './rights-history.ts'
import { mayUse, type Use } from './vault-acls.ts'

export interface BrokerProbeOptions {
  readonly env: Env
  readonly cluster: SimCluster
  readonly broker: ClusterNode
  readonly history: RightsHistory
  readonly rng: Rng
}

const TIMEOUT_MS = 1500
const TOPIC_RESOURCE = 2
const REFUSALS: ReadonlySet<number> = new Set([
  ErrorCode.TOPIC_AUTHORIZATION_FAILED,
  ErrorCode.CLUSTER_AUTHORIZATION_FAILED,
])

export class BrokerProbe {
  readonly counts = { allowed: 0, refused: 0 }
  readonly broker: ClusterNode
  readonly #options: BrokerProbeOptions
  readonly #partition: number
  readonly #diallers = new Map<string | null, ClientSecurity>()
  readonly #links = new Map<string, Link>()
  readonly #refusedValues: string[] = []
  #serial = 0

  constructor(options: BrokerProbeOptions) {
    this.#options = options
    this.broker = options.broker
    this.#partition = options.cluster.brokers.indexOf(options.broker)
  }

  hangUp(user: string): void {
    this.#links.get(user)?.close()
  }

  /** Asks for the quotas. They never repeat, so the answer tells which version the broker has. */
  witness(): Promise<boolean> {
    return this.#ask(ROOT, async (link, floor) => {
      const body = { components: [], strict: false }
      const { entries } = await link.request('DescribeClientQuotas', body, { timeoutMs: TIMEOUT_MS })
      const shown = (entries ?? []).map(
        ({ entity, values }) => [entity[0]!.entityName!, values[0]!.value] as const,
      )
      const fits = ({ quotas }: Rights): boolean =>
        quotas.size === shown.length && shown.every(([user, value]) => quotas.get(user) === value)
      this.#explain('quotas-known', floor, `shows the quotas ${JSON.stringify(shown)}`, fits)
    })
  }

  /** @returns whether the broker has answered, or has refused the login */
  use(user: string, use: Use): Promise<boolean> {
    if (use === 'alter-configs') return this.#ask(user, (link) => this.#alter(link, user))
    return this.#ask(user, async (link, floor) => {
      const isAllowed = use === 'write' ? await this.write(link) : (await this.read(link)) !== null
      this.counts[isAllowed ? 'allowed' : 'refused'] += 1
      const what = `${isAllowed ? 'lets' : 'does not let'} ${user} ${use}`
      this.#explain('users-obeyed', floor, what, ({ users }) => users.has(user))
      this.#explain(
        'acls-obeyed',
        floor,
        what,
        (rights) => rights.users.has(user) && mayUse(rights, user, use) === isAllowed,
      )
    })
  }

  /** Fetches as a follower, which no ACL on the vault allows. */
  poseAsNode(user: string): Promise<boolean> {
    return this.#ask(user, async (link) => {
      if ((await this.read(link, { replicaId: this.broker.id + 1 })) !== null)
        this.#violate('no-rights-no-data', `lets ${user} fetch as a follower`)
    })
  }

  /** Tries the vault without a login. The broker must close the connection. */
  async skipLogin(use: 'read' | 'write'): Promise<void> {
    let link: Link | undefined
    try {
      link = await this.dial(null)
      await (use === 'read' ? this.read(link) : this.write(link))
      this.#violate('no-rights-no-data', `answers a ${use} without a login`)
    } catch (error) {
      if (!(error instanceof MillraceError)) throw error
    } finally {
      link?.close()
    }
  }

  /** Looks for refused writes in the broker's partition. */
  inspect(): Promise<boolean> {
    return this.#ask(ROOT, async (link) => {
      const stored = await this.read(link, { maxBytes: 1_000_000 })
      const found = this.#refusedValues.find((value) => stored?.includes(value))
      if (found !== undefined) this.#violate('no-rights-no-data', `has refused ${found}, and stored it`)
    })
  }

  /** @returns whether the fetch, which waits for a record beyond the partition's end, has got one */
  async awaitRecord(link: Link, maxWaitMs: number): Promise<boolean> {
    const fetch = async (fetchOffset: number, minBytes: number) => {
      const partitions = [{ partition: this.#partition, fetchOffset, partitionMaxBytes: 1000 }]
      const body = {
        replicaId: -1,
        maxWaitMs,
        minBytes,
        maxBytes: 1000,
        topics: [{ topic: VAULT, partitions }],
      }
      const { responses } = await link.request('Fetch', body as never, {
        timeoutMs: 2 * maxWaitMs,
        version: 11,
      })
      return responses[0]!.partitions[0]!
    }
    const { records } = await fetch((await fetch(0, 0)).highWatermark, 1)
    return (records?.length ?? 0) > 0
  }

  /** @returns whether the write has passed the authorizer */
  async write(link: Link): Promise<boolean> {
    const value = `<probe ${++this.#serial}>`
    const builder = new RecordBatchBuilder({ maxBytes: 200 })
    builder.tryAppend(this.#options.env.clock.wallMs(), null, Buffer.from(value))
    const topicData = [{ name: VAULT, partitionData: [{ index: this.#partition, records: builder.build() }] }]
    const body = { transactionalId: null, acks: 1, timeoutMs: TIMEOUT_MS, topicData }
    const { responses } = await link.request('Produce', body, { timeoutMs: TIMEOUT_MS, version: 9 })
    const isRefused = REFUSALS.has(responses[0]!.partitionResponses[0]!.errorCode)
    if (isRefused) this.#refusedValues.push(value)
    return !isRefused
  }

  /** @returns the partition's first bytes; null if the authorizer has refused */
  async read(link: Link, { replicaId = -1, maxBytes = 100 } = {}): Promise<Buffer | null> {
    const partitions = [{ partition: this.#partition, fetchOffset: 0, partitionMaxBytes: maxBytes }]
    const body = { replicaId, maxWaitMs: 0, minBytes: 0, maxBytes, topics: [{ topic: VAULT, partitions }] }
    const response = await link.request('Fetch', body as never, { timeoutMs: TIMEOUT_MS, version: 11 })
    const { errorCode, records } = response.responses[0]?.partitions[0] ?? { ...response, records: null }
    const bytes = Buffer.from(records ?? [])
    if (!REFUSALS.has(errorCode)) return bytes
    if (bytes.length > 0) this.#violate('no-rights-no-data', 'sends records with a refusal')
    return null
  }

  /** The broker forwards this request. However old its own ACLs are, the controller must apply the newest. */
  async #alter(link: Link, user: string): Promise<void> {
    const { history } = this.#options
    const committed = history.newest
    const configs = [
      {
        name: 'max.message.bytes',
        configOperation: 0,
        value: `${1_000_000 + 10 * ++this.#serial + this.#partition}`,
      },
    ]
    const body = {
      resources: [{ resourceType: TOPIC_RESOURCE, resourceName: VAULT, configs }],
      validateOnly: false,
    }
    const { responses } = await link.request('IncrementalAlterConfigs', body, { timeoutMs: TIMEOUT_MS })
    if (responses[0]!.errorCode !== ErrorCode.NONE) return
    if (history.find(committed, (rights) => mayUse(rights, user, 'alter-configs')) === null)
      this.#violate(
        'forwarded-rights',
        `has changed the vault for ${user}, who lacks the right since version ${committed}`,
      )
  }

  async #ask(user: string, ask: (link: Link, floor: number) => Promise<void>): Promise<boolean> {
    try {
      const link = await this.#linkOf(user)
      if (link !== null) await ask(link, this.#options.history.floorOf(this.broker.id))
      return true
    } catch (error) {
      // A fault has kept the broker from answering, or it has closed the connection of a deleted user.
      if (!(error instanceof MillraceError)) throw error
      this.hangUp(user)
      return false
    }
  }

  /** @returns null if the login is refused */
  async #linkOf(user: string): Promise<Link | null> {
    const { history } = this.#options
    const known = this.#links.get(user)
    if (known?.isOpen === true) return known
    const floor = history.floorOf(this.broker.id)
    try {
      const link = await this.dial(user)
      this.#explain('users-obeyed', floor, `lets ${user} in`, ({ users }) => users.has(user))
      this.hangUp(user)
      this.#links.set(user, link)
      return link
    } catch (error) {
      if (!(error instanceof AuthenticationError)) throw error
      // A login also fails if the credential is replaced in the middle of it.
      const salt = history.at(floor).users.get(user)
      const fits = ({ users }: Rights): boolean => salt === undefined || users.get(user) !== salt
      this.#explain('users-obeyed', floor, `keeps ${user} out (${error.message})`, fits)
      this.counts.refused += 1
      return null
    }
  }

  dial(user: string | null): Promise<Link> {
    const { env, rng, cluster } = this.#options
    const options = { bootstrap: cluster.bootstrap, ...(user !== null && { sasl: loginOf(user) }) }
    const timeouts = { connectTimeoutMs: TIMEOUT_MS, requestTimeoutMs: TIMEOUT_MS }
    const dialler =
      this.#diallers.get(user) ?? new ClientSecurity(env, options, timeouts, new Warnings(env.log))
    this.#diallers.set(user, dialler)
    const wire = rng.below(2) === 0 ? 'native' : 'kafka'
    return dialler.dial(
      { host: this.broker.plan.name, port: PORTS.broker },
      { clientId: 'probe', wire, ...timeouts },
    )
  }

  #explain(invariant: string, floor: number, what: string, fits: (rights: Rights) => boolean): void {
    const { history } = this.#options
    const version = history.find(floor, fits)
    if (version !== null) return history.raise(this.broker.id, version)
    this.#violate(invariant, `${what}, which fits none of the versions ${floor} to ${history.newest}`)
  }

  #violate(invariant: string, details: string): void {
    this.#options.cluster.checks.violate(invariant, `broker ${this.broker.id} ${details}`)
  }
}
