/** Makes a run a transform: its handler gets an output, and records and copies wait in the ledger for their commit. */
import { messageOf } from '@millrace/base'
import type { Cluster } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import { HandlerError } from '../errors.ts'
import type { Tried } from '../run/attempts.ts'
import type { PlannedCopy } from '../run/failed-attempts.ts'
import type { MessageJob } from '../run/message-job.ts'
import type { Outcomes, OutcomesHost, PlannedRoute } from '../run/outcomes.ts'
import { AttemptOutput } from './attempt-output.ts'
import { TransformCommits } from './transform-commits.ts'
import type { OutputCopy, OutputSource, PartitionAccount } from './transform-commits.ts'
import type { TransformHandler, TransformSettings } from './transform-options.ts'

export function transformOf(
  handler: TransformHandler<unknown, unknown>,
  settings: TransformSettings,
  cluster: Cluster,
): Pick<PlannedRoute, 'transform' | 'outcomes'> {
  return {
    transform: {
      commitIntervalMs: settings.commitIntervalMs,
      call: (job, attempt) =>
        (job.output = new AttemptOutput(cluster, attempt)).collect((output) =>
          handler(job.message, output, attempt),
        ),
    },
    outcomes: (host) => transformOutcomes(host, new TransformCommits(host, settings)),
  }
}

function transformOutcomes(host: OutcomesHost, commits: TransformCommits): Outcomes {
  const { ledger } = commits
  const encode = async (job: MessageJob, planned: PlannedCopy, lost: AbortSignal): Promise<OutputCopy> => {
    const { to, onStored } = planned
    const [whole, short] = await host.topics.copies(planned, job.message, lost)
    return { whole: Producer.encode(to, whole), short: Producer.encode(to, short), onStored }
  }
  const sourceOf = (job: MessageJob, failures: number, lost: AbortSignal): OutputSource => {
    const errorAt = (what: string, cause: unknown): Error => new HandlerError(job.message, what, cause)
    const onRefused: OutputSource['onRefused'] = async (error) => {
      const next = host.onRefused({ jobs: [job], failures }, error)
      if (next === 'nothing' || next instanceof Error) return next
      return await encode(job, next, lost).catch((cause: unknown) =>
        errorAt(`has failed: ${messageOf(error)}. It can't be put aside, because ${messageOf(cause)}`, cause),
      )
    }
    return { offset: job.offset, bytes: job.bytes, errorAt, onRefused }
  }
  const onFinished = (account: PartitionAccount, { jobs, failures }: Tried): void => {
    const { records, hasReturnedRecord } = jobs[0]!.output as AttemptOutput
    if (records.length > 0) commits.addOutput(account, sourceOf(jobs[0]!, failures, account.lost), records)
    else if (hasReturnedRecord) {
      const text = `a transform's handler of group ${host.group} has returned a record, which is not written: call output.send(topic, record) instead`
      host.cluster.warnings.warn(`transform:returned:${host.group}`, text)
    }
  }
  return {
    commits,
    get uncommittedCount() {
      return ledger.size
    },
    get failingMs() {
      return commits.failingMs
    },
    open(cursor, lost) {
      const account = commits.onStart(cursor, lost)
      return {
        hasRoom: (job) =>
          job === undefined
            ? !ledger.isFull(account)
            : !ledger.holdsBack(account, job.offset, job === job.queue.first),
        stopOffset: () => account.stopOffset,
        onFinished: (tried) => onFinished(account, tried),
        copy: async (job, planned) =>
          commits.addCopy(account, sourceOf(job, 0, lost), await encode(job, planned, lost)),
        onDrop: () => commits.onDrop(account),
      }
    },
    onStep: () => commits.onStep(),
    close: () => commits.close(),
  }
}
