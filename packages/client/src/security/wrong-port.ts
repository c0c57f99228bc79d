/**
 * Detects a mix-up of TLS and plaintext ports. A server closes the connection if the client uses the wrong protocol,
 * and that looks like a restart. So this module dials once more with the other protocol. It sends nothing secret.
 */
import { type ClientEnv, type Endpoint, OPTION_PHRASES } from '@millrace/base'
import { platform } from '@millrace/base/node/platform'
import { connect, ConnectionError } from '@millrace/net'

/** Enough for the three round trips of a handshake with a broker on another continent. */
export const PROBE_TIMEOUT_MS = 1500

/**
 * Whether the server accepted the connection and then closed it or sent invalid data. False for a timeout or ECONNREFUSED,
 * because those say nothing about whether the server uses TLS.
 */
export function wasClosedByServer({ reason }: ConnectionError): boolean {
  return reason === 'eof' || reason === 'reset' || reason === 'corrupt'
}

/** @returns what to change, or null if a TLS mix-up is not the cause of the failure */
export async function diagnoseTlsMismatch(
  env: ClientEnv,
  endpoint: Endpoint,
  failure: ConnectionError,
  hasTls: boolean,
): Promise<string | null> {
  const mayBeHandshake = hasTls && failure.reason === 'unreachable' && !platform.explainsTlsFailures
  if (!wasClosedByServer(failure) && !mayBeHandshake) return null
  if (hasTls)
    return (await speaksPlaintext(env, endpoint))
      ? `this port has no TLS: ${OPTION_PHRASES.removeTls}, or give the port that has it`
      : null
  return (await speaksTls(env, endpoint))
    ? `this port speaks TLS: ${OPTION_PHRASES.addTls}, or give the port without it`
    : null
}

async function speaksPlaintext(env: ClientEnv, endpoint: Endpoint): Promise<boolean> {
  try {
    const options = { env, endpoint, clientId: null, connectTimeoutMs: PROBE_TIMEOUT_MS }
    const connection = await connect({ ...options, wire: 'kafka' })
    connection.close()
    return true
  } catch (error) {
    if (error instanceof ConnectionError) return false
    throw error
  }
}

function speaksTls({ net, timers }: ClientEnv, endpoint: Endpoint): Promise<boolean> {
  // Where the certificate is always checked, the probe finds only servers that the runtime trusts.
  const tls = net.withTls?.(platform.appliesTlsOptions ? { rejectUnauthorized: false } : {})
  if (tls === undefined) return Promise.resolve(false)
  return new Promise((resolve) => {
    const conn = tls.dial(endpoint, {
      onOpen() {
        resolve(true)
        conn.destroy()
      },
      onData() {},
      onClose(reason) {
        timers.cancel(timer)
        // `untrusted` means that the server speaks TLS and demands a client certificate at once.
        resolve(reason === 'untrusted')
      },
    })
    const timer = timers.after(PROBE_TIMEOUT_MS, () => conn.destroy())
  })
}
