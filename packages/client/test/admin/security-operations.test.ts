/** What the calls for ACLs, users and quotas send, and what they refuse to send. The CLI's tests run them against a broker. */
import { nodeId } from '@millrace/base'
import { Admin, ConnectionError, type Link } from '@millrace/client'
import { ErrorCode, type RequestOf } from '@millrace/protocol'
import { expect, it } from 'vitest'

type Alteration = RequestOf<'AlterUserScramCredentials'>

function adminOf(answer: (body: Alteration) => unknown, versions = {}): Admin {
  const metadata = {
    brokers: [{ nodeId: nodeId(1), host: 'a', port: 1, rack: null }],
    topics: [],
    controllerId: 1,
  }
  const request: Link['request'] = async (api, body) =>
    (api === 'Metadata' ? metadata : api === 'ApiVersions' ? versions : answer(body as Alteration)) as never
  const link: Link = { wire: 'kafka', isOpen: true, request, send: () => Promise.reject(), close: () => {} }
  return new Admin({ bootstrap: 'a:1', retryBackoffMs: 1, dial: () => Promise.resolve(link) })
}

const resultsOf = ({ deletions, upsertions }: Alteration, errorCode: number) => ({
  results: [...deletions, ...upsertions].map(({ name }) => ({ user: name, errorCode, errorMessage: null })),
})

it('a password is sent only as hashes with their own salts, and in one request for each mechanism', async () => {
  const sent: Alteration[] = []
  await using admin = adminOf((body) => (sent.push(body), resultsOf(body, ErrorCode.NONE)))
  await admin.setScramUsers([{ name: 'ann', password: 'canary', iterations: 4096 }])
  const hashes = sent.map(({ upsertions }) =>
    upsertions.map((each) => [each.mechanism, each.saltedPassword.length]),
  )
  expect(hashes).toEqual([[[1, 32]], [[2, 64]]])
  expect(sent[0]!.upsertions[0]!.salt).not.toEqual(sent[1]!.upsertions[0]!.salt)
  expect(JSON.stringify(sent)).not.toContain('canary')
})

it('a user counts as deleted if the answer to an earlier try was lost', async () => {
  let tries = 0
  await using admin = adminOf((body) => {
    if (++tries === 1) throw new ConnectionError('reset')
    return resultsOf(body, ErrorCode.RESOURCE_NOT_FOUND)
  })
  await admin.deleteScramUsers(['ann'])
  await expect(admin.deleteScramUsers(['ann'])).rejects.toMatchObject({ code: 'RESOURCE_NOT_FOUND' })
})

const READ = { principal: 'User:a', operation: 'read', resourceType: 'topic', resourceName: 't' } as const

it.each<[string, (admin: Admin) => Promise<unknown>]>([
  ['has no option topic', (admin) => admin.deleteAcls([{ topic: 'orders' } as never])],
  ['must be an object', (admin) => admin.deleteAcls([null as never])],
  ['must be one of all, read', (admin) => admin.deleteAcls([{ operation: 'READ' as never }])],
  [
    'needs a resourceName',
    (admin) => admin.createAcls([{ principal: 'User:a', operation: 'read', resourceType: 'topic' }]),
  ],
  ['patternType', (admin) => admin.createAcls([{ ...READ, resourceName: 'secret*' }])],
  ['patternType', (admin) => admin.createAcls([{ ...READ, resourceName: '*', patternType: 'prefixed' }])],
  ['ASCII letters', (admin) => admin.createAcls([{ ...READ, resourceName: 'a,b' }])],
  ['write User:a', (admin) => admin.createAcls([{ ...READ, principal: 'user:a' }])],
  ['one IP address', (admin) => admin.createAcls([{ ...READ, host: '10.0.0.0/33' }])],
  ['one IP address', (admin) => admin.createAcls([{ ...READ, host: 'localhost' }])],
  ['one IP address', (admin) => admin.createAcls([{ ...READ, host: '10.0.0.256' }])],
  ['one IP address', (admin) => admin.createAcls([{ ...READ, host: '010.0.0.1' }])],
  ['For any host', (admin) => admin.createAcls([{ ...READ, host: '0.0.0.0' }])],
  ['write User:CN=a,O=b', (admin) => admin.createAcls([{ ...READ, principal: 'User:CN=a, O=b' }])],
  ['${APP} is taken literally', (admin) => admin.createAcls([{ ...READ, principal: 'User:${APP}' }])],
  [
    '$(ID) is taken literally',
    (admin) => admin.createAcls([{ ...READ, resourceType: 'transactional-id', resourceName: 'a-$(ID)' }]),
  ],
  ['U+000D', (admin) => admin.createAcls([{ ...READ, resourceType: 'group', resourceName: 'g\r' }])],
  ['U+FEFF', (admin) => admin.createAcls([{ ...READ, principal: 'User:\uFEFFa' }])],
  ['U+0020', (admin) => admin.createAcls([{ ...READ, principal: 'User: a' }])],
  ['each user separately', (admin) => admin.createAcls([{ ...READ, principal: 'User:a;User:b' }])],
  ['no wildcard', (admin) => admin.createAcls([{ ...READ, principal: 'User:team-*' }])],
  ['at most 249', (admin) => admin.createAcls([{ ...READ, resourceName: 't'.repeat(250) }])],
  ['is empty', (admin) => admin.setScramUsers([{ name: 'a', password: '' }])],
  ['from 4096', (admin) => admin.setScramUsers([{ name: 'a', password: 'b', iterations: 10 }])],
  ['mechanisms must list', (admin) => admin.deleteScramUsers(['a'], { mechanisms: [] })],
  [
    'has no option client',
    (admin) => admin.alterClientQuotas([{ entity: { user: 'a', client: 'b' } as never, quotas: {} }]),
  ],
  ['takes a list such as', (admin) => admin.alterClientQuotas([{ user: 'a' } as never])],
])('a call that could change more than was meant is not sent: %s', async (text, call) => {
  await using admin = adminOf(() => expect.fail('a request was sent'))
  await expect(call(admin)).rejects.toMatchObject({ code: 'CONFIG', message: expect.stringContaining(text) })
})

it('creates an ACL for a subject that a mapping rule has put in lower case', async () => {
  await using admin = adminOf(() => ({ results: [{ errorCode: 0, errorMessage: null }] }))
  await expect(admin.createAcls([{ ...READ, principal: 'User:cn=ann,o=shop' }])).resolves.toBeUndefined()
  await expect(admin.createAcls([{ ...READ, principal: 'User:cn=ann, o=shop' }])).rejects.toThrow(
    'never match',
  )
})

it.each([
  [{ 'millrace.version': 5 }, true],
  [{ 'metadata.version': 32 }, true],
  [{ 'metadata.version': 31 }, false],
  [{}, false],
])('sends an address range only to a cluster that enforces it: %j', async (levels, isSent) => {
  const features = Object.entries(levels).map(([name, level]) => ({ name, maxVersionLevel: level }))
  const results = [{ errorCode: 0, errorMessage: null }]
  await using admin = adminOf(() => ({ results }), {
    supportedFeatures: features,
    finalizedFeatures: features,
  })
  const outcome = await admin.createAcls([{ ...READ, host: '10.0.0.0/8' }]).catch(({ code }) => code)
  expect(outcome).toBe(isSent ? undefined : 'UNSUPPORTED_VERSION')
})

it.each([
  [1, 7],
  [0, undefined],
])('names the metadata offset that it knows only to Millrace: native wire %i', async (nativeWire, offset) => {
  const sent: Alteration[] = []
  const versions = { nativeWire, finalizedFeaturesEpoch: 7 }
  await using admin = adminOf((body) => (sent.push(body), resultsOf(body, ErrorCode.NONE)), versions)
  await admin.deleteScramUsers(['ann'])
  expect(sent.map(({ knownOffset }) => knownOffset)).toEqual([offset, offset])
})
