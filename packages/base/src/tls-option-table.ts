/** The table of `TlsOptions`, whose package can't import this one. That package checks the certificates and keys when it reads them. */
import type { TlsOptions } from '@millrace/credentials'
import { anything, callback, flag, type OptionTable, text } from './option-table.ts'

export const TLS_OPTIONS = {
  ca: anything(),
  caPassphrase: text(),
  cert: anything(),
  key: anything(),
  pfx: anything(),
  passphrase: text(),
  keyPassphrase: text(),
  servername: text(),
  checkHostname: flag(),
  checkServerIdentity: callback(),
  rejectUnauthorized: flag(),
  minVersion: text(),
  maxVersion: text(),
  ciphers: text(),
} satisfies OptionTable<TlsOptions>
