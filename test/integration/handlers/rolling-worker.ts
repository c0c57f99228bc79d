/**
 * A worker of work-upgrade.systems.test.ts, which prints each attempt. Every job fails twice.
 * Arguments: the bootstrap addresses, the file of the package `millrace` to import, and the worker's name.
 */
const [bootstrap, library, name] = process.argv.slice(2)
const { Consumer } = await import(library)

const log = { debug() {}, info() {}, warn() {}, error() {} }
const consumer = new Consumer({ bootstrap, group: 'mailer', log })
const handle = ({ value }, { number }) => {
  console.log(JSON.stringify({ name, job: String(value), number }))
  if (number < 3) throw new Error('503')
}
const run = consumer.work('mails', handle, { concurrency: 4, retry: { attempts: 1, delaysMs: [500, 4000] } })
process.once('SIGTERM', () => consumer.close())
await run.ready
console.log(JSON.stringify({ name }))
await run.done
