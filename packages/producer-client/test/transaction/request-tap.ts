/** Lets a test see, change, delay or lose the requests of all clients, until it ends. */
import { ConnectionError } from '@millrace/client'
import { onTestFinished } from 'vitest'
import { WatchedLink } from '../../../client/src/cluster/watched-link.ts'

export function tapRequests({ isOldProtocol = false } = {}) {
  const { request } = WatchedLink.prototype
  const tap = {
    seen: [],
    /** Functions by API. Each gets a function that sends the request, and the request's body. */
    rules: new Map(),
    once(api, rule) {
      tap.rules.set(api, (send, body) => {
        tap.rules.delete(api)
        return rule(send, body)
      })
    },
    bodies: (api) => tap.seen.filter((each) => each.api === api).map(({ body }) => body),
  }
  WatchedLink.prototype.request = async function (api, body, options) {
    tap.seen.push({ api, body, version: options.version ?? this.versionOf(api) })
    const send = () => request.call(this, api, body, { ...options, signal: undefined })
    const response = await (tap.rules.get(api)?.(send, body) ?? request.call(this, api, body, options))
    return isOldProtocol && api === 'ApiVersions' ? { ...response, finalizedFeatures: [] } : response
  }
  onTestFinished(() => void (WatchedLink.prototype.request = request))
  return tap
}

export const loseRequest = () => Promise.reject(new ConnectionError('the connection broke'))
export const loseAnswer = (send) => send().then(loseRequest)
