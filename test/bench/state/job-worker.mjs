/** A job of stream-jobs.ts, on the compiled packages of any checkout. */
import { pathToFileURL } from 'node:url'

const [checkout, job, bootstrap, group, input, to, stateDirectory, ...numbers] = process.argv.slice(2)
const [commitIntervalMs, sizeMs, graceMs] = numbers.map(Number)
const { Consumer, json, stream, string, topic } = await import(
  pathToFileURL(`${checkout}/packages/consumer-client/dist/index.js`).href
)

const consumer = new Consumer({ bootstrap, group })
const [visits, pages] = [input, to].map((name) => topic(name, { key: string(), value: string() }))
const pageOf = ({ value }) => value.slice(0, value.indexOf(' '))
const count = { window: { sizeMs, graceMs }, initial: () => 0, add: (sum) => sum + 1 }
const stateless = { from: 'earliest', commitIntervalMs }
const stateful = { ...stateless, idleMs: Infinity, stateDirectory }

const jobs = {
  transform: () =>
    consumer.transform(
      visits,
      (visit, output) => output.send(pages, { key: visit.key, value: pageOf(visit) }),
      stateless,
    ),
  aggregate: () => consumer.aggregate(visits, { ...stateful, ...count, to }),
  'aggregate-by': () => consumer.aggregate(visits, { ...stateful, ...count, by: pageOf, to }),
  pipeline: () =>
    consumer.pipeline(
      stream(visits)
        .filter(({ value }) => !value.endsWith('robot'))
        .map(pageOf)
        .keyBy('page', ({ value }) => value)
        .aggregate('count', count)
        .to(to),
      stateful,
    ),
  process: () =>
    consumer.pipeline(
      stream(visits)
        .keyBy('page', pageOf)
        .process('sorted', { onRecord: (_, { emit }) => emit(1) })
        .aggregate('count', count)
        .to(to),
      stateful,
    ),
  billing: () =>
    consumer.pipeline(
      stream(topic(input, { key: string(), value: json() }))
        .deduplicate('seen', { id: ({ value }) => value.id, withinMs: 86_400_000 })
        .keyBy('customer', ({ value }) => value.customer)
        .joinTable('priced', topic(`${group}-prices`, { key: string(), value: json() }), {
          combine: ({ units }, price) => units * price,
        })
        .aggregate('cents', { ...count, add: (cents, { value }) => cents + value })
        .to(to),
      stateful,
    ),
}
// Node writes a CPU profile only if the process exits by itself.
process.once('SIGTERM', () => process.exit())
await jobs[job]().done
