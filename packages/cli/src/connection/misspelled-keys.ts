/**
 * Finds client properties that look like misspellings of the keys that the command line reads. Other unknown keys are no mistake,
 * because the file may also serve producers and consumers. Pure.
 */
import { nearestName } from '@millrace/base'

const KEYS = `bootstrap.servers metadata.broker.list security.protocol config.providers
  sasl.mechanism sasl.mechanisms sasl.username sasl.password sasl.jaas.config
  sasl.oauthbearer.token sasl.oauthbearer.token.endpoint.url sasl.oauthbearer.scope sasl.oauthbearer.extensions
  sasl.oauthbearer.client.id sasl.oauthbearer.client.secret
  ssl.ca.location ssl.ca.pem ssl.certificate.location ssl.certificate.pem ssl.key.location ssl.key.pem ssl.key.password
  ssl.truststore.location ssl.truststore.password ssl.truststore.certificates
  ssl.keystore.location ssl.keystore.password ssl.keystore.key ssl.keystore.certificate.chain
  ssl.servername ssl.endpoint.identification.algorithm enable.ssl.certificate.verification
  schema.registry.url basic.auth.user.info basic.auth.credentials.source bearer.auth.token`.split(/\s+/)
/** Keys of other clients that resemble one of `KEYS`. */
const OTHER_KEYS = ['ssl.crl.location', 'security.providers']

/** Returns the key that was probably meant: it differs only in case and punctuation, or slightly in one word. */
export function findIntendedKey(key: string): string | null {
  if (KEYS.includes(key) || OTHER_KEYS.includes(key)) return null
  const lettersOf = (name: string): string => name.toLowerCase().replaceAll(/[^a-z]/g, '')
  const words = key.split('.')
  const isSimilar = (known: string): boolean => {
    const others = known.split('.')
    const [word, second] = words.filter((each, at) => each !== others[at])
    if (others.length !== words.length || second !== undefined) return false
    return (
      nearestName(
        word!,
        others.filter((each, at) => each !== words[at]),
      ) !== null
    )
  }
  return KEYS.find((known) => lettersOf(known) === lettersOf(key)) ?? nearestName(key, KEYS.filter(isSimilar))
}
