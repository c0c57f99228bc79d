/** What real servers don't do on request. The contract is in test/rig/object-store-contract.ts. */
import { execFile } from 'node:child_process'
import { createHash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { createServer, type IncomingMessage } from 'node:http'
import { createServer as createTlsServer } from 'node:https'
import { promisify } from 'node:util'
import { BUCKET_REQUEST_TIMEOUT_MS, crc32c, type ObjectStoreConfig, parseS3Address } from '@millrace/base'
import { describe, expect, test, vi } from 'vitest'
import { Authority } from '../../../../test/rig/certificates.ts'
import { FROM_SOURCES } from '../../../../test/rig/from-sources.ts'
import { failureOf } from '../../../../test/rig/object-store-contract.ts'
import { sampledTests } from '../../../../test/rig/volume.ts'
import {
  awsCredentials,
  type CredentialSource,
  environmentCredentials,
} from '../../src/node/s3-credentials.ts'
import { S3Store } from '../../src/node/s3-store.ts'
import {
  answer,
  CONFIG,
  hang,
  linesOf,
  listen,
  listing,
  refuse,
  type Reply,
  reset,
  scripted,
  stored,
  storeOf,
  VARIABLES,
} from './scripted-server.ts'

const RANGE = { position: 2, length: 3 }

describe('a large object', () => {
  const CRC = 'x-amz-checksum-crc32c'
  const chunks = [2 ** 20, 0, 1, 12_345].map((bytes) => randomBytes(bytes))
  const crc = Buffer.from(crc32c(Buffer.concat(chunks)).toString(16).padStart(8, '0'), 'hex').toString(
    'base64',
  )
  const confirmed = (value: string): Reply => answer(200, '', { etag: '"1"', [CRC]: value })
  const checksums = (requests: IncomingMessage[]) =>
    requests.map(({ method, headers }) =>
      method === 'GET'
        ? method
        : [headers[CRC] === crc && 'CRC', headers['content-md5'] && 'MD5'].filter(Boolean).join('+'),
    )

  test.each<[string, Reply]>([
    ['ignores', stored],
    ['contradicts', confirmed('AAAAAA==')],
  ])('is not sent twice to a server that %s its CRC', async (_, reply) => {
    const { store, requests } = await scripted([reply, stored])
    for (const key of ['first', 'second']) await store.put(key, chunks)
    expect(checksums(requests)).toEqual(['CRC+MD5', 'MD5'])
  })

  test('goes with MD5 once the server rejects its CRC', async () => {
    const { store, requests } = await scripted([refuse(501, 'NotImplemented'), stored])
    for (const key of ['first', 'second']) await store.put(key, chunks)
    expect(checksums(requests)).toEqual(['CRC+MD5', 'MD5', 'MD5'])
  })

  test('needs no MD5 if the server confirms its CRC, also after a rejection for another reason', async () => {
    const denied = refuse(403, 'AccessDenied')
    const { store, requests } = await scripted([stored, denied, denied, denied, confirmed(crc)])
    await store.put('small', [Buffer.alloc(2 ** 20 - 1)])
    expect(await failureOf(store.put('denied', chunks))).toContain('s3:PutObject')
    for (const key of ['first', 'second']) await store.put(key, chunks)
    expect(checksums(requests)).toEqual(['MD5', 'CRC+MD5', 'MD5', 'GET', 'CRC+MD5', 'CRC'])
  })

  test.each([
    [Buffer.concat(chunks), 'no error'],
    [
      Buffer.from('other'),
      "unavailable: can't write s3://bucket/prefix/second: the stored object differs from the upload",
    ],
  ])('is read back if the server stops confirming its CRC: %#', async (body, outcome) => {
    const { store, requests } = await scripted([
      confirmed(crc),
      stored,
      (response) => void response.end(body),
      stored,
    ])
    await store.put('first', chunks)
    expect(await failureOf(store.put('second', chunks))).toBe(outcome)
    await store.put('third', chunks)
    expect(checksums(requests)).toEqual(['CRC+MD5', 'CRC', 'GET', 'MD5'])
  })

  test('begins at 1 MiB', async () => {
    const { store, requests } = await scripted([stored])
    await store.put('key', [Buffer.alloc(2 ** 20)])
    expect(requests[0]!.headers).toHaveProperty(CRC)
  })

  test('keeps its CRC after an outage', async () => {
    const { store, requests } = await scripted([answer(503)])
    expect(await failureOf(store.put('key', chunks))).toMatch(/^unavailable: /)
    expect(checksums(requests)).toEqual(['CRC+MD5', 'CRC+MD5', 'CRC+MD5'])
  })
})

describe('a bucket that forbids overwrites', () => {
  const chunks = [Buffer.from('ab'), Buffer.from('c')]
  const locked = refuse(409, 'ObjectLockedByBucketPolicy')

  test.each([locked, refuse(403, 'RetentionPolicyNotMet'), refuse(403, 'AccessDenied'), answer(412)])(
    'may reject the retry of an upload whose response was lost: %#',
    async (rejection) => {
      const { store, requests } = await scripted([reset, rejection, answer(200, 'abc')])
      await store.put('key', chunks)
      expect(linesOf(requests)).toEqual(['PUT', 'PUT', 'GET'].map((method) => `${method} /bucket/prefix/key`))
    },
  )

  test('may reject an empty marker object that exists', async () => {
    const { store } = await scripted([locked, answer(200)])
    expect(await failureOf(store.put('restores/marker', []))).toBe('no error')
  })

  test.each([answer(200, 'ab'), answer(200, 'abd'), answer(200, 'abcd'), refuse(404, 'NoSuchKey')])(
    'fails an upload whose content it does not have: %#',
    async (reply) => {
      const { store } = await scripted([locked, reply])
      expect(await failureOf(store.put('key', chunks))).toMatch(/^refused: can't write .*other content/)
    },
  )

  test('is not blamed if the comparison fails for the moment', async () => {
    const { store } = await scripted([locked, answer(503)])
    expect(await failureOf(store.put('key', chunks))).toMatch(/^unavailable: /)
  })
})

test.each<[Partial<ObjectStoreConfig>, (string | undefined)[]]>([
  [{}, [undefined, undefined, undefined]],
  [{ storageClass: 'STANDARD_IA', encryption: 'AES256' }, ['STANDARD_IA', 'AES256', undefined]],
  [{ kmsKeyId: 'alias/a' }, [undefined, 'aws:kms', 'alias/a']],
  [{ encryption: 'aws:kms:dsse', kmsKeyId: 'k' }, [undefined, 'aws:kms:dsse', 'k']],
])('%j goes into signed headers of uploads, and of no other request', async (config, values) => {
  const names = ['storage-class', 'server-side-encryption', 'server-side-encryption-aws-kms-key-id'].map(
    (name) => `x-amz-${name}`,
  )
  const { store, requests } = await scripted([stored], { config })
  await store.put('key', [])
  await store.get('key')
  const [put, get] = requests.map(({ headers }) => headers)
  expect(names.map((name) => put![name])).toEqual(values)
  expect(
    names.filter((name) => name in get! || (name in put! && !put!.authorization!.includes(name))),
  ).toEqual([])
})

test('the configured timeout applies', async () => {
  const { config } = await scripted([hang])
  const store = new S3Store({ ...config, requestTimeoutMs: 20 }, environmentCredentials(VARIABLES))
  const startMs = performance.now()
  expect(await failureOf(store.get('key'))).toMatch(/ETIMEDOUT.*remote\.storage\.request\.timeout\.ms$/)
  expect(performance.now() - startMs).toBeLessThan(BUCKET_REQUEST_TIMEOUT_MS)
})

describe('a failure', () => {
  test.each<[string, Reply]>([
    ['503', refuse(503, 'SlowDown')],
    ['429', answer(429)],
    ['502 from a proxy', answer(502, '<html>')],
    ['BadDigest', refuse(400, 'BadDigest')],
    ['RequestTimeout', refuse(400, 'RequestTimeout')],
    ['a reset', reset],
  ])('%s is tried three times, with the same bytes', async (_, reply) => {
    const chunks = [randomBytes(300_000), randomBytes(10)]
    const { store, requests } = await scripted([reply, reply, stored, reply])
    await store.put('key', chunks)
    const whole = Buffer.concat(chunks)
    expect(requests.map(({ body, headers }) => [body.equals(whole), headers['content-md5']])).toEqual(
      Array.from({ length: 3 }, () => [true, createHash('md5').update(whole).digest('base64')]),
    )
    expect(await failureOf(store.get('key'))).toMatch(
      /^unavailable: can't read s3:\/\/bucket\/prefix\/key: .*remote\.storage\.endpoint/,
    )
    expect(requests).toHaveLength(6)
  })

  test.each<[string, Reply]>([
    ['Check AWS_ACCESS_KEY_ID', refuse(403, 'InvalidAccessKeyId')],
    ['Check AWS_SECRET_ACCESS_KEY', refuse(403, 'SignatureDoesNotMatch')],
    ['Check AWS_SESSION_TOKEN', refuse(400, 'InvalidToken')],
    ['s3:GetObject and s3:ListBucket', refuse(403, 'AccessDenied')],
    ['correct remote.storage.url', refuse(404, 'NoSuchBucket')],
    [
      'Set remote.storage.region to south',
      refuse(301, 'PermanentRedirect', { 'x-amz-bucket-region': 'south' }),
    ],
    ['Check remote.storage.region', refuse(400, 'AuthorizationHeaderMalformed')],
    ['Check remote.storage.endpoint', answer(404, '<html>')],
    ['Check remote.storage.endpoint', answer(302, '', { location: '/elsewhere' })],
    ['Check remote.storage.endpoint', refuse(400, 'the-token')],
  ])('that needs an operator is not tried again, and says: %s', async (advice, reply) => {
    const { store, requests } = await scripted([reply])
    const failure = await failureOf(store.get('key'))
    expect(failure).toMatch(/^refused: /)
    expect(failure).toContain(advice)
    expect(failure).not.toMatch(/the-(id|secret|token)/)
    expect(requests).toHaveLength(1)
  })

  test('that resets a long upload is found out by asking first', async () => {
    const server = createServer((request) => request.socket.resetAndDestroy())
    server.on('checkContinue', (request, response) => refuse(403, 'InvalidAccessKeyId')(response, request))
    const store = storeOf(await listen(server))
    expect(await failureOf(store.put('key', [Buffer.alloc(1 << 20)]))).toMatch(
      /^refused: .*AWS_ACCESS_KEY_ID/,
    )
  })

  test('of a certificate says how to trust it', async () => {
    const { key, cert } = await (await Authority.create()).issue(['127.0.0.1'])
    const store = storeOf(await listen(createTlsServer({ key, cert }), 'https'))
    expect(await failureOf(store.get('key'))).toMatch(/^refused: .*NODE_EXTRA_CA_CERTS/)
  })
})

describe('a server', () => {
  test.each<[string, Reply]>([
    ['before its answer', hang],
    ['within its body', (response) => void response.writeHead(200, { 'content-length': 9 }).write('half')],
  ])('that hangs %s fails the call', async (_, reply) => {
    const { store } = await scripted([reply], { idleMs: 30 })
    expect(await failureOf(store.get('key'))).toMatch(/^unavailable: .*ETIMEDOUT.*remote\.storage\.endpoint/)
  })

  test('that stops reading fails the upload', async () => {
    const store = storeOf(await listen(createServer(() => undefined)), undefined, 30)
    expect(await failureOf(store.put('key', [Buffer.alloc(16 << 20)]))).toMatch(/^unavailable: .*ETIMEDOUT/)
  })

  test('that hangs does not hold up closing', async () => {
    const { store, server } = await scripted([hang])
    const failure = failureOf(store.get('key'))
    await once(server, 'request')
    store.close()
    expect(await failure).toBe('unavailable: the bucket was closed')
  })

  test.each<[string, Reply]>([
    ['another range', answer(206, 'abc', { 'content-range': 'bytes 0-2/9' })],
    ['too little', answer(206, 'cd', { 'content-range': 'bytes 2-3/9' })],
    ['too much', answer(206, 'cdef', { 'content-range': 'bytes 2-5/9' })],
    [
      'half of its body',
      (response) =>
        void response
          .writeHead(206, { 'content-length': 3, 'content-range': 'bytes 2-4/9' })
          .write('c', () => response.destroy()),
    ],
  ])('that sends %s is asked again', async (_, reply) => {
    const chunked: Reply = (response) =>
      void response.writeHead(206, { 'content-range': 'bytes 2-4/9' }).end('cde')
    const { store } = await scripted([reply, chunked])
    expect((await store.get('key', RANGE)).toString()).toBe('cde')
  })

  test('that answers 200 to everything is not taken for a bucket', async () => {
    const { store } = await scripted([answer(200, '<html>welcome</html>')])
    const calls = [
      store.put('key', []),
      store.get('key', RANGE),
      store.list('', ''),
      store.folders(''),
      store.delete(['key']),
    ]
    for (const failure of await Promise.all(calls.map(failureOf)))
      expect(failure).toMatch(/^refused: .*remote\.storage\.endpoint names an S3 server/)
  })

  test('that sends a page without objects is asked for the next', async () => {
    const more = '<IsTruncated>true</IsTruncated><NextContinuationToken>a+b</NextContinuationToken>'
    const { store, requests } = await scripted([
      listing(`<Contents><Key>prefix/folder/</Key></Contents>${more}`),
      listing('<Contents><Key>prefix/&#x61;&amp;&#98;</Key></Contents>'),
    ])
    expect(await store.list('', '')).toEqual(['a&b'])
    expect(requests[1]!.url).toContain('continuation-token=a%2Bb')
  })

  test.each<[Reply, boolean, RegExp]>([
    [answer(204), false, /^refused: .*answers 204/],
    [
      (response) => void response.writeHead(200, { 'content-length': 2 ** 31 }).write('a'),
      false,
      /^damaged: .*far too long/,
    ],
    [answer(416), true, /^damaged: .*ends before byte 5$/],
    [answer(200, 'abcd'), true, /^damaged: .*ends before byte 5$/],
    [answer(200, 'abcde'), true, /^refused: .*ignores the range/],
    [answer(206, 'cd', { 'content-range': 'bytes 2-3/4' }), true, /^damaged: /],
  ])('that has no such object or range says so: %#', async (reply, hasRange, failure) => {
    const { store } = await scripted([reply])
    expect(await failureOf(store.get('key', hasRange ? RANGE : undefined))).toMatch(failure)
  })

  test('gets no request for an empty range or an invalid key', async () => {
    const { store, requests } = await scripted([stored])
    expect(await store.get('key', { position: 3, length: 0 })).toHaveLength(0)
    for (const call of [store.get('../key'), store.delete(['a', '../key'])].map(failureOf))
      expect(await call).toMatch(/^damaged: /)
    expect(requests).toEqual([])
  })

  test('lists below the prefix, and after a key only if that is within the prefix', async () => {
    const contents = ['b/1', 'b/2'].map((key) => `<Contents><Key>prefix/${key}</Key></Contents>`).join('')
    const { store, requests } = await scripted([
      listing(`${contents}<CommonPrefixes><Prefix>prefix/b/c/</Prefix></CommonPrefixes>`),
    ])
    expect([
      await store.list('b/', 'a'),
      await store.list('b/', 'b/1'),
      await store.list('b/', 'b/(2)z'),
      await store.folders('b/'),
    ]).toEqual([['b/1', 'b/2'], ['b/2'], ['b/1', 'b/2'], ['c']])
    expect(linesOf(requests)).toEqual(
      ['', '&start-after=prefix%2Fb%2F1', '&start-after=prefix%2Fb%2F%282%29z', '&delimiter=%2F'].map(
        (more) => `GET /bucket?list-type=2&max-keys=1000&prefix=prefix%2Fb%2F${more}`,
      ),
    )
  })

  test.each(['', 'same'])('that continues its listing with the token %j is given up', async (token) => {
    const { store } = await scripted([
      listing(`<IsTruncated>true</IsTruncated><NextContinuationToken>${token}</NextContinuationToken>`),
    ])
    expect(await failureOf(store.list('', ''))).toContain('does not continue its listing')
  })

  test('whose clock differs gets requests with its own time from then on', async () => {
    const skewed = refuse(403, 'RequestTimeTooSkewed', { date: 'Sat, 01 Jan 2000 12:00:00 GMT' })
    const { store, requests } = await scripted([skewed, stored])
    await store.put('key', [])
    await store.put('key', [])
    expect(requests.map(({ headers }) => String(headers['x-amz-date']).startsWith('20000101T12'))).toEqual([
      false,
      true,
      true,
    ])
  })
})

describe('credentials', () => {
  test.each([
    ['AWS_ACCESS_KEY_ID', undefined, 'is not set'],
    ['AWS_SECRET_ACCESS_KEY', ' ', 'is not set'],
    ['AWS_SESSION_TOKEN', 'the\ntoken', 'holds a character'],
  ])('%s=%j is named before any request', async (name, value, problem) => {
    const { store, requests } = await scripted([stored], {
      credentials: environmentCredentials({ ...VARIABLES, [name]: value }),
    })
    expect(await failureOf(store.put('key', []))).toContain(`refused: the variable ${name} ${problem}`)
    expect(requests).toEqual([])
  })

  test('that have expired are renewed by the provider', async () => {
    const provider: CredentialSource = async ({ forceRefresh }) => ({
      accessKeyId: 'id',
      secretAccessKey: 'secret',
      sessionToken: forceRefresh ? 'new' : 'old',
    })
    const credentials = awsCredentials(async () => ({ defaultProvider: () => provider }))
    const { store, requests } = await scripted([refuse(400, 'ExpiredToken'), stored], { credentials })
    await store.put('key', [])
    expect(requests.map(({ headers }) => headers['x-amz-security-token'])).toEqual(['old', 'new'])
  })

  test('that never arrive do not hold up closing', async () => {
    const { promise: asked, resolve } = Promise.withResolvers<void>()
    const { store } = await scripted([stored], {
      credentials: () => new Promise(() => resolve()),
      idleMs: 3_600_000,
    })
    const failure = failureOf(store.get('key'))
    await asked
    store.close()
    expect(await failure).toBe('unavailable: the bucket was closed')
  })

  test('that have expired in the environment are named', async () => {
    const { store } = await scripted([refuse(400, 'ExpiredToken')])
    expect(await failureOf(store.get('key'))).toMatch(/^refused: .*Renew AWS_SESSION_TOKEN/)
  })

  const none = Object.assign(new Error('the-secret'), { name: 'CredentialsProviderError' })
  test.each<[string, Parameters<typeof awsCredentials>[0]]>([
    [
      'refused: remote.storage.credentials=aws needs the package',
      () => Promise.reject(new Error('not found')),
    ],
    [
      'refused: remote.storage.credentials=aws: the AWS SDK found no',
      async () => ({ defaultProvider: () => () => Promise.reject(none) }),
    ],
    [
      'unavailable: remote.storage.credentials=aws: the AWS SDK does not',
      async () => ({ defaultProvider: () => () => new Promise(() => undefined) }),
    ],
  ])('of a provider that fails: %s', async (start, load) => {
    const { store } = await scripted([stored], { credentials: awsCredentials(load), idleMs: 30 })
    const failure = await failureOf(store.get('key'))
    expect(failure).toContain(start)
    expect(failure).not.toContain('the-secret')
  })
})

test('a long object is hashed with a turn of the event loop after every 256 KiB', async () => {
  let turns = 0
  const credentials = vi.fn<CredentialSource>(environmentCredentials(VARIABLES))
  const { store } = await scripted([stored], { credentials })
  await store.put('shows-that-MD5-is-needed', [Buffer.alloc(1 << 20)])
  credentials.mockClear()
  const count = (): void => {
    turns += 1
    if (credentials.mock.calls.length === 0) setImmediate(count)
  }
  setImmediate(count)
  await store.put('key', [Buffer.alloc(4 << 20)])
  expect(turns).toBeGreaterThanOrEqual(15)
})

sampledTests(1, ['http', 'https'])(
  'requests of a busy thread share a connection, which does not keep the process alive: %s',
  async (scheme) => {
    const authority = await Authority.create()
    const server = scheme === 'http' ? createServer() : createTlsServer(await authority.issue(['127.0.0.1']))
    let connections = 0
    server.keepAliveTimeout = 0
    server.on('connection', () => (connections += 1))
    server.on('request', (request, response) => request.resume().on('end', () => stored(response, request)))
    // Each turn of the event loop ends with a stall, so an answer is there before the turn after the last write.
    const program = `
      import { setDefaultCACertificates } from 'node:tls'
      import { openObjectStore } from ${JSON.stringify(new URL('../../src/node/index.ts', import.meta.url))}
      setDefaultCACertificates([${JSON.stringify(authority.cert)}])
      const store = openObjectStore(${JSON.stringify(await listen(server, scheme))})
      const busy = setInterval(() => Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 5))
      for (const bytes of [2 ** 20, 0, 1, 100_000, 2 ** 20 + 1, 2 ** 22, 1])
        await store.put('key', [Buffer.alloc(bytes), Buffer.alloc(0)])
      clearInterval(busy)
      setImmediate(() => console.log(process.getActiveResourcesInfo().filter((name) => /TCP|Timeout/.test(name))))`
    const args = [...FROM_SOURCES, '--input-type=module', '--eval', program]
    const { stdout } = await promisify(execFile)(process.execPath, args, { env: VARIABLES })
    expect(stdout).toBe('[]\n')
    expect(connections).toBe(1)
  },
)

test.each<[Partial<ObjectStoreConfig>, string]>([
  [{}, 'https://bucket.s3.north.amazonaws.com'],
  [{ region: 'cn-north-1' }, 'https://bucket.s3.cn-north-1.amazonaws.com.cn'],
  [{ url: 's3://with.dots' }, 'https://s3.north.amazonaws.com/with.dots'],
  [{ isPathStyle: true }, 'https://s3.north.amazonaws.com/bucket'],
  [{ endpoint: 'http://s3.test:9000/api/' }, 'http://s3.test:9000/api/bucket'],
  [{ endpoint: 'https://s3.test', isPathStyle: false }, 'https://bucket.s3.test'],
])('the address of %j is %s', (change, base) => {
  expect(parseS3Address({ ...CONFIG, endpoint: null, ...change }).base).toBe(base)
})
