/** Creates and deletes users, ACLs and quotas, through any broker. A change that is acknowledged must be committed. */
import type { Env, Rng } from '@millrace/base'
import { Admin } from '@millrace/client'
import type { SimCluster } from '../cluster/sim-cluster.ts'
import {
  FOUNDER,
  GUESTS,
  isOfFaults,
  loginOf,
  passwordOf,
  ROOT,
  type SecurityLoad,
  STRANGER,
  VAULT,
} from './accounts.ts'
import type { AclInput } from './needed-acls.ts'
import type { Rights, RightsHistory } from './rights-history.ts'
import { aclOf, hasRule, VAULT_RULES, type VaultRule } from './vault-acls.ts'

export interface AdministratorOptions {
  readonly env: Env
  readonly cluster: SimCluster
  readonly history: RightsHistory
  readonly rng: Rng
}

interface Change {
  readonly name: string
  readonly isRevocation: boolean
  make(): Promise<unknown>
  isIn(rights: Rights): boolean
}

const TIMEOUTS = { apiTimeoutMs: 10_000, requestTimeoutMs: 3000, connectTimeoutMs: 2000 }
const RETRY_MS = 100
/** Large enough never to throttle. */
const QUOTA_BASE = 1e9

export class Administrator {
  acknowledged = 0
  readonly #options: AdministratorOptions
  readonly #admin: Admin
  #quotas = 0
  #isStopped = false

  constructor(options: AdministratorOptions) {
    this.#options = options
    this.#admin = this.#adminOf(ROOT)
  }

  /** Stores these ACLs and their users, as the first user, and creates the vault. It retries until that is done. */
  async setUp(acls: readonly AclInput[], clients: readonly string[]): Promise<void> {
    await using founder = this.#adminOf(FOUNDER)
    const { cluster, history } = this.#options
    const users = [ROOT, STRANGER, ...GUESTS, ...clients].map(credentialOf)
    const allowing = VAULT_RULES.filter(
      ({ operation, permission }) => permission === 'allow' && operation !== 'all',
    )
    const granted = GUESTS.flatMap((guest) => allowing.map((rule) => aclOf(guest, rule)))
    await this.#until(
      () => history.at(history.newest).users.has(ROOT),
      () => founder.setScramUsers(users),
    )
    await this.#until(
      () => history.at(history.newest).acls.size > 0,
      () => founder.createAcls([...acls, ...granted]),
    )
    const assignments = cluster.brokers.map(({ id }) => [id])
    await this.#until(
      () => cluster.checks.image.latest?.topics.byName(VAULT) !== undefined,
      () => founder.createTopics([{ name: VAULT, assignments }]),
    )
  }

  /** @param isCalm there are no faults, so all brokers must know of a change when it is acknowledged */
  async keepChanging({ changeEveryMs, firstUserMs }: SecurityLoad, isCalm: boolean): Promise<void> {
    const { env, rng, history, cluster } = this.#options
    const founderEndMs = env.clock.monoMs() + firstUserMs
    while (!this.#isStopped) {
      const rights = history.at(history.newest)
      const isFounderDue = env.clock.monoMs() >= founderEndMs && rights.users.has(FOUNDER)
      const version = await this.#attempt(isFounderDue ? this.#user(FOUNDER, false) : this.#draw(rights))
      if (isCalm && version !== null) for (const { id } of cluster.brokers) history.raise(id, version)
      await this.#pause(rng.below(2 * changeEveryMs))
    }
  }

  stop(): void {
    this.#isStopped = true
  }

  /** Sets a quota that no earlier version has, so that a broker can show that it is up to date. @returns its version */
  async stamp(): Promise<number> {
    for (;;) {
      const version = await this.#attempt(this.#quota(STRANGER, true))
      if (version !== null) return version
      await this.#pause(RETRY_MS)
    }
  }

  deleteUser(name: string): Promise<void> {
    return this.#insist(this.#user(name, false))
  }

  deleteAcl(user: string, rule: VaultRule): Promise<void> {
    return this.#insist(this.#acl(user, rule, false))
  }

  alterQuota(user: string, isWanted: boolean): Promise<void> {
    return this.#insist(this.#quota(user, isWanted))
  }

  /** Retries until the change is committed. */
  #insist(change: Change): Promise<void> {
    const { history } = this.#options
    return this.#until(
      () => change.isIn(history.at(history.newest)),
      () => this.#attempt(change),
    )
  }

  #draw(rights: Rights): Change {
    const { rng } = this.#options
    const user = GUESTS[rng.below(GUESTS.length)]!
    const kind = rng.below(10)
    if (kind < 3) return this.#quota(user, kind > 0)
    if (kind < 4 || (kind < 7 && !rights.users.has(user))) return this.#user(user, !rights.users.has(user))
    const rule = VAULT_RULES[rng.below(VAULT_RULES.length)]!
    return this.#acl(user, rule, !hasRule(rights, user, rule))
  }

  #acl(user: string, rule: VaultRule, isWanted: boolean): Change {
    const acl = aclOf(user, rule)
    return {
      name: `${isWanted ? 'the creation' : 'the deletion'} of ${JSON.stringify(acl)}`,
      isRevocation: !isWanted || rule.permission === 'deny',
      make: () => (isWanted ? this.#admin.createAcls([acl]) : this.#admin.deleteAcls([acl])),
      isIn: (later) => hasRule(later, user, rule) === isWanted,
    }
  }

  #user(name: string, isWanted: boolean): Change {
    return {
      name: `${isWanted ? 'the creation' : 'the deletion'} of ${name}`,
      isRevocation: !isWanted,
      make: () =>
        isWanted ? this.#admin.setScramUsers([credentialOf(name)]) : this.#admin.deleteScramUsers([name]),
      isIn: ({ users }) => users.has(name) === isWanted,
    }
  }

  #quota(user: string, isWanted: boolean): Change {
    const value = isWanted ? QUOTA_BASE + ++this.#quotas : null
    return {
      name: `the quota ${value} of ${user}`,
      isRevocation: false,
      make: () =>
        this.#admin.alterClientQuotas([{ entity: { user }, quotas: { producer_byte_rate: value } }]),
      isIn: ({ quotas }) => (quotas.get(user) ?? null) === value,
    }
  }

  /** @returns the first version that has the change; null unless it was acknowledged */
  async #attempt(change: Change): Promise<number | null> {
    const { history, cluster } = this.#options
    const before = history.newest
    try {
      await change.make()
    } catch (error) {
      // The outcome is unknown. The metadata log tells the probes what has happened.
      if (!isOfFaults(error)) throw error
      return null
    }
    this.acknowledged += 1
    const version = history.find(before, (rights) => change.isIn(rights))
    if (version === null)
      cluster.checks.violate('change-is-stored', `${change.name} is acknowledged, but not committed`)
    // A revocation that has succeeded binds every broker, whatever its faults. The controller doesn't wait for one that stops.
    else if (change.isRevocation && version > before)
      for (const { id, isStopping } of cluster.brokers) if (!isStopping) history.raise(id, version)
    return version
  }

  async #until(isDone: () => boolean, attempt: () => Promise<unknown>): Promise<void> {
    while (!isDone()) {
      await attempt().catch((error: unknown) => {
        if (!isOfFaults(error)) throw error
      })
      await this.#pause(RETRY_MS)
    }
  }

  #pause(ms: number): Promise<void> {
    return new Promise((resolve) => void this.#options.env.timers.after(ms, resolve))
  }

  #adminOf(user: string): Admin {
    const { env, cluster } = this.#options
    return new Admin({ env, bootstrap: cluster.bootstrap, clientId: user, sasl: loginOf(user), ...TIMEOUTS })
  }
}

function credentialOf(name: string): Parameters<Admin['setScramUsers']>[0][number] {
  return { name, password: passwordOf(name), mechanisms: ['scram-sha-256'] }
}
