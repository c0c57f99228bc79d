/** Dials with TLS. `node:tls` is loaded on first use, so that clients without TLS start faster. */
import type { TcpNetConnectOpts } from 'node:net'
import type { TLSSocket } from 'node:tls'
import { type TlsOptions, TlsOptionsError } from '@millrace/credentials'
import { serverCheckOptions, TlsCredentials } from '@millrace/credentials/node'
import type { Endpoint } from '../env.ts'
import { findOptionProblem } from '../option-table.ts'
import { TLS_OPTIONS } from '../tls-option-table.ts'
import { platform } from './platform.ts'

interface TlsConnector {
  /** Opens a socket that emits `secureConnect` once the server has shown a certificate for its name. */
  connect(socketOptions: TcpNetConnectOpts & Endpoint): TLSSocket
  options(): TlsOptions
}

export function tlsConnector(options: TlsOptions): TlsConnector {
  if (!platform.appliesTlsOptions) return fixedTlsConnector(options)
  const problem = findOptionProblem('tls', TLS_OPTIONS, options)
  if (problem !== null) throw new TlsOptionsError(problem)
  if (options.ciphers !== undefined && !platform.appliesCipherLists)
    throw new TlsOptionsError(
      `${platform.runtime} does not enforce tls.ciphers: run this client with Node, or remove the option`,
    )
  const tls = process.getBuiltinModule('node:tls')
  const credentials = new TlsCredentials(options, tls.createSecureContext)
  const connect: TlsConnector['connect'] = (socketOptions) => {
    const current = credentials.current()
    return tls.connect({
      ...socketOptions,
      secureContext: current.context,
      ...serverCheckOptions(current.options, socketOptions.host),
    })
  }
  return { connect, options: () => credentials.current().options }
}

/** For a runtime that checks certificates in its own way. Accepts only the options that ask for what it does anyway. */
function fixedTlsConnector(options: TlsOptions): TlsConnector {
  for (const [name, value] of Object.entries(options)) {
    const isDefault = value === true && (name === 'rejectUnauthorized' || name === 'checkHostname')
    if (value !== undefined && !isDefault)
      throw new TlsOptionsError(
        `${platform.runtime} does not enforce tls.${name}: use tls: true, with brokers whose certificates come from a public CA and have their host names, and authenticate with sasl`,
      )
  }
  const tls = process.getBuiltinModule('node:tls')
  return { connect: (socketOptions) => tls.connect(socketOptions), options: () => options }
}
