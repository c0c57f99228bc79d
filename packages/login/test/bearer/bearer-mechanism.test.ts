import { createHmac } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { ErrorCode } from '@millrace/protocol'
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest'
import { AUDIENCE, TokenIssuer, tokenPart } from '../../../../test/rig/token-issuer.ts'
import type { Client, LoginRig } from '../login-rig.ts'
import { bearerMessage, bearerRig, KEY_SET_URL, NOW_S } from './bearer-rig.ts'

const [issuer, next, forger] = [
  new TokenIssuer('one'),
  new TokenIssuer('two', 'EdDSA'),
  new TokenIssuer('one'),
]
const KEYS = TokenIssuer.keySet(issuer)
const exp = NOW_S + 3600
const good = issuer.token({ exp })
const [, goodClaims] = good.split('.')
const INVALID = '{"status":"invalid_token"}'

afterEach(() => void vi.restoreAllMocks())

async function logIn(client: Client, message: string): Promise<'granted' | 'refused' | 'closed'> {
  await client.shake('OAUTHBEARER')
  const answer = await client.say(message)
  if (answer === null) return 'closed'
  return answer.errorCode === ErrorCode.NONE && answer.authBytes.length === 0 ? 'granted' : 'refused'
}

const tryToken = async (rig: LoginRig, token: string): Promise<string> =>
  logIn(await rig.client(), bearerMessage(token))

function signedWithPublicKey(): string {
  const signed = `${tokenPart({ alg: 'HS256', kid: 'one' })}.${goodClaims}`
  const secret = issuer.publicKey.export({ format: 'pem', type: 'spki' })
  return `${signed}.${createHmac('sha256', secret).update(signed).digest('base64url')}`
}

describe('a token', () => {
  it.each([
    ['is plain', good],
    ['has several audiences', issuer.token({ exp, aud: ['x', AUDIENCE] })],
    ['expired within the skew', issuer.token({ exp: NOW_S - 20 })],
    ['begins within the skew', issuer.token({ exp, nbf: NOW_S + 20 })],
  ])('that %s logs in its subject', async (_title, token) => {
    const { rig } = await bearerRig(KEYS)
    const client = await rig.client()
    expect(await logIn(client, bearerMessage(token))).toBe('granted')
    await client.isServed()
    expect(rig.served).toMatchObject([{ principal: 'User:ann' }])
  })

  it.each([
    ['is unsecured', `${tokenPart({ alg: 'none' })}.${goodClaims}.`, 'private key'],
    ['uses the public key as an HMAC secret', signedWithPublicKey(), 'private key'],
    ['has the signature of another key', forger.token({ exp }), 'SIGNATURE'],
    [
      'brings its own key',
      forger.token(
        { exp },
        { jwk: forger.publicKey.export({ format: 'jwk' }), jku: 'https://forger.example' },
      ),
      'SIGNATURE',
    ],
    ['has a path as its kid', forger.token({ exp }, { kid: '../../dev/null' }), 'no key'],
    ['has an unknown critical header', issuer.token({ exp }, { crit: ['x'], x: 1 }), 'NOT_SUPPORTED'],
    ['has expired', issuer.token({ exp: NOW_S - 31 }), 'expired'],
    ['never expires', issuer.token({}), 'claim exp'],
    ['is not valid yet', issuer.token({ exp, nbf: NOW_S + 40 }), 'claim nbf'],
    ['has another issuer', issuer.token({ exp, iss: 'https://other.example' }), 'claim iss'],
    ['has another audience', issuer.token({ exp, aud: 'billing' }), 'claim aud'],
    ['has no audience', issuer.token({ exp, aud: undefined }), 'claim aud'],
    ['has no subject', issuer.token({ exp, sub: '' }), 'claim sub'],
    ['is no JWT', 'opaque', 'INVALID'],
  ])('that %s fails as RFC 7628 says', async (_title, token, reason) => {
    const { rig, issuing } = await bearerRig(KEYS)
    const client = await rig.client()
    await client.shake('OAUTHBEARER')
    expect(await client.say(bearerMessage(token))).toMatchObject({
      errorCode: 0,
      authBytes: Buffer.from(INVALID),
    })
    // Even a good token can't save the login now.
    expect(await client.say(bearerMessage(good))).toMatchObject({
      errorCode: ErrorCode.SASL_AUTHENTICATION_FAILED,
      errorMessage: INVALID,
    })
    expect(client.isClosed).toBe(true)
    expect(rig.reasons).toEqual([expect.stringContaining(reason)])
    expect(JSON.stringify(rig.world.lines)).not.toContain('eyJ')
    expect(new Set(issuing.downloads)).toEqual(new Set([KEY_SET_URL]))
  })

  it("can name its user in another claim, but can't name the nodes' user", async () => {
    const { rig } = await bearerRig(
      KEYS,
      { userClaim: 'email' },
      { node: { ownPrincipals: ['User:node'] } as never },
    )
    expect(await tryToken(rig, issuer.token({ exp, email: 'node' }))).toBe('refused')
    const client = await rig.client()
    await logIn(client, bearerMessage(issuer.token({ exp, email: 'ann@example.org' })))
    await client.isServed()
    expect(rig.served).toMatchObject([{ principal: 'User:ann@example.org' }])
  })

  it('ends its session when it expires, unless a new one has renewed it', async () => {
    const { rig } = await bearerRig(KEYS)
    const [renewing, idle] = [await rig.client('native'), await rig.client()]
    for (const client of [renewing, idle]) {
      await client.shake('OAUTHBEARER')
      const answer = await client.say(bearerMessage(issuer.token({ exp: NOW_S + 20 })))
      expect(answer?.sessionLifetimeMs).toSatisfy((ms: number) => ms > 19_000 && ms <= 20_000)
    }
    await rig.world.advance(15_000)
    expect(await logIn(renewing, bearerMessage(good))).toBe('granted')
    await rig.world.advance(6000)
    expect([await renewing.isServed(), await idle.isServed()]).toEqual([true, false])
  })
})

it.each([
  ['extensions', bearerMessage(good, 'n,,', 'pool=a', 'host=b c'), 'granted'],
  ["the token's own identity", bearerMessage(good, 'n,a=ann,'), 'granted'],
  ['another identity', bearerMessage(good, 'n,a=bob,'), 'refused'],
  ['channel binding', bearerMessage(good, 'p=tls-unique,,'), 'refused'],
  ['two tokens', bearerMessage(good, 'n,,', `auth=Bearer ${good}`), 'refused'],
  ['a malformed extension', bearerMessage(good, 'n,,', 'a1=b'), 'refused'],
  ['another scheme', bearerMessage(good).replace('Bearer', 'Basic'), 'refused'],
  ['no end', bearerMessage(good).slice(0, -1), 'refused'],
])('a message with %s', async (_title, message, outcome) => {
  const { rig } = await bearerRig(KEYS)
  expect(await logIn(await rig.client(), message)).toBe(outcome)
})

describe('the key set', () => {
  it('is loaded once for many logins, and again for a new key', async () => {
    const { rig, issuing } = await bearerRig(KEYS)
    for (let count = 0; count < 3; count += 1) expect(await tryToken(rig, good)).toBe('granted')
    expect(issuing.downloads).toHaveLength(1)
    issuing.keySet = TokenIssuer.keySet(issuer, next)
    expect(await tryToken(rig, next.token({ exp }))).toBe('granted')
    expect(issuing.downloads).toHaveLength(2)
  })

  it('is loaded at a bounded rate, however many unknown keys are named', async () => {
    const { rig, issuing } = await bearerRig(KEYS)
    for (let count = 0; count < 40; count += 1) {
      const client = await rig.client()
      await client.shake('OAUTHBEARER')
      const authBytes = Buffer.from(bearerMessage(forger.token({ exp }, { kid: `key-${count}` })))
      client.peer.send(client.bytes('SaslAuthenticate', 2, { authBytes }))
      await rig.whenIdle()
      await rig.world.advance(250)
    }
    expect(issuing.downloads).toHaveLength(3)
  })

  it('drops a withdrawn key in the background', async () => {
    const { rig, issuing } = await bearerRig(KEYS)
    issuing.keySet = TokenIssuer.keySet(next)
    await rig.world.advance(60_000)
    await rig.whenIdle()
    expect(await tryToken(rig, good)).toBe('refused')
  })

  it.each([null, '<html>canary', '{"keys":7}'])(
    'keeps its keys when the issuer answers %s',
    async (keySet) => {
      const { rig, issuing } = await bearerRig(KEYS)
      issuing.keySet = keySet
      for (let second = 0; second < 120; second += 5) {
        await rig.world.advance(5000)
        await rig.whenIdle()
      }
      expect(await tryToken(rig, good)).toBe('granted')
      expect(issuing.downloads.length).toSatisfy((count: number) => count > 5 && count < 20)
      expect(rig.reasons.length).toSatisfy((count: number) => count > 0 && count <= 5)
      expect(JSON.stringify(rig.world.lines)).not.toContain('canary')
    },
  )

  it('gives no verdict before its first load, so that clients retry', async () => {
    const { rig, issuing } = await bearerRig(null)
    expect(await tryToken(rig, good)).toBe('closed')
    issuing.keySet = KEYS
    expect(await tryToken(rig, good)).toBe('granted')
  })

  it('may be a file, and leaves no timer when it is closed', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'millrace-keys-'))
    onTestFinished(() => rmSync(folder, { recursive: true }))
    const file = join(folder, 'key set.json')
    writeFileSync(file, KEYS)
    const { rig, issuing } = await bearerRig(null, { keySetUrl: pathToFileURL(file).href })
    expect(await tryToken(rig, good)).toBe('granted')
    expect(issuing.downloads).toEqual([])
    rig.logins.close()
    void rig.server.close(100)
    await rig.world.settle()
    expect(rig.world.pendingTimers).toBe(0)
  })
})
