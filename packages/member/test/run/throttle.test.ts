// @module-tag volume
/** A scheduler with a brake, driven through random traffic, bad messages and an outage. */
import assert from 'node:assert'
import { seededRng } from '@millrace/base'
import { expect, it } from 'vitest'
import { runs } from '../../../../test/rig/volume.ts'
import { Throttle, Job, chooseFailureAction, Scheduler } from '../../src/index.ts'
import { RateLimiter } from '../../src/run/rate-limiter.ts'

const KIND = {}
const BREAKER = { failures: 5, probeMaxMs: 5000, outageMaxMs: Infinity, hasCheck: false }

function drawPlan(seed) {
  const rng = seededRng(seed)
  const pick = (...choices) => choices[rng.below(choices.length)]
  const [hasCheck, runAt] = [pick(true, false), rng.below(40)]
  const outageFromMs = rng.below(5000)
  const batchSize = pick(1, 1, 4)
  return {
    rng,
    batchSize,
    concurrency: pick(1, 2, 64),
    // Only a check can judge a message that all others have to wait for.
    isSequential: hasCheck && pick(true, false),
    attempts: pick(1, 2, 3),
    gapMs: pick(0, 30, 20_000),
    workMsMax: pick(1, 50, 3000),
    bad: new Set([rng.below(60), ...Array.from({ length: pick(0, 2, 12) }, (_, i) => runAt + i)]),
    outage: [outageFromMs, outageFromMs + pick(50, 2000, 60_000, 3_600_000)],
    rateLimit: pick(null, { max: batchSize + rng.below(10), perMs: pick(10, 1000) }),
    breaker: { ...BREAKER, hasCheck },
  }
}

/** Sixty messages arrive, and later a trickle of good ones, until all sixty are finished. */
function play(plan) {
  const { rng, bad, outage, gapMs } = plan
  const throttle = new Throttle({ ...plan, afterMaxMs: 1 })
  const { breaker } = throttle
  const limits = { aheadMax: 10_000, batchWaitMs: 0, waitingBytesMax: Infinity }
  const scheduler = new Scheduler({ ...plan, ...limits, throttle }, () => {})
  const [backlog, starts, givenUp, open] = [[], [], [], new Set(Array.from({ length: 60 }).keys())]
  const queue = scheduler.addQueue('orders-0', { next: () => backlog.shift() ?? null })
  let [nowMs, events] = [0, []]
  const after = (ms, act) => events.push({ atMs: nowMs + ms, act })
  const isAway = () => nowMs >= outage[0] && nowMs < outage[1]
  const arrive = (offset) => {
    backlog.push(new Job(offset, null, 1, KIND))
    scheduler.wake(queue)
    after(offset < 60 ? gapMs : 30_000, () => arrive(offset + 1))
  }
  const finish = (task) => {
    for (const { offset } of task.jobs) open.delete(offset)
    scheduler.onSettled(task, { kind: 'finished' })
  }
  const settle = (task, hasFailed) => {
    if (!hasFailed) return (breaker.onSucceeded(task), finish(task))
    const counts = breaker.onFailed(task, nowMs)
    const policy = { attempts: plan.attempts, delaysMs: [], onFailure: 'skip' }
    const { kind } = counts
      ? chooseFailureAction(policy, task, { isRetriable: true, delayCount: 0 })
      : { kind: 'later' }
    if (kind !== 'skip') return scheduler.onSettled(task, { kind, atMs: nowMs + breaker.retryWaitMs })
    givenUp.push(task.jobs[0].offset)
    finish(task)
  }
  const start = (task) => {
    throttle.onStarted(task, nowMs)
    starts.push(...task.jobs.map(() => nowMs))
    const hasFailed = isAway() || task.jobs.some(({ offset }) => bad.has(offset))
    after(rng.below(plan.workMsMax), () => settle(task, hasFailed))
  }
  arrive(0)
  while (open.size > 0) {
    assert(nowMs < outage[1] + 60 * gapMs + 3_600_000, `${[...open]} are never finished`)
    for (let task = scheduler.nextTask(nowMs); task !== null; task = scheduler.nextTask(nowMs)) start(task)
    if (breaker.nextHealthCheckAtMs <= nowMs) {
      const [tick, hasPassed] = [breaker.onCheckStarted(), !isAway()]
      after(rng.below(200), () => breaker.onChecked(tick, hasPassed, nowMs))
    }
    nowMs = Math.min(scheduler.wakeAtMs, breaker.nextHealthCheckAtMs, ...events.map(({ atMs }) => atMs))
    const due = events.filter(({ atMs }) => atMs <= nowMs)
    events = events.filter(({ atMs }) => atMs > nowMs)
    for (const { act } of due) act()
  }
  return { starts, givenUp }
}

it('exactly the bad messages are given up, within the rate limit, and an outage sees only probes', () => {
  for (let seed = 1; seed <= runs(300, 50); seed++) {
    const plan = drawPlan(seed)
    const { starts, givenUp } = play(plan)
    assert.deepStrictEqual(new Set(givenUp), plan.bad, `seed ${seed}`)
    const { max = Infinity, perMs } = plan.rateLimit ?? {}
    for (let i = max; i < starts.length; i++) assert(starts[i] - starts[i - max] >= perMs, `seed ${seed}`)
    const lastMinutes = starts.filter((atMs) => atMs < plan.outage[1] && atMs >= plan.outage[1] - 600_000)
    if (plan.outage[1] > 3_000_000) assert(lastMinutes.length <= 121 * plan.batchSize, `seed ${seed}`)
  }
})

function tasksOf(count) {
  return Array.from({ length: count }, (_, offset) => ({ jobs: [new Job(offset, null, 1, KIND)] }))
}

it('a success that began before the outage neither closes the breaker nor makes a failure count', () => {
  const { breaker } = new Throttle({ rateLimit: null, breaker: BREAKER, afterMaxMs: 1 })
  const [slow, ...tasks] = tasksOf(6)
  const fail = (task) => (breaker.onStarted(task, 0), breaker.onFailed(task, 0))
  breaker.onStarted(slow, 0)
  tasks.forEach(fail)
  breaker.onSucceeded(slow)
  expect([breaker.isOpen, ...tasks.map(fail)]).toEqual([true, false, false, false, false, false])
})

it('a database that goes down again right after its return costs no attempts', () => {
  const { breaker } = new Throttle({ rateLimit: null, breaker: BREAKER, afterMaxMs: 1 })
  const tasks = tasksOf(5)
  const fail = (task) => (breaker.onStarted(task, 0), breaker.onFailed(task, 0))
  const rounds = tasksOf(3).map((probe) => {
    const counted = tasks.filter(fail).length
    breaker.onStarted(probe, 0)
    breaker.onSucceeded(probe)
    return counted
  })
  expect(rounds).toEqual([0, 0, 5])
})

it('a rate window wastes at most a thousandth of its rate', () => {
  const window = new RateLimiter({ max: 5000, perMs: 1000 })
  let nowMs = 0
  for (let count = 0; count < 50_000; count++)
    window.recordStarts(1, (nowMs = window.earliestStartMs(1, nowMs + 0.01)))
  expect(nowMs).toBeGreaterThanOrEqual(9000)
  expect(nowMs).toBeLessThan(9061)
})
