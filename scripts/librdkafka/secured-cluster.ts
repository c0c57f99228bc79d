/**
 * Three brokers with TLS, logins and ACLs, an issuer of tokens, and a client configuration for each way to log in.
 * As the suite expects, a resource without ACLs is open to all, and the client's user is no super user.
 */
import { execFileSync } from 'node:child_process'
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Authority } from '../../test/rig/certificates.ts'
import { Cluster, type ClusterOptions } from '../../test/rig/cluster.ts'
import { freePort } from '../../test/rig/free-port.ts'
import { AUDIENCE, ISSUER, TokenIssuer } from '../../test/rig/token-issuer.ts'
import type { Login } from './secured-tests.ts'

const USER = { name: 'tester', password: 'password-of-tester' }
const KEY_PASSWORD = 'password-of-the-key'
/** Each part of the test of reauthentication waits this long. */
const SESSION_MS = 5000
const TOKEN_SECONDS = 30

type Settings = Readonly<Record<string, string>>

export interface SecuredCluster {
  /** librdkafka's properties, with `bootstrap.servers`. */
  readonly clients: Readonly<Record<Login, Settings>>
  /** Tells the tests where the certificates and tokens are. */
  readonly env: Settings
}

/** @param running stops the cluster, and deletes its files */
export async function startSecuredCluster(
  running: AsyncDisposableStack,
  settings: ClusterOptions['settings'],
): Promise<SecuredCluster> {
  const folder = mkdtempSync(join(tmpdir(), 'millrace-librdkafka-'))
  running.defer(() => rmSync(folder, { recursive: true, force: true }))
  const files = await writeCertificates(folder)
  const issuer = await startIssuer(running)
  const secured = { SSL: [] as string[], SASL_SSL: [] as string[] }
  const cluster = await Cluster.start({
    controllers: 1,
    async listeners(role, address) {
      if (role === 'controller') return `CONTROLLER://${address}`
      const [ssl, sasl] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`]
      secured.SSL.push(ssl)
      secured.SASL_SSL.push(sasl)
      return `PLAINTEXT://${address},SSL://${ssl},SASL_SSL://${sasl}`
    },
    settings: { ...settings, ...nodeSettings(files, issuer) },
  })
  running.use(cluster)
  const over = (protocol: keyof typeof secured): Settings => ({
    'bootstrap.servers': secured[protocol].join(),
    'security.protocol': protocol,
    'ssl.ca.location': files.SSL_all_cas_pem,
  })
  const withPassword = (mechanism: string): Settings => ({
    ...over('SASL_SSL'),
    'sasl.mechanism': mechanism,
    'sasl.username': USER.name,
    'sasl.password': USER.password,
  })
  const clients = {
    // Test 0119 has only 5 s for its four calls of the command line, which is too little on a busy machine.
    anonymous: { 'bootstrap.servers': cluster.bootstrap, 'test.timeout.multiplier': '4' },
    certificate: {
      ...over('SSL'),
      'ssl.certificate.location': files.SSL_pub_pem,
      'ssl.key.location': files.SSL_priv_pem,
      'ssl.key.password': KEY_PASSWORD,
    },
    PLAIN: withPassword('PLAIN'),
    'SCRAM-SHA-512': withPassword('SCRAM-SHA-512'),
    OAUTHBEARER: {
      ...over('SASL_SSL'),
      'sasl.mechanism': 'OAUTHBEARER',
      'sasl.oauthbearer.method': 'OIDC',
      'sasl.oauthbearer.client.id': USER.name,
      'sasl.oauthbearer.client.secret': USER.password,
      'sasl.oauthbearer.token.endpoint.url': `${issuer}/valid`,
    },
  }
  const tokens = {
    VALID_OIDC_URL: `${issuer}/valid`,
    EXPIRED_TOKEN_OIDC_URL: `${issuer}/expired`,
    INVALID_OIDC_URL: `${issuer}/invalid`,
  }
  return { clients, env: { ...files, SSL_password: KEY_PASSWORD, ...tokens } }
}

function nodeSettings(files: Awaited<ReturnType<typeof writeCertificates>>, issuer: string): Settings {
  return {
    'listener.security.protocol.map': 'CONTROLLER:SASL_SSL,SSL:SSL',
    'inter.broker.listener.name': 'SASL_SSL',
    'ssl.keystore.location': files.NODE_KEYSTORE,
    'ssl.truststore.location': files.SSL_all_cas_pem,
    'listener.name.ssl.ssl.client.auth': 'required',
    // The suite expects Java's alert for a missing certificate. In TLS 1.3, OpenSSL sends another one.
    'listener.name.ssl.ssl.enabled.protocols': 'TLSv1.2',
    'sasl.enabled.mechanisms': 'PLAIN,SCRAM-SHA-512,OAUTHBEARER',
    'sasl.mechanism.inter.broker.protocol': 'SCRAM-SHA-512',
    'sasl.node.username': 'node',
    'sasl.node.password': 'password-of-the-nodes',
    'sasl.oauthbearer.jwks.endpoint.url': `${issuer}/keys`,
    'sasl.oauthbearer.expected.issuer': ISSUER,
    'sasl.oauthbearer.expected.audience': AUDIENCE,
    'connections.max.reauth.ms': String(SESSION_MS),
    'initial.user.name': USER.name,
    'initial.user.password': USER.password,
    'authorizer.class.name': 'StandardAuthorizer',
    'allow.everyone.if.no.acl.found': 'true',
  }
}

/** @returns the files, by the variables in which the suite looks for them */
async function writeCertificates(folder: string) {
  const write = (name: string, content: string | Buffer): string => {
    writeFileSync(join(folder, name), content, { mode: 0o600 })
    return join(folder, name)
  }
  const authority = await Authority.create()
  const [node, client] = [await authority.issue(['127.0.0.1']), await authority.issue([USER.name])]
  const files = {
    NODE_KEYSTORE: write('node.pem', `${node.key}\n${node.cert}`),
    SSL_all_cas_pem: write('ca.pem', authority.cert),
    SSL_ca_der: write('ca.der', new X509Certificate(authority.cert).raw),
    SSL_pub_pem: write('client.pem', client.cert),
    SSL_pub_der: write('client.der', new X509Certificate(client.cert).raw),
    SSL_priv_pem: write('key.pem', client.key),
    SSL_priv_der: write('key.der', createPrivateKey(client.key).export({ format: 'der', type: 'pkcs8' })),
    SSL_pkcs: join(folder, 'client.p12'),
  }
  const parts = ['-in', files.SSL_pub_pem, '-inkey', files.SSL_priv_pem, '-certfile', files.SSL_all_cas_pem]
  execFileSync('openssl', [
    'pkcs12',
    '-export',
    ...parts,
    '-out',
    files.SSL_pkcs,
    '-passout',
    `pass:${KEY_PASSWORD}`,
  ])
  return files
}

/** Serves its keys, and good and bad tokens, without a login. @returns its URL */
async function startIssuer(running: AsyncDisposableStack): Promise<string> {
  const [issuer, forger] = [new TokenIssuer('key', 'RS256'), new TokenIssuer('key', 'RS256')]
  const grant = (signer: TokenIssuer, secondsLeft: number): string =>
    JSON.stringify({ access_token: signer.token({ exp: Math.floor(Date.now() / 1000) + secondsLeft }) })
  const answers = new Map([
    ['/keys', () => TokenIssuer.keySet(issuer)],
    ['/valid', () => grant(issuer, TOKEN_SECONDS)],
    ['/expired', () => grant(issuer, -3600)],
    ['/invalid', () => grant(forger, TOKEN_SECONDS)],
  ])
  const server = createServer((request, response) => {
    const answer = answers.get(request.url!)
    response
      .writeHead(answer === undefined ? 404 : 200, { 'content-type': 'application/json' })
      .end(answer?.())
  })
  const port = await freePort()
  await once(server.listen(port, '127.0.0.1'), 'listening')
  running.use(server)
  return `http://127.0.0.1:${port}`
}
