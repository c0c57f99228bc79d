/** Config keys for object storage: the bucket's location, tiered storage and backups. */
import {
  booleanKey,
  BUCKET_REQUEST_TIMEOUT_MS,
  configArea,
  enumKey,
  intKey,
  longKey,
  NO_LIMIT,
  type ObjectStoreConfig,
  optionalStringKey,
} from '@millrace/base'

const MIB = 2 ** 20
const MINUTE_MS = 60_000
const DAY_MS = 24 * 60 * MINUTE_MS

export const DELETE_DELAY_MS_DEFAULT = 60 * MINUTE_MS

const RETENTION_NOTE =
  'If `remote.storage.delete.delay.ms` is below its default and no `remote.backup.retention.*` key is set, all three are 0. (ours)'

export const backupRetentionKeys = {
  'remote.backup.retention.hourly': intKey({
    default: 24,
    min: 0,
    max: 1000,
    update: 'dynamic',
    text: `The first backup of each hour is kept for this many hours. ${RETENTION_NOTE}`,
  }),
  'remote.backup.retention.daily': intKey({
    default: 7,
    min: 0,
    max: 1000,
    update: 'dynamic',
    text: `The first backup of each day (in UTC) is kept for this many days. ${RETENTION_NOTE}`,
  }),
  'remote.backup.retention.weekly': intKey({
    default: 0,
    min: 0,
    max: 1000,
    update: 'dynamic',
    text: `The first backup of each week (from Monday) is kept for this many weeks. ${RETENTION_NOTE}`,
  }),
}

export const remoteArea = configArea(
  {
    'remote.storage.url': optionalStringKey({
      text: 'The object storage for tiered storage and backups: a bucket, as `s3://bucket/prefix`, or a directory that all brokers share, as `file:///path`. Setting it backs the whole cluster up. Give all brokers the same value. (ours)',
    }),
    'remote.storage.endpoint': optionalStringKey({
      text: 'The address of an S3 server other than AWS, such as `https://s3.example.com`. (ours)',
    }),
    'remote.storage.region': optionalStringKey({
      text: "The bucket's region. If it is not set, `us-east-1` applies. (ours)",
    }),
    'remote.storage.path.style': enumKey({
      default: 'auto',
      values: ['auto', 'true', 'false'],
      text: 'Whether a request names the bucket in its path instead of its host. auto: if `remote.storage.endpoint` is set, or the name has a dot. (ours)',
    }),
    'remote.storage.credentials': enumKey({
      default: 'environment',
      values: ['environment', 'aws'],
      text: 'environment: the variables AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN. aws: the AWS SDK credential chain, including IAM roles; install `@aws-sdk/credential-provider-node` for it. (ours)',
    }),
    'remote.storage.proxy': optionalStringKey({
      text: 'The HTTP proxy for the bucket, such as `http://proxy.example.com:3128`. With `environment`, the variables HTTPS_PROXY, HTTP_PROXY and NO_PROXY apply, and may hold a user and a password. (ours)',
    }),
    'remote.storage.request.timeout.ms': intKey({
      default: BUCKET_REQUEST_TIMEOUT_MS,
      min: 100,
      unit: 'ms',
      text: 'An S3 request fails after this long without progress. Each request is tried three times. (ours)',
    }),
    'remote.storage.class': optionalStringKey({
      text: "The S3 storage class of new objects, such as `INTELLIGENT_TIERING`. Archive classes are rejected. If it is not set, the bucket's default applies. (ours)",
    }),
    'remote.storage.sse.algorithm': optionalStringKey({
      text: "The server-side encryption of new objects: `AES256` (SSE-S3), `aws:kms` (SSE-KMS) or `aws:kms:dsse`. If it is not set, the bucket's default applies. (ours)",
    }),
    'remote.storage.sse.kms.key.id': optionalStringKey({
      text: 'The ARN, id or alias of the KMS key that encrypts new objects. It implies `aws:kms`. (ours)',
    }),
    'remote.storage.settings.check.enable': booleanKey({
      default: true,
      text: "Whether to check the bucket's versioning and lifecycle rules every five minutes, and to report those that lose data or make it grow without limit. (ours)",
    }),
    'remote.backup.enable': booleanKey({
      default: true,
      text: 'Whether the bucket gets backups of the whole cluster. With false, it holds only the topics with `remote.storage.enable`. (ours)',
    }),
    'remote.backup.interval.ms': longKey({
      default: 5 * MINUTE_MS,
      min: 100,
      unit: 'ms',
      text: 'Time from one backup to the next. Each backup writes at least two objects for each partition that has new records. (ours)',
    }),
    ...backupRetentionKeys,
    'remote.backup.partition.wait.ms': intKey({
      default: 30_000,
      min: 100,
      unit: 'ms',
      text: 'How long a backup waits for a partition that has no leader or fails to upload. Then it becomes a partial backup. (ours)',
    }),
    'remote.backup.verify.enable': booleanKey({
      default: true,
      text: 'Whether a broker downloads and checks the objects of each new backup in the background. (ours)',
    }),
    'remote.backup.verify.max.bytes.per.second': longKey({
      default: 64 * MIB,
      min: 1,
      unit: 'bytes',
      text: "Rate limit on the downloads of background verification, on average. Keep it above the cluster's write rate. (ours)",
    }),
    'remote.backup.verify.recheck.interval.ms': longKey({
      default: DAY_MS,
      min: 100,
      unit: 'ms',
      text: 'How often background verification checks that verified objects still exist. (ours)',
    }),
    'remote.backup.verify.reread.interval.ms': longKey({
      default: 30 * DAY_MS,
      min: 100,
      unit: 'ms',
      text: 'How often background verification downloads verified objects again, rounded up to whole recheck intervals. (ours)',
    }),
    'remote.log.storage.system.enable': booleanKey({
      default: false,
      text: 'Enables tiered storage: topics may set `remote.storage.enable`. It needs `remote.storage.url`.',
    }),
    'remote.storage.object.bytes': intKey({
      default: 16 * MIB,
      min: 1024,
      max: 256 * MIB,
      unit: 'bytes',
      text: "A partition's records are uploaded when there are this many bytes of them. An upload holds them in memory. (ours)",
    }),
    'remote.storage.upload.interval.ms': longKey({
      default: 15 * MINUTE_MS,
      min: 1,
      unit: 'ms',
      text: 'Longest time that records wait for an upload, if no backup takes them earlier. (ours)',
    }),
    'remote.storage.read.back.enable': booleanKey({
      default: true,
      text: 'Whether tiered records are downloaded and checked before local deletion. With false, a broker only checks that their objects exist and have the right size. (ours)',
    }),
    'remote.storage.cache.bytes': longKey({
      default: 128 * MIB,
      min: MIB,
      unit: 'bytes',
      text: "Cache for reads from tiered storage. The broker's shards divide it. (ours)",
    }),
    'remote.storage.delete.delay.ms': longKey({
      default: DELETE_DELAY_MS_DEFAULT,
      min: 100,
      unit: 'ms',
      text: 'How long every backup and its objects are kept after a newer backup. `remote.backup.retention.*` keeps some backups longer. Deleted records stay in the bucket at least this long. (ours)',
    }),
    'remote.log.manager.task.interval.ms': longKey({
      default: 1000,
      min: 1,
      unit: 'ms',
      text: "How often a broker looks for records to upload. Kafka's default is 30,000.",
    }),
    'remote.log.manager.copy.max.bytes.per.second': longKey({
      default: NO_LIMIT,
      min: 1,
      unit: 'bytes',
      text: "Rate limit on a broker's uploads, on average.",
    }),
    'remote.log.manager.fetch.max.bytes.per.second': longKey({
      default: NO_LIMIT,
      min: 1,
      unit: 'bytes',
      text: "Rate limit on a broker's downloads for consumers, on average.",
    }),
  },
  (values) => {
    const url = values['remote.storage.url']
    const pathStyle = values['remote.storage.path.style']
    const bucket: ObjectStoreConfig | null =
      url === null
        ? null
        : {
            url,
            endpoint: values['remote.storage.endpoint'],
            region: values['remote.storage.region'] ?? 'us-east-1',
            isPathStyle: pathStyle === 'auto' ? null : pathStyle === 'true',
            credentials: values['remote.storage.credentials'],
            proxy: values['remote.storage.proxy'],
            requestTimeoutMs: values['remote.storage.request.timeout.ms'],
            storageClass: values['remote.storage.class'],
            encryption: values['remote.storage.sse.algorithm'],
            kmsKeyId: values['remote.storage.sse.kms.key.id'],
          }
    return {
      bucket,
      checksBucketSettings: values['remote.storage.settings.check.enable'],
      isBackedUp: values['remote.backup.enable'],
      backupIntervalMs: values['remote.backup.interval.ms'],
      partitionWaitMs: values['remote.backup.partition.wait.ms'],
      verification: {
        isEnabled: values['remote.backup.verify.enable'],
        bytesPerSecondMax: values['remote.backup.verify.max.bytes.per.second'],
        recheckMs: values['remote.backup.verify.recheck.interval.ms'],
        rereadMs: values['remote.backup.verify.reread.interval.ms'],
      },
      allowsTiering: values['remote.log.storage.system.enable'],
      objectBytes: values['remote.storage.object.bytes'],
      uploadIntervalMs: values['remote.storage.upload.interval.ms'],
      readsBack: values['remote.storage.read.back.enable'],
      cacheBytes: values['remote.storage.cache.bytes'],
      deleteDelayMs: values['remote.storage.delete.delay.ms'],
      taskIntervalMs: values['remote.log.manager.task.interval.ms'],
      copyBytesPerSecondMax: values['remote.log.manager.copy.max.bytes.per.second'],
      fetchBytesPerSecondMax: values['remote.log.manager.fetch.max.bytes.per.second'],
    }
  },
)
