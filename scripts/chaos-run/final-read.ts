/** Reads one partition from start to end with a fresh client. The verdict is based on this read. */
import { setTimeout as delay } from 'node:timers/promises'
import type { HistoryRecorder, RecordValue } from '@millrace/checker'
import { Admin, type ClientOptions, MillraceError } from '@millrace/client'
import { Consumer } from '@millrace/consumer-client'
import { PATIENT_CLIENT } from '../../test/rig/patient-settings.ts'
import { WAIT_MS } from '../../test/rig/time-limits.ts'
import type { Place } from './place.ts'

export interface FinalReadOptions extends Pick<ClientOptions, 'tls' | 'sasl'> {
  readonly bootstrap: string
  readonly place: Place
  readonly recorder: HistoryRecorder
  /** All acknowledged records are below this offset. The read waits for it until the time is up. */
  readonly endOffsetMin: number
}

/** Time for a new leader to learn the high watermark. A log that is still too short after it has lost records. */
const END_WAIT_MS = 20_000
const POLL_MS = 100
const POLL_RECORDS = 500

/** Never throws because of the cluster: the history says why it could not be read. */
export async function finalRead(options: FinalReadOptions): Promise<void> {
  const { bootstrap, tls, sasl, place, recorder } = options
  const { key, topic, partition } = place
  const proc = `final-${key}`
  recorder.record({ proc, f: 'final', type: 'invoke', mops: [['e', key, 0]] })
  const signal = AbortSignal.timeout(WAIT_MS)
  try {
    const endOffset = await endOf(options, signal)
    await using consumer = new Consumer({ bootstrap, tls, sasl, ...PATIENT_CLIENT })
    let polled: [number, RecordValue][] = []
    const poll = (): void => {
      if (polled.length > 0)
        recorder.record({ proc, f: 'poll', type: 'ok', mops: [['p', { [key]: polled }]] })
      polled = []
    }
    const assignment = { topic, partition, from: 'earliest' as const, until: { offset: endOffset } }
    for await (const { offset, value } of consumer.assign([assignment], { signal })) {
      polled.push([offset, Number(value!.toString())])
      if (polled.length === POLL_RECORDS) poll()
    }
    poll()
    recorder.record({ proc, f: 'final', type: 'ok', mops: [['e', key, endOffset]] })
  } catch (error) {
    if (!(error instanceof MillraceError) && !signal.aborted) throw error
    recorder.record({ proc, f: 'final', type: 'info', mops: [['e', key, 0]], err: String(error) })
  }
}

async function endOf(
  { bootstrap, tls, sasl, place, endOffsetMin }: FinalReadOptions,
  signal: AbortSignal,
): Promise<number> {
  const { topic, partition } = place
  await using admin = new Admin({ bootstrap, tls, sasl, ...PATIENT_CLIENT })
  const deadline = performance.now() + END_WAIT_MS
  for (;;) {
    const [end] = await admin.listOffsets([{ topic, partition, at: 'latest' }], { signal })
    if (end!.offset >= endOffsetMin || performance.now() > deadline) return end!.offset
    await delay(POLL_MS)
  }
}
