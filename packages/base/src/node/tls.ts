/** Dials with TLS. `node:tls` is loaded on first use, so that clients without TLS start faster. */
import type { TcpNetConnectOpts } from 'node:net'
import type { TLSSocket } from 'node:tls'
import { TLS_OPTION_NAMES, type TlsOptions, TlsOptionsError } from '@millrace/credentials'
import { serverCheckOptions, TlsCredentials } from '@millrace/credentials/node'
import type { Endpoint } from '../env.ts'
import { nearestName } from '../nearest-name.ts'
import { platform } from './platform.ts'

interface TlsConnector {
  /** Opens a socket that emits `secureConnect` once the server has shown a certificate for its name. */
  connect(socketOptions: TcpNetConnectOpts & Endpoint): TLSSocket
  options(): TlsOptions
}

export function tlsConnector(options: TlsOptions): TlsConnector {
  for (const name of Object.keys(options))
    if (!TLS_OPTION_NAMES.includes(name)) throw createUnknownOptionError(name)
  if (!platform.appliesTlsOptions) return fixedTlsConnector(options)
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

function createUnknownOptionError(name: string): TlsOptionsError {
  const nearest = nearestName(name, TLS_OPTION_NAMES)
  const hint = nearest === null ? `there are ${TLS_OPTION_NAMES.join(', ')}` : `did you mean ${nearest}?`
  return new TlsOptionsError(`tls has no option ${name}: ${hint}`)
}
