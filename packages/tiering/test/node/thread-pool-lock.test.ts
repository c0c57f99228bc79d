import { once } from 'node:events'
import { Worker } from 'node:worker_threads'
import { nodeClock, nodeEnv } from '@millrace/base/node'
import { expect, onTestFinished, test, vi } from 'vitest'
import { FROM_SOURCES } from '../../../../test/rig/from-sources.ts'
import { withObjectStore } from '../../src/node/index.ts'
import { ThreadPoolLock, shareThreadPoolLocks } from '../../src/node/thread-pool-lock.ts'

const NEVER = new AbortController().signal
const newCells = (): Int32Array<SharedArrayBuffer> => new Int32Array(new SharedArrayBuffer(12))

test('two of many users work at once, and a busy one does not keep the others out', async () => {
  const cells = newCells()
  const order: number[] = []
  let [working, workingMax] = [0, 0]
  const work = async (user: number): Promise<void> => {
    order.push(user)
    workingMax = Math.max(workingMax, (working += 1))
    await new Promise(setImmediate)
    working -= 1
  }
  const users = Array.from({ length: 6 }, async (_, user) => {
    const lane = new ThreadPoolLock(cells)
    for (let round = 0; round < 20; round += 1) await lane.runExclusive(NEVER, () => work(user))
  })
  await Promise.all(users)
  expect(workingMax).toBe(2)
  expect(order.indexOf(4)).toBeLessThan(order.lastIndexOf(0))
})

test('work that was given up does not run', async () => {
  const lane = new ThreadPoolLock(newCells())
  const done: string[] = []
  await lane.runExclusive(AbortSignal.abort(), async () => void done.push('given up'))
  await lane.runExclusive(NEVER, async () => void done.push('wanted'))
  expect(done).toEqual(['wanted'])
})

test('a thread keeps its lanes until it has exited, however long it shows no sign of life', async () => {
  withObjectStore(nodeEnv())
  const module = JSON.stringify(new URL('../../src/node/thread-pool-lock.ts', import.meta.url))
  const program = `import(${module}).then(({ ThreadPoolLock }) => {
    const { parentPort } = require('node:worker_threads')
    parentPort.on('message', () => {})
    let count = 0
    const hang = () => new Promise(() => ++count === 2 && parentPort.postMessage('both are held'))
    for (const lane of [new ThreadPoolLock(), new ThreadPoolLock()]) lane.runExclusive(new AbortController().signal, hang)
  })`
  const worker = new Worker(program, { eval: true, execArgv: [...FROM_SOURCES] })
  await once(worker, 'message')
  const laterMs = nodeClock.monoMs() + 3_600_000
  const clock = vi.spyOn(nodeClock, 'monoMs').mockReturnValue(laterMs)
  onTestFinished(() => clock.mockRestore())
  const work = vi.fn(async () => {})
  const waiting = new ThreadPoolLock().runExclusive(NEVER, work)
  expect(work).not.toHaveBeenCalled()
  await worker.terminate()
  await waiting
  expect(work).toHaveBeenCalledOnce()
})

test('a thread that starts after the Env was made has the same lanes', async () => {
  withObjectStore(nodeEnv())
  const module = JSON.stringify(new URL('../../src/node/thread-pool-lock.ts', import.meta.url))
  const worker = new Worker(`import(${module}).then(({ ThreadPoolLock }) => new ThreadPoolLock())`, {
    eval: true,
    execArgv: [...FROM_SOURCES],
  })
  const usersBefore = shareThreadPoolLocks()[2]!
  await once(worker, 'exit')
  expect(shareThreadPoolLocks()[2]).toBe(usersBefore + 1)
})
