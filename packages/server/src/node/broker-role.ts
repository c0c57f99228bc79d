/**
 * The broker role of a node. It starts as soon as there is a controller. Startup is aborted if no controller appears, if the
 * controllers belong to another cluster, or if the caller's signal fires.
 */
import { type Endpoint, type Env, NO_NODE, type TimerId } from '@millrace/base'
import {
  type Broker,
  type BrokerConfig,
  type BrokerDependencies,
  type ControllerChannel,
  createBroker,
  type ShardMetrics,
  type ShutdownWatch,
} from '@millrace/broker'
import type { MetadataQuorum } from '@millrace/metadata-log'
import type { DialNode, TransitionClient } from '@millrace/net'
import type { FlushMonitor, SpaceWatch } from '@millrace/storage'
import type { NodeSecurityReport, RequestOf, ResponseInputOf } from '@millrace/protocol'
import type { NodeDirectory } from '../data-directory/node-directory.ts'
import { StartupError } from '../startup/startup-error.ts'

export interface BrokerRoleOptions {
  readonly env: Env
  readonly dialNode: DialNode
  readonly config: BrokerConfig
  readonly folder: NodeDirectory
  readonly space: SpaceWatch
  readonly flushes: FlushMonitor
  readonly shutdown: ShutdownWatch
  readonly quorum: MetadataQuorum
  /** The controller in the same process, if there is one. */
  readonly localController: ControllerChannel | null
  readonly describeSecurity: () => Promise<NodeSecurityReport>
  readonly scrub: BrokerDependencies['scrub']
  /** How long startup waits for an active controller. */
  readonly registrationTimeoutMs: number
  readonly signal: AbortSignal | undefined
}

export class BrokerRole {
  readonly #options: BrokerRoleOptions
  readonly #broker: ReturnType<typeof createBroker>
  readonly #startAborted = Promise.withResolvers<never>()
  #timer: TimerId | null = null
  #isStartAborted = false

  constructor(options: BrokerRoleOptions) {
    const { env, dialNode, config, folder, quorum, localController } = options
    const { directoryId } = folder.identity
    this.#options = options
    this.#broker = createBroker(env, config, {
      dialNode,
      metadata: quorum,
      quorum,
      localController,
      directory: folder.directory,
      space: options.space,
      flushes: options.flushes,
      shutdown: options.shutdown,
      scrub: options.scrub,
      describeSecurity: options.describeSecurity,
      identity: { directoryId, previousBrokerEpoch: folder.previousBrokerEpoch },
    })
    // Prevents an unhandled rejection if startup is aborted before anything awaits this promise.
    this.#startAborted.promise.catch(() => {})
  }

  /** One line that says why the broker is not serving; null while it serves. */
  get obstacle(): string | null {
    return this.#broker.obstacle
  }

  get health(): Broker['health'] {
    return this.#broker.health
  }

  get strayUsage(): Broker['strayUsage'] {
    return this.#broker.strayUsage
  }

  listOffsets(request: RequestOf<'ListOffsets'>): Promise<ResponseInputOf<'ListOffsets'> | null> {
    return this.#broker.listOffsets(request)
  }

  readonly readWaitingCalls: Broker['readWaitingCalls'] = (query) => this.#broker.readWaitingCalls(query)

  readonly describeShareOffsets: Broker['describeShareOffsets'] = (request) =>
    this.#broker.describeShareOffsets(request)
  readonly callRegistry: Broker['callRegistry'] = (call) => this.#broker.callRegistry(call)
  readonly scrubLog: Broker['scrubLog'] = (step) => this.#broker.scrubLog(step)
  readonly storageReports: Broker['storageReports'] = () => this.#broker.storageReports()

  readonly clockSkewsMs: Broker['clockSkewsMs'] = () => this.#broker.clockSkewsMs()

  transitionClients(): Promise<readonly TransitionClient[]> {
    return this.#broker.transitionClients()
  }

  metrics(): Promise<ReadonlyMap<number, ShardMetrics>> {
    return this.#broker.metrics()
  }

  /**
   * @returns where clients connect
   * @throws StartupError CONTROLLER_UNAVAILABLE, the reason of `abortStart` or the signal, or the broker's own error
   */
  async start(): Promise<Endpoint> {
    const { env, signal } = this.#options
    const onAbort = (): void => this.abortStart(signal!.reason as Error)
    signal?.addEventListener('abort', onAbort, { once: true })
    // Start the broker even if the signal is already aborted, so that the broker's normal cleanup runs and leaves the data
    // directory as it was found.
    if (signal?.aborted === true) onAbort()
    this.#armRegistrationTimeout()
    const starting = this.#broker.start()
    try {
      return await Promise.race([starting, this.#startAborted.promise])
    } catch (error) {
      // A broker that failed to start has already cleaned up. After an abort, it is still starting and must be stopped.
      if (this.#isStartAborted) {
        starting.catch(() => {})
        await this.#stopAfterAbort()
      }
      throw error
    } finally {
      signal?.removeEventListener('abort', onAbort)
      if (this.#timer !== null) env.timers.cancel(this.#timer)
    }
  }

  /** Makes a pending `start` reject with `reason`. Has no effect once the broker has started. */
  abortStart(reason: Error): void {
    this.#isStartAborted = true
    this.#startAborted.reject(reason)
  }

  stop(): Promise<void> {
    return this.#broker.stop()
  }

  /** Stops the broker. Errors are only logged, so that they don't hide why startup was aborted. */
  async #stopAfterAbort(): Promise<void> {
    try {
      await this.#broker.stop()
    } catch (error) {
      this.#options.env.log.error({ error }, 'a broker that was given up could not be stopped cleanly')
    }
  }

  #armRegistrationTimeout(): void {
    const { env, quorum, registrationTimeoutMs } = this.#options
    this.#timer = env.timers.after(registrationTimeoutMs, () => {
      // Time out only if there is no active controller. Otherwise keep waiting: log recovery may be slow, and a broker whose
      // registration is rejected fails with its own error.
      if (quorum.leader.id === NO_NODE) this.abortStart(controllerUnavailableError(registrationTimeoutMs))
      else this.#armRegistrationTimeout()
    })
  }
}

function controllerUnavailableError(timeoutMs: number): StartupError {
  return new StartupError(
    'CONTROLLER_UNAVAILABLE',
    `no active controller could be reached within ${timeoutMs} ms`,
    'Start a majority of the controllers in controller.quorum.voters, and check that their addresses are right; ' +
      'initial.broker.registration.timeout.ms says how long a broker waits for them.',
  )
}
