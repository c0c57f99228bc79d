/** Reads bootstrap, TLS and SASL settings from the --config file and the environment. Other keys are ignored, with a warning if they look misspelled. */
import type { ClientOptions } from '@millrace/client'
import { ClientProperties, parseChoice } from './client-properties.ts'
import { readSaslSettings } from './sasl-settings.ts'
import { readTlsSettings } from './tls-settings.ts'

const PROTOCOLS = ['PLAINTEXT', 'SSL', 'SASL_PLAINTEXT', 'SASL_SSL'] as const

interface ConnectionSettings extends Pick<ClientOptions, 'tls' | 'sasl'> {
  readonly bootstrap: string | undefined
}

/** @throws CliError */
export function readConnectionSettings(
  file: string | undefined,
  variables: readonly (readonly [string, string])[],
  warn?: (text: string) => void,
): ConnectionSettings {
  const properties = new ClientProperties(file, variables)
  // Warn first, because a misspelled key may be the cause of an error below.
  if (warn !== undefined) for (const text of properties.misspellings()) warn(text)
  const named = properties.find('security.protocol')
  const protocol = named && parseChoice(named, PROTOCOLS)
  const hasTls =
    protocol?.endsWith('SSL') ??
    (properties.hasKeyWithPrefix('ssl.') || properties.hasKeyWithPrefix('enable.ssl.'))
  const hasSasl = protocol?.startsWith('SASL') ?? properties.hasKeyWithPrefix('sasl.')
  return {
    bootstrap: properties.value('bootstrap.servers', 'metadata.broker.list'),
    tls: hasTls ? readTlsSettings(properties) : undefined,
    sasl: hasSasl ? readSaslSettings(properties) : undefined,
  }
}
