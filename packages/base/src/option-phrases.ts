/**
 * The phrases in client error messages that name a client option. Nodes, the CLI and the dashboard replace them with phrases for
 * their own settings. They search for these constants, so the wording is safe to change.
 */
export const OPTION_PHRASES = {
  addTls: 'add the option tls, such as `tls: true`',
  removeTls: 'leave out the option tls',
  checkTlsVersions: ': see tls.minVersion and tls.ciphers',
  asCa: 'as tls.ca',
  asCertificate: 'as tls.cert, and its tls.key',
  useCertificateName: 'dial that name, or give it as tls.servername',
  addSasl: 'add the option sasl',
  removeSasl: 'leave out the option sasl',
  setMechanism: 'set sasl.mechanism to',
  tokenFailed: 'sasl.token failed',
  tokenMustGive: 'sasl.token must give',
  noBrokerTimeout: ' (noBrokerTimeoutMs)',
  classicProtocol: "groupProtocol: 'classic'",
  redriveToSource: "Redrive to the source instead, with to: 'source'",
} as const
