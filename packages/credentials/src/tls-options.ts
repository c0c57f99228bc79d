/** A client's TLS options, and the error that clients and nodes throw for unusable TLS options. */

/** PEM text, the path of a file with PEM or DER in it, or the bytes of such a file. */
export type TlsMaterial = string | Uint8Array

/**
 * The options have the same names and meanings as in Node's `tls.connect`, except that a string may also be a file
 * path. Files are read again for each new connection.
 */
export interface TlsOptions {
  /**
   * The trusted certificates: roots, intermediate CAs, or the server's own. Also takes Java's truststores, in
   * PKCS#12 or JKS. Default: the CAs that Node trusts.
   */
  readonly ca?: TlsMaterial | readonly TlsMaterial[] | undefined
  /** Password of a truststore in `ca`. */
  readonly caPassphrase?: string | undefined
  /** The client's certificate and its intermediate certificates, for servers that ask for one. */
  readonly cert?: TlsMaterial | undefined
  /** Private key of `cert`. */
  readonly key?: TlsMaterial | undefined
  /** Certificate and key in one PKCS#12 or JKS file, instead of `cert` and `key`. Its CAs are not trusted. */
  readonly pfx?: TlsMaterial | undefined
  /** Passphrase that decrypts `key` or `pfx`. */
  readonly passphrase?: string | undefined
  /** Password of the key inside `pfx`, if it differs from `passphrase`. */
  readonly keyPassphrase?: string | undefined
  /** The name that the servers' certificates must have. Default: the host that the client connects to. */
  readonly servername?: string | undefined
  /** `false` accepts a certificate for any name, if a trusted CA issued it. Default `true`. */
  readonly checkHostname?: boolean | undefined
  /**
   * Replaces the check of the certificate's name, as in Node's `tls.connect`. A function can't be passed to the background
   * heartbeat thread, so a consumer with this option sends no heartbeats while its own thread is busy.
   */
  readonly checkServerIdentity?: ((name: string, certificate: never) => Error | undefined) | undefined
  /** `false` accepts any certificate, so anyone can impersonate the server. Use it only in tests. Default `true`. */
  readonly rejectUnauthorized?: boolean | undefined
  /** Default: Node's, `TLSv1.2`. */
  readonly minVersion?: 'TLSv1.2' | 'TLSv1.3' | undefined
  /** Default: Node's, `TLSv1.3`. */
  readonly maxVersion?: 'TLSv1.2' | 'TLSv1.3' | undefined
  /** Ciphers in the notation of OpenSSL. Default: Node's. */
  readonly ciphers?: string | undefined
}

/** The symbol from base's `kind.ts`, which this package can't import. It makes `instanceof` work across copies of a class. */
const KIND: unique symbol = Symbol.for('millrace.kind')

/** A TLS option can't be used. The message names the option and never contains a key or a passphrase. */
export class TlsOptionsError extends Error {
  static readonly [KIND] = 'TlsOptionsError'
  override readonly name = 'TlsOptionsError'

  static override [Symbol.hasInstance](value: unknown): boolean {
    return (value as { constructor?: { [KIND]?: string } } | null)?.constructor?.[KIND] === this[KIND]
  }
}
