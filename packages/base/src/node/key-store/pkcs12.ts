/**
 * Reads PKCS#12 files (RFC 7292). Node's own `pfx` option can't read a truststore, which has no key. It also trusts
 * every authority that it finds in a keystore.
 */
import { Der, Tag } from './der.ts'
import { type StoreContents, StoreError, WrongPassword } from './store-contents.ts'

const DATA = '1.2.840.113549.1.7.1'
const KEY_BAGS: ReadonlySet<string> = new Set(['1.2.840.113549.1.12.10.1.1', '1.2.840.113549.1.12.10.1.2'])
const CERTIFICATE_BAG = '1.2.840.113549.1.12.10.1.3'
const PBES2 = '1.2.840.113549.1.5.13'
const HASHES: ReadonlyMap<string, string> = new Map([
  ['1.2.840.113549.2.7', 'sha1'],
  ['1.2.840.113549.2.9', 'sha256'],
  ['1.2.840.113549.2.10', 'sha384'],
  ['1.2.840.113549.2.11', 'sha512'],
])
const AES_KEY_BYTES: ReadonlyMap<string, number> = new Map([
  ['2.16.840.1.101.3.4.1.2', 16],
  ['2.16.840.1.101.3.4.1.22', 24],
  ['2.16.840.1.101.3.4.1.42', 32],
])
const OLD_CIPHER =
  'is encrypted with an old cipher. Convert it: `openssl pkcs12 -legacy -in FILE -out store.pem`, and give the key a password when asked'

export function isPkcs12(bytes: Buffer): boolean {
  // A certificate in DER begins with another sequence, where this format has its version.
  const header = 2 + (bytes[1]! < 0x80 ? 0 : bytes[1]! - 0x80)
  return bytes[0] === Tag.SEQUENCE && bytes[header] === Tag.INTEGER
}

/** @throws StoreError, WrongPassword, or RangeError if the file is malformed */
export function readPkcs12(bytes: Buffer, password: string): StoreContents {
  const contents: StoreContents = { certificates: [], keys: [] }
  for (const part of new Der(new Der(bytes).at(1, 1, 0).content).children) {
    const bags =
      part.at(0).oid === DATA ? new Der(part.at(1, 0).content).children : decrypt(part.at(1, 0, 1), password)
    for (const bag of bags) {
      const { oid } = bag.at(0)
      if (oid === CERTIFICATE_BAG) contents.certificates.push(bag.at(1, 0, 1, 0).content)
      if (KEY_BAGS.has(oid)) contents.keys.push(() => bag.at(1, 0).bytes)
    }
  }
  return contents
}

/** Decrypts an EncryptedContentInfo with PBES2 (RFC 8018). @returns its bags */
function decrypt(encrypted: Der, password: string): Der[] {
  if (encrypted.at(1, 0).oid !== PBES2) throw new StoreError(OLD_CIPHER)
  const derivation = encrypted.at(1, 1, 0, 1)
  const cipher = encrypted.at(1, 1, 1)
  const hashId = derivation.children.find(({ tag }) => tag === Tag.SEQUENCE)
  const hash = hashId === undefined ? 'sha1' : HASHES.get(hashId.at(0).oid)
  const keyBytes = AES_KEY_BYTES.get(cipher.at(0).oid)
  if (hash === undefined || keyBytes === undefined) throw new StoreError(OLD_CIPHER)
  const { createDecipheriv, pbkdf2Sync } = process.getBuiltinModule('node:crypto')
  const key = pbkdf2Sync(password, derivation.at(0).content, derivation.at(1).integer, keyBytes, hash)
  const { content } = encrypted.at(2)
  try {
    const decipher = createDecipheriv(`aes-${8 * keyBytes}-cbc`, key, cipher.at(1).content)
    return new Der(Buffer.concat([decipher.update(content), decipher.final()])).children
  } catch {
    // A wrong password yields invalid padding, or random bytes.
    throw new WrongPassword()
  }
}
