/** Rejects cross-site requests from browsers (CSRF and DNS rebinding). Pure. */
import { isIP } from 'node:net'

export interface RequestHead {
  readonly method?: string | undefined
  /** Header names are in lower case. */
  readonly headers: Readonly<Record<string, string | string[] | undefined>>
}

/** The names of an HTTP server, besides its addresses and `localhost`. */
export interface HostNames {
  /** @param name in lower case */
  has(name: string): boolean
  /** How to give the server another name. */
  readonly remedy: string
}

/**
 * Checks the `Host` header and the origin of a request.
 * @param isForPrograms whether only a browser's `Host` is checked. Probes, scrapers and clients use names that the server can't
 *   know, and DNS rebinding needs a browser.
 * @returns a one-line reason for the rejection; null if the request is allowed
 */
export function hostOrOriginProblem(
  request: RequestHead,
  names: HostNames,
  isForPrograms: boolean,
): string | null {
  const requestHost = parseHostHeader(request)
  if (!isForPrograms || isFromBrowser(request)) {
    if (requestHost === null) return 'the Host header is missing or malformed'
    const { hostname } = requestHost
    // A request to an IP address is safe, because DNS rebinding needs a host name that the other site controls.
    if (hostname !== 'localhost' && !isIpAddress(hostname) && !names.has(hostname))
      return `this server is not called ${hostname}: use its address, or ${names.remedy}`
  }
  const { origin } = request.headers
  if (origin !== undefined && !isSameHost(String(origin), requestHost)) return CROSS_SITE_MESSAGE
  return isFromOtherSite(request) ? CROSS_SITE_MESSAGE : null
}

/**
 * The Fetch standard lets a page choose its `User-Agent`, and over plain HTTP it sends no `Sec-Fetch-*` headers. But it can't remove
 * `Accept-Language` or change `Accept-Encoding`. Node's `fetch` sends the same two, but also `Sec-Fetch-Mode`.
 */
function isFromBrowser({ headers }: RequestHead): boolean {
  if (headers['origin'] !== undefined || headers['sec-fetch-site'] !== undefined) return true
  if (String(headers['user-agent']).startsWith('Mozilla')) return true
  return (
    headers['accept-language'] !== undefined &&
    headers['sec-fetch-mode'] === undefined &&
    /^(?:gzip, deflate|identity)/.test(String(headers['accept-encoding']))
  )
}

const CROSS_SITE_MESSAGE = "pages of other sites can't use this"

function parseHostHeader({ headers: { host } }: RequestHead): URL | null {
  return typeof host === 'string' && /^[\w.:[\]-]+$/.test(host) ? URL.parse(`http://${host}`) : null
}

function isIpAddress(hostname: string): boolean {
  return isIP(hostname.replace(/^\[(.*)\]$/, '$1')) !== 0
}

/** The scheme is ignored, because a proxy may terminate https for us. */
function isSameHost(origin: string, requestHost: URL | null): boolean {
  return requestHost !== null && URL.parse(origin)?.host === requestHost.host
}

/**
 * Uses `Sec-Fetch-Site`, because browsers send no `Origin` header for images, scripts and frames. Following a link from
 * another site is allowed.
 */
function isFromOtherSite({ method, headers }: RequestHead): boolean {
  const site = headers['sec-fetch-site']
  if (site !== 'cross-site' && site !== 'same-site') return false
  const isLink = headers['sec-fetch-mode'] === 'navigate' && headers['sec-fetch-dest'] === 'document'
  return !(isLink && (method === 'GET' || method === 'HEAD'))
}
