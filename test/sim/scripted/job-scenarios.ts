/** Traps of job queues. The invariants of `jobs/` judge each scenario. */
import { assert, jobRetryTopic } from '@millrace/base'
import { GROUP, type JobPlan, QUICK_JOB } from '../jobs/job.ts'
import type { JobsPlan } from '../jobs/jobs-plan.ts'
import { JobsRun } from '../jobs/jobs-run.ts'
import type { ScriptedScenario } from './scripted-cluster.ts'

const HOUR_MS = 3_600_000
const READY_MS = 3000
/** More interruptions than the crashes that make a job a dead letter. */
const INTERRUPTIONS = 7
const DEFAULTS: Omit<JobsPlan, 'steps'> = {
  brokers: 1,
  partitions: 1,
  workers: [1],
  recurring: [],
  retry: { attempts: 3, backoffMs: 2000, backoffMaxMs: 2000, delaysMs: [] },
  isPrioritized: false,
  drainMs: 25_000,
}

function onJobs(
  id: string,
  title: string,
  own: Partial<JobsPlan>,
  play: (run: JobsRun) => void,
): ScriptedScenario {
  const plan = { ...DEFAULTS, ...own }
  return {
    id: `jobs-${id}`,
    title,
    shape: { controllers: 1, brokers: plan.brokers },
    script(cluster) {
      const run = new JobsRun(cluster, plan)
      run.queue.runFor(READY_MS)
      play(run)
      run.queue.finish()
    },
  }
}

function job(own: Partial<JobPlan>): JobPlan {
  return { ...QUICK_JOB, ...own }
}

const unstoredRetry = onJobs(
  'unstored-retry',
  'a worker that is killed while it stores a retry does not lose the job',
  { brokers: 2 },
  ({ service, queue, workers: [worker] }) => {
    const { brokers, checks } = service.cluster
    const { leader } = checks.image.latest!.partition('normal', 0)!
    const remote = brokers.find(({ id }) => id !== leader)!
    const name = jobRetryTopic(GROUP, 'normal')
    queue.administer((admin) => admin.createTopics([{ name, assignments: [[remote.id]] }]))
    queue.add(job({ postponesMs: [0] }))
    queue.finish()
    service.cutOff(worker!, 2 * READY_MS, [remote])
    queue.add(job({ postponesMs: [0] }))
    queue.runFor(READY_MS)
    // Otherwise the kernel would still deliver the write.
    service.cluster.world.network.reset(worker!.name, remote.plan.name)
    service.crash(worker!)
  },
)

const waitsAcrossDeploy = onJobs(
  'waits-across-deploy',
  'a job keeps its attempt number, its due time and its own options across a deploy, for a wait of seconds or hours',
  { workers: [4], recurring: [{ timing: { cron: '0 * * * *' }, intervalMs: HOUR_MS }] },
  (run) => {
    const retry = { attempts: 2, backoffMs: HOUR_MS, backoffMaxMs: HOUR_MS, delaysMs: [2 * HOUR_MS] }
    run.queue.add(job({ failures: 2, retry }))
    run.queue.add(job({ postponesMs: [HOUR_MS] }))
    run.queue.runFor(2 * READY_MS)
    const next = run.service.startWorker(4)
    run.queue.runFor(READY_MS)
    run.queue.add(job({ failures: 3 }), 8)
    run.queue.runFor(500)
    run.service.stopWorker(run.workers[0]!, 10_000)
    run.workers[0] = next
  },
)

const busyWorker = onJobs(
  'busy-worker',
  'a retry starts in a free worker if its own worker has become busy, paused or is closing',
  {},
  (run) => {
    const { service, queue } = run
    const occupations = [
      () => queue.add(job({ workMs: 20_000 })),
      () => service.pauseWorker(run.workers[0]!, 20_000),
      () => {
        queue.add(job({ workMs: 20_000 }))
        queue.runFor(500)
        service.stopWorker(run.workers[0]!, 30_000)
      },
    ]
    for (const occupy of occupations) {
      queue.add(job({ failures: 1 }))
      queue.runFor(500)
      occupy()
      queue.runFor(500)
      const free = service.startWorker(1)
      queue.finish()
      queue.runFor(15_000)
      service.stopWorker(free, 10_000)
      queue.runFor(READY_MS)
    }
  },
)

const lostConnections = onJobs(
  'lost-connections',
  'a job that loses its connection again and again is neither a dead letter nor taken for finished',
  {},
  ({ service, queue, workers: [worker] }) => {
    queue.add(job({ workMs: 10_000, onAbort: 'returns' }))
    for (let left = INTERRUPTIONS; left > 0; left--) {
      queue.runFor(7000)
      service.resetConnections(worker!)
    }
  },
)

const killedDeploys = onJobs(
  'killed-deploys',
  'a job that outlasts the grace period of one deploy after another is no dead letter',
  {},
  (run) => {
    run.queue.add(job({ workMs: 15_000 }))
    for (let left = INTERRUPTIONS; left > 0; left--) {
      run.queue.runFor(7000)
      run.play({ kind: 'deploy', graceMs: 3000, overlapMs: 0 })
    }
  },
)

const poisonNeighbor = onJobs(
  'poison-neighbor',
  'only the job that kills its worker is a dead letter, and not those that the worker has at the same time',
  { workers: [4] },
  ({ service, queue }) => {
    queue.add(job({ workMs: 200, killsProcess: true }))
    queue.add(job({ workMs: 3000 }), 3)
    queue.finish()
    assert(service.ledger.jobs.get('0')!.end === 'dead', 'the poison job is no dead letter')
  },
)

const priorities = onJobs(
  'priorities',
  'a backlog of urgent jobs goes before older ones of a lower priority',
  { isPrioritized: true },
  ({ queue }) => {
    queue.add(job({ workMs: 1000 }), 15)
    queue.add(job({ workMs: 1000, topic: 'urgent' }), 15)
  },
)

const pausedStart = onJobs(
  'paused-start',
  'a pause holds for running workers, and for those that start during it',
  {},
  (run) => {
    run.queue.pause('normal', 15_000)
    run.queue.runFor(10_000)
    run.queue.add(QUICK_JOB, 3)
    run.queue.runFor(READY_MS)
    run.play({ kind: 'deploy', graceMs: 10_000, overlapMs: 0 })
  },
)

const deletedGroup = onJobs(
  'deleted-group',
  'a worker skips no job after its group and the configs were deleted',
  {},
  ({ service, queue, workers: [worker] }) => {
    service.cutOff(worker!, 60_000)
    queue.runFor(55_000)
    queue.administer(async (admin) => {
      await admin.deleteGroups([GROUP])
      await admin.alterConfigs([{ type: 'group', name: GROUP, remove: ['share.auto.offset.reset'] }])
    })
    queue.add(QUICK_JOB, 3)
  },
)

export const jobScenarios: readonly ScriptedScenario[] = [
  unstoredRetry,
  waitsAcrossDeploy,
  busyWorker,
  lostConnections,
  killedDeploys,
  poisonNeighbor,
  priorities,
  pausedStart,
  deletedGroup,
]
