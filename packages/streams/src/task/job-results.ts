/** Turns what a job has produced into records for a transaction. */
import type {
  AttemptOutput,
  FailureRecord,
  MessageJob,
  OutcomeSinkHost,
  OutputRecord,
  PlannedCopy,
} from '@millrace/handlers'
import { Producer } from '@millrace/producer-client'

export async function encodeFailureRecord(
  { topics }: OutcomeSinkHost,
  job: MessageJob,
  planned: PlannedCopy,
  lost: AbortSignal,
): Promise<FailureRecord> {
  const { to, onStored } = planned
  const [whole, short] = await topics.prepareCopies(planned, job.message, lost)
  return { whole: Producer.encode(to, whole), short: Producer.encode(to, short), onStored }
}

export function getOutputRecords(
  { cluster, group }: OutcomeSinkHost,
  output: AttemptOutput,
): readonly OutputRecord[] {
  if (output.hasReturnedRecord) {
    const text = `a transform's handler of group ${group} has returned a record, which is not written: call output.send(topic, record) instead`
    cluster.warnings.warn(`transform:returned:${group}`, text)
  }
  return output.records
}
