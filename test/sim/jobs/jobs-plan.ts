/** Draws the runs of `--jobs`: a queue with default settings, its jobs, and what happens to its workers. */
import { type Rng, seededRng } from '@millrace/base'
import { pick } from '../rude/plan.ts'
import type { Recurrence } from './job-queue.ts'
import type { ServicePlan } from './job-service.ts'
import { type JobPlan, type JobTopic, QUICK_JOB, type RetryPlan, TOPICS } from './job.ts'

/** `worker` and `broker` are indexes. */
export type Step =
  | { readonly kind: 'jobs'; readonly job: JobPlan; readonly count: number }
  | { readonly kind: 'deploy'; readonly graceMs: number; readonly overlapMs: number }
  | { readonly kind: 'pause-queue'; readonly topic: JobTopic; readonly durationMs: number }
  | { readonly kind: 'pause-worker' | 'cut-off'; readonly worker: number; readonly durationMs: number }
  | { readonly kind: 'crash' | 'reset-connections'; readonly worker: number }
  | { readonly kind: 'restart-broker'; readonly broker: number; readonly durationMs: number }

export interface JobsPlan extends ServicePlan {
  readonly brokers: number
  readonly partitions: number
  /** The concurrency of each worker. */
  readonly workers: readonly number[]
  readonly recurring: readonly Recurrence[]
  readonly steps: readonly { readonly afterMs: number; readonly step: Step }[]
}

const [MINUTE_MS, HOUR_MS] = [60_000, 3_600_000]
/** With a third crash, and those of a poison job, a healthy job could rightly be blamed. */
const CRASHES_MAX = 2
const FREQUENT: readonly Recurrence[] = [
  { timing: { cron: '*/20 * * * * *' }, intervalMs: 20_000 },
  { timing: { everyMs: 17_000 }, intervalMs: 17_000 },
]
const RARE: readonly Recurrence[] = [
  { timing: { cron: '0 * * * *' }, intervalMs: HOUR_MS },
  { timing: { everyMs: 100 * MINUTE_MS }, intervalMs: 100 * MINUTE_MS },
]

export function drawJobsPlan(seed: number): JobsPlan {
  const rng = seededRng(seed).fork('jobs')
  const of = <const T>(label: string, choices: readonly T[]): T => pick(rng.fork(label), choices)
  const longWaitMs = of('long-wait', [8000, HOUR_MS])
  const brokers = of('brokers', [1, 1, 3])
  const workers = Array.from({ length: of('workers', [1, 2, 2, 3]) }, (_, i) =>
    of(`slots/${i}`, [1, 2, 4, 16]),
  )
  const faults = of('faults', [
    [],
    [],
    ['reset-connections', 'cut-off', 'restart-broker'],
    ['crash', 'reset-connections'],
  ])
  const kinds = ['jobs', 'jobs', 'jobs', 'jobs', 'deploy', 'pause-queue', 'pause-worker', ...faults] as const
  const steps = Array.from({ length: 6 + rng.fork('steps').below(10) }, (_, i) => {
    const own = rng.fork(`step/${i}`)
    const step = drawStep(own, i === 0 ? 'jobs' : pick(own, kinds), longWaitMs, workers.length, brokers)
    return { afterMs: own.below(pick(own, [500, 8000])), step }
  })
  const surplus = steps.filter(({ step }) => step.kind === 'crash').slice(CRASHES_MAX)
  const special = of('special', [null, null, 'long', 'long', 'long', 'poison'])
  const job = {
    ...drawJob(rng.fork('special-job'), 8000),
    workMs: special === 'long' ? of('minutes', [2, 2, 3, 7]) * MINUTE_MS : of('poison', [0, 2000]),
    killsProcess: special === 'poison',
  }
  return {
    brokers,
    partitions: of('partitions', [1, 3]),
    workers,
    // A worker's `delaysMs` wait on timers, which a fast-forward does not move.
    retry: { ...drawRetry(rng.fork('retry'), longWaitMs), delaysMs: of('delays', [[], [], [1000], [8000]]) },
    isPrioritized: of('priorities', [true, false]),
    drainMs: of('drain', [2000, 25_000, 25_000]),
    recurring: (longWaitMs === HOUR_MS ? RARE : FREQUENT).filter((_, i) =>
      of(`recurring/${i}`, [true, false, false]),
    ),
    steps: [
      ...(special === null ? [] : [{ afterMs: 0, step: { kind: 'jobs', job, count: 1 } as const }]),
      ...steps.filter((each) => !surplus.includes(each)),
    ],
  }
}

function drawStep(rng: Rng, kind: Step['kind'], longWaitMs: number, workers: number, brokers: number): Step {
  const [worker, durationMs] = [rng.below(workers), pick(rng, [2000, 15_000, 40_000])]
  switch (kind) {
    case 'jobs': {
      const job = drawJob(rng, longWaitMs)
      return { kind, job, count: pick(rng, job.workMs > 1000 ? [1, 3] : [1, 5, 20]) }
    }
    case 'deploy':
      return { kind, graceMs: pick(rng, [5000, 10_000, 30_000]), overlapMs: pick(rng, [0, 3000]) }
    case 'pause-queue':
      return { kind, topic: pick(rng, TOPICS), durationMs }
    case 'pause-worker':
    case 'cut-off':
      return { kind, worker, durationMs }
    case 'crash':
    case 'reset-connections':
      return { kind, worker }
    case 'restart-broker':
      return { kind, broker: rng.below(brokers), durationMs: Math.min(durationMs, 5000) }
  }
}

function drawJob(rng: Rng, longWaitMs: number): JobPlan {
  return {
    ...QUICK_JOB,
    topic: pick(rng, TOPICS),
    workMs: pick(rng, [0, 100, 1000, 1000, 15_000]),
    failures: pick(rng, [0, 0, 1, 2, 3]),
    postponesMs: pick(rng, [[], [], [], [0], [1000, 5000], [longWaitMs]]),
    onAbort: pick(rng, ['throws', 'returns', 'continues']),
    retry: rng.below(3) === 0 ? drawRetry(rng, longWaitMs) : undefined,
    delayMs: pick(rng, [undefined, undefined, undefined, 2000, longWaitMs]),
  }
}

function drawRetry(rng: Rng, longWaitMs: number): RetryPlan {
  const backoffMs = pick(rng, [200, 1500, longWaitMs])
  const delaysMs = pick(rng, [[], [], [1000], [longWaitMs]])
  return { attempts: pick(rng, [1, 3, 4]), backoffMs, backoffMaxMs: 3 * backoffMs, delaysMs }
}
