/** Converts kafkajs's `ssl` option, which accepts any `tls.connect` options, to this client's narrower `tls` option. */
import { TLS_OPTIONS } from '@millrace/base'
import type { TlsOptions } from '@millrace/base'
import { checkOptions } from '../check-options.ts'
import type { ClientOptions } from '../client-options.ts'
import { ConfigError } from '../errors.ts'

/** @returns the TLS settings, from either `tls` or its alias `ssl` @throws ConfigError */
export function resolveTlsOption({ tls, ssl }: ClientOptions): ClientOptions['tls'] {
  if (!ssl || ssl === tls) return tls
  if (tls === undefined) return typeof ssl === 'object' ? sslToTlsOptions(ssl) : true
  if (tls === false || typeof ssl === 'object')
    throw new ConfigError('ssl is another name for tls, but the two differ: leave out one of them')
  return tls
}

function sslToTlsOptions(ssl: object): TlsOptions {
  const tls: Record<string, unknown> = {}
  for (const [name, value] of Object.entries(ssl)) {
    if (value === null || value === undefined || value === '') continue
    Object.assign(
      tls,
      ['cert', 'key', 'pfx'].includes(name) && Array.isArray(value)
        ? unwrapSingleEntry(name, value)
        : { [name]: value },
    )
  }
  checkOptions('ssl', TLS_OPTIONS, tls)
  return tls
}

/** Node takes lists of certificates and keys. An entry may be `{ pem, passphrase }`, or `{ buf, passphrase }` for `pfx`. */
function unwrapSingleEntry(name: string, list: readonly unknown[]): object {
  if (list.length > 1)
    throw new ConfigError(`ssl.${name} has ${list.length} entries: a client shows only one`)
  const { pem, buf, passphrase } = Object(list[0]) as Record<string, unknown>
  return { [name]: pem ?? buf ?? list[0], ...(passphrase !== undefined && { passphrase }) }
}
