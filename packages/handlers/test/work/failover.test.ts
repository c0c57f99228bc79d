import { expect } from 'vitest'
import { sampledTests, volumeTest } from '../../../../test/rig/volume.ts'
import { inSimulation, orders, range, sorted } from '../run/run-rig.ts'

sampledTests(1, ['orders', '__consumer_offsets'])(
  'workers resume within seconds when the leader of %s is killed',
  (name) =>
    inSimulation(
      async ({ sim, send, consumer, admin }) => {
        const done = new Set()
        let [lastMs, longestGapMs] = [Infinity, 0]
        const handler = async ({ offset }) => {
          await sim.sleep(100)
          done.add(offset)
          longestGapMs = Math.max(longestGapMs, Date.now() - lastMs)
          lastMs = Date.now()
        }
        await Promise.all(range(4).map(() => consumer().work(orders, handler, { concurrency: 2 }).ready))
        await send(120)
        await sim.waitFor(() => done.size >= 30)
        await sim.kill((await admin.describeTopics([name]))[0].partitions[0].leader)
        await sim.waitFor(() => done.size === 120)
        expect(longestGapMs).toBeLessThan(4000)
      },
      { brokers: 3, config: { 'offsets.topic.num.partitions': 1 } },
    ),
)

/** More than the 2,000 in-flight records after which Kafka would wait for the slow job. */
const JOB_COUNT = 4000
const isBad = (offset) => offset % 250 === 100

/** Starts 20 applications. Job 0 runs until `seen.isSlowJobOver`, and the bad jobs always fail. */
function startWorkers({ sim, consumer }) {
  const seen = {
    done: [],
    confirmed: new Set(),
    late: [],
    busy: new Set(),
    lostCount: 0,
    slowWorker: null,
    isSlowJobOver: false,
  }
  const onEvent = ({ name, type, offset }) => {
    if (name === 'lock-lost') seen.lostCount++
    if (name === 'acknowledged' && type === 'accept') seen.confirmed.add(offset)
  }
  const names = range(20).map((number) => `worker-${number}`)
  for (const name of names) {
    const handler = async ({ offset }, { signal }) => {
      seen.busy.add(name)
      if (seen.confirmed.has(offset)) seen.late.push(offset)
      if (offset === 0) seen.slowWorker = name
      if (isBad(offset)) throw new Error('a bad job')
      do await sim.sleep(100)
      while (offset === 0 && !seen.isSlowJobOver && !signal.aborted)
      signal.throwIfAborted()
      seen.done.push(offset)
    }
    sim.start(name, () => consumer({ onEvent }).work(orders, handler, { concurrency: 2 }).done)
  }
  return { seen, names }
}

volumeTest(
  '20 workers on one partition lose no job, repeat none after its confirmation, and overtake a slow one',
  () =>
    inSimulation(
      async (rig) => {
        const { sim, send, admin, letters } = rig
        const originsIn = async (name) =>
          new Set((await letters(name)).map(({ failure }) => failure.origin.offset))
        const { seen, names } = startWorkers(rig)
        await send(JOB_COUNT)
        const startedMs = Date.now()
        let killCount = 0
        for (let round = 0; round < 6; round++) {
          await sim.waitFor(() => seen.done.length > (round + 1) * 500)
          // Five kills of the slow job's worker would make it a dead letter.
          const victims = names.slice(3 * round, 3 * round + 3).filter((name) => name !== seen.slowWorker)
          const [{ partitions }] = await admin.describeTopics([
            round % 2 === 0 ? 'orders' : '__consumer_offsets',
          ])
          const targets = [...victims, partitions[0].leader]
          for (const target of targets) await sim.kill(target)
          await sim.sleep(500)
          for (const target of targets) await sim.restart(target)
          killCount += victims.length
        }
        const unfinished = async () => {
          const [done, dead] = [new Set(seen.done), await originsIn('dlq.billing')]
          return range(JOB_COUNT).filter((offset) => !done.has(offset) && !dead.has(offset))
        }
        while ((await unfinished()).length > 1) await sim.sleep(1000)
        const seconds = (Date.now() - startedMs) / 1000
        expect(await unfinished()).toEqual([0])
        seen.isSlowJobOver = true
        while ((await unfinished()).length > 0) await sim.sleep(1000)
        await sim.waitFor(async () => (await admin.listGroupOffsets('billing'))[0].share.lag === 0)

        const hasCopies = (await admin.listTopics()).some(({ name }) => name === 'retry.billing.jobs.orders')
        const moved = hasCopies ? await originsIn('retry.billing.jobs.orders') : new Set()
        const [dead, done] = [await originsIn('dlq.billing'), new Set(seen.done)]
        const repeated = seen.late.filter((offset) => !moved.has(offset))
        console.log(
          `${JOB_COUNT} jobs in ${seconds.toFixed(1)} s of virtual time, with ${killCount} workers and 6 brokers killed: ${done.size} done, ${dead.size} dead letters, ` +
            `${seen.done.length - done.size} done twice, ${seen.lostCount} locks lost, ${moved.size} copied for another attempt, ` +
            `${repeated.length} delivered after their confirmation`,
        )
        expect(repeated).toEqual([])
        expect(sorted([...dead])).toEqual(range(JOB_COUNT).filter(isBad))
        expect(seen.busy.size).toBe(20)
      },
      { brokers: 3, config: { 'offsets.topic.num.partitions': 1 } },
    ),
)
