/** Parses bootstrap addresses: `host:port,host:port`, with IPv6 in brackets. The default port is 9092. */
import { type Endpoint, OPTION_PHRASES } from '@millrace/base'
import { ConfigError } from './errors.ts'

/** Returns the addresses of some brokers, for example from service discovery. */
export type FindBrokers = () => string | readonly string[] | Promise<string | readonly string[]>

const DEFAULT_PORT = 9092
/** Kafka's security protocols, which cloud consoles and `advertised.listeners` put before an address. */
const PROTOCOL_PREFIX = /^((?:SASL_)?(?:PLAINTEXT|SSL)):\/\//i

/**
 * @param bootstrap a string or a list of strings, each with one or more addresses separated by commas
 * @throws ConfigError naming the address that cannot be read
 */
export function parseBootstrap(bootstrap: string | readonly string[] | undefined): readonly Endpoint[] {
  const endpoints = splitAddresses(bootstrap).map((address) =>
    parseAddress(address.replace(PROTOCOL_PREFIX, '')),
  )
  if (endpoints.length === 0) {
    throw new ConfigError(
      "bootstrap is empty: pass at least one broker, such as { bootstrap: '127.0.0.1:9092' }",
    )
  }
  return endpoints
}

/** Returns the addresses' protocol prefix, such as `SASL_SSL`, or null. @throws ConfigError if they differ */
export function bootstrapProtocol(bootstrap: string | readonly string[]): string | null {
  const named = splitAddresses(bootstrap).flatMap(
    (address) => PROTOCOL_PREFIX.exec(address)?.[1]?.toUpperCase() ?? [],
  )
  const [protocol = null, other] = new Set(named)
  if (other === undefined) return protocol
  throw new ConfigError(`bootstrap mixes ${protocol}:// and ${other}://: give the addresses of one listener`)
}

function splitAddresses(bootstrap: string | readonly string[] | undefined): string[] {
  const texts = typeof bootstrap === 'string' ? [bootstrap] : (bootstrap ?? [])
  // Reject embedded credentials (`user:password@host`, Event Hubs connection strings) first, because later errors quote the
  // address and would leak them.
  if (texts.some((text) => /@|;\w+=/.test(text)))
    throw new ConfigError(
      `bootstrap seems to hold credentials: write it as host:port, and ${OPTION_PHRASES.addSasl}`,
    )
  const addresses = texts.flatMap((text) => text.split(',')).map((address) => address.trim())
  return addresses.filter((address) => address !== '')
}

function parseAddress(address: string): Endpoint {
  const bracketed = /^\[([0-9a-fA-F:.%\w]+)\](?::(\d+))?$/.exec(address)
  if (bracketed !== null) return { host: bracketed[1]!, port: parsePort(address, bracketed[2]) }
  const plain = /^([^\s:[\]/]+)(?::(\d+))?$/.exec(address)
  if (plain !== null) return { host: plain[1]!, port: parsePort(address, plain[2]) }
  if (/:\d+ \S+:\d+$/.test(address))
    throw new ConfigError(
      `cannot read the bootstrap address ${JSON.stringify(address)}: separate addresses with commas, and quote the list in PowerShell`,
    )
  // Two colons suggest IPv6, unless the address is a URL such as `http://host:9092`.
  const isIpv6 = /:.*:/.test(address) && !address.includes('/')
  const hint = isIpv6 ? 'write IPv6 in brackets, such as [::1]:9092' : 'write it as host:port'
  throw new ConfigError(`cannot read the bootstrap address ${JSON.stringify(address)}: ${hint}`)
}

function parsePort(address: string, text: string | undefined): number {
  if (text === undefined) return DEFAULT_PORT
  const port = Number(text)
  if (port >= 1 && port <= 65_535) return port
  throw new ConfigError(
    `the port of the bootstrap address ${JSON.stringify(address)} is not within 1 to 65535`,
  )
}
