/**
 * The producers of this process that are not closed. Warns of two mistakes that make no call fail: the process exits before
 * its records are stored, and the application creates a producer for each request without closing it.
 *
 * Invariant: it keeps no producer from being garbage-collected.
 */
import type { Warnings } from '@millrace/client'
import type { SendPipeline } from './send-pipeline.ts'

/** This many open producers with the same identity cause a warning. */
const ALIKE_COUNT_MAX = 50
/** Counting takes linear time, so it is done only for every tenth producer. */
const COUNT_INTERVAL = 10

interface OpenProducer {
  readonly pipeline: WeakRef<SendPipeline>
  readonly identity: string
}

const producers = new Set<OpenProducer>()

/**
 * @param identity is equal for producers that a single one could replace
 * @returns the function to call when the producer has closed
 */
export function trackOpenProducer(pipeline: SendPipeline, identity: string, warnings: Warnings): () => void {
  const producer = { pipeline: new WeakRef(pipeline), identity }
  if (producers.size === 0) process.on('exit', warnOfPendingRecords)
  producers.add(producer)
  if (producers.size % COUNT_INTERVAL === 0 && countAlike(identity) >= ALIKE_COUNT_MAX)
    warnings.warn(
      'open-producers',
      `this process has ${ALIKE_COUNT_MAX} or more open producers for the same cluster. Create one Producer and share it, or call close() on each`,
    )
  return () => {
    if (producers.delete(producer) && producers.size === 0) process.off('exit', warnOfPendingRecords)
  }
}

/** Also forgets the producers that were garbage-collected. */
function countAlike(identity: string): number {
  let count = 0
  for (const producer of producers) {
    if (producer.pipeline.deref() === undefined) producers.delete(producer)
    else if (producer.identity === identity) count++
  }
  return count
}

function warnOfPendingRecords(): void {
  if (![...producers].some(({ pipeline }) => pipeline.deref()?.hasPendingRecords)) return
  const warning = new Error(
    'the process exits while a producer has unacknowledged records, which may be lost: await each send, or producer.close(), before you exit',
  )
  warning.name = 'MillraceWarning'
  // `process.emitWarning` waits for the next tick, which never comes during an exit.
  process.emit('warning', warning)
}
