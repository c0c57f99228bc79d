/** The controller role of a node: the active controller, and the listener through which other nodes reach it. */
import { type Endpoint, type Env, NetError, type NodeId } from '@millrace/base'
import type { ActiveControllerApi } from '@millrace/controller'
import { SaslAuthenticator, unexpectedSaslHandlers } from '@millrace/login'
import {
  describeAcls,
  describeConfigs,
  describeCredentials,
  describeFeatures,
  FEATURE_LEVEL_MAX,
  featureLevel,
  usersSecret,
} from '@millrace/metadata'
import type { MetadataQuorum } from '@millrace/metadata-log'
import type { RequestContext, TransitionClient } from '@millrace/net'
import { ErrorCode, type Handler, type HandlersOf, mapApisOn } from '@millrace/protocol'
import { configTable } from '../config/server-config.ts'
import type { NodeConfig } from '../config/node-config.ts'
import { createListenError } from '../startup/startup-failure.ts'
import { ActiveController } from './active-controller.ts'
import { ControllerAuthorizer } from './controller-authorizer.ts'
import { type ControllerListenerHandlers, ControllerServer } from './controller-server.ts'
import { describeControllers } from './describe-controllers.ts'
import { createInitialUserWriter } from './initial-user.ts'
import { FeatureLevelUpdater } from './feature-level-updater.ts'
import { NodeClocks } from './node-clocks.ts'

export interface ControllerRoleOptions {
  readonly env: Env
  readonly config: NodeConfig
  readonly clusterId: string
  readonly quorum: MetadataQuorum
  readonly scrub: Handler<'Scrub', RequestContext>
}

const DRAIN_MS = 1000

export class ControllerRole {
  readonly active: ActiveController
  /** The channel from a broker in this process to the controller. It authorizes forwarded client requests. */
  readonly guard: ControllerAuthorizer
  readonly #options: ControllerRoleOptions
  readonly #featureLevels: FeatureLevelUpdater
  readonly #clocks: NodeClocks
  readonly #authenticator: SaslAuthenticator
  /** True once a record of the current leader's epoch is applied. Until then, the image may still hold deleted users and ACLs. */
  #isImageCurrent = false
  readonly #seenVoters = new Set<NodeId>()
  readonly #unsubscribe: (() => void)[] = []
  readonly #server: ControllerServer | null

  constructor(options: ControllerRoleOptions) {
    const { env, config, quorum } = options
    this.#options = options
    this.#clocks = new NodeClocks(env.clock, config.nodeId, quorum)
    this.active = new ActiveController({
      env,
      nodeId: config.nodeId,
      quorum,
      decisions: config.decisions,
      sessionTimeoutMs: config.membership.sessionTimeoutMs,
      propagationTimeoutMs: config.membership.propagationTimeoutMs,
      fetchTimeoutMs: config.quorum.fetchTimeoutMs,
      allowsEveryoneWithoutAcl: config.permissions.allowsEveryoneWithoutAcl,
      leaderBalance: config.leaderBalance,
      faults: config.faults,
      voterLevels: () => this.#featureLevels.voterLevels(),
      seenVoters: this.#seenVoters,
      clocks: this.#clocks,
    })
    this.#featureLevels = new FeatureLevelUpdater({
      nodeId: config.nodeId,
      heldLevel: config.quorum.heldFeatureLevel,
      logger: env.log,
      quorum,
    })
    this.#authenticator = new SaslAuthenticator(env, {
      image: () => quorum.image,
      isCurrent: () => this.#isImageCurrent,
      node: config.security,
    })
    const handlers = this.#createHandlers()
    this.guard = new ControllerAuthorizer({
      env,
      config,
      quorum,
      active: this.active,
      handlers,
      isImageCurrent: () => this.#isImageCurrent,
    })
    this.#server =
      config.controllerListener === null
        ? null
        : new ControllerServer({
            env,
            limits: config.limits,
            logins: this.#authenticator,
            handlers,
            permissions: this.guard.permissions,
            hasLease: () => quorum.hasImageLease,
            features: () => describeFeatures(quorum.image),
            onBrokerDisconnected: (broker) => this.active.onBrokerDisconnected(broker),
          })
  }

  transitionClients(): TransitionClient[] {
    return this.#server?.transitionClients() ?? []
  }

  /** @returns where it listens; null without a listener. @throws StartupError */
  async start(): Promise<Endpoint | null> {
    const { controllerListener } = this.#options.config
    this.active.start()
    this.#watchFeatureLevel()
    this.#watchUsers()
    this.#watchVoters()
    if (this.#server === null || controllerListener === null) return null
    this.#authenticator.prepareListener(controllerListener.name, controllerListener.security)
    try {
      return await this.#server.listen(controllerListener)
    } catch (error) {
      if (error instanceof NetError) throw createListenError(error, controllerListener)
      throw error
    }
  }

  /** Hands over the leadership first, so that the other nodes need not wait for a timeout. */
  async stop(): Promise<void> {
    for (const end of this.#unsubscribe) end()
    await this.#options.quorum.resign()
    this.active.stop()
    this.#authenticator.close()
    await this.#server?.close(DRAIN_MS)
  }

  /** Rechecks the feature level after each change: the last old node may have been upgraded or removed. */
  #watchFeatureLevel(): void {
    const { quorum } = this.#options
    const check = (): void => void this.#featureLevels.maybeRaise()
    // Deferred, because the check may append records and must not run inside the quorum's own step.
    const checkSoon = (): void => {
      if (quorum.isActive && featureLevel(quorum.image) < FEATURE_LEVEL_MAX)
        this.#options.env.timers.endOfTurn(check)
    }
    this.#unsubscribe.push(quorum.subscribe(checkSoon), quorum.onLeaderChange(checkSoon))
    checkSoon()
  }

  /** A standby watches too, because it takes over when the active controller removes itself. */
  #watchVoters(): void {
    const { quorum } = this.#options
    const note = (): void => {
      for (const { id } of quorum.voters.voters) this.#seenVoters.add(id)
    }
    this.#unsubscribe.push(quorum.subscribe(note))
    note()
  }

  #watchUsers(): void {
    const { env, quorum, config } = this.#options
    this.#unsubscribe.push(
      quorum.subscribe(({ image, delta }) => {
        this.#isImageCurrent ||= image.position.epoch === quorum.leader.epoch
        if (delta.security.credentials.size > 0) this.#authenticator.onUsersChanged()
      }),
    )
    if (!config.firstUser || usersSecret(quorum.image) !== null) return
    const write = createInitialUserWriter(config.firstUser, env, quorum)
    const writeSoon = (): void => {
      if (quorum.isActive && usersSecret(quorum.image) === null) env.timers.endOfTurn(() => void write())
    }
    this.#unsubscribe.push(quorum.subscribe(writeSoon), quorum.onLeaderChange(writeSoon))
  }

  #createHandlers(): ControllerListenerHandlers {
    const { quorum, clusterId, config } = this.#options
    const { active } = this
    const { nodeId, decisions } = config
    const decisionHandler =
      <N extends ActiveControllerApi>(api: N): Handler<N, RequestContext> =>
      (request, { requester }) =>
        active.request(api, request, requester)
    return {
      ...quorum.handlers,
      ...(mapApisOn('controller', 'active-controller', decisionHandler) as HandlersOf<
        ActiveControllerApi,
        RequestContext
      >),
      Fetch: (request, context) => {
        this.#clocks.onFetch(request)
        return this.#featureLevels.onFetch(request)
          ? quorum.handlers.Fetch(request, context)
          : { errorCode: ErrorCode.UNSUPPORTED_VERSION, responses: [] }
      },
      AddRaftVoter: (request, context) => {
        const errorMessage = this.#featureLevels.voterProblem(request.voterId)
        if (errorMessage === null) return quorum.handlers.AddRaftVoter(request, context)
        return { errorCode: ErrorCode.INVALID_REQUEST, errorMessage }
      },
      BrokerRegistration: (request, { requester }) => {
        if (quorum.founding.checkPeer(request, request.brokerId) !== null)
          return { errorCode: ErrorCode.NOT_CONTROLLER }
        this.#featureLevels.onRegistration(request)
        return active.request('BrokerRegistration', request, requester)
      },
      DescribeConfigs: (request) =>
        describeConfigs(request, quorum.image, {
          id: nodeId,
          keys: configTable,
          staticEntries: decisions.staticEntries,
        }),
      Scrub: this.#options.scrub,
      Envelope: (envelope, { requester }) => this.guard.onEnvelope(envelope, requester),
      DescribeAcls: (filter) => describeAcls(filter, quorum.image, config.permissions.hasAuthorizer),
      ...unexpectedSaslHandlers,
      DescribeUserScramCredentials: (request) => describeCredentials(request, quorum.image),
      DescribeCluster: (request) => describeControllers(request, { clusterId, quorum }),
    }
  }
}
