/** Runs `group restore`: shows the plan, asks for confirmation, and restores the application's topics and offsets. */
import { changelogTopicOf, plural, shellWord, targetOfScheduleTopic } from '@millrace/base'
import type { Admin, Cluster } from '@millrace/client'
import { describeBackups } from '@millrace/operations/backups'
import { planApplicationRestore, restoreApplication, type RestorePlan } from '@millrace/operations/groups'
import { RestoreTopicStep } from '@millrace/protocol'
import { withClientErrors, withCluster } from '../connection/client-session.ts'
import type { ConnectionOptions, ForceOption } from '../options/options.ts'
import { CliError, usageError } from '../program/cli-error.ts'
import type { Invocation } from '../program/command.ts'
import { confirm, isInteractive } from '../terminal/confirm.ts'
import { formatTable } from '../terminal/table.ts'
import type { BackupChoice } from './backup-choice-options.ts'
import { awaitRestoredTopic, sendRestore } from './topic-restore-run.ts'
import { formatUndo, type RestoreReport } from './topic-restore-text.ts'

export interface GroupRestoreOptions extends ConnectionOptions, BackupChoice, ForceOption {
  readonly dryRun?: true
  readonly yes?: true
}

type Run = Invocation<GroupRestoreOptions>

export async function runGroupRestore(run: Run): Promise<void> {
  const { args, options, output, signal } = run
  const group = args[0]!
  const dryRun = options.dryRun === true
  const asked = { topic: changelogTopicOf(group, '_checkpoint'), groupId: group }
  await withCluster(options, async (cluster, admin) => {
    await describeBackups(cluster, signal)
    const choice = { backupId: options.backup ?? null, atMs: options.at ?? -1 }
    const send = (fields: { step: number; backupId: string | null }) =>
      sendRestore(cluster, run, { ...asked, ...fields })
    const report = await send({ ...choice, step: RestoreTopicStep.plan })
    const { backupId, backupAtMs } = report
    const plan = await planApplicationRestore(admin, group, report.group!)
    if (output.format === 'text') await output.write(`${formatPlan(plan, report)}\n`)
    requireInputs(run, plan, backupId)
    const { topics, deletedTopics } = plan
    const offsets = plan.offsets.map(({ topic, partition, offset }) => ({ topic, partition, offset }))
    const result = { group, dryRun, backupId, backupAtMs, topics, deletedTopics, offsets, undoBackupId: null }
    if (dryRun) return output.printResult(result, () => '\ndry run: nothing was changed')
    if (options.yes !== true && isInteractive())
      await confirm(`Restore group ${group}?`, usageError('nothing was restored'), signal)
    const { undoBackupId } = await send({ backupId, step: RestoreTopicStep.prepare })
    if (undoBackupId !== null) output.info(`the present state is in the backup ${undoBackupId}`)
    await execute(run, { cluster, admin }, plan, backupId)
    const undo = undoBackupId === null ? [] : formatUndo(restoreCommand(group, undoBackupId), undoBackupId)
    const done = `restored group ${group}: ${plural(topics.length, 'topic')}, ${plural(offsets.length, 'offset')}`
    output.printResult({ ...result, undoBackupId }, () => ['', done, ...undo].join('\n'))
  })
}

async function execute(
  run: Run,
  { cluster, admin }: { readonly cluster: Cluster; readonly admin: Admin },
  plan: RestorePlan,
  backupId: string,
): Promise<void> {
  const { options, signal } = run
  const restoreTopic = async (topic: string): Promise<void> => {
    const report = await sendRestore(cluster, run, { topic, backupId, step: RestoreTopicStep.execute })
    await awaitRestoredTopic(cluster, admin, topic, report, run)
  }
  try {
    await withClientErrors(options, async () => {
      // A scheduler deletes the calls that it has read, so its input has to come back too.
      if (plan.incompleteInputs.includes(plan.group) && isScheduler(plan)) await restoreTopic(plan.group)
      await restoreApplication(admin, plan, restoreTopic, signal)
    })
  } catch (error) {
    const hint = `To finish it, run \`${restoreCommand(plan.group, backupId)}${options.force === true ? ' --force' : ''}\`.`
    if (signal.aborted) throw new CliError('INTERRUPTED', 'the restore was interrupted', hint)
    if (!(error instanceof CliError)) throw error
    throw new CliError(error.code, `the restore is not finished: ${error.message}`, hint)
  }
}

function requireInputs({ options, output }: Run, plan: RestorePlan, backupId: string): void {
  const { group, incompleteInputs } = plan
  if (incompleteInputs.length === 0 || isScheduler(plan)) return
  const problem = `the state of group ${group} would lack records, because these inputs no longer have the offsets of the backup: ${incompleteInputs.join(', ')}`
  if (options.force === true) return output.warn(problem)
  throw new CliError(
    'BREAKS_APPLICATION',
    problem,
    `First run \`millrace topic restore ${incompleteInputs[0]} --backup=${backupId}\`. To go on without those records, add --force.`,
  )
}

function formatPlan(plan: RestorePlan, { backupId, backupAtMs }: RestoreReport): string {
  const { group, topics, deletedTopics, offsets } = plan
  const positions = [...Map.groupBy(offsets, ({ topic }) => topic)].map(([topic, own]) => [
    topic,
    own.map(({ partition, offset }) => `${partition}:${offset}`).join(' '),
  ])
  return [
    `group ${group} as of ${new Date(backupAtMs).toISOString()} (backup ${backupId})`,
    `These topics are replaced with those of the backup:\n${topics.join('\n')}`,
    ...(deletedTopics.length === 0 ? [] : [`These newer topics are deleted:\n${deletedTopics.join('\n')}`]),
    formatTable([{ title: 'TOPIC' }, { title: 'CONTINUES AT (PARTITION:OFFSET)' }], positions),
    isScheduler(plan)
      ? 'The messages that were sent since the backup are sent again. Later calls are lost, including cancellations, unless a backup or the schedule topic still has them.'
      : 'The application then reads its input again from there. Its output topics stay, and get those results again.',
  ].join('\n\n')
}

function isScheduler({ group }: RestorePlan): boolean {
  return targetOfScheduleTopic(group) !== null
}

function restoreCommand(group: string, backupId: string): string {
  return `millrace group restore ${shellWord(group)} --backup=${backupId}`
}
