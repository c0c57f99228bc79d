/**
 * Plans the run that moves due records from a share group's `retry.GROUP.DELAY` topics to its job retry topics. They hold the waits of
 * `retry.delaysMs`, and redriven dead letters. It calls no handler of the application, so it needs none of the worker's slots.
 */
import { rawTopic } from '@millrace/client'
import { createDirectSink } from '../run/outcomes.ts'
import type { OutcomeSink, OutcomeSinkHost, PlannedRoute } from '../run/outcomes.ts'
import type { AnyMessage, Route } from '../run/route.ts'
import type { Attempt } from '../run/run-options.ts'
import { NO_PROGRESS } from './job-record.ts'
import type { JobStore } from './job-store.ts'

const CONCURRENCY = 100
const DRAIN_MS = 5000
/** This long after its last record, the forwarder has committed it, and needs no timer for commits. */
const IDLE_AFTER_MS = 1000

/** @param stop ends the worker, because the retry topic has rejected a record for good */
export function planForwarder(worker: Route, store: JobStore, stop: (error: Error) => void): PlannedRoute {
  let host: OutcomeSinkHost
  let forwardedAtMs = -Infinity
  const isIdle = (): boolean => host.cluster.env.clock.monoMs() - forwardedAtMs >= IDLE_AFTER_MS
  const createSink = (given: OutcomeSinkHost): OutcomeSink => {
    host = given
    return {
      ...createDirectSink(host),
      get isIdle() {
        return isIdle()
      },
    }
  }
  const forward = async (message: AnyMessage, { number, signal }: Attempt): Promise<void> => {
    const job = {
      message,
      failures: number - 1,
      lastError: { message: '', exception: '' },
      progress: NO_PROGRESS,
    }
    try {
      await store.put(job, { waitMs: 0, isScheduled: false }, signal)
      if (isIdle()) host.onActive()
      forwardedAtMs = host.cluster.env.clock.monoMs()
    } catch (error) {
      if (signal.aborted) throw error
      stop(error as Error)
      // Failing would use up the job's attempts, so hold the record until the worker has stopped.
      await new Promise((_, reject) => signal.addEventListener('abort', () => reject(error as Error)))
    }
  }
  const { settings } = worker
  return {
    forwardsFor: worker,
    handler: forward,
    isBatch: false,
    isTransform: false,
    isShared: true,
    hasState: false,
    topics: [],
    pattern: null,
    serdesOf: rawTopic,
    outcomes: createSink,
    settings: {
      ...settings,
      concurrency: CONCURRENCY,
      timeoutMs: Infinity,
      drainMs: Math.min(settings.drainMs, DRAIN_MS),
      throttle: null,
    },
  }
}
