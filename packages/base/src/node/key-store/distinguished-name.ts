/** Prints X.500 names as Java's `X500Principal.getName()` does (RFC 2253), because Kafka's ACLs contain that text. */
import { escapedNameValue, NAME_KEYWORDS } from '../../name-attributes.ts'
import { Der, Tag } from './der.ts'

/** By the tags of UTF8String, PrintableString, T61String, IA5String and GeneralString. */
const ENCODINGS: ReadonlyMap<number, BufferEncoding> = new Map([
  [0x0c, 'utf8'],
  [0x13, 'latin1'],
  [0x14, 'latin1'],
  [0x16, 'latin1'],
  [0x1b, 'latin1'],
])
const BMP_STRING = 0x1e

/** @param certificate in DER @throws RangeError if it is malformed */
export function subjectOf(certificate: Buffer): string {
  return nameAt(certificate, 4)
}

export function issuerOf(certificate: Buffer): string {
  return nameAt(certificate, 2)
}

/** After its optional version, a certificate has its serial number, algorithm, issuer, validity and subject. */
function nameAt(certificate: Buffer, index: number): string {
  const body = new Der(certificate).at(0)
  return distinguishedName(body.at(body.at(0).tag === Tag.FIRST ? index + 1 : index))
}

export function distinguishedName(name: Der): string {
  const parts = name.children.map((part) => part.children.map(attribute).join('+'))
  return parts.toReversed().join(',')
}

function attribute(pair: Der): string {
  const { oid } = pair.at(0)
  const value = pair.at(1)
  const keyword = NAME_KEYWORDS.get(oid)
  const text = keyword === undefined ? null : textOf(value)
  return `${keyword ?? oid}=${text === null ? `#${value.bytes.toString('hex')}` : escapedNameValue(text)}`
}

function textOf({ tag, content }: Der): string | null {
  if (tag === BMP_STRING) return Buffer.from(content).swap16().toString('utf16le')
  const encoding = ENCODINGS.get(tag)
  return encoding === undefined ? null : content.toString(encoding)
}
