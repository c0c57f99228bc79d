/** Prints X.500 names as Java's `X500Principal.getName()` does (RFC 2253), because Kafka's ACLs contain that text. */
import { Der, Tag } from './der.ts'

const KEYWORDS: ReadonlyMap<string, string> = new Map([
  ['2.5.4.3', 'CN'],
  ['2.5.4.6', 'C'],
  ['2.5.4.7', 'L'],
  ['2.5.4.8', 'ST'],
  ['2.5.4.9', 'STREET'],
  ['2.5.4.10', 'O'],
  ['2.5.4.11', 'OU'],
  ['0.9.2342.19200300.100.1.1', 'UID'],
  ['0.9.2342.19200300.100.1.25', 'DC'],
])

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
  const keyword = KEYWORDS.get(oid)
  const text = keyword === undefined ? null : textOf(value)
  return `${keyword ?? oid}=${text === null ? `#${value.bytes.toString('hex')}` : escaped(text)}`
}

function textOf({ tag, content }: Der): string | null {
  if (tag === BMP_STRING) return Buffer.from(content).swap16().toString('utf16le')
  const encoding = ENCODINGS.get(tag)
  return encoding === undefined ? null : content.toString(encoding)
}

function escaped(text: string): string {
  return text
    .replaceAll(/[,=+<>#;"\\]/g, '\\$&')
    .replaceAll('\0', '\\00')
    .replaceAll(/^[ \r]+|[ \r]+$/g, (blanks) => blanks.replaceAll(/[ \r]/g, '\\$&'))
}
