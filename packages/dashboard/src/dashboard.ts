/**
 * The dashboard's HTTP side: the page and the data that it requests. All data comes from the cluster through ordinary
 * clients, so every broker serves the same view.
 *
 * Must not know: listeners, the server's allowed host names.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import { anonymousRequester, HttpRoutes } from '@millrace/http'
import type { HttpCall, HttpRequester, HttpRoute } from '@millrace/http'
import { type ClientOptions, ConfigError, type Logger, parseBootstrap } from '@millrace/client'
import type { RegistryHttpOptions } from '@millrace/schemas'
import { respondError } from './http/response.ts'
import { respondLoginRequired, isDataPath, LoginGate } from './login/login-gate.ts'
import type { DashboardLogin } from './login/login-options.ts'
import { loadPageFiles } from './page-files.ts'
import { Workspace } from './workspace.ts'

const SILENT_LOGGER: Logger = { debug() {}, info() {}, warn() {}, error() {} }

/** `tls`, `sasl` and `env` are the clients' options. With `sasl`, every visitor acts as that user. */
export interface DashboardOptions extends Pick<ClientOptions, 'tls' | 'sasl' | 'env'> {
  /** Bootstrap brokers, as `host:port,host:port`. */
  readonly bootstrap: string | readonly string[]
  /**
   * Returns the brokers' addresses for the commands and code that the page suggests, as `host:port`. Set it if visitors use
   * another listener than the dashboard does. Default: the addresses that the brokers advertise to the dashboard.
   */
  readonly clientAddresses?: (() => readonly string[]) | undefined
  /** Whether all actions are forbidden, such as sending a record or deleting a topic. Default false. */
  readonly readOnly?: boolean | undefined
  /** Asks each visitor for a login, and acts with that user's permissions. Default: no login. */
  readonly login?: DashboardLogin | undefined
  /**
   * An external schema registry, which all visitors reach with the same credentials. Default: the cluster's own registry,
   * with the visitor's permissions.
   */
  readonly schemaRegistry?: RegistryHttpOptions | undefined
  /** Logs each action, login and logout. Default: no logging. */
  readonly log?: Logger | undefined
}

export interface Dashboard {
  /**
   * @param requester the sender, as the server has identified it; anonymous by default
   * @returns false, without responding, if the path is not the dashboard's
   */
  handle(request: IncomingMessage, response: ServerResponse, requester?: HttpRequester): Promise<boolean>
  /** Closes open streams and the cluster clients. */
  close(): Promise<void>
}

/**
 * Creates the dashboard's request handler. Your HTTP server must decide whether to accept a request at all, for example by
 * checking its `Host` header. The dashboard itself only makes sure that data requests come from its own page.
 *
 * @example
 * ```ts
 * const dashboard = createDashboard({ bootstrap: '127.0.0.1:9092' })
 * createServer(async (request, response) => {
 *   if (!(await dashboard.handle(request, response))) response.writeHead(404).end()
 * })
 * ```
 */
export function createDashboard(options: DashboardOptions): Dashboard {
  const {
    bootstrap,
    tls,
    sasl,
    env,
    login,
    schemaRegistry,
    clientAddresses,
    readOnly: isReadOnly = false,
    log = SILENT_LOGGER,
  } = options
  parseBootstrap(bootstrap)
  const shared = {
    connection: { bootstrap, tls, sasl, env },
    schemaRegistry,
    clientAddresses,
    isReadOnly,
    logger: log,
  }
  if (login === undefined) return withStaticFiles(new Workspace({ ...shared, user: null }))
  if (sasl !== undefined)
    throw new ConfigError('with login, each visitor brings a login of their own: leave out sasl')
  return withStaticFiles(new LoginGate(login, shared))
}

/** A disabled dashboard, which connects to no cluster. Its page only shows the reason. */
export function closedDashboard(reason: string): Dashboard {
  return withStaticFiles({
    async handle({ request, response }) {
      if (isDataPath(request)) respondLoginRequired(response, { methods: [], notice: reason })
      return response.headersSent
    },
    close: () => Promise.resolve(),
  })
}

interface DataRequestHandler {
  handle(call: HttpCall): Promise<boolean>
  close(): Promise<void>
}

/** Serves the static files without a login, as they hold no cluster data. Other requests go to `data`. */
function withStaticFiles(data: DataRequestHandler): Dashboard {
  let files: HttpRoutes | null = null
  return {
    async handle(request, response, requester = anonymousRequester(request)) {
      const call = { request, response, requester }
      files ??= new HttpRoutes(fileRoutes(), respondError)
      return (await files.handle(call)) || (await data.handle(call))
    },
    close: () => data.close(),
  }
}

function fileRoutes(): HttpRoute[] {
  return [...loadPageFiles()].map(([path, file]) => ({
    methods: ['GET', 'HEAD'],
    path,
    answer: ({ request, response }) => file.serve(request, response),
  }))
}
