/** The trust table: a truststore, and a peer that shows certificates. test/vectors/trust/make.sh makes the files. */

export interface Row {
  readonly title: string
  /** A file in stores/. */
  readonly truststore: string
  /** A file in shown/, without its ending. */
  readonly shown: string
  /** The name at which the peer is dialled. Default `localhost`. */
  readonly host?: string
  /** A file in stores/ with our own key. The peer then checks our certificate, too. */
  readonly keystore?: string
}

type Cells = readonly [title: string, truststore: string, shown: string, more?: Partial<Row>]

function section(name: string, ...rows: readonly Cells[]): Row[] {
  return rows.map(([title, truststore, shown, more]) => ({
    title: `${name}: ${title}`,
    truststore,
    shown,
    ...more,
  }))
}

export const rows: readonly Row[] = [
  ...section(
    'truststore',
    ['PEM', 'root.pem', 'app'],
    ['PEM of another authority', 'other.pem', 'app'],
    ['PEM with a key trusts all its certificates', 'key.pem', 'direct'],
    ['JKS', 'root.jks', 'app'],
    ['PKCS#12 from keytool', 'root.p12', 'app'],
    ['PKCS#12 with RC2, as from Java 8', 'root-rc2.p12', 'app'],
    ['PKCS#12 without encryption', 'root-open.p12', 'app'],
    ["PKCS#12 from openssl, without Java's mark of trust", 'openssl-no-key.p12', 'app'],
    ["PKCS#12 with a key: the key's certificate", 'key.p12', 'app'],
    ["PKCS#12 with a key: the key's issuer", 'key.p12', 'neighbour'],
    ["PKCS#12 with a key: the key's root", 'key.p12', 'direct'],
    ['PKCS#12 with a key and an authority: that authority', 'key-and-other.p12', 'stranger'],
    ["PKCS#12 with a key and an authority: the key's root", 'key-and-other.p12', 'direct'],
    ['PKCS#12 with a key, and its root as an entry', 'key-and-root.p12', 'direct'],
    ['JKS with a key and an authority: that authority', 'key-and-other.jks', 'stranger'],
    ["JKS with a key and an authority: the key's certificate", 'key-and-other.jks', 'app'],
    ["JKS with a key and an authority: the key's issuer", 'key-and-other.jks', 'neighbour'],
  ),
  ...section(
    'keystore',
    ['PEM', 'root.pem', 'direct', { keystore: 'key.pem' }],
    ['PKCS#12', 'root.pem', 'direct', { keystore: 'key.p12' }],
    ['PKCS#12 with RC2, as from cert-manager', 'root.pem', 'direct', { keystore: 'key-rc2.p12' }],
    ['PKCS#12 with 3DES', 'root.pem', 'direct', { keystore: 'key-3des.p12' }],
    ['JKS', 'root.pem', 'direct', { keystore: 'key-and-other.jks' }],
    ['its chain adds no trust', 'other.pem', 'direct', { keystore: 'key.p12' }],
    ['its trusted entries add no trust', 'root.pem', 'stranger', { keystore: 'key-and-other.p12' }],
  ),
  ...section(
    'trusted intermediate',
    ['its leaf', 'issuing.pem', 'app-alone'],
    ['its leaf with the whole chain', 'issuing.pem', 'app-with-root'],
    ["its root's leaf", 'issuing.pem', 'direct'],
    ["its sibling's leaf", 'issuing.pem', 'cousin'],
    ['with its root', 'bundle.pem', 'app-alone'],
  ),
  ...section(
    'trusted leaf',
    ['itself', 'app.pem', 'app-alone'],
    ['itself with the whole chain', 'app.pem', 'app-with-root'],
    ['its neighbour', 'app.pem', 'neighbour'],
    ['what it has signed', 'direct.pem', 'under-leaf'],
    ['for servers only', 'server-only.pem', 'server-only'],
    ['without digitalSignature', 'agreement-only.pem', 'agreement-only'],
    ['from keytool -genkeypair', 'keytool.jks', 'keytool'],
    ['what keytool -genkeypair has signed', 'keytool.jks', 'under-keytool'],
    ['from openssl req -x509', 'self.pem', 'self'],
    ['with keyCertSign but no CA flag', 'unflagged-root.pem', 'unflagged-root'],
  ),
  ...section(
    'chain',
    ['without its intermediate', 'root.pem', 'app-alone'],
    ['with its root', 'root.pem', 'app-with-root'],
    ['out of order', 'root.pem', 'app-unordered'],
    ['with a surplus certificate', 'root.pem', 'app-surplus'],
    ['with a root of its own', 'root.pem', 'stranger-with-root'],
    ['from an authority of the same name', 'root.pem', 'impostor'],
    ['cross-signed, the signer is trusted', 'other.pem', 'app-crossed'],
    ['cross-signed, the signed root is trusted', 'root.pem', 'app-crossed'],
    ['cross-signature expired, the signer is trusted', 'other.pem', 'app-old-crossed'],
    ['cross-signature expired, the signed root is trusted', 'root.pem', 'app-old-crossed'],
    ['two issuers, the first is trusted', 'other.pem', 'app-two-issuers'],
    ['two issuers, the second is trusted', 'root.pem', 'app-two-issuers'],
  ),
  ...section(
    'time',
    ['an expired leaf', 'root.pem', 'expired'],
    ['a leaf that is not valid yet', 'root.pem', 'early'],
    ['an expired leaf that is trusted itself', 'expired.pem', 'expired'],
    ['an expired intermediate', 'root.pem', 'app-old-issuing'],
    ['an expired intermediate whose renewal is trusted', 'bundle.pem', 'app-old-issuing'],
    ['an expired intermediate that is trusted itself', 'old-issuing.pem', 'app-old-issuing'],
    ['an expired root', 'old-root.pem', 'under-old-root'],
    ['an expired root and an expired leaf', 'old-root.pem', 'expired-under-old-root'],
    ['an expired root beside its renewal', 'lapsed-and-root.pem', 'app'],
  ),
  ...section(
    'two roots of one name',
    ["the first one's leaf", 'namesakes.pem', 'impostor'],
    ["the second one's leaf", 'namesakes.pem', 'direct'],
    ["the second one's leaf without key identifiers", 'namesakes.pem', 'v1'],
    ["one has expired, the other one's leaf without key identifiers", 'old-namesakes.pem', 'v1'],
    ['one has expired, its leaf', 'old-namesakes.pem', 'under-old-namesake'],
  ),
  ...section(
    'version 1',
    ['a leaf, as from openssl x509 -req', 'root.pem', 'v1'],
    ['a trusted leaf', 'v1.pem', 'v1'],
    ['a root', 'v1-root.pem', 'under-v1-root'],
    ['an intermediate', 'root.pem', 'under-v1'],
    ['what a trusted leaf has signed', 'v1.pem', 'under-v1'],
    ["a leaf with its root's subject", 'twin-root.pem', 'twin'],
  ),
  ...section(
    'issuer',
    ['a leaf', 'root.pem', 'under-leaf'],
    ['no CA flag', 'root.pem', 'under-unflagged'],
    ['no CA flag, trusted itself', 'unflagged.pem', 'under-unflagged'],
    ['no CA flag, a root', 'unflagged-root.pem', 'under-unflagged-root'],
    ['no keyCertSign', 'root.pem', 'under-no-signing'],
    ['no keyCertSign, trusted itself', 'no-signing.pem', 'under-no-signing'],
    ['path length kept', 'root.pem', 'under-last'],
    ['path length exceeded', 'root.pem', 'under-too-deep'],
    ['path length exceeded, trusted itself', 'last.pem', 'under-too-deep'],
    ['name constraint kept', 'root.pem', 'under-for-here'],
    ['name constraint broken', 'root.pem', 'under-for-elsewhere'],
    ['name constraint broken, trusted itself', 'for-elsewhere.pem', 'under-for-elsewhere'],
    ['for servers only', 'root.pem', 'under-for-servers'],
    ['for servers only, trusted itself', 'for-servers.pem', 'under-for-servers'],
  ),
  ...section(
    'leaf',
    ['serverAuth only', 'root.pem', 'server-only'],
    ['clientAuth only', 'root.pem', 'client-only'],
    ['anyExtendedKeyUsage only', 'root.pem', 'any-use'],
    ['keyAgreement only', 'root.pem', 'agreement-only'],
    ['keyEncipherment only', 'root.pem', 'encipherment-only'],
    ['an unknown critical extension', 'root.pem', 'unknown-critical'],
    ['signed with SHA-1', 'root.pem', 'sha1'],
    ['RSA with 1024 bits', 'root.pem', 'rsa-1024'],
  ),
  ...section(
    'host',
    ['an address', 'root.pem', 'direct', { host: '127.0.0.1' }],
    ['another name', 'root.pem', 'direct', { host: 'b.example' }],
    ['in the common name', 'root.pem', 'cn-only'],
    ['in the common name, beside an address', 'root.pem', 'cn-and-address'],
    ['in the common name, beside another name', 'root.pem', 'cn-and-name'],
    ['in the first of two common names', 'root.pem', 'two-cns'],
    ['in the last of two common names', 'root.pem', 'two-cns', { host: 'b.example' }],
    ['an address in the common name', 'root.pem', 'cn-address', { host: '127.0.0.1' }],
    ['an address as a DNS name', 'root.pem', 'names', { host: '127.0.0.1' }],
    ['*.kafka.example for one label', 'root.pem', 'names', { host: 'a.kafka.example' }],
    ['*.kafka.example for two labels', 'root.pem', 'names', { host: 'a.b.kafka.example' }],
    ['*.kafka.example for no label', 'root.pem', 'names', { host: 'kafka.example' }],
    ['b-*.part.example', 'root.pem', 'names', { host: 'b-1.part.example' }],
    ['b-*.part.example for another start', 'root.pem', 'names', { host: 'ab-1.part.example' }],
    ['*.internal', 'root.pem', 'names', { host: 'kafka.internal' }],
    ['in capitals', 'root.pem', 'names', { host: 'upper.example' }],
    ['with an underscore', 'root.pem', 'names', { host: 'kafka_1' }],
  ),
  ...section(
    'cert-manager',
    ['no subject, the root in ca.crt', 'root.pem', 'cert-manager'],
    ['no subject, the issuer in ca.crt', 'issuing.pem', 'cert-manager'],
  ),
  ...section(
    'SPIFFE',
    ['SPIRE, only a URI', 'spire-ca.pem', 'spire'],
    ['SPIRE, with a DNS name', 'root.pem', 'spire-dns'],
    ['Istio, only a URI and no subject', 'root.pem', 'istio'],
  ),
  ...section('Vault', ['issuing_ca', 'vault-ca.pem', 'vault'], ['the root', 'root.pem', 'vault']),
  ...section(
    'Strimzi',
    ['a user, after the authority was renewed', 'strimzi.p12', 'strimzi-user'],
    ['a broker, after the authority was renewed', 'strimzi.p12', 'strimzi-broker'],
  ),
]
