/** Turns what a job has produced into records for a transaction. */
import type { FailureRecord, MessageJob, OutcomeSinkHost, PlannedCopy } from '@millrace/handlers'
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
