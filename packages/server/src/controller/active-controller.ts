/**
 * The controller of this node. While the node leads the quorum, it decides each request on the newest image and appends
 * the records. It responds once the records are committed. If clients will look for the change, it also waits until
 * every live broker has applied it. While the node does not lead, it rejects at once.
 *
 * Owns: the randomness of decisions, the sessions of brokers.
 * Must not know: where a request comes from, where the metadata log is stored.
 * Invariants: nothing else runs between reading the newest image and appending the decision. So decisions are made one
 * at a time, although the records of several may be flushed together. NOT_CONTROLLER means that nothing was appended;
 * if the outcome is unknown, the response is REQUEST_TIMED_OUT.
 */
import { DiskError, type Env, type NodeId, type Offset, randomUuid, type Rng } from '@millrace/base'
import type { ControllerApi, ControllerChannel } from '@millrace/broker'
import {
  unenforcedAclWarnings,
  type BrokerProcess,
  changesForLogReports,
  type ControllerConfig,
  controllerHandlers,
  type ActiveControllerApi,
  type DecidedChanges,
  type Decision,
  type DecisionContext,
  type FaultDetectorConfig,
  fenceBroker,
  recordDiskState,
  bootstrapRecords,
  addMissingReplicas,
  mayAllowMoreReplicas,
  handleElectLeaders,
  ReportedLogs,
  type RightsApi,
  topicIdsNeeded,
  UNCLEAN_ELECTION_WAIT_MS,
} from '@millrace/controller'
import { isAvailable } from '@millrace/metadata'
import { MetadataLogError, type MetadataQuorum, NotControllerError } from '@millrace/metadata-log'
import type { Requester } from '@millrace/net'
import {
  type ApiNameOn,
  deletionDisabledError,
  ElectionTypeCode,
  ErrorCode,
  isHangFault,
  isServedOn,
  mapApisOn,
  createErrorResponse,
  type RequestOf,
  type ResponseInputOf,
  timeoutOf,
} from '@millrace/protocol'
import { awaitResponse } from './await-response.ts'
import { BrokerSessionMonitor } from './broker-session-monitor.ts'
import { BrokerDemoter } from './broker-demoter.ts'
import { DecisionLog } from './decision-log.ts'
import { createScramCrypto } from './initial-user.ts'
import { type LeaderBalanceConfig, LeaderBalancer } from './leader-balancer.ts'
import { createLocalContext } from './local-context.ts'
import type { NodeClocks } from './node-clocks.ts'
import { PropagationWaiter } from './propagation-waiter.ts'
import { RightsChanges, type RightsChangesOptions } from './rights-changes.ts'

export type ControllerQuorum = Pick<
  MetadataQuorum,
  | 'append'
  | 'handlers'
  | 'image'
  | 'isActive'
  | 'latestImage'
  | 'leader'
  | 'onLeaderChange'
  | 'settled'
  | 'voters'
  | 'whenApplied'
>

export interface ActiveControllerOptions extends RightsChangesOptions {
  readonly env: Pick<Env, 'clock' | 'timers' | 'rng' | 'entropy' | 'net' | 'log'>
  readonly nodeId: NodeId
  readonly quorum: ControllerQuorum
  readonly decisions: ControllerConfig
  /** `broker.session.timeout.ms` */
  readonly sessionTimeoutMs: number
  /** How long a response waits for brokers to apply a change, if the request has no timeout. */
  readonly propagationTimeoutMs: number
  readonly leaderBalance: LeaderBalanceConfig
  readonly faults: FaultDetectorConfig
  readonly voterLevels: DecisionContext['voterLevels']
  readonly seenVoters?: DecisionContext['seenVoters']
  /** Supplies the nodes' wall clocks for heartbeat responses. By default, no clocks are sent. */
  readonly clocks?: Pick<NodeClocks, 'list'>
}

type HandlerResult<N extends ControllerApi> = ResponseInputOf<N> | Promise<ResponseInputOf<N>>
type Handlers = {
  readonly [N in ControllerApi]: (request: RequestOf<N>, requester: Requester) => HandlerResult<N>
}
type QuorumApi = ApiNameOn<'controller', 'quorum'>
type TopicIds = DecisionContext['random']['topicIds']

const PLACEMENT_START_MAX = 2 ** 16
const ELECTION_RETRY_MS = 100
const NO_ACTIVE_EPOCH = -1
const NOT_ACTIVE = {
  errorCode: ErrorCode.NOT_CONTROLLER,
  errorMessage: 'This node is not the active controller.',
}
/** Uses the retriable NOT_CONTROLLER, because clients and brokers treat Kafka's INVALID_REPLICATION_FACTOR as fatal. */
const NO_LIVE_BROKER = {
  errorCode: ErrorCode.NOT_CONTROLLER,
  errorMessage: 'No broker is live yet: all are fenced, starting or stopping.',
}
const OUTCOME_UNKNOWN = {
  errorCode: ErrorCode.REQUEST_TIMED_OUT,
  errorMessage: 'Another controller took over before the change was committed: the outcome is not known yet.',
}

export class ActiveController implements ControllerChannel {
  readonly #options: ActiveControllerOptions
  readonly #rng: Rng
  readonly #sessionMonitor: BrokerSessionMonitor
  readonly #demoter: BrokerDemoter
  readonly #propagation: PropagationWaiter
  readonly #decisionLog: DecisionLog
  readonly #handlers: Handlers
  /** Quorum epoch in which this node is active. */
  #activeEpoch = NO_ACTIVE_EPOCH
  #uncleanElections = 0
  /** Set if adding replicas has failed, so that the next change of any kind tries again. */
  #isGrowthDue = false
  #reportedLogs = new ReportedLogs()
  /** Null unless this node is the active controller and `auto.leader.rebalance.enable` is on. */
  #balancer: LeaderBalancer | null = null
  /** Null unless this node is the active controller. */
  #rights: RightsChanges | null = null
  #unsubscribe: () => void = () => {}

  constructor(options: ActiveControllerOptions) {
    const { env, nodeId, quorum, sessionTimeoutMs } = options
    this.#options = options
    this.#rng = env.rng.fork('controller')
    this.#decisionLog = new DecisionLog(env)
    this.#propagation = new PropagationWaiter(quorum, nodeId)
    this.#sessionMonitor = new BrokerSessionMonitor({
      env,
      nodeId,
      sessionTimeoutMs,
      image: () => (this.#isActive ? quorum.latestImage : null),
      fence: (broker) => void this.#fenceBroker(broker),
    })
    this.#demoter = new BrokerDemoter({
      env,
      config: options.faults,
      append: (elections) => this.#commitElections(elections, 'the successors of a demoted broker'),
      onHung: (id) => this.#propagation.release(id),
      onRecovered: (id) => this.#balancer?.onRecovered(id),
    })
    this.#handlers = this.#makeHandlers()
  }

  start(): void {
    this.#unsubscribe = this.#options.quorum.onLeaderChange(() => this.#onLeaderChange())
    this.#onLeaderChange()
  }

  /** Releases all pending waits and rejects further requests. */
  stop(): void {
    this.#unsubscribe()
    this.#resign()
  }

  /** Number of elections since the process started that may have lost acknowledged records. */
  get uncleanElections(): number {
    return this.#uncleanElections
  }

  /** Number of partition leaderships moved away from demoted (unhealthy) brokers since the process started. */
  get stepDowns(): number {
    return this.#demoter.stepDowns
  }

  /** Serves requests from this process and from the controller listener. */
  async request<N extends ControllerApi>(
    api: N,
    request: RequestOf<N>,
    requester: Requester,
  ): Promise<ResponseInputOf<N>> {
    return await this.#handlers[api](request, requester)
  }

  /** The broker closed its heartbeat connection. */
  onBrokerDisconnected(broker: NodeId): void {
    this.#sessionMonitor.onDisconnected(broker)
  }

  #onLeaderChange(): void {
    const { env, quorum } = this.#options
    const { isActive, leader } = quorum
    if (!isActive) return this.#resign()
    if (leader.epoch === this.#activeEpoch) return
    this.#activeEpoch = leader.epoch
    env.log.info({ epoch: leader.epoch }, 'this node is the active controller')
    for (const { fields, message } of unenforcedAclWarnings(quorum.latestImage.security.acls.values()))
      env.log.warn(fields, message)
    this.#rights = new RightsChanges(this.#options)
    this.#writeBootstrapRecords()
    this.#sessionMonitor.start()
    this.#demoter.reset()
    this.#startBalancer()
    void this.#growTopics()
  }

  #startBalancer(): void {
    const { env, quorum, leaderBalance } = this.#options
    this.#balancer?.stop()
    if (!leaderBalance.isEnabled || !this.#isActive) return
    this.#balancer = new LeaderBalancer(
      {
        env,
        config: leaderBalance,
        context: () => (this.#isActive ? this.#electionContext() : null),
        append: (elections) => void this.#commitElections(elections, 'preferred replicas'),
      },
      quorum.latestImage,
    )
  }

  #resign(): void {
    if (this.#activeEpoch === NO_ACTIVE_EPOCH) return
    this.#activeEpoch = NO_ACTIVE_EPOCH
    this.#sessionMonitor.stop()
    this.#reportedLogs = new ReportedLogs()
    this.#balancer?.stop()
    this.#balancer = null
    this.#rights = null
    this.#propagation.releaseAll()
  }

  #writeBootstrapRecords(): void {
    const { quorum, env, decisions } = this.#options
    const records = bootstrapRecords(quorum.latestImage, decisions)
    if (records.length === 0) return
    quorum.append(records).catch((error: unknown) => {
      // No retry is needed: the next active controller finds these records missing, and writes them.
      if (!isExpectedError(error)) throw error
      env.log.warn({ reason: error.message }, 'the feature level was not committed')
    })
  }

  #makeHandlers(): Handlers {
    const { quorum, env } = this.#options
    const quorumHandler = <N extends QuorumApi>(api: N) => {
      return (request: RequestOf<N>, requester: Requester) =>
        awaitResponse<N>(quorum.handlers[api](request, createLocalContext(requester, env.clock)))
    }
    const decisionHandler = <N extends ActiveControllerApi>(api: N) => {
      return (request: RequestOf<N>, requester: Requester) => this.#decideAndCommit(api, request, requester)
    }
    const declared = {
      ...mapApisOn('controller', 'quorum', quorumHandler),
      ...mapApisOn('controller', 'active-controller', decisionHandler),
    }
    return {
      // The compiler can't tell that each handler belongs to the API that it was made for.
      ...(declared as unknown as Handlers),
      DeleteTopics: (request, { apiVersion }) =>
        this.#isActive && this.#options.decisions.allowsTopicDeletion === false
          ? createErrorResponse('DeleteTopics', request, deletionDisabledError(apiVersion))
          : this.#decideAndCommit('DeleteTopics', request),
      // These APIs have their own handlers, because they generate ids, use replica log reports or update broker sessions.
      CreateTopics: (request, requester) => this.#createTopics(request, requester),
      CreateAcls: (request) => this.#changeRights('CreateAcls', request),
      DeleteAcls: (request) => this.#changeRights('DeleteAcls', request),
      AlterUserScramCredentials: (request) => this.#changeRights('AlterUserScramCredentials', request),
      AlterClientQuotas: (request) => this.#changeRights('AlterClientQuotas', request),
      AlterPartition: (request) => this.#alterPartition(request),
      ElectLeaders: (request) => this.#electLeaders(request),
      UnregisterBroker: (request) => this.#unregisterBroker(request),
      BrokerRegistration: (request) => this.#registerBroker(request),
      BrokerHeartbeat: (request) => this.#handleHeartbeat(request),
    }
  }

  #createTopics(request: RequestOf<'CreateTopics'>, requester: Requester): HandlerResult<'CreateTopics'> {
    const { decisions, env } = this.#options
    const count = topicIdsNeeded(request, decisions)
    const topicIds = Array.from({ length: count }, () => randomUuid(env.entropy))
    const principal = request.owner ?? requester.principal
    return this.#decideAndCommit('CreateTopics', request, { ...requester, principal }, topicIds)
  }

  #changeRights<N extends RightsApi>(api: N, request: RequestOf<N>): HandlerResult<N> {
    if (!this.#isActive) return createErrorResponse(api, request, NOT_ACTIVE)
    return this.#rights!.handle(api, request, this.#decisionContext(), (decision, waitMs) =>
      this.#commit(api, request, decision, waitMs),
    )
  }

  /**
   * Handles a request and commits the resulting change. The response to a client then waits until every live broker has applied
   * the change, or until the timeout. The change stays committed even after a timeout. The response to a broker's own request
   * does not wait for the other brokers, which learn of the change from the metadata log.
   */
  #decideAndCommit<N extends ActiveControllerApi>(
    api: N,
    request: RequestOf<N>,
    requester?: Requester,
    topicIds: TopicIds = [],
  ): HandlerResult<N> {
    if (!this.#isActive) return createErrorResponse(api, request, NOT_ACTIVE)
    if ((api === 'CreateTopics' || api === 'CreatePartitions') && this.#lacksLiveBrokers)
      return createErrorResponse(api, request, NO_LIVE_BROKER)
    const waitMs = isServedOn('broker', api)
      ? (timeoutOf<N>(request) ?? this.#options.propagationTimeoutMs)
      : null
    const client = { principal: requester?.principal, host: requester?.remote.host }
    const decision = controllerHandlers[api](request, { ...this.#decisionContext(topicIds), ...client })
    this.#decisionLog.onDecided(decision)
    return this.#commit(api, request, decision, waitMs)
  }

  #alterPartition(request: RequestOf<'AlterPartition'>): HandlerResult<'AlterPartition'> {
    if (!this.#isActive || request.topics.length > 0) return this.#decideAndCommit('AlterPartition', request)
    const { quorum, env } = this.#options
    const reported = this.#reportedLogs.addReports(request, quorum.latestImage, env.clock.monoMs())
    const { records, uncleanElections } = changesForLogReports(this.#electionContext(), reported)
    if (records.length === 0) return {}
    return this.#commit('AlterPartition', request, { records, uncleanElections, response: {} }, null)
  }

  /** An unclean election first waits for the live replicas to report the state of their logs. */
  async #electLeaders(request: RequestOf<'ElectLeaders'>): Promise<ResponseInputOf<'ElectLeaders'>> {
    const { clock, timers } = this.#options.env
    const isPreferred = request.electionType === ElectionTypeCode.preferred
    const deadlineMs =
      clock.monoMs() + (isPreferred ? 0 : Math.min(request.timeoutMs, UNCLEAN_ELECTION_WAIT_MS))
    while (this.#isActive && clock.monoMs() < deadlineMs) {
      if (handleElectLeaders(request, this.#decisionContext()).awaitsLogs !== true) break
      await new Promise<void>((resolve) => void timers.after(ELECTION_RETRY_MS, resolve))
    }
    return await this.#decideAndCommit('ElectLeaders', request)
  }

  #unregisterBroker(request: RequestOf<'UnregisterBroker'>): HandlerResult<'UnregisterBroker'> {
    const result = this.#decideAndCommit('UnregisterBroker', request)
    // `#decideAndCommit` appends its records synchronously, so the latest image already shows the result.
    if (this.#isActive && !this.#options.quorum.latestImage.brokers.has(request.brokerId)) {
      this.#sessionMonitor.onUnregistered(request.brokerId)
      this.#demoter.onUnregistered(request.brokerId)
      this.#propagation.release(request.brokerId)
    }
    return result
  }

  #registerBroker(request: RequestOf<'BrokerRegistration'>): HandlerResult<'BrokerRegistration'> {
    if (!this.#isActive) return createErrorResponse('BrokerRegistration', request, NOT_ACTIVE)
    const decision = controllerHandlers.BrokerRegistration(request, this.#decisionContext())
    const { brokerEpoch = -1 } = decision.response
    const result = this.#commit('BrokerRegistration', request, decision, null)
    // Start the new session only if the registration was appended. Otherwise the broker's previous process keeps its
    // session, and may still need fencing.
    const registered = this.#options.quorum.latestImage.brokers.get(request.brokerId)
    if (registered?.epoch === brokerEpoch) {
      this.#sessionMonitor.onRegistered({ brokerId: request.brokerId, brokerEpoch })
      // The broker's previous incarnation will apply no more metadata, so stop waiting for it.
      if (decision.records.length > 0) this.#propagation.release(request.brokerId)
    }
    return result
  }

  #handleHeartbeat(request: RequestOf<'BrokerHeartbeat'>): HandlerResult<'BrokerHeartbeat'> {
    if (!this.#isActive) return createErrorResponse('BrokerHeartbeat', request, NOT_ACTIVE)
    const demotions = this.#checkBrokerHealth(request)
    const decision = controllerHandlers.BrokerHeartbeat(request, this.#decisionContext())
    const { records, response } = decision
    // Respond at once to a heartbeat that produces no records. If it waited for other changes to commit, a slow commit could
    // expire the broker's session.
    const { lastOffset } = this.#options.quorum.latestImage.position
    const decidedOffset = records.length === 0 ? null : ((lastOffset + records.length) as Offset)
    const sessionFields = {
      decidedOffset: decidedOffset ?? lastOffset,
      committedOffset: this.#options.quorum.image.position.lastOffset,
      clocks: this.#options.clocks?.list() ?? [],
      sessionTimeoutMs: this.#options.sessionTimeoutMs,
    }
    const fullDecision = { ...decision, response: { ...response, ...sessionFields, ...demotions } }
    const result =
      records.length === 0
        ? fullDecision.response
        : this.#commit('BrokerHeartbeat', request, fullDecision, null)
    if ((response.errorCode ?? ErrorCode.NONE) !== ErrorCode.NONE) return result
    this.#sessionMonitor.onHeartbeat(request, decidedOffset)
    this.#rights?.enforcement.onHeartbeat(request)
    if (records.length > 0 && response.isFenced === true) this.#propagation.release(request.brokerId)
    void this.#recordDiskState(request)
    return result
  }

  #checkBrokerHealth(heartbeat: RequestOf<'BrokerHeartbeat'>): ResponseInputOf<'BrokerHeartbeat'> {
    const { quorum, decisions: config, nodeId, voterLevels } = this.#options
    // If this node is the only voter and its disk hangs, don't demote its broker: no leader election could be committed.
    const isFutile =
      heartbeat.brokerId === nodeId && isHangFault(heartbeat.localFault) && voterLevels().size === 1
    return this.#demoter.onHeartbeat(isFutile ? { ...heartbeat, flushMs: -1 } : heartbeat, {
      image: quorum.latestImage,
      config,
    })
  }

  async #recordDiskState(heartbeat: RequestOf<'BrokerHeartbeat'>): Promise<void> {
    if (!this.#isActive) return
    const { quorum, env } = this.#options
    const changes = recordDiskState(heartbeat, { image: quorum.latestImage })
    if (changes.records.length === 0) return
    try {
      await this.#append(changes)
    } catch (error) {
      if (!isExpectedError(error)) throw error
      // No retry is needed, because the next heartbeat reports the disk state again.
      env.log.error(
        { brokerId: heartbeat.brokerId, error },
        "the state of a broker's disk could not be stored",
      )
    }
  }

  async #fenceBroker(broker: BrokerProcess): Promise<void> {
    const { env } = this.#options
    if (!this.#isActive) return
    const decision = fenceBroker(broker, this.#electionContext())
    if (!decision.response.fenced) return
    try {
      await this.#append(decision)
      this.#propagation.release(broker.brokerId)
    } catch (error) {
      if (!isExpectedError(error)) throw error
      const reason = error.message
      env.log.warn({ broker: broker.brokerId, reason }, 'a broker could not be fenced yet')
      // If this node is no longer active, the next active controller fences the broker.
      if (this.#isActive) this.#sessionMonitor.onFencingFailed(broker)
    }
  }

  async #commitElections(elections: DecidedChanges, leaders: string): Promise<boolean> {
    const { log } = this.#options.env
    try {
      await this.#append(elections)
      log.info({ partitions: elections.records.length }, `${leaders} were elected`)
      return true
    } catch (error) {
      if (!isExpectedError(error)) throw error
      // The next periodic check or heartbeat tries again, and so does the next active controller.
      log.warn({ reason: error.message }, `${leaders} could not be elected`)
      return false
    }
  }

  /** Adds replicas after a new broker or topic appears. Most calls find nothing to do. */
  async #growTopics(): Promise<void> {
    if (!this.#isActive) return
    const { quorum, env, decisions: config } = this.#options
    const decision = addMissingReplicas({ image: quorum.latestImage, config })
    this.#isGrowthDue = false
    if (decision.records.length === 0) return
    const { log } = env
    try {
      await this.#append(decision)
      if (decision.response.partitions > 0) log.info(decision.response, 'topics get more replicas')
    } catch (error) {
      if (!isExpectedError(error)) throw error
      this.#isGrowthDue = true
      log.warn({ reason: error.message }, 'topics could not get more replicas')
    }
  }

  get #isActive(): boolean {
    const { isActive, leader } = this.#options.quorum
    return isActive && leader.epoch === this.#activeEpoch
  }

  get #lacksLiveBrokers(): boolean {
    const { brokers } = this.#options.quorum.latestImage
    return brokers.size > 0 && ![...brokers.values()].some(isAvailable)
  }

  #electionContext(): Pick<DecisionContext, 'image' | 'config' | 'sessions' | 'demoted' | 'logs'> {
    const { quorum, env, decisions: config } = this.#options
    return {
      image: quorum.latestImage,
      config,
      sessions: this.#sessionMonitor.liveSessions,
      demoted: this.#demoter.demoted,
      logs: this.#reportedLogs.viewAt(env.clock.monoMs()),
    }
  }

  #decisionContext(topicIds: TopicIds = []): DecisionContext {
    return {
      ...this.#electionContext(),
      random: { topicIds, placementStart: this.#rng.below(PLACEMENT_START_MAX) },
      voterLevels: this.#options.voterLevels,
      seenVoters: this.#options.seenVoters,
      secrets: createScramCrypto(this.#options.env.entropy),
    }
  }

  /**
   * Commits a decision's records. Must be called in the same event loop turn that made the decision.
   * @param propagationMs how long to wait for live brokers to apply the change; null: don't wait
   */
  async #commit<N extends ActiveControllerApi>(
    api: N,
    request: RequestOf<N>,
    decision: Decision<ResponseInputOf<N>>,
    propagationMs: number | null,
  ): Promise<ResponseInputOf<N>> {
    const { quorum, env } = this.#options
    const { records, response } = decision
    try {
      // Wait even without records of our own. A response such as "already exists" may depend on records that are not
      // committed yet.
      if (records.length === 0) await quorum.settled()
      else {
        const lastOffset = await this.#append(decision)
        if (propagationMs !== null) {
          await this.#propagation.whenApplied(lastOffset, quorum.image.brokers, propagationMs)
        }
      }
      return response
    } catch (error) {
      if (error instanceof NotControllerError) {
        return createErrorResponse(api, request, records.length === 0 ? NOT_ACTIVE : OUTCOME_UNKNOWN)
      }
      if (!isExpectedError(error)) throw error
      env.log.error({ api, error }, 'a metadata change could not be stored')
      return createErrorResponse(api, request, {
        errorCode: ErrorCode.KAFKA_STORAGE_ERROR,
        errorMessage: error.message,
      })
    }
  }

  /** Must be called in the same event loop turn that produced the records. Resolves once they are committed. */
  async #append(changes: DecidedChanges): Promise<Offset> {
    const { records, uncleanElections = [] } = changes
    const { quorum } = this.#options
    this.#balancer?.onRecords(records, quorum.latestImage)
    const lastOffset = await quorum.append(records)
    this.#uncleanElections += uncleanElections.length
    this.#decisionLog.onCommitted(changes)
    if (this.#isGrowthDue || records.some(mayAllowMoreReplicas)) void this.#growTopics()
    return lastOffset
  }
}

function isExpectedError(error: unknown): error is Error {
  return (
    error instanceof NotControllerError || error instanceof DiskError || error instanceof MetadataLogError
  )
}
