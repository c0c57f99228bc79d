/** Converts kafkajs's `ssl` option, which accepts any `tls.connect` options, to this client's narrower `tls` option. */
import { TLS_OPTION_NAMES, warnOfUnknownOptions } from '@millrace/base'
import type { TlsOptions } from '@millrace/base'
import type { ClientOptions } from '../client-options.ts'
import { ConfigError } from '../errors.ts'
import type { Warnings } from '../observe/warnings.ts'

/** @returns the TLS settings, from either `tls` or its alias `ssl` @throws ConfigError */
export function resolveTlsOption(
  { tls, ssl, sasl }: ClientOptions,
  warnings: Warnings,
): ClientOptions['tls'] {
  if (!ssl) return tls
  if (tls === undefined) return typeof ssl === 'object' ? sslToTlsOptions(ssl, warnings) : true
  if (tls === false && sasl !== undefined)
    throw new ConfigError('ssl asks for TLS, but tls is false: leave out tls, so that the login is encrypted')
  warnings.warn('option:ssl', 'ssl is another name for tls. Both are given, so ssl is ignored')
  return tls
}

function sslToTlsOptions(ssl: object, warnings: Warnings): TlsOptions {
  warnOfUnknownOptions(warnings, 'ssl', ssl, TLS_OPTION_NAMES)
  const tls: Record<string, unknown> = {}
  for (const [name, value] of Object.entries(ssl)) {
    if (!TLS_OPTION_NAMES.includes(name) || value === null || value === undefined || value === '') continue
    Object.assign(
      tls,
      name !== 'ca' && Array.isArray(value) ? unwrapSingleEntry(name, value) : { [name]: value },
    )
  }
  return tls
}

/** Node takes lists of certificates and keys. An entry may be `{ pem, passphrase }`, or `{ buf, passphrase }` for `pfx`. */
function unwrapSingleEntry(name: string, list: readonly unknown[]): object {
  if (list.length > 1)
    throw new ConfigError(`ssl.${name} has ${list.length} entries: a client shows only one`)
  const { pem, buf, passphrase } = Object(list[0]) as Record<string, unknown>
  return { [name]: pem ?? buf ?? list[0], ...(passphrase !== undefined && { passphrase }) }
}
