/** Encryption, storage classes, versioning and Object Lock against MinIO. */
import { createHash, randomBytes } from 'node:crypto'
import type { ObjectStore, ObjectStoreConfig } from '@millrace/base'
import { listBackups, listPins } from '@millrace/backup'
import { openObjectStore } from '@millrace/tiering/node'
import { AwsClient } from 'aws4fetch'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { failureOf } from '../rig/object-store-contract.ts'
import { MINIO_KMS_KEY, type S3Server, startS3Server } from '../rig/s3-server.ts'
import { BucketCluster, WAIT } from './bucket/bucket-cluster.ts'

const VERSIONING = '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>'
const lifecycle = (actions: string): string =>
  `<LifecycleConfiguration><Rule><ID>r</ID><Status>Enabled</Status><Filter><Prefix>cluster/</Prefix></Filter>${actions}</Rule></LifecycleConfiguration>`

let server: S3Server
beforeAll(async () => {
  server = await startS3Server('minio')
  for (const [name, value] of Object.entries({ ...server.env, AWS_SESSION_TOKEN: undefined }))
    vi.stubEnv(name, value)
})
afterAll(() => server.stop())

async function send(method: string, path: string, body?: string, headers = {}): Promise<Headers> {
  const { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey } = server.env
  const client = new AwsClient({ accessKeyId, secretAccessKey, service: 's3', region: server.region })
  const md5 = body && { 'content-md5': createHash('md5').update(body).digest('base64') }
  const response = await client.fetch(`${server.endpoint}/${path}`, {
    method,
    body: body ?? null,
    headers: { ...headers, ...md5 },
  })
  expect(response.status, await response.text()).toBe(200)
  return response.headers
}

function open(change: Partial<ObjectStoreConfig>): Required<ObjectStore> {
  const store = openObjectStore({ ...server.storeConfig, ...change })
  onTestFinished(() => store.close())
  return store
}

test.each<[Partial<ObjectStoreConfig>, string, string]>([
  [{ encryption: 'AES256' }, 'x-amz-server-side-encryption', 'AES256'],
  [{ kmsKeyId: MINIO_KMS_KEY }, 'x-amz-server-side-encryption-aws-kms-key-id', MINIO_KMS_KEY],
  [{ storageClass: 'REDUCED_REDUNDANCY' }, 'x-amz-storage-class', 'REDUCED_REDUNDANCY'],
])('objects are stored with %j, and are read without it', async (change, header, value) => {
  const store = open(change)
  for (const [key, bytes] of Object.entries({ small: 100, large: 2 ** 21, later: 2 ** 21 })) {
    const content = randomBytes(bytes)
    await store.put(key, [content])
    expect((await send('HEAD', `millrace/cluster/${key}`)).get(header)).toContain(value)
    expect(await open({}).get(key, { position: 7, length: 50 })).toEqual(content.subarray(7, 57))
  }
  expect(await store.checkSettings()).toEqual([])
})

test.each<[Partial<ObjectStoreConfig>, string]>([
  [{ kmsKeyId: 'unknown' }, 'the KMS key unknown'],
  [{ storageClass: 'UNKNOWN' }, 'remote.storage.class'],
])('a wrong %j is named', async (change, named) => {
  expect(await failureOf(open(change).put('key', [Buffer.from('x')]))).toMatch(
    new RegExp(`^refused: .*${named}`),
  )
})

test('a bucket with Object Lock works, and gets warnings until its lifecycle rule is right', async () => {
  await send('PUT', 'locked', undefined, { 'x-amz-bucket-object-lock-enabled': 'true' })
  const retention = '<DefaultRetention><Mode>COMPLIANCE</Mode><Days>1</Days></DefaultRetention>'
  await send(
    'PUT',
    'locked?object-lock',
    `<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled><Rule>${retention}</Rule></ObjectLockConfiguration>`,
  )
  const store = open({ url: 's3://locked/cluster' })
  for (const key of ['a', 'b']) await store.put(key, [randomBytes(2 ** 21)])
  await store.delete(['a'])
  expect(await store.list('', '')).toEqual(['b'])
  const warnings = async (): Promise<string> =>
    (await store.checkSettings()).map(({ message }) => message).join()
  expect(await warnings()).toContain('no lifecycle rule expires noncurrent versions')
  await send('PUT', 'locked?lifecycle', lifecycle('<Expiration><Days>30</Days></Expiration>'))
  expect(await warnings()).toContain('deletes current objects')
  const versions =
    '<NoncurrentVersionExpiration><NoncurrentDays>7</NoncurrentDays></NoncurrentVersionExpiration>'
  await send(
    'PUT',
    'locked?lifecycle',
    lifecycle(
      `${versions}<Expiration><ExpiredObjectDeleteMarker>true</ExpiredObjectDeleteMarker></Expiration>`,
    ),
  )
  expect(await warnings()).toBe('')
})

test('a cluster backs up and a command copies with the KMS key, and the cluster reports versioning without a lifecycle rule', async () => {
  await send('PUT', 'versioned')
  await send('PUT', 'versioned?versioning', VERSIONING)
  await using bucket = await BucketCluster.start(
    { ...server, url: 's3://versioned/cluster' },
    { settings: { 'remote.storage.sse.kms.key.id': MINIO_KMS_KEY } },
  )
  await bucket.succeeds('topic create orders')
  await bucket.succeeds('backup now')
  await bucket.succeeds('backup verify')
  await using copy = await BucketCluster.start(server, {
    settings: { 'remote.storage.sse.kms.key.id': MINIO_KMS_KEY },
  })
  const from = `--from ${bucket.url} --endpoint ${server.endpoint} --region ${server.region}`
  const { id } = (await listBackups(bucket.store))[0]!
  expect(await bucket.fails(`backup pin ${id} ${from} --sse-kms-key-id unknown`)).toContain(
    'the KMS key unknown',
  )
  await bucket.succeeds(`backup pin ${id}`)
  const [pin] = await listPins(bucket.store)
  const pinHeaders = await send('HEAD', `${bucket.url.slice('s3://'.length)}/${pin!.key}`)
  expect(pinHeaders.get('x-amz-server-side-encryption')).toBe('aws:kms')
  await copy.succeeds(`cluster restore ${from}`)
  for (const key of await copy.store.list('', '')) {
    const headers = await send('HEAD', `${copy.url.slice('s3://'.length)}/${key}`)
    expect(headers.get('x-amz-server-side-encryption'), key).toBe('aws:kms')
  }
  await expect.poll(() => bucket.log, WAIT).toContain('NoncurrentVersionExpiration')
  await expect
    .poll(async () => (await bucket.run('backup status')).output, WAIT)
    .toContain('grows without limit')
})
