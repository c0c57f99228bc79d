/**
 * Publishes client events, and lets applications subscribe to them. There are no events for individual records,
 * except for records that fail, and the acknowledgements of `consumer.work`.
 */
import { channel } from 'node:diagnostics_channel'
import { ConfigError } from '../errors.ts'
import type { ClientEvent, ClientEventFields, ClientEventName, ClientIdentity } from './client-event.ts'

const CHANNELS = {
  create: channel('millrace:client:create'),
  connect: channel('millrace:client:connect'),
  'connect-error': channel('millrace:client:connect-error'),
  disconnect: channel('millrace:client:disconnect'),
  request: channel('millrace:client:request'),
  metadata: channel('millrace:client:metadata'),
  retry: channel('millrace:client:retry'),
  produce: channel('millrace:client:produce'),
  'produce-error': channel('millrace:client:produce-error'),
  fetch: channel('millrace:client:fetch'),
  'fetch-error': channel('millrace:client:fetch-error'),
  'offset-reset': channel('millrace:client:offset-reset'),
  rebalance: channel('millrace:client:rebalance'),
  join: channel('millrace:client:join'),
  assign: channel('millrace:client:assign'),
  revoke: channel('millrace:client:revoke'),
  lose: channel('millrace:client:lose'),
  commit: channel('millrace:client:commit'),
  'commit-error': channel('millrace:client:commit-error'),
  'handler-error': channel('millrace:client:handler-error'),
  'dead-letter': channel('millrace:client:dead-letter'),
  acknowledged: channel('millrace:client:acknowledged'),
  'lock-lost': channel('millrace:client:lock-lost'),
  brake: channel('millrace:client:brake'),
  leave: channel('millrace:client:leave'),
  close: channel('millrace:client:close'),
} satisfies Record<ClientEventName, unknown>

/** Internal listeners may define `wants`, so that events they don't need are never built. */
type ClientEventListener = ((event: ClientEvent) => void) & {
  readonly wants?: (name: ClientEventName) => boolean
}

export class ClientEvents {
  readonly #client: ClientIdentity
  readonly #listener: ClientEventListener | undefined

  constructor(client: ClientIdentity, listener?: (event: ClientEvent) => void) {
    this.#client = client
    this.#listener = listener
  }

  /** Callers check this before frequent events, to avoid building fields that no listener needs. */
  hasSubscribers(name: ClientEventName): boolean {
    const listener = this.#listener
    return (listener !== undefined && listener.wants?.(name) !== false) || CHANNELS[name].hasSubscribers
  }

  publish<Name extends ClientEventName>(name: Name, fields: ClientEventFields[Name]): void {
    if (!this.hasSubscribers(name)) return
    const event = { name, client: this.#client, ...fields }
    CHANNELS[name].publish(event)
    try {
      this.#listener?.(event as ClientEvent)
    } catch (error) {
      // Rethrow a listener's error as an uncaught exception, as `diagnostics_channel` does, so that the client continues.
      queueMicrotask(() => {
        throw error
      })
    }
  }
}

/**
 * Subscribes to one event of all clients in this thread, or with `'*'` to every event. The listener runs in the middle of the
 * client's work: it should count or log, and not call the client.
 *
 * @returns a function that unsubscribes
 * @throws ConfigError for an unknown name
 * @example onClientEvent('retry', ({ operation, error }) => console.warn(operation, error.message))
 */
export function onClientEvent<Name extends ClientEventName = ClientEventName>(
  name: Name | '*',
  listener: (event: ClientEvent<NoInfer<Name>>) => void,
): () => void {
  if (name !== '*' && !Object.hasOwn(CHANNELS, name)) {
    const known = Object.keys(CHANNELS).join(', ')
    throw new ConfigError(`clients have no event ${JSON.stringify(name)}: use '*' or one of ${known}`)
  }
  const channels = name === '*' ? Object.values(CHANNELS) : [CHANNELS[name]]
  const onMessage = (message: unknown): void => listener(message as ClientEvent<Name>)
  for (const each of channels) each.subscribe(onMessage)
  return () => {
    for (const each of channels) each.unsubscribe(onMessage)
  }
}

/** The body of `on`, which the types don't declare. A program that listens for 'error' learns where errors go instead. */
export function rejectListener(what: string, errors: string): never {
  throw new ConfigError(
    `${what} is not an event emitter: ${errors}. For events, use onClientEvent(name, listener)`,
  )
}
