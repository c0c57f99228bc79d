/** The SASL config keys. `sasl.jaas.config` and the inter-node credentials are in `security-keys.ts`. */
import {
  INT_MAX,
  intKey,
  listKey,
  longKey,
  optionalStringKey,
  passwordKey,
  perListener,
  perMechanism,
} from '@millrace/base'
import { SASL_MECHANISMS } from '@millrace/net'

const durationKey = (milliseconds: number, min: number, text: string): ReturnType<typeof longKey> =>
  longKey({ default: milliseconds, min, max: INT_MAX, unit: 'ms', text })

export const saslKeys = {
  ...perListener({
    'sasl.enabled.mechanisms': listKey({
      default: ['SCRAM-SHA-256', 'SCRAM-SHA-512'],
      values: SASL_MECHANISMS,
      text: 'The SASL mechanisms that clients may use. PLAIN accepts the users of `sasl.jaas.config`, and all users that have a SCRAM password. If a listener has JAAS users but no SCRAM, and another listener has SCRAM, it accepts only its JAAS users.',
    }),
    'connection.failed.authentication.delay.ms': durationKey(
      100,
      0,
      'Delay before a failed authentication gets its response and its connection is closed.',
    ),
    'connection.login.timeout.ms': durationKey(
      30_000,
      1,
      'A connection that has not authenticated within this time is closed. (ours)',
    ),
    'connection.password.change.grace.ms': durationKey(
      0,
      0,
      "How long connections that authenticated with a user's old password stay open after it has changed. Those of a deleted user are always closed at once. (ours)",
    ),
  }),
  ...perMechanism({
    'connections.max.reauth.ms': longKey({
      default: 0,
      min: 0,
      unit: 'ms',
      text: 'A client must re-authenticate on its connection within this time, or its next request closes the connection. 0 means never. The session of a token also ends when the token expires.',
    }),
    'sasl.server.callback.handler.class': optionalStringKey({
      text: "Accepted for compatibility if it names Kafka's `OAuthBearerValidatorCallbackHandler`. Other classes can't be run.",
    }),
  }),
  'initial.user.name': optionalStringKey({
    text: 'The first user of the cluster, for SCRAM and PLAIN. The active controller stores it only if the cluster has never had a user, so it stays deleted once it is deleted. Set it on all nodes. (ours)',
  }),
  'initial.user.password': passwordKey({
    text: 'The password of `initial.user.name`. Only controllers need it. Write `${file:PATH}` or `${env:NAME}` to keep it out of the configuration. (ours)',
  }),
}

export const bearerKeys = perMechanism({
  'sasl.oauthbearer.jwks.endpoint.url': optionalStringKey({
    text: "The issuer's public keys (a JSON Web Key Set), as an `https:` or `file:` URL. `http:` is allowed only on loopback. Redirects are not followed. `NODE_EXTRA_CA_CERTS` adds a private CA.",
  }),
  'sasl.oauthbearer.expected.issuer': optionalStringKey({
    text: "A token's claim `iss` must be this text. OAUTHBEARER needs this key.",
  }),
  'sasl.oauthbearer.expected.audience': listKey({
    default: [],
    text: "A token's claim `aud` must name one of these. OAUTHBEARER needs this key.",
  }),
  'sasl.oauthbearer.sub.claim.name': optionalStringKey({
    text: "The claim with the user's name. If it is not set, `sub` applies.",
  }),
  'sasl.oauthbearer.scope.claim.name': optionalStringKey({
    isIgnored: true,
    text: 'Accepted for compatibility. Permissions come from ACLs, not from scopes.',
  }),
  'sasl.oauthbearer.clock.skew.seconds': intKey({
    default: 30,
    min: 0,
    max: 30,
    text: "How far the issuer's clock may differ from this node's, for the claims `exp` and `nbf`.",
  }),
  'sasl.oauthbearer.jwks.endpoint.refresh.ms': durationKey(
    3_600_000,
    1000,
    'How often the key set is loaded again. A token with an unknown key also causes a load, at most every 5 seconds.',
  ),
  'sasl.oauthbearer.jwks.endpoint.retry.backoff.ms': durationKey(
    100,
    1,
    'The first wait after the key set could not be loaded. It doubles with each failure. The old keys stay in use meanwhile.',
  ),
  'sasl.oauthbearer.jwks.endpoint.retry.backoff.max.ms': durationKey(
    10_000,
    1,
    'The longest wait after the key set could not be loaded.',
  ),
})
