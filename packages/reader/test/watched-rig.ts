/**
 * Consumers of the group `billing` against a fake broker, which costs far less than a simulation. Each test also checks that
 * its consumers give no unexpected warning, and leave no timer and no connection after their close.
 */
import { ErrorCode } from '@millrace/protocol'
import { CompressionType, RecordBatchBuilder } from '@millrace/record'
import { expect } from 'vitest'
import { GroupRig } from './group/group-rig.ts'

export const FIRST = { topic: 'flights', partition: 0 }
export const SECOND = { topic: 'flights', partition: 1 }

export async function watched(test, { partitions = 1 } = {}) {
  const rig = watch(await GroupRig.start(partitions))
  await test(rig)
  await rig.until(Promise.all(rig.consumers.map((consumer) => consumer.close())))
  // A refresh of the metadata may still wait for its backoff.
  await rig.advance(100)
  rig.expectWarnings()
  expect({ timers: rig.timers.size, connections: rig.cluster.connectionsOf(1) }).toEqual({
    timers: 0,
    connections: 0,
  })
}

function watch(group) {
  const { cluster } = group
  const [consumers, warnings, events, timers] = [[], [], [], new Map()]
  const time = exactTime(cluster.world)
  const { clock } = cluster.env
  const env = { ...cluster.env, clock: { ...clock }, timers: tracked(cluster.env.timers, clock, timers) }
  const log = { debug() {}, info() {}, error() {}, warn: (_, text) => warnings.push(text) }
  cluster.intercept('DescribeConfigs', ({ resources }) => ({
    results: resources.map((resource) => ({ ...resource, errorCode: 0, errorMessage: null, configs: [] })),
  }))
  return {
    group,
    cluster,
    consumers,
    warnings,
    timers,
    /** The options that any client of this rig needs. */
    client: { bootstrap: cluster.bootstrap, env, log },
    consumer(options) {
      const onEvent = (event) => events.push(event)
      // With a short backoff, a member starts within a few milliseconds.
      consumers.push(group.consumer({ env, log, onEvent, retryBackoffMs: 5, ...options }))
      return consumers.at(-1)
    },
    events: (name) => events.filter((event) => event.name === name),
    /** Checks the warnings since the last call. */
    expectWarnings: (...patterns) =>
      expect(warnings.splice(0)).toEqual(patterns.map((pattern) => expect.stringMatching(pattern))),
    now: () => env.clock.wallMs(),
    ...time,
    /** For the clients, this much time has passed, and their timers have not run yet. */
    stall: (ms) => (env.clock.monoMs = () => clock.monoMs() + ms),
    /** For handlers and callbacks, while the test lets time pass. */
    sleep: (ms) => new Promise((resolve) => cluster.env.timers.after(ms, resolve)),
    put: (records, { topic = 'flights', partition = 0, ...shape } = {}) =>
      cluster.partition(topic, partition).append(batch(records, shape)),
    /** Answers each fetch with this error for all its partitions; null ends that. */
    refuseFetches: (code, more) =>
      cluster.intercept('Fetch', (request) => (code === null ? undefined : refusal(request, code, more))),
  }
}

/** Moves from timer to timer. Unlike `FakeCluster.advance`, it lets no time pass while any chain of promises still runs. */
function exactTime(world) {
  const { timers, clock } = world
  const [state, pending] = [{ isBusy: true }, new Map()]
  const busy = (call) => (callback) => {
    state.isBusy = true
    call(callback)
  }
  world.schedule = busy(world.schedule.bind(world))
  timers.endOfTurn = busy(timers.endOfTurn)
  Object.assign(timers, tracked({ ...timers }, clock, pending))
  const step = async (ms) => {
    for (let restMs = ms; ; restMs = 0) {
      state.isBusy = false
      await world.advance(restMs)
      await new Promise((resolve) => process.nextTick(resolve))
      if (!state.isBusy) return
    }
  }
  const advance = async (ms, isOver = () => false) => {
    const endMs = clock.monoMs() + ms
    await step(0)
    while (clock.monoMs() < endMs && !isOver())
      await step(Math.max(0, Math.min(endMs, ...pending.values()) - clock.monoMs()))
  }
  const until = async (promise) => {
    const watch = { isSettled: false }
    const settle = () => (watch.isSettled = true)
    promise.then(settle, settle)
    await advance(120_000, () => watch.isSettled)
    if (!watch.isSettled) throw new Error('not settled after two minutes of virtual time')
    return await promise
  }
  return { advance, until }
}

/** Keeps the due time of each pending timer in `pending`. */
function tracked(timers, clock, pending) {
  return {
    ...timers,
    after(delayMs, callback) {
      const timer = timers.after(delayMs, () => {
        pending.delete(timer)
        callback()
      })
      pending.set(timer, clock.monoMs() + delayMs)
      return timer
    },
    cancel(timer) {
      pending.delete(timer)
      timers.cancel(timer)
    },
  }
}

/** A record is its value, or `{ key, value, headers, timestamp }`. */
export function batch(records, { compression = 'none', isControl = false } = {}) {
  const builder = new RecordBatchBuilder({ maxBytes: 1e8 })
  for (const record of records) {
    const {
      key = null,
      value,
      headers,
      timestamp = 0,
    } = typeof record === 'string' ? { value: record } : record
    builder.tryAppend(timestamp, key, value, headers)
  }
  return Buffer.from(builder.build({ compression: CompressionType[compression], isControl }))
}

function refusal({ topics }, code, more) {
  const answer = { errorCode: ErrorCode[code], highWatermark: -1, records: null, ...more }
  return {
    responses: topics.map(({ topic, topicId, partitions }) => ({
      topic,
      topicId,
      partitions: partitions.map(({ partition }) => ({ partitionIndex: partition, ...answer })),
    })),
  }
}

/** Runs a loop. @returns the offsets that it has got so far, and then the code of its error */
export function looping(messages, each) {
  const seen = []
  const loop = async () => {
    for await (const message of messages) {
      seen.push(message.offset)
      await each?.(message)
    }
  }
  loop().catch((error) => seen.push(error.code ?? error.message))
  return seen
}

export const range = (count, from = 0) => Array.from({ length: count }, (_, index) => from + index)
export const values = (count) => range(count).map(String)
