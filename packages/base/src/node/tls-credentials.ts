/**
 * A client's own certificate and its trusted authorities, built from its options. Certificates may expire within days,
 * so the files are read again for each connection and a renewal needs no restart.
 */
import type { SecureContext, SecureContextOptions } from 'node:tls'
import { isDeepStrictEqual } from 'node:util'
import { nearestName } from '../nearest-name.ts'
import { TLS_OPTION_NAMES, TlsOptionsError, type TlsMaterial, type TlsOptions } from '../env.ts'
import { pemOf, readMaterial } from './tls-material.ts'

/** The options that were given, with the contents of their files. */
type Material = SecureContextOptions & TlsOptions

export class TlsCredentials {
  readonly #options: TlsOptions
  readonly #create: (options: SecureContextOptions) => SecureContext
  #material: Material
  #context: SecureContext

  /** @throws TlsOptionsError */
  constructor(options: TlsOptions, create: (options: SecureContextOptions) => SecureContext) {
    for (const name of Object.keys(options)) if (!TLS_OPTION_NAMES.includes(name)) throw unknownOption(name)
    this.#options = options
    this.#create = create
    this.#material = materialOf(options)
    this.#context = this.#made(this.#material)
  }

  /** Returns the context for the next connection. */
  context(): SecureContext {
    this.#reload()
    return this.#context
  }

  /** Returns the credentials as plain data for another thread, which can't share a context. */
  options(): TlsOptions {
    this.#reload()
    return this.#material
  }

  /** Reads the files again. If they are unusable, as during a replacement, the old contents stay in use. */
  #reload(): void {
    try {
      const material = materialOf(this.#options)
      if (!isDeepStrictEqual(material, this.#material)) {
        this.#context = this.#made(material)
        this.#material = material
      }
    } catch (error) {
      if (!(error instanceof TlsOptionsError)) throw error
    }
  }

  #made(material: SecureContextOptions): SecureContext {
    try {
      return this.#create(material)
    } catch (error) {
      throw new TlsOptionsError(explained(error as NodeJS.ErrnoException, this.#options))
    }
  }
}

function unknownOption(name: string): TlsOptionsError {
  const nearest = nearestName(name, TLS_OPTION_NAMES)
  const hint = nearest === null ? `there are ${TLS_OPTION_NAMES.join(', ')}` : `did you mean ${nearest}?`
  return new TlsOptionsError(`tls has no option ${name}: ${hint}`)
}

function materialOf({ ca, cert, key, pfx, ...settings }: TlsOptions): Material {
  const authorities = ca === undefined ? undefined : isList(ca) ? ca : [ca]
  if ((cert === undefined) !== (key === undefined)) {
    const [given, missing] = cert === undefined ? ['key', 'cert'] : ['cert', 'key']
    throw new TlsOptionsError(`tls.${given} needs tls.${missing}: give both or neither`)
  }
  const material = {
    ca: authorities?.map((one) => certificate('ca', one)),
    cert: cert === undefined ? undefined : certificate('cert', cert),
    key: key === undefined ? undefined : privateKey(key),
    pfx: pfx === undefined ? undefined : Buffer.from(readMaterial('pfx', pfx)),
    ...settings,
  }
  return Object.fromEntries(Object.entries(material).filter(([, value]) => value !== undefined))
}

function isList(material: TlsMaterial | readonly TlsMaterial[]): material is readonly TlsMaterial[] {
  return Array.isArray(material)
}

function certificate(option: 'ca' | 'cert', material: TlsMaterial): string {
  const bytes = readMaterial(option, material)
  const pem = pemOf(option, bytes)
  if (pem?.includes('BEGIN CERTIFICATE') === true || pem?.includes('BEGIN TRUSTED CERTIFICATE') === true)
    return pem
  if (pem !== null) throw new TlsOptionsError(`tls.${option} has no certificate in its PEM text`)
  const { X509Certificate } = process.getBuiltinModule('node:crypto')
  try {
    return new X509Certificate(bytes).toString()
  } catch {
    // Neither PEM nor DER. Our own message is more helpful than OpenSSL's.
    const hint =
      "Kafka's tools keep certificates in JKS files; `keytool -exportcert -rfc` converts them to PEM"
    throw new TlsOptionsError(`tls.${option} is not a certificate in PEM or DER. ${hint}`)
  }
}

/** An encrypted key is returned as it is. OpenSSL decrypts it with the passphrase. */
function privateKey(material: TlsMaterial): string | Buffer {
  const bytes = readMaterial('key', material)
  const pem = pemOf('key', bytes)
  if (pem?.includes('PRIVATE KEY-----') === true) return pem
  if (pem !== null) throw new TlsOptionsError('tls.key has no private key in its PEM text')
  const { createPrivateKey } = process.getBuiltinModule('node:crypto')
  try {
    const key = createPrivateKey({ key: Buffer.from(bytes), format: 'der', type: 'pkcs8' })
    return key.export({ format: 'pem', type: 'pkcs8' })
  } catch {
    // Neither PEM nor DER.
    throw new TlsOptionsError('tls.key is not a private key in PEM or DER')
  }
}

function explained({ code = '', message }: NodeJS.ErrnoException, { key, passphrase }: TlsOptions): string {
  const option = key === undefined ? 'pfx' : 'key'
  if (
    /mac verify failure|BAD_DECRYPT|bad decrypt|INTERRUPTED|PASSWORD|passphrase/i.test(`${code} ${message}`)
  )
    return passphrase === undefined
      ? `tls.${option} is encrypted: give its tls.passphrase`
      : `tls.passphrase does not open tls.${option}`
  if (/KEY_VALUES_MISMATCH|key values mismatch/i.test(`${code} ${message}`))
    return 'tls.key is not the key of tls.cert'
  if (code === 'ERR_CRYPTO_UNSUPPORTED_OPERATION' && option === 'pfx')
    return 'tls.pfx has an old cipher: `openssl pkcs12 -legacy -in FILE -out client.pem` makes a file for tls.cert and tls.key'
  // OpenSSL's message is safe to show: it names what it can't read and never quotes it.
  return `the tls options can't be used: ${message}`
}
