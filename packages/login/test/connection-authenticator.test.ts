import { requestChannel, type Requester } from '@millrace/net'
import { type ApiName, apiOf, apis, ErrorCode } from '@millrace/protocol'
import fc from 'fast-check'
import { describe, expect, it } from 'vitest'
import { arbitraryBody } from '../../protocol/test/arbitrary-message.ts'
import { bare, credential, deletion, LoginRig, PASSWORD, scramFinal, WIRES } from './login-rig.ts'

const { NONE, ILLEGAL_SASL_STATE, SASL_AUTHENTICATION_FAILED, UNSUPPORTED_SASL_MECHANISM } = ErrorCode
const expiring = (): LoginRig =>
  new LoginRig({
    sasl: {
      sessionMsMax: new Map([
        ['PLAIN', 10_000],
        ['SCRAM-SHA-256', 10_000],
      ]),
    },
  })
const produce = (bytes: number) => ({
  transactionalId: null,
  acks: 1,
  timeoutMs: 1000,
  topicData: [{ name: 'flights', partitionData: [{ index: 0, records: Buffer.alloc(bytes) }] }],
})

describe.each(WIRES)('a login on the %s wire', (wire) => {
  it('gives later requests the principal of the user', async () => {
    const rig = new LoginRig()
    const client = await rig.client(wire)
    expect(await client.ask('ApiVersions', 0, {})).not.toBeNull()
    expect(await client.scram('ann')).toMatchObject({ errorCode: NONE, sessionLifetimeMs: 0 })
    await client.ask('Produce', 7, produce(200_000))
    expect(rig.served).toMatchObject([{ principal: 'User:ann', wire }])
    expect(rig.counts).toMatchObject({ logins: 1, failedLogins: 0 })
  })

  it('closes the connection on any other API, before the login and in the middle of it', async () => {
    const rig = new LoginRig()
    const others = (Object.keys(apis) as ApiName[]).filter((api) => !/^(Sasl|ApiVersions)/.test(api))
    for (const api of others) {
      const { request, served } = apiOf(api)
      const [body] = fc.sample(arbitraryBody(request, served.max), { seed: 1, numRuns: 1 })
      for (const isBegun of [false, true]) {
        const client = await rig.client(wire)
        if (isBegun) await client.challenge('ann')
        expect(await client.ask(api, served.max, body as never), api).toBeNull()
      }
    }
    expect(rig.served).toEqual([])
    expect(rig.counts.failedLogins).toBe(2 * others.length)
  })

  it('holds back pipelined requests until the password is checked', async () => {
    for (const [password, principals] of [
      [PASSWORD, ['User:ann']],
      ['wrong', []],
    ] as const) {
      const rig = new LoginRig()
      rig.jobMs = 20
      const client = await rig.client(wire)
      client.peer.send(
        client.bytes('SaslHandshake', 1, { mechanism: 'PLAIN' }),
        client.bytes('SaslAuthenticate', 2, { authBytes: Buffer.from(`\0ann\0${password}`) }),
        client.bytes('SaslAuthenticate', 2, { authBytes: Buffer.from(`\0bob\0${PASSWORD}`) }),
        client.bytes('ListGroups', 0, {}),
      )
      await rig.world.advance(10)
      expect(rig.served).toEqual([])
      await rig.world.advance(200)
      expect(rig.served.map(({ principal }) => principal)).toEqual(principals)
    }
  })

  it('answers a failure only after the delay, and then closes', async () => {
    const rig = new LoginRig()
    const client = await rig.client(wire)
    await client.shake('PLAIN')
    client.peer.send(client.bytes('SaslAuthenticate', 2, { authBytes: Buffer.from('\0bob\0wrong') }))
    await rig.world.advance(99)
    expect([client.peer.frames.length, client.isClosed]).toEqual([1, false])
    await rig.world.advance(1)
    expect([client.peer.frames.length, client.isClosed]).toEqual([2, true])
  })

  it('names the offered mechanisms to a client that wants another', async () => {
    const client = await new LoginRig({ sasl: { mechanisms: ['SCRAM-SHA-512'] } }).client(wire)
    expect(await client.shake('PLAIN')).toEqual({
      errorCode: UNSUPPORTED_SASL_MECHANISM,
      mechanisms: ['SCRAM-SHA-512'],
    })
    expect(client.isClosed).toBe(true)
  })

  it('refuses a message without a handshake, and a second handshake', async () => {
    const rig = new LoginRig()
    const [eager, fickle] = [await rig.client(wire), await rig.client(wire)]
    expect(await eager.say(`\0bob\0${PASSWORD}`)).toMatchObject({ errorCode: ILLEGAL_SASL_STATE })
    await fickle.challenge('ann')
    expect(await fickle.shake('PLAIN')).toMatchObject({ errorCode: ILLEGAL_SASL_STATE })
    expect([eager.isClosed, fickle.isClosed]).toEqual([true, true])
  })

  it('takes no large frame before it, not even a Produce request', async () => {
    const client = await new LoginRig().client(wire)
    await client.ask('ApiVersions', 0, {})
    expect(await client.ask('Produce', 7, produce(70_000))).toBeNull()
  })

  it("can't be repeated in a session without an end", async () => {
    const rig = new LoginRig()
    const client = await rig.client(wire)
    await client.plain('ann')
    expect(await client.plain('bob')).toMatchObject({ errorCode: ILLEGAL_SASL_STATE })
    await client.isServed()
    expect(rig.served).toMatchObject([{ principal: 'User:ann' }])
  })

  it('is renewed on its connection, also after the session has expired', async () => {
    const rig = expiring()
    const client = await rig.client(wire)
    for (const waitMs of [8000, 0, 20_000, 0]) {
      expect(await client.scram('ann')).toMatchObject({ errorCode: NONE, sessionLifetimeMs: 10_000 })
      expect(await client.isServed()).toBe(true)
      await rig.world.advance(waitMs)
    }
    await rig.world.advance(10_001)
    expect(await client.isServed()).toBe(false)
    expect(rig.counts).toMatchObject({ logins: 1, renewals: 3, expiredSessions: 1 })
  })

  it('loses its connection with the first request after the session has expired', async () => {
    const rig = expiring()
    const client = await rig.client(wire)
    await client.scram('ann')
    await rig.world.advance(10_001)
    const served = client.isServed()
    const askedAtMs = rig.world.clock.monoMs()
    expect([await served, client.isClosed]).toEqual([false, true])
    expect(rig.world.clock.monoMs() - askedAtMs).toBeLessThan(1000)
    expect(rig.world.lines.filter(({ level }) => level === 'warn')).toEqual([])
  })

  it('keeps its user and its mechanism at a renewal, and serves nothing in the middle of one', async () => {
    const rig = expiring()
    const clients = [await rig.client(wire), await rig.client(wire), await rig.client(wire)] as const
    for (const client of clients) await client.plain('ann')
    expect((await clients[0].plain('bob'))?.errorMessage).toContain('keep the user')
    await clients[1].shake('SCRAM-SHA-256')
    expect((await clients[1].say('n,,n=ann,r=x'))?.errorMessage).toContain('keep the mechanism')
    await clients[2].shake('PLAIN')
    await clients[2].isServed()
    expect(clients.map(({ isClosed }) => isClosed)).toEqual([true, true, true])
    expect(rig.served).toEqual([])
    expect(rig.counts.failedRenewals).toBe(3)
  })
})

describe('after SaslHandshake v0', () => {
  it('messages travel without headers', async () => {
    const rig = new LoginRig()
    const [plain, scram] = [await rig.client(), await rig.client()]
    await plain.shake('PLAIN', 0)
    expect(await plain.exchange(bare(`\0ann\0${PASSWORD}`))).toHaveLength(0)
    await scram.shake('SCRAM-SHA-256', 0)
    const challenge = String(await scram.exchange(bare('n,,n=ann,r=x')))
    expect(String(await scram.exchange(bare(scramFinal({ bare: 'n=ann,r=x', challenge }))))).toMatch(/^v=/)
    expect([await plain.isServed(), await scram.isServed()]).toEqual([true, true])
    expect(rig.counts.loginsWithoutRenewal).toBe(2)
  })

  it('a failure closes the connection without an answer', async () => {
    const client = await new LoginRig().client()
    await client.shake('PLAIN', 0)
    expect(await client.exchange(bare('\0ann\0wrong'))).toBeNull()
  })
})

describe('a connection that has not logged in', () => {
  it('is closed at the deadline, whether it is silent or busy', async () => {
    const rig = new LoginRig()
    const [silent, slow, done] = [await rig.client(), await rig.client(), await rig.client()]
    await done.plain('bob')
    await rig.world.advance(4000)
    await slow.challenge('ann')
    expect(silent.isClosed).toBe(false)
    await rig.world.advance(2000)
    expect([silent.isClosed, slow.isClosed, done.isClosed]).toEqual([true, true, false])
  })

  it('gets only a few answers', async () => {
    const rig = new LoginRig()
    const client = await rig.client()
    for (let id = 0; id < 100; id += 1) client.peer.ping(id)
    await rig.world.settle()
    expect(client.isClosed).toBe(true)
    expect(client.peer.frames.length).toBeLessThanOrEqual(10)
  })

  it("shares 32 MiB with its kind, and can't keep an honest client out with them", async () => {
    const rig = new LoginRig()
    const honest = await rig.client('kafka', '10.0.0.1')
    const request = honest.bytes('SaslHandshake', 1, { mechanism: 'PLAIN' })
    honest.peer.send(request.subarray(0, 6))
    const unfinished = bare('x'.repeat(65_000)).subarray(0, 60_000)
    const hoarders = []
    for (let count = 0; count < 700; count += 1) {
      hoarders.push(await rig.client('kafka', `10.1.0.${count % 250}`))
      hoarders.at(-1)!.peer.send(unfinished)
    }
    await rig.world.settle()
    expect(hoarders.filter(({ isClosed }) => !isClosed).length).toBeLessThanOrEqual(512)
    await honest.exchange(request.subarray(6))
    expect(await honest.say(`\0bob\0${PASSWORD}`)).toMatchObject({ errorCode: NONE })
  })
})

describe('a change of users', () => {
  it("closes a deleted user's connections at once, and no others", async () => {
    const rig = new LoginRig()
    const [scram, plain, other] = [await rig.client(), await rig.client(), await rig.client()]
    await Promise.all([scram.scram('ann'), plain.plain('ann'), other.plain('bob')])
    rig.publish(deletion('ann'), deletion('ann', 2))
    await rig.world.settle()
    expect([scram.isClosed, plain.isClosed, other.isClosed]).toEqual([true, true, false])
    expect(await (await rig.client()).plain('ann')).toMatchObject({ errorCode: SASL_AUTHENTICATION_FAILED })
  })

  it('closes connections with the old password after the grace period, unless they renew with the new one', async () => {
    const rig = new LoginRig({ sasl: { sessionMsMax: new Map([['SCRAM-SHA-256', 1e6]]) } })
    const [stale, renewing] = [await rig.client(), await rig.client()]
    for (const client of [stale, renewing]) await client.scram('ann')
    rig.publish(credential('ann', 'new'))
    await rig.world.advance(59_000)
    rig.publish(credential('cy', 'other'))
    await renewing.scram('ann', 'new')
    expect(await stale.isServed()).toBe(true)
    await rig.world.advance(2000)
    expect([stale.isClosed, renewing.isClosed]).toEqual([true, false])
  })

  it('fails a login that is under way', async () => {
    const rig = new LoginRig()
    const client = await rig.client()
    const challenge = await client.challenge('ann')
    rig.publish(deletion('ann'))
    expect(await client.say(scramFinal({ bare: 'n=ann,r=nonce', challenge }))).toMatchObject({
      errorCode: SASL_AUTHENTICATION_FAILED,
    })
  })
})

describe("the nodes' user", () => {
  const nodeLogin = { mechanism: 'SCRAM-SHA-256', username: 'node', password: 'of-nodes' } as const

  it('logs in before the image is current, while stored users get no verdict', async () => {
    const rig = new LoginRig({ security: { nodeLogin } })
    rig.isCurrent = false
    expect(await (await rig.client('native')).scram('node', 'of-nodes')).toMatchObject({ errorCode: NONE })
    expect(await (await rig.client('native')).scram('node', 'wrong')).toMatchObject({
      errorCode: SASL_AUTHENTICATION_FAILED,
    })
    expect(await (await rig.client()).plain('ann')).toBeNull()
    expect(rig.hashed).toHaveLength(1)
  })

  it("is the only one with the nodes' principals: a stored user of such a name is refused", async () => {
    const node = { ownPrincipals: ['User:node', 'User:CN=node'] }
    const rig = new LoginRig({ node: node as never, sasl: { sharedNodeLogin: nodeLogin } })
    rig.publish(credential('node', PASSWORD), credential('CN=node', PASSWORD))
    const answers = [
      await (await rig.client()).scram('node'),
      await (await rig.client()).plain('node'),
      await (await rig.client()).scram('CN=3Dnode'),
      await (await rig.client()).plain('node', 'of-nodes'),
      await (await rig.client()).scram('node', 'of-nodes', 2),
    ]
    expect(answers.map((answer) => answer?.errorCode === NONE)).toEqual([false, false, false, true, true])
  })

  it('gets a reserved connection when clients have used up theirs, and a client that poses as a node does not', async () => {
    const isNode = ({ principal }: Requester): boolean => principal === 'User:node'
    const rig = new LoginRig({ security: { nodeLogin }, server: { limits: { connectionsMax: 1 }, isNode } })
    const [halfOpen, client, poser, node] = [
      await rig.client(),
      await rig.client(),
      await rig.client('native'),
      await rig.client('native'),
    ]
    await halfOpen.challenge('ann')
    await client.plain('bob')
    await poser.plain('bob')
    await node.scram('node', 'of-nodes')
    for (const { peer } of [client, poser, node]) peer.ping(1, 'broker-2')
    await rig.world.settle()
    expect([client.isClosed, poser.isClosed, node.isClosed]).toEqual([false, true, false])
  })

  it('may use a mechanism that is closed to others, and never has to renew', async () => {
    const sessionMsMax = new Map([['SCRAM-SHA-256', 1000]] as const)
    const rig = new LoginRig({ security: { nodeLogin }, sasl: { mechanisms: ['PLAIN'], sessionMsMax } })
    expect(await (await rig.client()).scram('node', 'of-nodes')).toMatchObject({
      errorCode: NONE,
      sessionLifetimeMs: 0,
    })
    expect(await (await rig.client()).scram('ann')).toMatchObject({ errorCode: SASL_AUTHENTICATION_FAILED })
  })
})

it('during a transition a client may skip the login, but not abandon or fail one', async () => {
  const rig = new LoginRig({ security: { isInTransition: true } })
  const [open, proper, halfway, wrong] = [
    await rig.client(),
    await rig.client(),
    await rig.client(),
    await rig.client(),
  ]
  await rig.world.advance(8000)
  await open.ask('Produce', 7, produce(100_000))
  await proper.plain('bob')
  await halfway.challenge('ann')
  await wrong.plain('bob', 'wrong')
  for (const client of [proper, halfway, wrong]) await client.isServed()
  expect(rig.served.map(({ principal, isTransitional }) => [principal, isTransitional])).toEqual([
    ['User:ANONYMOUS', true],
    ['User:bob', undefined],
  ])
})

it('failures are logged at a bounded rate, and no password reaches the log or the diagnostics channel', async () => {
  const rig = new LoginRig()
  const published: unknown[] = []
  const note = (message: unknown): void =>
    void published.push((message as { request: { api: string } }).request.api)
  requestChannel.subscribe(note)
  try {
    await (await rig.client()).plain('ann', `${PASSWORD}!`)
    await (await rig.client()).shake(PASSWORD)
    await (await rig.client()).scram(PASSWORD)
    for (let count = 0; count < 30; count += 1) await (await rig.client()).plain(PASSWORD, 'ann')
  } finally {
    requestChannel.unsubscribe(note)
  }
  expect(rig.reasons).toHaveLength(10)
  expect(rig.world.lines.find(({ level }) => level === 'warn')?.fields).toMatchObject({
    listener: 'MAIN',
    mechanism: 'PLAIN',
    user: 'ann',
    reason: 'wrong password',
  })
  await rig.world.advance(10_000)
  await (await rig.client()).plain('ann', 'wrong')
  expect(rig.world.lines.findLast(({ level }) => level === 'warn')?.fields).toMatchObject({
    linesLeftOut: 23,
  })
  expect(JSON.stringify(rig.world.lines)).not.toContain('canary')
  expect(new Set(published)).toEqual(new Set(['SaslHandshake']))
})
