/** Runs a job during which the descriptors run out while Piscina loads, then another. Prints whether each succeeded. */
import { registerHooks } from 'node:module'
import { silentLog } from '@millrace/base/node'
import { PooledJobs } from '../../src/node/pooled-jobs.ts'

const jobs = new PooledJobs({ threads: { codec: 0, maintenance: 1, schemas: 0 }, logger: silentLog })
const job = { pool: 'maintenance', module: new URL('priority.job.ts', import.meta.url).href } as const
let loadedFiles = 0
const shortage = registerHooks({
  load(url, context, next) {
    if (url.includes('/piscina/') && ++loadedFiles > 3) throw new Error('EMFILE')
    return next(url, context)
  },
})
const [first] = await Promise.allSettled([jobs.run(job, 0)])
shortage.deregister()
const [second] = await Promise.allSettled([jobs.run(job, 0)])
console.log(first.status, second.status)
await jobs.close()
