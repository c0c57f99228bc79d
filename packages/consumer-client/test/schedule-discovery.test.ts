/** How a consumer looks for schedule topics, against a stub of the cluster whose timers fire at once. */
import { expect, it } from 'vitest'
import { Schedulers } from '../src/schedulers.ts'

const SCHEDULE_TOPIC = 'millrace-schedule.orders'
const [UNKNOWN_TOPIC, DENIED] = [3, 29]

/** The schedule topic appears at the fourth request. @returns what each request has asked for, until the scheduler started */
async function discover(partitionCount: number, missingErrorCode: number, pattern = null) {
  const asked: string[] = []
  const topicOf = (name: string, length: number, errorCode = 0) => ({
    name,
    errorCode,
    partitions: Array.from({ length }),
  })
  const requestAny = async (_, { topics }) => {
    asked.push(topics?.map(({ name }) => name).join() ?? 'all')
    const found = asked.length < 4 ? [] : [topicOf(SCHEDULE_TOPIC, 4)]
    if (topics === null) return { topics: [topicOf('orders', partitionCount), ...found] }
    return { topics: found.length > 0 ? found : [topicOf(SCHEDULE_TOPIC, 0, missingErrorCode)] }
  }
  const timers = { after: (_, fire: () => void) => setImmediate(fire), cancel: clearImmediate }
  const env = { timers, clock: { monoMs: () => 0 }, rng: { u32: () => 0 } }
  const started = Promise.withResolvers<string[]>()
  const startRun = () => (started.resolve([...asked]), { done: Promise.resolve() })
  const cluster = { env, metadata: { brokers: [{}] }, requestAny }
  const schedulers = new Schedulers(cluster, {}, () => ({ startRun, close: async () => {} }))
  schedulers.onRunsChanged([{ topics: ['orders'], pattern }])
  const askedUntilStart = await started.promise
  await schedulers.close()
  return askedUntilStart
}

it('lists a large cluster only once, and then asks for its own schedule topics', async () => {
  expect(await discover(5000, UNKNOWN_TOPIC)).toEqual(['all', SCHEDULE_TOPIC, SCHEDULE_TOPIC, SCHEDULE_TOPIC])
})

it('causes at most one denial, and none in a small cluster', async () => {
  expect(await discover(5000, DENIED)).toEqual(['all', SCHEDULE_TOPIC, 'all', 'all'])
  expect(await discover(50, DENIED)).toEqual(['all', 'all', 'all', 'all'])
})

it('keeps listing for a pattern', async () => {
  expect(await discover(5000, UNKNOWN_TOPIC, () => true)).toEqual(['all', 'all', 'all', 'all'])
})
