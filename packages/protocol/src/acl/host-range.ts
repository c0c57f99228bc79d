/**
 * The addresses that an ACL's host stands for: one address, a range in CIDR notation (KIP-1276), or `*`. As in Kafka, a range's bits
 * beyond its length are ignored, and IPv6 ranges contain no IPv4 clients.
 */
import { WILDCARD } from './acl-entry.ts'
import { canonicalHost } from './canonical-host.ts'

const OCTET = String.raw`(?:25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)`
const IPV4 = new RegExp(String.raw`^${OCTET}(?:\.${OCTET}){3}$`)
const FULL_IPV6 = /^[\da-f]{1,4}(?::[\da-f]{1,4}){7}$/
/** Kafka reads leading zeros in a range as decimal, although a single address with them matches nobody. */
const IPV4_RANGE = /^(\d{1,3}(?:\.\d{1,3}){3})\/(\d{1,2})$/
const IPV6_RANGE = /^([^/]*:[^/]*)\/\+?(\d+)$/
/** The bits before the IPv4 address in `::ffff:10.0.0.1`. */
const MAPPED_PREFIX_BITS = 96
/** Kafka's `metadata.version` 4.4-IV1. */
const KAFKA_LEVEL = 32

/**
 * Returns the address family's digit and the bits that all of the host's addresses begin with. So one host contains another
 * exactly if its result is a prefix of the other's.
 * @returns null if the text is no address, range or `*`
 */
export function hostBits(host: string): string | null {
  if (host === WILDCARD) return ''
  if (!isHostRange(host)) return addressBits(host)
  const ofIpv4 = IPV4_RANGE.exec(host)
  const [, address, digits] = ofIpv4 ?? IPV6_RANGE.exec(host) ?? []
  if (address === undefined) return null
  const bits = addressBits(ofIpv4 === null ? address : address.split('.').map(Number).join('.'))
  if (bits === null) return null
  // A mapped range can't be created, but one that an earlier release has stored must deny.
  const length = Number(digits) - (ofIpv4 === null && bits.startsWith('4') ? MAPPED_PREFIX_BITS : 0)
  return length >= 0 && length < bits.length ? bits.slice(0, 1 + length) : null
}

/** Whether the host is meant as a range, valid or not. */
export function isHostRange(host: string): boolean {
  return host.includes('/')
}

/** Whether an ACL for the host `wide` applies to every address of `narrow`. */
export function coversHost(wide: string, narrow: string): boolean {
  if (wide === WILDCARD || wide === narrow) return true
  const bits = hostBits(wide)
  return bits !== null && hostBits(narrow)?.startsWith(bits) === true
}

/** @returns why the text is not a valid host for a new ACL, with the remedy; null if it is valid */
export function findHostProblem(host: string): string | null {
  const bits = hostBits(host)
  if (bits === null) return 'give one IP address as the host, a range such as 10.0.0.0/8, or "*"'
  if (/^(?:40{32}|60{128})$/.test(bits)) return `no client has the address ${host}. For any host, give "*"`
  if (!(isHostRange(host) && bits.startsWith('4') && host.includes(':'))) return null
  return `write a range of IPv4 addresses as ${canonicalHost(host.split('/')[0]!)}/${bits.length - 1}`
}

/** Older Kafka brokers store a range without an error, and ignore it. @returns the remedy; null if a cluster with these features enforces ranges */
export function findRangeSupportProblem(
  features: readonly { readonly name: string; readonly level: number | null }[],
): string | null {
  const levels = new Map(features.map(({ name, level }) => [name, level ?? 0]))
  if (levels.has('millrace.version') || (levels.get('metadata.version') ?? 0) >= KAFKA_LEVEL) return null
  return "this cluster would not enforce an address range in an ACL. That needs Kafka's metadata.version 4.4-IV1: upgrade the cluster, or name each address"
}

function addressBits(text: string): string | null {
  const address = canonicalHost(text)
  if (IPV4.test(address)) return `4${toBits(address.split('.'), 10, 8)}`
  return FULL_IPV6.test(address) ? `6${toBits(address.split(':'), 16, 16)}` : null
}

function toBits(parts: readonly string[], radix: number, width: number): string {
  return parts.map((part) => Number.parseInt(part, radix).toString(2).padStart(width, '0')).join('')
}
