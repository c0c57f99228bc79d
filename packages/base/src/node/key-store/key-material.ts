/** Turns the bytes of a node's key stores into a key, certificates and revocation lists, whatever their format. */
import type { KeyObject, X509Certificate } from 'node:crypto'
import { TlsOptionsError } from '../../env.ts'
import type { KeyStores } from '../../tls-settings.ts'
import { pemOf } from '../tls-material.ts'
import { Der, Tag } from './der.ts'
import { isJks, readJks } from './jks.ts'
import { isPkcs12, readPkcs12 } from './pkcs12.ts'
import { type StoreContents, StoreError, WrongPassword } from './store-contents.ts'
import type { StoreFile, StoreFiles } from './store-files.ts'

export interface KeyMaterial {
  readonly key: KeyObject
  /** The key's certificate, then its issuers. */
  readonly chain: readonly X509Certificate[]
  /** Null without a truststore. */
  readonly trusted: readonly X509Certificate[] | null
  readonly revocations: readonly Der[]
}

const PEM_BLOCK = /-----BEGIN ([A-Z0-9 ]+)-----([^]*?)-----END \1-----/g

/** @throws TlsOptionsError */
export function keyMaterial(files: StoreFiles, stores: KeyStores): KeyMaterial {
  const key = explained(files.key, 'ssl.key.password or ssl.keystore.password', (bytes) =>
    privateKey(bytes, stores),
  )
  const chain = explained(files.chain ?? files.key, 'ssl.keystore.password', (bytes) =>
    chainOf(key, certificates(bytes, stores.keystorePassword)),
  )
  const trusted =
    files.trusted &&
    explained(files.trusted, 'ssl.truststore.password', (bytes) =>
      certificates(bytes, stores.truststorePassword),
    )
  const revocations = files.revocations === null ? [] : explained(files.revocations, '', revocationLists)
  return { key, chain, trusted, revocations }
}

function explained<T>({ label, bytes }: StoreFile, passwordKey: string, read: (bytes: Buffer) => T): T {
  try {
    if (bytes.length === 0) throw new StoreError('is empty')
    return read(bytes)
  } catch (error) {
    if (error instanceof WrongPassword)
      throw new TlsOptionsError(`${label} can't be opened: check ${passwordKey}`)
    if (error instanceof StoreError) throw new TlsOptionsError(`${label} ${error.message}`)
    // OpenSSL and our readers fail in many ways on bytes that they don't understand.
    throw new TlsOptionsError(`${label} is incomplete, or is not PEM, PKCS#12 or JKS`)
  }
}

/** @returns null if the bytes are not PEM */
function pemBlocks(bytes: Buffer): RegExpExecArray[] | null {
  // A binary store may contain any bytes, so ask for its format first.
  const text = isJks(bytes) || isPkcs12(bytes) ? null : pemOf('', bytes)
  if (text === null) return null
  const blocks = [...text.matchAll(PEM_BLOCK)]
  if (blocks.length < text.split('-----BEGIN ').length - 1)
    throw new StoreError('has a PEM block without an end')
  return blocks
}

function pemBodies(blocks: readonly RegExpExecArray[], kind: RegExp): Buffer[] {
  return blocks.filter((block) => kind.test(block[1]!)).map((block) => Buffer.from(block[2]!, 'base64'))
}

/** Bytes that are not a store count as one certificate in DER. */
function binaryStore(bytes: Buffer, password: string | null): StoreContents {
  if (isJks(bytes)) return readJks(bytes, password)
  if (bytes[0] !== Tag.SEQUENCE) throw new RangeError('an unknown format')
  return isPkcs12(bytes)
    ? readPkcs12(bytes, password ?? '')
    : { certificates: [new Der(bytes).bytes], keys: [] }
}

function certificates(bytes: Buffer, password: string | null): X509Certificate[] {
  const crypto = process.getBuiltinModule('node:crypto')
  const blocks = pemBlocks(bytes)
  const found =
    blocks === null
      ? binaryStore(bytes, password).certificates
      : pemBodies(blocks, /^(TRUSTED )?CERTIFICATE$/)
  if (found.length === 0) throw new StoreError('has no certificate')
  return found.map((der) => new crypto.X509Certificate(der))
}

function privateKey(bytes: Buffer, { keyPassword, keystorePassword }: KeyStores): KeyObject {
  const passphrase = keyPassword ?? keystorePassword ?? ''
  const blocks = pemBlocks(bytes)
  const key =
    blocks === null
      ? binaryStore(bytes, keystorePassword).keys[0]?.(passphrase)
      : blocks.find((block) => block[1]!.endsWith('PRIVATE KEY'))?.[0].replaceAll(/^[ \t]+/gm, '')
  if (key === undefined) throw new StoreError('has no private key')
  const format = typeof key === 'string' ? 'pem' : 'der'
  try {
    return process
      .getBuiltinModule('node:crypto')
      .createPrivateKey({ key, format, type: 'pkcs8', passphrase })
  } catch (error) {
    const isEncrypted =
      typeof key === 'string' ? key.includes('ENCRYPTED') : new Der(key).at(0).tag === Tag.SEQUENCE
    throw isEncrypted ? new WrongPassword() : error
  }
}

/** A store lists its certificates in any order, and may have unrelated ones. */
function chainOf(key: KeyObject, all: readonly X509Certificate[]): X509Certificate[] {
  const chain: X509Certificate[] = []
  let next = all.find((certificate) => certificate.checkPrivateKey(key))
  if (next === undefined) throw new StoreError('has no certificate for the private key')
  while (next !== undefined) {
    const issued: X509Certificate = next
    chain.push(issued)
    next = all.find((other) => issued.checkIssued(other) && !chain.some(({ raw }) => raw.equals(other.raw)))
  }
  return chain
}

function revocationLists(bytes: Buffer): Der[] {
  const blocks = pemBlocks(bytes)
  const found = blocks === null ? [bytes] : pemBodies(blocks, /^X509 CRL$/)
  if (found.length === 0) throw new StoreError('has no revocation list')
  return found.map((der) => new Der(der))
}
