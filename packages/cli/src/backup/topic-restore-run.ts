/** Runs `topic restore`: shows the plan, asks for confirmation, and has a broker carry it out. */
import { type Admin, BrokerError, type Cluster, ConnectionError, MillraceError } from '@millrace/client'
import type { Change } from '@millrace/operations/applications'
import { describeBackups } from '@millrace/operations/backups'
import { ErrorCode, type RequestInputOf, RestoreTopicStep } from '@millrace/protocol'
import { withClientErrors, withCluster } from '../connection/client-session.ts'
import { withRetries } from '../connection/retries.ts'
import { guardApplications } from '../groups/application-guard.ts'
import type { ConnectionOptions, ForceOption } from '../options/options.ts'
import { CliError, usageError } from '../program/cli-error.ts'
import type { Invocation } from '../program/command.ts'
import { confirm, isInteractive } from '../terminal/confirm.ts'
import type { BackupChoice } from './backup-choice-options.ts'
import { awaitRestored } from './restore-wait.ts'
import { formatPlan, formatResult, hasWork, type RestoreReport, undoCommand } from './topic-restore-text.ts'

export interface TopicRestoreOptions extends ConnectionOptions, BackupChoice, ForceOption {
  readonly as?: string
  readonly newer?: 'keep' | 'revert'
  readonly retention?: 'on' | 'off'
  readonly dryRun?: true
  readonly yes?: true
  readonly wait?: false
}

type Request = RequestInputOf<'RestoreTopic'>
type Run = Invocation<TopicRestoreOptions>

/** Long, because the broker responds only when it has copied or compared the records. */
const STEP_TIMEOUT_MS = 6 * 3_600_000
const RETRY_MS = 120_000

export async function runTopicRestore(run: Run): Promise<void> {
  const { args, options, output, signal } = run
  const topic = args[0]!
  const name = options.as ?? topic
  const dryRun = options.dryRun === true
  const asked = {
    topic,
    newName: name === topic ? null : name,
    backupId: options.backup ?? null,
    atMs: options.at ?? -1,
    newerWrites: options.newer ?? null,
    isRetentionOff: options.retention === 'off',
  }
  await withCluster(options, async (cluster, admin) => {
    await describeBackups(cluster, signal)
    const plan = await sendRestore(cluster, run, { ...asked, step: RestoreTopicStep.plan })
    if (output.format === 'text') await output.write(`${formatPlan(topic, name, plan, options.at)}\n`)
    for (const warning of plan.warnings) output.warn(warning)
    await guardApplications(admin, describeChanges(name, plan), options, output)
    const print = (report: RestoreReport, text: string): void => {
      const { method, backupId, backupAtMs, newerWrites, partitions, configs, offsets, undoBackupId } = report
      const fields = { method, backupId, backupAtMs, newerWrites, partitions, configs, offsets, undoBackupId }
      const result = { topic, restoredAs: name, dryRun, ...fields, warnings: plan.warnings }
      output.printResult({ ...result, undoCommand: undoCommand(name, report) }, () => `\n${text}`)
    }
    if (dryRun) return print(plan, 'dry run: nothing was changed')
    if (options.yes !== true && isInteractive() && hasWork(plan))
      await confirm(`Restore ${name}?`, usageError('nothing was restored'), signal)
    // Fix the choices of the plan, so that a retry does what the user has confirmed.
    const request = { ...asked, backupId: plan.backupId, newerWrites: plan.newerWrites }
    const result = await withRepeatHint(run, request, async () => {
      const { undoBackupId } = await sendRestore(cluster, run, { ...request, step: RestoreTopicStep.prepare })
      if (undoBackupId !== null) output.info(`the present state is in the backup ${undoBackupId}`)
      const done = await sendRestore(cluster, run, {
        ...request,
        undoBackupId,
        step: RestoreTopicStep.execute,
      })
      for (const warning of done.warnings) output.warn(warning)
      // A retry finds nothing left to do if the first attempt has succeeded.
      const report = {
        ...(done.method === 'none' ? plan : done),
        undoBackupId: done.undoBackupId ?? undoBackupId,
      }
      if (options.wait !== false) await awaitRestoredTopic(cluster, admin, name, report, run)
      return report
    })
    print(result, formatResult(name, result))
  })
}

export function awaitRestoredTopic(
  cluster: Cluster,
  admin: Admin,
  name: string,
  report: RestoreReport,
  run: Pick<Run, 'output' | 'signal'>,
): Promise<void> {
  const partitions = report.partitions.map(() => ({ startOffset: 0, endOffset: 0 }))
  const bytes = isNewTopic(report) ? report.bytes : 0
  return awaitRestored(cluster, admin, [{ name, isTiered: false, bytes, partitions }], run)
}

function isNewTopic({ method }: RestoreReport): boolean {
  return method === 'create' || method === 'replace'
}

function describeChanges(topic: string, plan: RestoreReport): Change[] {
  const { backupId, partitions, newerWrites, configs } = plan
  const isNew = isNewTopic(plan)
  const differs = partitions.some(({ lostOffsets, keptOffsets, restoredKeys, deletedKeys }) =>
    isNew ? lostOffsets > 0 || keptOffsets > 0 : newerWrites === 'revert' && restoredKeys + deletedKeys > 0,
  )
  const isUnknown = isNew && partitions.some(({ lostOffsets }) => lostOffsets < 0)
  const restore = {
    action: 'restore',
    topic,
    backupId,
    isNew,
    dropsWrites: differs || (isUnknown ? null : false),
  } as const
  const set = Object.fromEntries(
    configs.flatMap(({ name, after }) => (after === null ? [] : [[name, after]])),
  )
  const remove = configs.flatMap(({ name, after }) => (after === null ? name : []))
  return [restore, { action: 'configure', topic, set, remove, acceptsLoss: true }]
}

/** After a failure or Ctrl-C, names the command that finishes the restore. A relative `--at` would choose another backup by then. */
async function withRepeatHint<Result>(
  { options, signal }: Run,
  { topic, newName, backupId, newerWrites, isRetentionOff }: Omit<Request, 'step'>,
  restore: () => Promise<Result>,
): Promise<Result> {
  try {
    return await withClientErrors(options, restore)
  } catch (error) {
    const flags = [
      `--backup=${backupId}`,
      ...(newName ? [`--as=${newName}`] : newerWrites ? [`--newer ${newerWrites}`] : []),
      ...(isRetentionOff === true ? ['--retention off'] : []),
      ...(options.force === true ? ['--force'] : []),
    ]
    const hint = `To finish it, run \`millrace topic restore ${topic} ${flags.join(' ')}\`.`
    if (signal.aborted)
      throw new CliError('INTERRUPTED', 'the restore was interrupted, and may continue in the cluster', hint)
    if (!(error instanceof CliError)) throw error
    throw new CliError(error.code, `the restore is not finished: ${error.message}`, hint)
  }
}

/** Retries on the next broker, which is safe because each attempt does only what is left. */
export function sendRestore(
  cluster: Cluster,
  { output, signal }: Pick<Run, 'output' | 'signal'>,
  request: Request,
): Promise<RestoreReport> {
  let attempts = 0
  return withRetries({ waitMs: RETRY_MS, output, signal }, async () => {
    await cluster.refresh()
    const { brokers } = cluster.metadata
    if (brokers.length === 0) throw new ConnectionError('the cluster lists no broker')
    const options = { timeoutMs: STEP_TIMEOUT_MS, signal, lane: 'backup' }
    const response = await cluster
      .request(brokers[attempts++ % brokers.length]!, 'RestoreTopic', request, options)
      .catch((error: unknown) => {
        if (!(error instanceof MillraceError) || error.code !== 'UNSUPPORTED_VERSION') throw error
        throw new CliError(
          error.code,
          "this broker can't restore a topic, because it is not Millrace",
          'Apache Kafka has no such feature.',
        )
      })
    const { errorCode, errorMessage } = response
    if (errorCode === ErrorCode.NONE) return response
    const error = new BrokerError(errorCode, `restore ${request.topic}`, errorMessage, cluster.needs('alter'))
    // Only a timeout is worth a retry. The other errors get no hint, because the broker's message names the remedy.
    throw errorCode === ErrorCode.REQUEST_TIMED_OUT ? error : new CliError(error.code, error.message)
  })
}
