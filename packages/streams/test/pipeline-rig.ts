/** Pipelines whose event time only records advance. A record's value is its event time, or has that in the field `at`. */
import { json, stream, string, topic } from '@millrace/consumer-client'
import { range } from '../../handlers/test/run/run-rig.ts'
import { events, withState } from './state-rig.ts'

/** The key of the records that only advance the watermark. */
const CLOCK = 'clock'

export const LATE_TOPIC = 'store.billing._late'
export const prices = topic('prices', { key: string(), value: json() })

export const time = ({ value }) => value.at ?? value
export const source = (input = events) => stream(input, { time }).filter(({ key }) => key !== CLOCK)
/** Records of the key `a`. */
export const at = (...values) => values.map((value) => ['a', value])
export const withoutHash = (id) => id.replace(/\/\w{32}/, '')
export const describeRecord = (record) => [record.value, record.time, withoutHash(record.id)]
export const passOn = { onRecord: ({ value }, { emit }) => emit(value) }

/** Lists the values of each window. */
export const listing = (window = { sizeMs: 10 }, options = {}) => ({
  window: { graceMs: 0, ...window },
  initial: () => [],
  add: (list, { value }) => [...list, value],
  merge: (earlier, later) => [...earlier, ...later],
  ...options,
})

export const failingAt = (bad) => (record) => {
  if (record.time === bad) throw new Error(`no tariff for ${bad}`)
  return record.value
}

export function withPipeline(test, { partitions = 1, pricePartitions = partitions, ...simulation } = {}) {
  return withState(
    async (rig) => {
      const { sim, producer, consumer, written, finished } = rig
      await sim.createTopic('prices', { partitions: pricePartitions })
      const start = (pipeline, options = {}, member = consumer()) =>
        member.pipeline(pipeline, { idleMs: Infinity, retry: { attempts: 1 }, ...options })
      await test({
        ...rig,
        start,
        /** Runs the pipeline until it has handled its input, and stops it. */
        async drain(...args) {
          const run = await finished(start(...args))
          await sim.sleep(1500)
          await run.close()
          await run.done
        },
        /** Moves the watermark of every partition of these topics. */
        async advance(value = 100_000, inputs = [events, prices]) {
          for (const input of inputs)
            await producer.sendMany(
              input,
              range(input === prices ? pricePartitions : partitions).map((partition) => ({
                key: CLOCK,
                value,
                partition,
              })),
            )
        },
        values: async (count) => (await written(count)).map(([, value]) => value),
        failures: async () => (await rig.letters()).map(({ failure }) => failure),
        async late(count = 0) {
          await sim.waitForRecords(LATE_TOPIC, count)
          const messages = await Array.fromAsync(
            consumer().read(LATE_TOPIC, { from: 'earliest', until: 'end' }),
          )
          return messages.map((message) => ({
            key: String(message.key),
            value: String(message.value),
            time: Number(message.header('millrace.time')),
            ...JSON.parse(withoutHash(message.header('millrace.late'))),
          }))
        },
      })
    },
    { partitions, ...simulation },
  )
}
