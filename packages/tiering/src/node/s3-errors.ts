/**
 * Turns a failed S3 request into an error for an operator.
 *
 * Invariant: errors never include the response's message, which may quote the access key or the session token. It is only matched,
 * because servers use one code, `AccessDenied`, for many causes.
 */
import { type ObjectStoreConfig, ObjectStoreError, type ObjectStoreFailure } from '@millrace/base'
import { FULL_BUCKET_ADVICE } from './object-key.ts'
import { readElementText } from './s3-xml.ts'

export interface S3Rejection {
  readonly status: number
  /** S3's name for the error. Empty if the response has none. */
  readonly code: string
  /** The region that the server expects. Empty if it names none. */
  readonly region: string
  /** The storage class or access tier of an archived object. Empty if the response names none. */
  readonly storageClass: string
  readonly cause: keyof typeof CAUSES | null
}

export interface S3RequestContext {
  readonly config: ObjectStoreConfig
  /** The server's scheme, host and port. */
  readonly origin: string
  readonly action: 'read' | 'write' | 'list' | 'delete from'
  /** The `s3:` URL of the object or the prefix. */
  readonly target: string
}

/** The server has responded with an error status. */
export class S3RejectionError extends ObjectStoreError {
  readonly rejection: S3Rejection

  constructor(failure: ObjectStoreFailure, message: string, rejection: S3Rejection) {
    super(failure, message, { isArchived: failure === 'missing' && rejection.code === ARCHIVED_CODE })
    this.rejection = rejection
  }
}

const ARCHIVED_CODE = 'InvalidObjectState'
/** The causes for which each vendor has codes or messages of its own. Each pattern is matched against `CODE: MESSAGE`. */
const CAUSES = {
  lock: /^(?:RetentionPolicyNotMet|ObjectUnderActiveHold|ObjectLocked\w*|FileImmutable):|protected by object lock|WORM protected/i,
  kms: /^kms[.:]|perform: kms:|customer master key|\bKMS (?:key|managed|is not|not)/i,
  quota: /^\w*(?:QuotaExceeded|StorageFull):|cap exceeded/i,
  account:
    /^(?:AccountProblem|AllAccessDisabled|NotEntitled|NotSignedUp|UserSuspended|UserProjectAccountProblem):/,
  policy: /explicit deny/,
}
const TRANSIENT_CODES = new Set([
  'BadDigest',
  'IncompleteBody',
  'InternalError',
  'KMS.KMSInternalException',
  'KMS.ThrottlingException',
  'OperationAborted',
  'RequestTimeout',
  'ServiceUnavailable',
  'SlowDown',
  'ThrottlingException',
])
const WRONG_REGION_CODES = new Set([
  'AuthorizationHeaderMalformed',
  'IllegalLocationConstraintException',
  'InvalidRegion',
  'InvalidRegionName',
  'PermanentRedirect',
])
const ENV_VAR_BY_ERROR_CODE = new Map([
  ['InvalidAccessKeyId', 'AWS_ACCESS_KEY_ID'],
  ['SignatureDoesNotMatch', 'AWS_SECRET_ACCESS_KEY'],
  ['InvalidToken', 'AWS_SESSION_TOKEN'],
  ['InvalidTokenId', 'AWS_SESSION_TOKEN'],
])
const ADVICE_BY_ERROR_CODE = new Map([
  ['NoSuchBucket', 'Create the bucket, or correct remote.storage.url'],
  ['InvalidBucketName', 'Create the bucket, or correct remote.storage.url'],
  ['RequestTimeTooSkewed', "Set this machine's clock"],
  ['InvalidStorageClass', 'The server has no such storage class. Check remote.storage.class'],
  ['EntityTooLarge', 'The server limits the size of an object. Lower remote.storage.object.bytes'],
])
const PERMISSIONS = {
  read: 's3:GetObject and s3:ListBucket',
  write: 's3:PutObject',
  list: 's3:ListBucket',
  'delete from': 's3:DeleteObject',
}
const PROXY_AUTHENTICATION_REQUIRED = 407
const PROXY_CREDENTIALS_ADVICE =
  "Put the proxy's URL with a valid user and password into HTTPS_PROXY and HTTP_PROXY, and set remote.storage.proxy=environment"

/** @param xml an `Error` element. A malformed code, region or storage class is replaced by an empty string. */
export function parseErrorXml(
  xml: string,
  status: number,
  region: string = readElementText(xml, 'Region'),
): S3Rejection {
  const code = readElementText(xml, 'Code')
  const storageClass = readElementText(xml, 'AccessTier') || readElementText(xml, 'StorageClass')
  const text = `${code}: ${readElementText(xml, 'Message')} ${readElementText(xml, 'Details')}`
  const causes = Object.keys(CAUSES) as (keyof typeof CAUSES)[]
  return {
    status,
    code: /^[a-z.:]{1,64}$/i.test(code) ? code : '',
    region: /^[a-z][a-z\d-]{0,31}$/.test(region) ? region : '',
    storageClass: /^[A-Z_]{1,32}$/.test(storageClass) ? storageClass : '',
    cause: causes.find((cause) => CAUSES[cause].test(text)) ?? null,
  }
}

export function isTokenExpired({ code }: S3Rejection): boolean {
  return code === 'ExpiredToken' || code === 'TokenRefreshRequired'
}

export function createRejectionError(attempt: S3RequestContext, rejection: S3Rejection): S3RejectionError {
  const { status, code, storageClass } = rejection
  const { action, target, origin } = attempt
  if (code === 'NoSuchKey' && action === 'read')
    return new S3RejectionError('missing', `${target} is missing`, rejection)
  if (code === ARCHIVED_CODE && action === 'read')
    return new S3RejectionError(
      'missing',
      `${target} is archived, in ${storageClass === '' ? 'an offline storage class' : `the storage class ${storageClass}`}. ` +
        'Restore it (`aws s3api restore-object`), copy it to STANDARD, and remove the lifecycle or Intelligent-Tiering rule that archives objects',
      rejection,
    )
  const response = `can't ${action} ${target}: ${origin} answers ${`${status} ${code}`.trim()}`
  return isTransientStatus(status) || TRANSIENT_CODES.has(code)
    ? new S3RejectionError('unavailable', `${response}. If that lasts, ${suggestCheck(rejection)}`, rejection)
    : new S3RejectionError('refused', `${response}. ${suggestFix(attempt, rejection)}`, rejection)
}

/**
 * @param proxy the origin of the proxy that was used, if any
 * @param unusedVariable the name of a proxy variable that is set but was not used, if any
 */
export function createNetworkError(
  { action, target, origin }: S3RequestContext,
  error: NodeJS.ErrnoException & { readonly proxyStatus?: number },
  { proxy, unusedVariable }: { readonly proxy: string | null; readonly unusedVariable: string | null },
): ObjectStoreError {
  const { code = error.name, proxyStatus } = error
  const start = `can't ${action} ${target}:`
  if (proxyStatus !== undefined)
    return new ObjectStoreError(
      isTransientStatus(proxyStatus) ? 'unavailable' : 'refused',
      `${start} the proxy ${proxy} answers ${proxyStatus}. ` +
        (proxyStatus === PROXY_AUTHENTICATION_REQUIRED
          ? PROXY_CREDENTIALS_ADVICE
          : `Check that the proxy of remote.storage.proxy allows and reaches ${origin}`),
    )
  const server = proxy === null ? origin : `${origin} or the proxy ${proxy}`
  const check = `Check remote.storage.endpoint${proxy === null ? '' : ' and remote.storage.proxy'}`
  if (/CERT|SIGNATURE|SELF_SIGNED/.test(code))
    return new ObjectStoreError(
      'refused',
      `${start} ${server} has a certificate that is not trusted (${code}). ${check}, or name its authority's file in NODE_EXTRA_CA_CERTS`,
    )
  const advice = [
    check,
    code === 'ETIMEDOUT' && 'For a slow server, raise remote.storage.request.timeout.ms',
    unusedVariable !== null && `${unusedVariable} is used only with remote.storage.proxy=environment`,
  ]
  return new ObjectStoreError(
    'unavailable',
    `${start} ${server} does not respond (${code}). ${advice.filter(Boolean).join('. ')}`,
  )
}

/** For a response that is not an error, but is not what S3 sends. */
export function createNotS3Error(
  { action, target, origin }: S3RequestContext,
  what: string,
): ObjectStoreError {
  return new ObjectStoreError(
    'refused',
    `can't ${action} ${target}: ${origin} ${what}. Check that remote.storage.endpoint names an S3 server`,
  )
}

function isTransientStatus(status: number): boolean {
  // 507 says that the server's disks are full.
  return status === 408 || status === 429 || (status >= 500 && status !== 501 && status !== 507)
}

function suggestCheck({ code, cause }: S3Rejection): string {
  return cause === 'kms' || code === 'ThrottlingException'
    ? 'check the KMS that holds the encryption key, and its request quota'
    : 'check the server of remote.storage.endpoint'
}

function suggestFix(attempt: S3RequestContext, rejection: S3Rejection): string {
  const { config, action } = attempt
  const { status, code, region } = rejection
  const credentials = (variables: string): string =>
    config.credentials === 'aws' ? 'the role that remote.storage.credentials=aws finds' : variables
  const known = ADVICE_BY_ERROR_CODE.get(code) ?? explainCause(attempt, rejection)
  if (known !== null) return known
  if (region !== '' && region !== config.region) return `Set remote.storage.region to ${region}`
  if (WRONG_REGION_CODES.has(code)) return `Check remote.storage.region, which is ${config.region}`
  if (isTokenExpired(rejection)) return `Renew ${credentials('AWS_SESSION_TOKEN')}`
  const variable = ENV_VAR_BY_ERROR_CODE.get(code)
  if (variable !== undefined) return `Check ${credentials(variable)}`
  // An S3 server would have sent a code.
  if (status === 403 && code === '' && config.proxy)
    return `Check that the proxy of remote.storage.proxy allows ${attempt.origin}`
  if (status === 401 || status === 403)
    return (
      `Check ${credentials('AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY')}, and the permission ${PERMISSIONS[action]}` +
      (config.kmsKeyId
        ? `. The KMS key ${config.kmsKeyId} also needs kms:GenerateDataKey and kms:Decrypt`
        : '')
    )
  if (status === PROXY_AUTHENTICATION_REQUIRED) return PROXY_CREDENTIALS_ADVICE
  const optionKeys = [
    config.storageClass && 'remote.storage.class',
    config.encryption && 'remote.storage.sse.algorithm',
    config.kmsKeyId && 'remote.storage.sse.kms.key.id',
  ].filter(Boolean)
  if (action === 'write' && optionKeys.length > 0 && (status === 400 || status === 501))
    return `Check that the server supports the value of ${optionKeys.join(' and ')}`
  return 'Check remote.storage.endpoint and remote.storage.url'
}

function explainCause({ config, action }: S3RequestContext, { cause, status }: S3Rejection): string | null {
  switch (status === 507 ? 'quota' : cause) {
    case 'lock':
      return action === 'write'
        ? 'The key exists with other content, and a retention policy, a hold or an object lock protects it'
        : 'A retention policy, a hold or an object lock protects it. It can be deleted once that ends'
    case 'kms': {
      const key =
        action === 'read'
          ? 'the KMS key that encrypted it'
          : config.kmsKeyId
            ? `the KMS key ${config.kmsKeyId} of remote.storage.sse.kms.key.id`
            : "the bucket's KMS key"
      return `Check that ${key} exists in the bucket's region, is enabled, and allows kms:GenerateDataKey and kms:Decrypt`
    }
    case 'quota':
      return FULL_BUCKET_ADVICE
    case 'account':
      return 'The provider has disabled the account or the bucket. Check its status and its billing'
    case 'policy':
      return (
        `A policy explicitly denies ${PERMISSIONS[action]}` +
        (action === 'write'
          ? '. If it requires encryption, set remote.storage.sse.algorithm or remote.storage.sse.kms.key.id'
          : '')
      )
    case null:
      return null
  }
}
