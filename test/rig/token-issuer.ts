/** Signs JSON Web Tokens with Node's own functions, so that tests don't check `jose` against itself. */
import { generateKeyPairSync, type KeyObject, sign } from 'node:crypto'

export const ISSUER = 'https://issuer.example'
export const AUDIENCE = 'millrace'

export function tokenPart(content: object): string {
  return Buffer.from(JSON.stringify(content)).toString('base64url')
}

export class TokenIssuer {
  readonly publicKey: KeyObject
  readonly #privateKey: KeyObject
  readonly #header: { readonly alg: string; readonly kid: string }

  constructor(kid: string, alg: 'ES256' | 'RS256' | 'EdDSA' = 'ES256') {
    const pair = {
      ES256: () => generateKeyPairSync('ec', { namedCurve: 'P-256' }),
      RS256: () => generateKeyPairSync('rsa', { modulusLength: 2048 }),
      EdDSA: () => generateKeyPairSync('ed25519'),
    }[alg]()
    this.publicKey = pair.publicKey
    this.#privateKey = pair.privateKey
    this.#header = { alg, kid }
  }

  static keySet(...issuers: TokenIssuer[]): string {
    const keys = issuers.map((issuer) => ({
      ...issuer.publicKey.export({ format: 'jwk' }),
      kid: issuer.#header.kid,
    }))
    return JSON.stringify({ keys })
  }

  /** A token for `ann`, unless the claims say otherwise. */
  token(claims: object, header: object = {}): string {
    const parts = [
      { ...this.#header, ...header },
      { iss: ISSUER, aud: AUDIENCE, sub: 'ann', ...claims },
    ]
    const signed = parts.map(tokenPart).join('.')
    const hash = this.#header.alg === 'EdDSA' ? null : 'sha256'
    const signature = sign(hash, Buffer.from(signed), { key: this.#privateKey, dsaEncoding: 'ieee-p1363' })
    return `${signed}.${signature.toString('base64url')}`
  }
}
