import type { ObjectStoreConfig } from '@millrace/base'
import { expect, test } from 'vitest'
import {
  createNetworkError,
  createRejectionError,
  parseErrorXml,
  type S3RequestContext,
} from '../../src/node/s3-errors.ts'
import { CONFIG } from './scripted-server.ts'

type Action = S3RequestContext['action']

const contextOf = (action: Action, config: Partial<ObjectStoreConfig> = {}): S3RequestContext => ({
  config: { ...CONFIG, endpoint: null, ...config },
  origin: 'ORIGIN',
  action,
  target: 'TARGET',
})

/** @param response `STATUS CODE MESSAGE` */
function errorOf(action: Action, response: string, config?: Partial<ObjectStoreConfig>, more = '') {
  const [status, code, ...words] = response.split(' ')
  const xml = `<Error><Code>${code}</Code><Message>${words.join(' ')} the-secret</Message>${more}</Error>`
  return createRejectionError(contextOf(action, config), parseErrorXml(xml, Number(status)))
}

test.each<[Action, string, string, Partial<ObjectStoreConfig>?]>([
  [
    'write',
    '400 KMS.NotFoundException',
    'the KMS key k1 of remote.storage.sse.kms.key.id exists',
    { kmsKeyId: 'k1' },
  ],
  ['write', '400 kms:KeyNotFound', "400 kms:KeyNotFound. Check that the bucket's KMS key"],
  [
    'write',
    '403 AccessDenied is not authorized to perform: kms:GenerateDataKey with an explicit deny',
    "bucket's KMS key",
  ],
  ['write', '501 NotImplemented Server side encryption specified but KMS is not configured', 'KMS key'],
  ['read', '400 KMS.DisabledException', 'the KMS key that encrypted it', { kmsKeyId: 'k1' }],
  ['read', '403 AccessDenied The ciphertext refers to a customer master key that does not exist', 'KMS key'],
  [
    'write',
    '403 AccessDenied s3:PutObject with an explicit deny in a resource-based policy',
    'denies s3:PutObject. If it requires encryption',
  ],
  ['list', '403 AccessDenied with an explicit deny', 'denies s3:ListBucket$'],
  [
    'delete from',
    '403 AccessDenied Access Denied because object protected by object lock.',
    'deleted once that ends',
  ],
  ['delete from', '400 InvalidRequest Object is WORM protected and cannot be overwritten', 'object lock'],
  ['delete from', '403 ObjectUnderActiveHold', 'a hold'],
  ['write', '403 AccessDenied Cannot upload files, storage cap exceeded.', 'raise its quota or cap'],
  ['write', '403 QuotaExceeded', '`millrace backup delete --all`'],
  ['write', '400 XMinioAdminBucketQuotaExceeded', 'quota'],
  ['write', '507 InsufficientStorage', 'Make room'],
  ['list', '403 UserSuspended', 'disabled the account'],
  ['list', '403 AccountProblem', 'billing'],
  ['list', '400 InvalidRegionName', 'remote.storage.region, which is north'],
  ['list', '403 RequestTimeTooSkewed', 'clock'],
  ['write', '400 InvalidStorageClass', 'Check remote.storage.class'],
  ['write', '400 EntityTooLarge', 'Lower remote.storage.object.bytes'],
  ['read', '403 ', 'the proxy of remote.storage.proxy allows ORIGIN', { proxy: 'environment' }],
  ['write', '407 ', 'answers 407. .*HTTPS_PROXY'],
  ['write', '400 InvalidArgument', 'value of remote.storage.class$', { storageClass: 'X' }],
  [
    'write',
    '501 NotImplemented',
    'of remote.storage.sse.algorithm and remote.storage.sse.kms.key.id$',
    { encryption: 'aws:kms', kmsKeyId: 'k' },
  ],
  ['write', '404 ', 'Check remote.storage.endpoint', { storageClass: 'X' }],
  ['write', '400 InvalidArgument', 'Check remote.storage.endpoint'],
  ['read', '400 InvalidArgument', 'Check remote.storage.endpoint', { storageClass: 'X' }],
  ['list', '404 NoSuchKey', 'Check remote.storage.endpoint'],
])('%s, %s: names the cause, and not the credentials', (action, response, advice, config) => {
  const { failure, message } = errorOf(action, response, config)
  expect(failure).toBe('refused')
  expect(message).toMatch(new RegExp(advice))
  expect(message).not.toMatch(/AWS_|the-secret/)
})

test.each<[Partial<ObjectStoreConfig>, RegExp]>([
  [{}, /AWS_SECRET_ACCESS_KEY, and the permission s3:PutObject$/],
  [{ proxy: 'environment' }, /AWS_SECRET_ACCESS_KEY, and the permission s3:PutObject$/],
  [{ credentials: 'aws' }, /Check the role .* s3:PutObject$/],
  [{ kmsKeyId: 'k1' }, /s3:PutObject\. The KMS key k1 also needs kms:GenerateDataKey/],
])('a denial without a cause names the permissions for %j', (config, advice) => {
  for (const response of ['403 AccessDenied on arn:aws:s3:::my-kms-bucket', '401 Unauthorized'])
    expect(errorOf('write', response, config).message).toMatch(advice)
})

test.each([
  ['400 KMS.ThrottlingException', 'KMS'],
  ['400 ThrottlingException', 'KMS'],
  ['500 ', 'endpoint'],
  ['408 ', 'endpoint'],
])('%s may pass', (response, advice) => {
  const { failure, message } = errorOf('write', response)
  expect([failure, message.split('If that lasts')[1]]).toEqual([
    'unavailable',
    expect.stringContaining(advice),
  ])
})

test.each([
  ['<StorageClass>GLACIER</StorageClass>', 'the storage class GLACIER.'],
  [
    '<StorageClass>INTELLIGENT_TIERING</StorageClass><AccessTier>DEEP_ARCHIVE_ACCESS</AccessTier>',
    'the storage class DEEP_ARCHIVE_ACCESS.',
  ],
  ['<StorageClass>the-secret</StorageClass>', 'an offline storage class.'],
])('an archived object is missing until it is restored: %s', (more, where) => {
  const { failure, isArchived, message } = errorOf('read', '403 InvalidObjectState', {}, more)
  expect([failure, isArchived]).toEqual(['missing', true])
  expect(message).toContain(`TARGET is archived, in ${where} Restore it`)
})

test('no other error is about an archived object', () => {
  expect(errorOf('read', '404 NoSuchKey')).toMatchObject({ failure: 'missing', isArchived: false })
  expect(errorOf('write', '403 InvalidObjectState')).toMatchObject({ failure: 'refused', isArchived: false })
})

test.each([
  [null, null, 'ORIGIN does not respond (ECONNREFUSED). Check remote.storage.endpoint'],
  [
    null,
    'https_proxy',
    'ORIGIN does not respond (ECONNREFUSED). Check remote.storage.endpoint. https_proxy is used only with remote.storage.proxy=environment',
  ],
  [
    'PROXY',
    null,
    'ORIGIN or the proxy PROXY does not respond (ECONNREFUSED). Check remote.storage.endpoint and remote.storage.proxy',
  ],
])('a network error names the proxy %s and the unused variable %s', (proxy, unusedVariable, text) => {
  const error = Object.assign(new Error('the-secret'), { code: 'ECONNREFUSED' })
  expect(createNetworkError(contextOf('read'), error, { proxy, unusedVariable }).message).toBe(
    `can't read TARGET: ${text}`,
  )
})
