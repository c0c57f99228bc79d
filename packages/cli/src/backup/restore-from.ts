/**
 * `cluster restore --from`: copies a backup into the cluster's own bucket, and restores the copy. The command does the copying, so
 * that brokers never open an address that a client supplies, and never get the source's credentials.
 */
import { type ObjectStore, ObjectStoreError, sumField } from '@millrace/base'
import type { Cluster } from '@millrace/client'
import { OperationError } from '@millrace/operations'
import { type BackupResponse, describeBackups } from '@millrace/operations/backups'
import {
  AmbiguousBackupError,
  backupExpiries,
  type Checkpoint,
  chooseBackupToRestore,
  copyBackup,
  encodeImage,
} from '@millrace/backup'
import { hasErrorCause } from '@millrace/protocol'
import { isLostObjectError } from '@millrace/tiering'
import { CliError } from '../program/cli-error.ts'
import type { Invocation } from '../program/command.ts'
import { formatTimestamp } from '../records/record-format.ts'
import { formatBytes } from '../terminal/units.ts'
import { ProgressReporter } from './progress-reporter.ts'
import { openTarget, TargetBucketError, withSource } from './restore-buckets.ts'
import { askForBackup } from './restore-choice.ts'
import type { RestoreOptions } from './restore-options.ts'
import { sendRestoreRequest } from './restore-request.ts'

type RestoreInvocation = Invocation<RestoreOptions>

interface CopyJob {
  readonly source: ObjectStore
  readonly backup: Checkpoint
  readonly plan: BackupResponse
  readonly bytes: number
}

const EXPIRY_MARGIN_MS = 1_800_000
const SLOW_COPY_BYTES_PER_MS = 10_000
/** The default of the releases that didn't record it in their backups. */
const EARLIER_DELETE_DELAY_MS = 3_600_000

export async function restoreFromCopy(
  cluster: Cluster,
  invocation: RestoreInvocation,
): Promise<BackupResponse> {
  const { options, signal } = invocation
  await describeBackups(cluster, signal).catch((error: unknown) => {
    if (!(error instanceof OperationError) || error.code !== 'NO_BUCKET') throw error
    throw new CliError(
      error.code,
      '--from copies the backup into the bucket of this cluster, which has none',
      `${error.hint} Use another prefix or directory than the source's.`,
    )
  })
  const { plan, copy } = await withSource(options, async (source) => {
    const backup = await chooseInSource(source, invocation)
    const planned = await requestPlan(cluster, backup, invocation)
    const job = { source, backup, plan: planned, bytes: sumField(planned.topics, 'bytes') }
    await reportExpiry(job, invocation)
    if (options.dryRun === true) return { plan: planned, copy: null }
    return { plan: planned, copy: { ...backup.name, isExclusive: await copyToCluster(job, invocation) } }
  })
  if (copy === null) return plan
  if (!copy.isExclusive)
    invocation.output.warn(
      "the cluster's bucket is the source itself, or another cluster uses the same objects there. " +
        'So this cluster shares them, and never deletes them. Give each cluster its own remote.storage.url.',
    )
  const fields = { backupId: copy.id, copyKey: copy.isExclusive ? copy.key : '' }
  try {
    return await sendRestoreRequest(cluster, invocation, fields)
  } catch (error) {
    if (!(error instanceof OperationError)) throw error
    const hint =
      `The copy is complete, and a repeated command reuses it. If the brokers don't find it, this machine wrote to another place than ` +
      `their ${plan.bucket!.url}: run the command on a broker's machine, or correct --target-url.`
    throw new CliError(error.code, error.message, hint)
  }
}

async function chooseInSource(source: ObjectStore, invocation: RestoreInvocation): Promise<Checkpoint> {
  const { backup: backupId = null, at: atMs = -1 } = invocation.options
  try {
    return await chooseBackupToRestore(source, { backupId, atMs })
  } catch (error) {
    if (!(error instanceof AmbiguousBackupError)) throw error
    return chooseBackupToRestore(source, { backupId: await askForBackup(error.candidates, invocation), atMs })
  }
}

/** Also finds out, before anything is copied, whether the cluster can restore the backup. */
async function requestPlan(
  cluster: Cluster,
  backup: Checkpoint,
  invocation: RestoreInvocation,
): Promise<BackupResponse> {
  const { name, image, stale = [] } = backup
  const copyRecords =
    encodeImage(image)
      .toString('base64')
      .match(/.{1,32000}/g) ?? []
  const fields = { validateOnly: true, backupId: name.id, copyKey: name.key, copyRecords }
  const response = await sendRestoreRequest(cluster, invocation, fields).catch((error: unknown) => {
    // Only a broker that ignores `copyRecords` looks for the backup in its bucket.
    if (!(error instanceof OperationError && hasErrorCause(error.message, 'unknownBackup'))) throw error
    throw new CliError(
      'UNSUPPORTED_VERSION',
      '--from needs brokers of a newer release',
      'Upgrade the cluster.',
    )
  })
  return { ...response, stale: [...stale] }
}

/** A pin would be a write to the source, so the source's cluster may delete the backup during the copy. */
async function reportExpiry(
  { source, backup, bytes }: CopyJob,
  { output }: RestoreInvocation,
): Promise<void> {
  const { id } = backup.name
  const { expiresAtMs = null, pins = [] } = (await backupExpiries(source)).get(id) ?? {}
  if (pins.some(({ reason }) => reason === 'user')) return output.info(`backup ${id} is pinned in the source`)
  const delayMs = backup.retention?.deleteDelayMs ?? EARLIER_DELETE_DELAY_MS
  const earliestMs = expiresAtMs ?? Date.now() + delayMs
  const text = `if its cluster is running, backup ${id} may expire in the source from ${formatTimestamp(earliestMs)} on`
  if (earliestMs - Date.now() > EXPIRY_MARGIN_MS + bytes / SLOW_COPY_BYTES_PER_MS) return output.info(text)
  output.warn(
    `${text}. To keep it until the copy is done, run \`millrace backup pin ${id}\` on that cluster.`,
  )
}

/** @returns whether the cluster may take the copy over */
async function copyToCluster(
  { source, backup, plan, bytes }: CopyJob,
  { options, output, signal }: RestoreInvocation,
): Promise<boolean> {
  signal.throwIfAborted()
  output.info(
    `copying backup ${backup.name.id} (${formatBytes(bytes)}) to ${options.targetUrl ?? plan.bucket!.url}`,
  )
  using report = new ProgressReporter('copying', output)
  let doneBytes = 0
  const onProgress = (more: number): void => {
    doneBytes += more
    report.update(
      Math.min(1, doneBytes / (bytes + 1)),
      `${formatBytes(doneBytes)} of ${formatBytes(bytes)}`,
      [],
    )
  }
  const onLost = options.allowMissing && (({ message }: Error) => output.warn(`left out: ${message}`))
  const target = openTarget(options, plan)
  const stop = (): void => [source, target].forEach((store) => store.close())
  signal.addEventListener('abort', stop)
  try {
    return (await copyBackup(source, target, backup, { onProgress, onLost })).isExclusive
  } catch (error) {
    const resume = `The cluster is still empty. Repeat the command with --backup=${backup.name.id} to resume the copy.`
    if (signal.aborted) throw new CliError('BUCKET', 'the copy was interrupted', resume)
    if (!(error instanceof ObjectStoreError)) throw error
    throw new CliError('BUCKET', `the copy failed: ${error.message}`, `${adviceFor(error)}${resume}`)
  } finally {
    signal.removeEventListener('abort', stop)
    target.close()
  }
}

function adviceFor(error: ObjectStoreError): string {
  if (error instanceof TargetBucketError)
    return "This command writes to the cluster's bucket itself, with the credentials in AWS_*. If this machine reaches it in another way than the brokers, give --target-url, --target-endpoint or --target-credentials. "
  return isLostObjectError(error) && !error.isArchived
    ? 'The backup is damaged, or has expired meanwhile. Put the object back, choose another backup, or accept the loss with --allow-missing. '
    : ''
}
