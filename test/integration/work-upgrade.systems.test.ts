/** Workers of the last release and of this checkout share a queue, in a rolling deploy and in its rollback. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { Producer } from '@millrace/producer-client'
import { expect, it, onTestFinished } from 'vitest'
import { startCluster } from '../../packages/testkit/src/index.ts'
import { cloneOf, installedMain } from '../rig/installed-main.ts'
import { LAST_RELEASE } from '../rig/last-release.ts'
import { WAIT_MS } from '../rig/time-limits.ts'

const LIBRARY = 'packages/cli/dist/index.js'
// Bundling compiles the release under a lock, which other test files share.
installedMain(LAST_RELEASE.commit)
const [OLD, NEW] = [join(cloneOf(LAST_RELEASE.commit), LIBRARY), join(import.meta.dirname, '../..', LIBRARY)]
const PATIENCE = { timeout: WAIT_MS, interval: 50 }

it('every attempt of every job runs once, whichever release has stored or scheduled it', async () => {
  await using cluster = await startCluster()
  await cluster.createTopic('mails', { partitions: 2 })
  await using producer = new Producer({ bootstrap: cluster.bootstrap })
  const [lines, jobs] = [[], []]
  const attemptsOf = (job) => lines.filter((line) => line.job === job).map(({ number }) => number)
  const start = async (name, library) => {
    const args = [join(import.meta.dirname, 'handlers/rolling-worker.ts'), cluster.bootstrap, library, name]
    const child = spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] })
    onTestFinished(() => void child.kill('SIGKILL'))
    createInterface(child.stdout).on('line', (line) => lines.push(JSON.parse(line)))
    await expect.poll(() => lines.some((line) => line.name === name), PATIENCE).toBe(true)
    return () => (child.kill('SIGTERM'), once(child, 'close'))
  }
  /** Resolves when the jobs wait for their third attempt, and a scheduled one for its first. */
  const addJobs = async (phase) => {
    const added = Array.from({ length: 10 }, (_, index) => `${phase} ${index}`)
    jobs.push(...added, `${phase} scheduled`)
    await producer.schedule('mails', { value: `${phase} scheduled` }, { delayMs: 4000 })
    await producer.sendMany(
      'mails',
      added.map((value, index) => ({ value, partition: index % 2 })),
    )
    await expect.poll(() => added.every((job) => attemptsOf(job).length >= 2), PATIENCE).toBe(true)
  }
  const finish = () =>
    expect.poll(() => jobs.filter((job) => !attemptsOf(job).includes(3)), PATIENCE).toEqual([])

  const stopOld = await start('old', OLD)
  await addJobs('old')
  const stopNew = await start('new', NEW)
  await addJobs('both')
  await stopOld()
  await finish()
  await addJobs('new')
  await stopNew()
  await start('rolled back', OLD)
  await finish()
  expect(jobs.map(attemptsOf)).toEqual(jobs.map(() => [1, 2, 3]))
})
