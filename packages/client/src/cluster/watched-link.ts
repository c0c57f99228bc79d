/** Wraps a connection to detect an unresponsive broker long before its requests time out. */
import type { ApiName, RequestInputOf, ResponseOf } from '@millrace/protocol'
import type { LinkEvents } from '../observe/link-events.ts'
import { versionOf } from './link.ts'
import type { Link, RequestOptions, SendOptions, Wire } from './link.ts'
import type { SilenceDetector } from './silence-detector.ts'

export class WatchedLink implements Link {
  /**
   * Defined only if the wrapped link has `onceClosed`, because callers check for this method to learn whether a link can report
   * that it has closed.
   */
  readonly onceClosed?: NonNullable<Link['onceClosed']>
  readonly #link: Link
  readonly #silenceDetector: SilenceDetector
  readonly #events: LinkEvents | undefined

  constructor(link: Link, watch: SilenceDetector, events?: LinkEvents) {
    this.#link = link
    if (link.onceClosed !== undefined) this.onceClosed = link.onceClosed.bind(link)
    this.#silenceDetector = watch
    this.#events = events
    watch.keepTimerWhileIdle(link.onceClosed !== undefined)
    link.onceClosed?.(() => watch.keepTimerWhileIdle(false))
  }

  get wire(): Wire {
    return this.#link.wire
  }

  get isOpen(): boolean {
    return this.#link.isOpen
  }

  versionOf(api: ApiName): number {
    return versionOf(this.#link, api)
  }

  get mutedUntilMs(): number {
    return this.#link.mutedUntilMs ?? -Infinity
  }

  async request<Name extends ApiName>(
    api: Name,
    body: RequestInputOf<Name>,
    options: RequestOptions,
  ): Promise<ResponseOf<Name>> {
    // A fetch may wait for `maxWaitMs`, so silence counts only after that.
    const { maxWaitMs: graceMs = 0 } = body as { readonly maxWaitMs?: number }
    const watched = this.#events?.onRequest(api, options.version ?? this.versionOf(api))
    const limits = watched === undefined ? options : { ...options, onResponseBytes: watched.onResponseBytes }
    const wait = this.#silenceDetector.beginWait(graceMs)
    let hasResponse = false
    try {
      const pending = this.#link.request(api, body, limits)
      watched?.publishWhenSettled(pending)
      const response = await pending
      hasResponse = true
      this.#silenceDetector.setThrottledUntil(this.mutedUntilMs)
      return response
    } finally {
      this.#silenceDetector.endWait(wait, hasResponse)
    }
  }

  /**
   * Sends a request that has no response. The silence detector still monitors it, because the write never completes if the broker
   * stops reading.
   */
  send<Name extends ApiName>(api: Name, body: RequestInputOf<Name>, options: SendOptions): Promise<void> {
    const sending = this.#silenceDetector.monitor(() => this.#link.send(api, body, options))
    this.#events?.onRequest(api, this.versionOf(api))?.publishWhenSettled(sending)
    return sending
  }

  close(): void {
    this.#link.close()
  }
}
