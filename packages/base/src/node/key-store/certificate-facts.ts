/** Describes the loaded certificates, for checks and warnings. */
import type { X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import type { Certificates, Lifetime } from '../../tls-settings.ts'
import { type Der, Tag } from './der.ts'
import { distinguishedName, issuerOf, subjectOf } from './distinguished-name.ts'
import type { KeyMaterial } from './key-material.ts'

const CLIENT_AUTHENTICATION = '1.3.6.1.5.5.7.3.2'

export function certificateFacts({ chain, trusted, revocations }: KeyMaterial): Certificates {
  const own = chain[0]!
  const authorities = trusted ?? []
  const loaded = [
    ...[...chain, ...authorities].map(({ raw }) => raw),
    ...revocations.map(({ bytes }) => bytes),
  ]
  // Node gives the extended key usage under this name, or undefined if the certificate does not limit its use.
  const usages = own.keyUsage as readonly string[] | undefined
  return {
    subject: subjectOf(own.raw),
    fingerprint: process.getBuiltinModule('node:crypto').hash('sha256', Buffer.concat(loaded)),
    suitsClients: usages?.includes(CLIENT_AUTHENTICATION) ?? true,
    lifetimes: [
      ...chain.map((certificate) => lifetimeOf('certificate', certificate)),
      ...authorities.map((certificate) => lifetimeOf('authority', certificate)),
      ...revocations.map(listLifetime),
    ],
    problem: null,
    chainProblem: () => chainProblem(chain, trusted ?? systemAuthorities()),
    isFor: (host) => (isIP(host) === 0 ? own.checkHost(host) : own.checkIP(host)) !== undefined,
  }
}

function chainProblem(chain: KeyMaterial['chain'], trusted: KeyMaterial['chain']): string | null {
  let last = chain[0]!
  for (const next of [...chain.slice(1), null]) {
    const link = last
    if (trusted.some((authority) => authority.raw.equals(link.raw) || isIssuer(authority, link))) return null
    if (next === null || !isIssuer(next, link)) break
    last = next
  }
  return (
    `the certificate ${subjectOf(chain[0]!.raw)} leads to no trusted authority, because its chain ends at the issuer ${issuerOf(last.raw)}: ` +
    "if that is an intermediate, add its certificate after the node's; otherwise add the authority to ssl.truststore.location"
  )
}

function isIssuer(issuer: X509Certificate, issued: X509Certificate): boolean {
  return issued.checkIssued(issuer) && issued.verify(issuer.publicKey)
}

function systemAuthorities(): X509Certificate[] {
  const crypto = process.getBuiltinModule('node:crypto')
  return process
    .getBuiltinModule('node:tls')
    .getCACertificates()
    .map((pem) => new crypto.X509Certificate(pem))
}

function lifetimeOf(
  kind: Lifetime['kind'],
  { raw, serialNumber, validFromDate, validToDate }: X509Certificate,
): Lifetime {
  return {
    kind,
    name: subjectOf(raw),
    serial: serialNumber,
    fromMs: validFromDate.getTime(),
    untilMs: validToDate.getTime(),
  }
}

/** After an optional version and the algorithm, a list has its issuer, its time of issue and its next update. */
function listLifetime(list: Der): Lifetime {
  const body = list.at(0)
  const issuer = body.at(0).tag === Tag.INTEGER ? 2 : 1
  const next = body.children[issuer + 2]
  const hasEnd = next?.tag === Tag.UTC_TIME || next?.tag === Tag.GENERALIZED_TIME
  const name = distinguishedName(body.at(issuer))
  return {
    kind: 'revocation list',
    name,
    serial: '',
    fromMs: body.at(issuer + 1).timeMs,
    untilMs: hasEnd ? next.timeMs : Infinity,
  }
}
