import { readdirSync, statSync, truncateSync } from 'node:fs'
import { join, sep } from 'node:path'
import type { Worker } from 'node:worker_threads'
import { expect, onTestFinished, test, vi } from 'vitest'
import { WAIT_MS } from '../../../../test/rig/time-limits.ts'
import { batchOf } from '../../../partition/test/support/batches.ts'
import { fetchFrom, produceTo, readBack, RunningBroker } from '../support/running-broker.ts'

const PATIENT = { timeout: WAIT_MS, interval: 20 }

test('the journal of a shard that died is replayed before its logs open, and a stop leaves none', async () => {
  const threads: Worker[] = []
  const onWorker = (worker: Worker): void => void threads.push(worker)
  process.on('worker', onWorker)
  onTestFinished(() => void process.off('worker', onWorker))
  const broker = await RunningBroker.start({
    shards: 1,
    staticEntries: new Map([['log.flush.policy', 'commit']]),
  })
  onTestFinished(() => broker.discard())
  const journalFiles = (): string[] =>
    readdirSync(broker.path, { recursive: true, encoding: 'utf8' }).filter((path) => path.includes('journal'))
  broker.metadata.createTopic('flights', 2)
  const client = await broker.connect()
  await vi.waitFor(async () => {
    const fetched = await fetchFrom(client, 'flights', [0, 0], { maxWaitMs: 0 })
    expect(fetched.map(({ errorCode }) => errorCode)).toEqual([0, 0])
  }, PATIENT)
  const values: string[] = []
  let lastBytes = 0
  const produce = async (): Promise<void> => {
    const value = `value ${values.length}`
    lastBytes = batchOf([value]).length
    values.push(value)
    const answers = await Promise.all(
      [0, 1].map((index) => produceTo(client, 'flights', index, batchOf([value]))),
    )
    expect(answers.map(({ errorCode }) => errorCode)).toEqual([0, 0])
  }
  while (!journalFiles().some((path) => path.startsWith(`flights-0${sep}`))) {
    expect(values.length).toBeLessThan(2000)
    await produce()
  }
  await produce()

  // The segment loses its last batch, which only the journal has made durable.
  const segment = join(broker.path, 'flights-0', '00000000000000000000.log')
  truncateSync(segment, statSync(segment).size - lastBytes)
  await threads[0]!.terminate()
  const read = await vi.waitFor(async () => readBack(await broker.connect(), 'flights', 2), PATIENT)
  expect(read).toEqual([values, values])
  await broker.stop()
  expect(journalFiles()).toEqual([])
})
