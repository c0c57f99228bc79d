/** Declares and validates the options of `webhook`. No error quotes a value, because any of them may hold a secret. */
import { anything, callback, findOptionProblem, type OptionTable } from '@millrace/base'
import { ConfigError } from '@millrace/client'

/** The parts of a consumer's `Message` that a webhook reads. */
export interface WebhookMessage {
  readonly topic: string
  readonly partition: number
  readonly offset: number
  readonly timestamp: number
  readonly key: unknown
  readonly value: unknown
  readonly raw: { readonly key: Uint8Array | null; readonly value: Uint8Array | null }
}

/** Options of `webhook`. Concurrency, order, retries and the timeout are options of `consumer.run`. */
export interface WebhookOptions<Item = WebhookMessage> {
  /** Where to POST each message. Errors name only its scheme, host and port. */
  readonly url: string | URL
  /**
   * The signing secret: `whsec_` and at least 24 bytes in base64. During a rotation, give both secrets, in a list or separated
   * by white space. Each request then has both signatures.
   */
  readonly secret: string | readonly string[]
  /** More headers for every request, such as `authorization`. Default: only `content-type: application/json`. */
  readonly headers?: Readonly<Record<string, string>> | undefined
  /**
   * Returns the request's body, or a promise of it. Strings and bytes are sent unchanged, and other values as JSON. Default:
   * `{ type, timestamp, data, key, partition, offset }`, where `type` is the topic and `data` the message's value.
   */
  readonly body?: ((message: Item) => unknown) | undefined
}

const WEBHOOK_OPTIONS = {
  url: anything(),
  secret: anything(),
  headers: anything(),
  body: callback('a function, such as ({ value }) => value'),
} satisfies OptionTable<WebhookOptions<never>>

export interface Endpoint {
  readonly url: URL
  readonly keys: readonly Buffer[]
  /** By lower-case name. */
  readonly headers: Readonly<Record<string, string>>
  /** The texts to remove from a response before an error quotes it, longest first. */
  readonly secretTexts: readonly string[]
}

/** The minimum of Standard Webhooks. */
const KEY_BYTES_MIN = 24
/** Shorter parts of a URL or header are no credentials, and removing them would garble a response. */
const SECRET_LENGTH_MIN = 6
const RESERVED_HEADERS =
  /^(webhook-(id|timestamp|signature)|host|connection|keep-alive|content-length|transfer-encoding|upgrade|expect)$/

/** @throws ConfigError */
export function resolveEndpoint(options: WebhookOptions<never>): Endpoint {
  if (typeof options !== 'object' || (options as unknown) === null)
    throw new ConfigError('webhook takes an object: webhook({ url, secret })')
  const problem = findOptionProblem('webhook', WEBHOOK_OPTIONS, options)
  if (problem !== null)
    throw new ConfigError(
      Object.keys(options).every((name) => name in WEBHOOK_OPTIONS)
        ? problem
        : `${problem} (options of the run come after it, as in run(topic, webhook({ url, secret }), { concurrency: 8 }))`,
    )
  const url = parseUrl(options.url)
  const secrets = parseSecrets(options.secret)
  const headers = parseHeaders(options.headers ?? {})
  const parts = [...url.pathname.split('/'), ...url.search.split(/[?&=]/), ...url.searchParams.values()]
  const words = Object.values(headers).flatMap((value) => [value, ...value.split(/[ ;]/)])
  return {
    url,
    keys: secrets.map((secret) => Buffer.from(secret, 'base64')),
    headers: { 'content-type': 'application/json', 'user-agent': 'millrace-webhook', ...headers },
    secretTexts: [...secrets, ...parts, ...words]
      .filter((text) => text.length >= SECRET_LENGTH_MIN)
      .toSorted((a, b) => b.length - a.length),
  }
}

function parseUrl(given: string | URL): URL {
  const url = typeof given !== 'function' && URL.canParse(String(given)) ? new URL(given) : null
  if (url?.protocol !== 'https:' && url?.protocol !== 'http:')
    throw new ConfigError(
      'the URL must begin with https:// or http://, such as https://shop.example/api/orders',
    )
  if (url.username !== '' || url.password !== '')
    throw new ConfigError(
      'the URL has a user name or a password: send them in the header authorization instead',
    )
  return url
}

/** @returns each secret's base64 part. `\s` also matches the byte order mark of a file that was read as UTF-8. */
function parseSecrets(given: string | readonly string[]): string[] {
  const remedy = 'Use the secret of the receiver, or generate one: echo "whsec_$(openssl rand -base64 32)"'
  const lists = [given].flat().map((text) => (typeof text === 'string' ? text.match(/\S+/g) : null))
  if (lists.length === 0 || lists.includes(null))
    throw new ConfigError(`a secret is missing or empty. ${remedy}`)
  return lists.flat().map((secret, index, { length }) => {
    const base64 = secret!.replace(/^whsec_/, '')
    if (/^[a-z\d+/]+={0,2}$/i.test(base64) && Buffer.from(base64, 'base64').length >= KEY_BYTES_MIN)
      return base64
    const which = length === 1 ? 'the secret' : `secret ${index + 1} of ${length}`
    throw new ConfigError(`${which} must be whsec_ and at least ${KEY_BYTES_MIN} bytes in base64. ${remedy}`)
  })
}

function parseHeaders(given: Readonly<Record<string, string>>): Record<string, string> {
  if (typeof given !== 'object' || Symbol.iterator in given)
    throw new ConfigError("headers must be a plain object, such as { authorization: 'Bearer …' }")
  const entries = Object.entries(given).map(([name, value]): [string, string] => {
    if (!/^[\w!#$%&'*+.^`|~-]+$/.test(name))
      throw new ConfigError("a header's name is invalid: use letters, digits and hyphens")
    if (RESERVED_HEADERS.test(name.toLowerCase()))
      throw new ConfigError(`the header ${name} is set for each request: leave it out`)
    // HTTP has no encoding for other characters, so the receiver would read a different text.
    if (typeof value !== 'string' || !/^[\t -~]+$/.test(value.trim()))
      throw new ConfigError(
        `the header ${name} needs one line of ASCII text. Percent-encode other characters`,
      )
    return [name.toLowerCase(), value.trim()]
  })
  return Object.fromEntries(entries)
}
