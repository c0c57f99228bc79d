import type { JobRunner } from '../env.ts'

/**
 * Runs jobs on this thread, asynchronously, and blocks the event loop meanwhile. For small machines and embedded
 * brokers.
 */
export const inlineJobs: JobRunner = {
  async run(job, input) {
    // Like a thread pool, never run the job before `run` has returned.
    await Promise.resolve()
    return job.run(input)
  },
}
