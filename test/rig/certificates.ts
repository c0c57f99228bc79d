/** A certificate authority for tests, and the certificates that it issues. */
import { generate } from 'selfsigned'

export interface Identity {
  /** PEM. */
  readonly cert: string
  readonly key: string
}

const DAY_MS = 86_400_000

export class Authority {
  readonly #identity: Identity

  private constructor(identity: Identity) {
    this.#identity = identity
  }

  /** @param issuer makes it an intermediate authority */
  static async create(name = 'Test Authority', issuer?: Authority): Promise<Authority> {
    const made = await generate([{ name: 'commonName', value: name }], {
      keyType: 'ec',
      algorithm: 'sha256',
      notBeforeDate: new Date(Date.now() - 10 * DAY_MS),
      ...(issuer !== undefined && { ca: issuer.#identity }),
      extensions: [
        { name: 'basicConstraints', cA: true, critical: true },
        { name: 'keyUsage', keyCertSign: true, cRLSign: true, critical: true },
      ],
    })
    return new Authority({ cert: made.cert, key: made.private })
  }

  /** What others have to trust. */
  get cert(): string {
    return this.#identity.cert
  }

  /** For a server at these names, and for a client. @param daysLeft negative: it has expired */
  async issue(
    names: readonly string[],
    { daysLeft = 10, passphrase }: { daysLeft?: number; passphrase?: string } = {},
  ): Promise<Identity> {
    const made = await generate([{ name: 'commonName', value: names[0]! }], {
      keyType: 'ec',
      algorithm: 'sha256',
      notBeforeDate: new Date(Date.now() - 9 * DAY_MS),
      notAfterDate: new Date(Date.now() + daysLeft * DAY_MS),
      ca: this.#identity,
      ...(passphrase !== undefined && { passphrase }),
      extensions: [
        { name: 'basicConstraints', cA: false },
        { name: 'keyUsage', digitalSignature: true },
        { name: 'extKeyUsage', serverAuth: true, clientAuth: true },
        {
          name: 'subjectAltName',
          altNames: names.map((name) =>
            /^[\d.]+$/.test(name) ? ({ type: 7, ip: name } as const) : ({ type: 2, value: name } as const),
          ),
        },
      ],
    })
    return { cert: made.cert, key: made.private }
  }
}
