/** How consumers look for schedule topics, against a stub of the cluster whose timers fire at once. */
import { expect, it } from 'vitest'
import { watchTopics } from '../src/topic-discovery.ts'

const SCHEDULE_TOPIC = 'millrace-schedule.orders'
const [UNKNOWN_TOPIC, DENIED] = [3, 29]

/** The schedule topic appears at the fourth request. @returns what each request has asked for, until all watchers have seen it */
async function discover(partitionCount: number, missingErrorCode: number, watchers = [{}]) {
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
  const cluster = { env: { timers }, metadata: { brokers: [{}] }, requestAny }
  const sharing = { process: {} }
  await Promise.all(
    watchers.map(({ names = [SCHEDULE_TOPIC], options = {} }) => {
      const seen = new AbortController()
      const onListed = (topicIds) => topicIds.has(SCHEDULE_TOPIC) && seen.abort()
      watchTopics(
        { cluster, options: { bootstrap: 'broker:9092', sharing, ...options }, names: () => names, onListed },
        seen.signal,
      )
      return new Promise((resolve) => seen.signal.addEventListener('abort', resolve))
    }),
  )
  return asked
}

it('lists a large cluster only once, and then asks for its own schedule topics', async () => {
  expect(await discover(5000, UNKNOWN_TOPIC)).toEqual(['all', SCHEDULE_TOPIC, SCHEDULE_TOPIC, SCHEDULE_TOPIC])
})

it('causes at most one denial, and none in a small cluster', async () => {
  expect(await discover(5000, DENIED)).toEqual(['all', SCHEDULE_TOPIC, 'all', 'all'])
  expect(await discover(50, DENIED)).toEqual(['all', 'all', 'all', 'all'])
})

it('keeps listing for a pattern', async () => {
  expect(await discover(5000, UNKNOWN_TOPIC, [{}, { names: null }])).toEqual(['all', 'all', 'all', 'all'])
})

it('shares its requests among the consumers of one user, but not with another user', async () => {
  const of = (username: string) => ({ options: { sasl: { username } } })
  expect(await discover(50, UNKNOWN_TOPIC, [of('ada'), of('ada'), of('ada')])).toHaveLength(4)
  expect(await discover(50, UNKNOWN_TOPIC, [of('ada'), of('bob')])).toHaveLength(5)
})
