import { expect, test } from 'vitest'
import { findIntendedKey } from '../../src/connection/misspelled-keys.ts'

test.each([
  ['bootstrap.server', 'bootstrap.servers'],
  ['security_protocol', 'security.protocol'],
  ['sasl.user.name', 'sasl.username'],
  ['ssl.trustore.location', 'ssl.truststore.location'],
])('%s is a misspelling of %s', (key, intended) => {
  expect(findIntendedKey(key)).toBe(intended)
})

test("the keys of Kafka's and librdkafka's clients are no misspellings", () => {
  const keys =
    `acks group.id client.id sasl.mechanisms security.providers ssl.protocol ssl.provider ssl.providers ssl.crl.location
    ssl.engine.location ssl.keystore.type ssl.truststore.type ssl.key.pem sasl.oauthbearer.config sasl.oauthbearer.method
    schema.registry.ssl.ca.location bearer.auth.scope`.split(/\s+/)
  expect(keys.filter((key) => findIntendedKey(key) !== null)).toEqual([])
})
