/**
 * The quota step of a shard's dispatch (KIP-13, KIP-124, KIP-219). A request is served and then paid for: its connection
 * is not read until the budget's debt at that moment is paid off. Connections that share a budget therefore take turns,
 * and a batch of any size gets through.
 *
 * A consumer waits in short mutes, and its fetches get empty answers until its turn has come. Between the mutes it can
 * send heartbeats, even on the same connection.
 *
 * Owns: the rules, and the state of the connections that have a quota. Must not know: what an API does.
 * Invariants: without quotas, a request costs one comparison. A connection has state only while it is open.
 */
import type { Env } from '@millrace/base'
import type { QuotaName, SecurityImage } from '@millrace/metadata'
import type { Answer, ConnectedContext, Connection, Dispatch, DispatchStep } from '@millrace/net'
import { mapAnswer, type MaybeLater, type Requester } from '@millrace/net'
import type { Deadlines } from '@millrace/partition'
import { apiOf, NO_RESPONSE } from '@millrace/protocol'
import type { DecodedRequest, RequestOf, ResponseInputOf } from '@millrace/protocol'
import { recordBytes } from '../forwarding/slice-records.ts'
import type { QuotaConfig } from '../keys/quota-keys.ts'
import { budgetName, type QuotaRule, QuotaRules } from './quota-rules.ts'
import { type Budget, SharedBudgets } from './shared-budgets.ts'
import { Throttle } from './throttle.ts'
import { delayedAnswer, withThrottleTime } from './throttled-answer.ts'

/** The longest wait for a byte quota. The broker can't see that a muted connection has closed, so mutes must end. */
const BYTES_DEBT_MS_MAX = 300_000
/** The longest mute after a fetch. It is well below any group's session timeout. */
const FETCH_MUTE_MS_MAX = 1000
/** `request_percentage` 1 allows this many milliseconds of work in a second. */
const MS_PER_PERCENT = 10
const LOG_INTERVAL_MS = 60_000
const USER_PREFIX = 'User:'

export interface ClientQuotasOptions {
  readonly env: Pick<Env, 'clock' | 'entropy' | 'log'>
  readonly config: QuotaConfig
  readonly deadlines: Deadlines
  /** See `newBudgetMemory`. */
  readonly memory: SharedArrayBuffer
  /** Whether the request comes from a node of this cluster. Nodes have no quotas. */
  readonly isNode: (requester: Requester) => boolean
}

/** The quota that applies to a client, and the budget that the client draws on. */
interface Limit {
  readonly rule: QuotaRule
  readonly budget: Budget
}

interface Limits {
  readonly produce: Limit | null
  readonly fetch: Limit | null
  readonly time: Limit | null
}

const NO_LIMITS: Limits = { produce: null, fetch: null, time: null }

/** A connection that has a quota, or had one. */
interface Client {
  readonly throttle: Throttle
  /** The sender of the last request. A connection may change its client id. */
  requester: Requester
  limits: Limits
  /** The time from which fetches get records again; null before the first fetch on this budget. */
  fetchTurnAtMs: number | null
}

export interface QuotaMetrics {
  readonly mutedConnections: number
  readonly rules: readonly QuotaRule[]
}

export class ClientQuotas {
  readonly #options: ClientQuotasOptions
  readonly #budgets: SharedBudgets
  readonly #clients = new Map<Connection, Client>()
  #quotas: SecurityImage['quotas'] | null = null
  /** Null if the cluster has no quotas, or the shard is stopping. */
  #rules: QuotaRules | null = null
  #isDraining = false
  #loggedAtMs = -Infinity

  constructor(options: ClientQuotasOptions) {
    this.#options = options
    this.#budgets = new SharedBudgets(options.env, options.memory, options.config.savedMsMax)
  }

  readonly step: DispatchStep = (next) => (request, context) =>
    this.#rules === null ? next(request, context) : this.#limited(next, request, context)

  /** Applies changed quotas at once: a mute that the new quotas don't justify ends. */
  onQuotas(quotas: SecurityImage['quotas']): void {
    if (quotas === this.#quotas || this.#isDraining) return
    this.#quotas = quotas
    this.#rules = quotas.size === 0 ? null : new QuotaRules(quotas, this.#rules)
    this.#reviewClients()
  }

  /** Ends all mutes and sends the delayed answers, because the shard is about to stop. */
  drain(): void {
    this.#isDraining = true
    this.#rules = null
    this.#reviewClients()
  }

  /** Runs work for a request that arrived on another shard, and charges its time to the sender. */
  timed<Result>(requester: Requester, work: () => Result): Result {
    const time = this.#rules === null ? null : this.#limit('request_percentage', requester)
    if (time === null) return work()
    const { clock } = this.#options.env
    const startedAtMs = clock.monoMs()
    const result = work()
    this.#budgets.spend(time.budget, clock.monoMs() - startedAtMs)
    return result
  }

  metrics(): QuotaMetrics {
    let mutedConnections = 0
    for (const { throttle } of this.#clients.values()) if (throttle.isMuted) mutedConnections++
    return { mutedConnections, rules: this.#rules?.throttling() ?? [] }
  }

  #limited(next: Dispatch, request: DecodedRequest, context: ConnectedContext): MaybeLater<Answer> {
    // ApiVersions opens a connection, before the login has named the user.
    if (request.api === 'ApiVersions') return next(request, context)
    const client = this.#clientOf(context)
    const { produce, fetch, time } = client.limits
    // As in Kafka, the mute for request time is short, so that heartbeats still arrive in time.
    if (time !== null)
      this.#mute(client, time, Math.min(this.#budgets.debtMs(time.budget), this.#options.config.windowMs))
    if (produce !== null && request.api === 'Produce') {
      const bytes = producedBytes(request.body)
      this.#mute(client, produce, this.#budgets.spend(produce.budget, bytes))
    }
    if (fetch === null || request.api !== 'Fetch') return throttled(next, request, context, client.throttle)
    return this.#fetch(next, request, context, client, fetch)
  }

  #fetch(
    next: Dispatch,
    request: Extract<DecodedRequest, { api: 'Fetch' }>,
    context: ConnectedContext,
    client: Client,
    limit: Limit,
  ): MaybeLater<Answer> {
    const { env, config } = this.#options
    const { throttle } = client
    // A new connection joins the end of the queue. Otherwise reconnecting would get around the quota.
    client.fetchTurnAtMs ??= env.clock.monoMs() + this.#budgets.debtMs(limit.budget)
    const waitMs = Math.ceil(client.fetchTurnAtMs - env.clock.monoMs())
    if (waitMs > 0) {
      this.#mute(client, limit, Math.min(waitMs, FETCH_MUTE_MS_MAX))
      return throttled(() => ({ responses: [] }), request, context, throttle)
    }
    const asked = request.body
    const maxBytes = Math.min(asked.maxBytes, Math.ceil((limit.rule.value * config.windowMs) / 1000))
    const pay = (answer: Answer): Answer => {
      const bytes = answer === NO_RESPONSE ? 0 : recordBytes(answer as ResponseInputOf<'Fetch'>)
      // The quota may have changed while the fetch waited for records.
      const { fetch } = client.limits
      if (bytes === 0 || fetch === null) return answer
      const debtMs = this.#budgets.spend(fetch.budget, bytes)
      client.fetchTurnAtMs = env.clock.monoMs() + debtMs
      // For an older client the next, empty answer is delayed instead, because records would occupy memory meanwhile.
      if (!waitsByItself(request)) return answer
      this.#mute(client, fetch, Math.min(debtMs, FETCH_MUTE_MS_MAX))
      return withThrottleTime(answer, throttle.leftMs)
    }
    const paid: Dispatch = (smaller, within) => mapAnswer(next(smaller, within), pay)
    return throttled(paid, { ...request, body: { ...asked, maxBytes } }, context, throttle)
  }

  #mute({ throttle, requester }: Client, { rule }: Limit, durationMs: number): void {
    if (durationMs === 0) return
    throttle.muteAtLeast(durationMs)
    rule.throttledRequests += 1
    rule.throttledMs += durationMs
    const { clock, log } = this.#options.env
    if (clock.monoMs() - this.#loggedAtMs < LOG_INTERVAL_MS) return
    this.#loggedAtMs = clock.monoMs()
    const { principal, clientId, remote } = requester
    const fields = { principal, clientId: clientId?.slice(0, 200), remote, [rule.quota]: rule.value }
    log.info(fields, 'throttling a client that exceeds its quota')
  }

  #clientOf({ connection, requester }: ConnectedContext): Client {
    let client = this.#clients.get(connection)
    if (client === undefined) {
      const { env, deadlines } = this.#options
      const throttle = new Throttle(connection, env.clock, deadlines)
      const added: Client = { throttle, requester, limits: NO_LIMITS, fetchTurnAtMs: null }
      this.#clients.set(connection, (client = added))
      connection.whenClosed(() => {
        this.#clients.delete(connection)
        throttle.muteAtMost(0)
      })
    } else if (isSameSender(client.requester, requester)) return client
    client.requester = requester
    this.#setLimits(connection, client)
    return client
  }

  #reviewClients(): void {
    for (const [connection, client] of this.#clients) {
      const before = client.limits
      this.#setLimits(connection, client)
      const { produce, fetch, time } = client.limits
      if (isSame(before.produce, produce) && isSame(before.fetch, fetch) && isSame(before.time, time))
        continue
      client.throttle.muteAtMost(produce === null ? 0 : this.#budgets.debtMs(produce.budget))
    }
  }

  #setLimits(connection: Connection, client: Client): void {
    const { requester } = client
    const time = this.#limit('request_percentage', requester)
    const fetch = this.#limit('consumer_byte_rate', requester)
    if (!isSame(client.limits.fetch, fetch)) client.fetchTurnAtMs = null
    client.limits = { produce: this.#limit('producer_byte_rate', requester), fetch, time }
    connection.onBusy = time === null ? null : (busyMs) => void this.#budgets.spend(time.budget, busyMs)
  }

  #limit(quota: QuotaName, requester: Requester): Limit | null {
    const { principal } = requester
    const user = principal.startsWith(USER_PREFIX) ? principal.slice(USER_PREFIX.length) : principal
    const clientId = requester.clientId ?? ''
    const rule = this.#rules?.find(quota, user, clientId) ?? null
    if (rule === null || this.#options.isNode(requester)) return null
    const name = budgetName(rule, user, clientId)
    const budget =
      quota === 'request_percentage'
        ? this.#budgets.budget(name, rule.value * MS_PER_PERCENT, this.#options.config.savedMsMax)
        : this.#budgets.budget(name, rule.value, BYTES_DEBT_MS_MAX)
    return { rule, budget }
  }
}

/** Handles a request. If its connection is muted, the answer says for how long, or is itself delayed. */
function throttled(
  handle: Dispatch,
  request: DecodedRequest,
  context: ConnectedContext,
  throttle: Throttle,
): MaybeLater<Answer> {
  if (!throttle.isMuted) return handle(request, context)
  if (!waitsByItself(request)) return delayedAnswer(handle, request, context, throttle)
  return mapAnswer(handle(request, context), (answer) => withThrottleTime(answer, throttle.leftMs))
}

/** Whether the client knows KIP-219, and sends nothing for the time that an answer names. */
function waitsByItself({ api, version }: DecodedRequest): boolean {
  return version >= apiOf(api).clientThrottlesFrom
}

function producedBytes({ topicData }: RequestOf<'Produce'>): number {
  let bytes = 0
  for (const { partitionData } of topicData)
    for (const { records } of partitionData) bytes += records?.length ?? 0
  return bytes
}

function isSameSender(one: Requester, other: Requester): boolean {
  return one === other || (one.clientId === other.clientId && one.principal === other.principal)
}

function isSame(one: Limit | null, other: Limit | null): boolean {
  return one?.budget.fingerprint === other?.budget.fingerprint && one?.rule.value === other?.rule.value
}
