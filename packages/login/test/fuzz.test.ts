// @module-tag volume
/** A client without a secret sends the messages of real logins again: changed, mixed and out of order. */
import fc from 'fast-check'
import { afterEach, expect, it, vi } from 'vitest'
import { runs } from '../../../test/rig/volume.ts'
import { TokenIssuer } from '../../../test/rig/token-issuer.ts'
import { bearerMessage, bearerRig, NOW_S } from './bearer/bearer-rig.ts'
import { bare, type Client, PASSWORD, scramFinal, WIRES } from './login-rig.ts'

const MECHANISMS = ['PLAIN', 'SCRAM-SHA-256', 'SCRAM-SHA-512', 'OAUTHBEARER', '', 'plain']
const USERS = ['ann', 'bob', 'node', 'nobody']
const PIECES = [
  '',
  '\0',
  '\x01',
  ',',
  '=',
  '.',
  'p=',
  'r=',
  'a=ann',
  'm=',
  '=2C',
  'A',
  '\uFEFF',
  '\n',
  'x'.repeat(5000),
]

afterEach(() => void vi.restoreAllMocks())

const edit = fc.record({ at: fc.nat(400), removed: fc.nat(6), added: fc.constantFrom(...PIECES) })
const message = fc.record({
  kind: fc.constantFrom('fitting', 'fitting', 'fitting', 'fitting', 'recorded', 'handshake', 'request'),
  choice: fc.nat(1000),
  edits: fc.oneof(fc.constant([]), fc.array(edit, { minLength: 1, maxLength: 2 })),
  isPipelined: fc.constantFrom(false, false, false, true),
})
const attempt = fc.record({
  wire: fc.constantFrom(...WIRES),
  mechanism: fc.constantFrom(...MECHANISMS.slice(0, 4)),
  version: fc.constantFrom(1, 1, 0),
  user: fc.constantFrom(...USERS),
  messages: fc.array(message, { minLength: 2, maxLength: 4 }),
})

const pick = <T>(list: readonly T[], choice: number): T => list[choice % list.length]!

/** The last SCRAM challenge that the server has sent. */
function challengeOf({ peer }: Client): string | undefined {
  return /r=[^,]+,s=[^,]+,i=\d+/.exec(peer.frames.at(-1)?.toString('latin1') ?? '')?.[0]
}

it('no sequence of messages lets in a client without a secret', async () => {
  const [issuer, forger] = [new TokenIssuer('one'), new TokenIssuer('one')]
  const nodeLogin = { mechanism: 'SCRAM-SHA-256', username: 'node', password: PASSWORD } as const
  const { rig } = await bearerRig(TokenIssuer.keySet(issuer), {}, { security: { nodeLogin } })
  const expired = issuer.token({ exp: NOW_S - 100 })
  const forged = forger.token({ exp: NOW_S + 1e9 })
  const tokens = [
    expired,
    forged,
    forged.replace(/[^.]+$/, expired.split('.')[2]!),
    forged.replace(/[^.]+$/, ''),
  ]
  const watched = await rig.client()
  const recorded = scramFinal({ bare: 'n=ann,r=nonce', challenge: await watched.challenge('ann') })
  await watched.say(recorded)
  expect(await watched.isServed()).toBe(true)
  let challenges = 0

  const fitting = (client: Client, mechanism: string, user: string, choice: number): string => {
    if (mechanism === 'PLAIN') return `\0${user}\0${pick(['guess', '', PASSWORD.slice(0, -2)], choice)}`
    if (mechanism === 'OAUTHBEARER') return bearerMessage(pick(tokens, choice))
    const challenge = challengeOf(client)
    if (challenge === undefined) return `n,,n=${user},r=nonce`
    challenges += 1
    const type = mechanism.endsWith('256') ? 1 : 2
    const guess = scramFinal({
      bare: `n=${user},r=nonce`,
      challenge: challenge.replace(/\d+$/, '2'),
      password: '',
      mechanism: type,
    })
    const proofs = [/p=[^,]*$/.exec(recorded)![0], `p=${Buffer.alloc(32 * type).toString('base64')}`, '$&']
    return guess.replace(/p=[^,]*$/, pick(proofs, choice))
  }

  const property = fc.asyncProperty(attempt, async ({ wire, mechanism, version, user, messages }) => {
    const client = await rig.client(wire)
    await client.shake(mechanism, version)
    for (const { kind, choice, edits, isPipelined } of messages) {
      let text = kind === 'recorded' ? recorded : fitting(client, mechanism, user, choice)
      for (const { at, removed, added } of edits) {
        const place = at % (text.length + 1)
        text = text.slice(0, place) + added + text.slice(place + removed)
      }
      if (kind === 'handshake')
        client.peer.send(client.bytes('SaslHandshake', choice % 2, { mechanism: pick(MECHANISMS, choice) }))
      else if (kind === 'request') client.peer.send(client.bytes('ListGroups', 0, {}))
      else if (version === 0 && wire === 'kafka') client.peer.send(bare(text))
      else client.peer.send(client.bytes('SaslAuthenticate', choice % 3, { authBytes: Buffer.from(text) }))
      if (!isPipelined) await rig.whenIdle()
    }
    client.peer.send(client.bytes('ListGroups', 0, {}))
    while (!client.isClosed && rig.served.length === 1) {
      await rig.whenIdle()
      await rig.world.advance(200)
    }
    expect([rig.counts.logins, rig.served.length]).toEqual([1, 1])
  })
  await fc.assert(property, { numRuns: runs(400, 100) })
  expect(rig.world.lines.filter(({ level }) => level === 'error')).toEqual([])
  expect(challenges).toBeGreaterThan(runs(20, 5))
})
