/**
 * Client errors mention client options, such as `tls.ca`. This module replaces them with Kafka's keys, which
 * the command line uses.
 */

const KEYS: readonly (readonly [RegExp, string])[] = [
  [/add the option tls, such as `tls: true`/, 'set security.protocol to SSL or SASL_SSL'],
  [/leave out the option tls/, 'set security.protocol to PLAINTEXT or SASL_PLAINTEXT'],
  [/leave out the option sasl/, 'set security.protocol to PLAINTEXT or SSL'],
  [/add the option sasl/, 'set security.protocol, sasl.mechanism, sasl.username and sasl.password'],
  [/sasl\.token failed/, 'no token'],
  [/sasl\.token must give/, 'the login needs'],
  [/: see tls\.minVersion and tls\.ciphers/, ''],
  [/tls\.passphrase(?=.*tls\.pfx)|(?<=tls\.pfx.*)tls\.passphrase/, 'ssl.keystore.password'],
  [option('passphrase'), 'ssl.key.password'],
  [option('keyPassphrase'), 'ssl.key.password'],
  [option('caPassphrase'), 'ssl.truststore.password'],
  [/^tls\.ca(?= can't be opened| has certificates, but| is a JCEKS)/, 'ssl.truststore.location'],
  [option('ca'), 'ssl.ca.location'],
  [option('cert'), 'ssl.certificate.location'],
  [option('key'), 'ssl.key.location'],
  [option('pfx'), 'ssl.keystore.location'],
  [option('servername'), 'ssl.servername'],
]

export const SETTINGS_HINT =
  'Settings come from the file of --config, or from variables: sasl.password is MILLRACE_SASL_PASSWORD.'

export function withSettingNames(message: string): string {
  return KEYS.reduce((text, [words, key]) => text.replace(words, key), message)
}

/**
 * A pattern for the option's name. It doesn't match inside a path, because Kubernetes has files named
 * tls.key.
 */
function option(name: string): RegExp {
  return new RegExp(String.raw`(?<=^|[^:] )tls\.${name}\b`, 'g')
}
