/** The clients' `tls` option from `ssl.*`. librdkafka's keys win over Java's stores, so one file can serve both kinds of tools. */
import type { TlsMaterial, TlsOptions } from '@millrace/client'
import { shellWord } from '../terminal/shell-word.ts'
import { type ClientProperties, configError, oneOf, readNamedFile } from './client-properties.ts'

/**
 * The first bytes of JKS and JCEKS. File names and `ssl.*.type` are unreliable: keytool writes PKCS#12 into .jks files.
 */
const JAVA_STORE_MARKS: ReadonlySet<string> = new Set(['feedfeed', 'cececece'])

/** @throws CliError */
export function tlsSettings(properties: ClientProperties): TlsOptions {
  const verifies = properties.find('enable.ssl.certificate.verification')
  return {
    ca: authorities(properties),
    ...identity(properties),
    servername: properties.value('ssl.servername'),
    checkHostname: checksHostname(properties),
    rejectUnauthorized: verifies === undefined || oneOf(verifies, ['true', 'false']) === 'true',
  }
}

function checksHostname(properties: ClientProperties): boolean {
  const key = 'ssl.endpoint.identification.algorithm'
  const algorithm = properties.find(key)
  return algorithm === undefined ? !properties.isEmpty(key) : oneOf(algorithm, ['https', 'none']) === 'https'
}

function authorities(properties: ClientProperties): TlsMaterial | undefined {
  const ca = pathOrPem(properties, 'ssl.ca.location', 'ssl.ca.pem', 'ssl.truststore.certificates')
  if (ca !== undefined) return ca === 'probe' ? undefined : ca
  const store = properties.find('ssl.truststore.location')
  if (store === undefined || isPem(readNamedFile(store))) return store?.value
  throw configError(
    `${store.origin} names a Java store (JKS or PKCS#12), but the CA certificates must be PEM`,
    `Run \`keytool -list -rfc -keystore ${shellWord(store.value)} > ca.pem\`, and add ssl.ca.location=ca.pem. Kafka's tools can go on using the same settings.`,
  )
}

function identity(properties: ClientProperties): Pick<TlsOptions, 'cert' | 'key' | 'pfx' | 'passphrase'> {
  const cert = pathOrPem(
    properties,
    'ssl.certificate.location',
    'ssl.certificate.pem',
    'ssl.keystore.certificate.chain',
  )
  const key = pathOrPem(properties, 'ssl.key.location', 'ssl.key.pem', 'ssl.keystore.key')
  const passphrase = properties.value('ssl.key.password')
  const store = properties.find('ssl.keystore.location')
  if (store === undefined || cert !== undefined || key !== undefined) return { cert, key, passphrase }
  const bytes = readNamedFile(store)
  if (isPem(bytes)) return { cert: store.value, key: store.value, passphrase }
  if (!JAVA_STORE_MARKS.has(bytes.toString('hex', 0, 4)))
    return { pfx: store.value, passphrase: properties.value('ssl.keystore.password') ?? passphrase }
  throw configError(
    `${store.origin} names a JKS store, but the key must be PKCS#12 or PEM`,
    `Run \`keytool -importkeystore -srckeystore ${shellWord(store.value)} -destkeystore client.p12 -deststoretype PKCS12\`, and set ssl.keystore.location=client.p12. Kafka's tools read that file, too.`,
  )
}

function pathOrPem(properties: ClientProperties, ...keys: readonly string[]): string | undefined {
  const found = properties.find(...keys)
  if (found === undefined || !found.value.includes('-----BEGIN') || found.value.includes('-----END'))
    return found?.value
  throw configError(
    `${found.origin} ends before its "-----END" line`,
    'In a file of settings, end each line of the PEM text but the last with a backslash.',
  )
}

function isPem(bytes: Buffer): boolean {
  return bytes.includes('-----BEGIN') || bytes.includes('-----BEGIN', 0, 'utf16le')
}
