// Rewrites the places in kafkajs that tracers hook, finding them as tracers do, and prints the calls that pass them.
const Module = require('node:module')

const passed = (globalThis.passed = [])
const noted = (name) => `passed.push('${name}')`
const wrapped = (path) =>
  `\n{ const create = module.exports; module.exports = (given) => (given.cluster.brokerPool && ${noted(path)}, create(given)) }`
const named = (code, name) =>
  code.replace(new RegExp(`const ${name} = \\(\\w+\\) =>`), `$& ${noted(name)} &&`)
const REWRITES = {
  'src/index.js': (code) => code.replace(/class Client .*\s+constructor\(\w+\) \{/, `$& ${noted('Client')};`),
  'src/producer/index.js': (code, path) => code + wrapped(path),
  'src/producer/messageProducer.js': (code) => named(code, 'sendBatch'),
  'src/consumer/index.js': (code, path) => named(code, 'run') + wrapped(path),
}
const compile = Module.prototype._compile
Module.prototype._compile = function (code, file, ...rest) {
  const [, path] = /^kafkajs\/(.*)/.exec(file.split('/node_modules/').at(-1)) ?? []
  return compile.call(this, REWRITES[path]?.(code, path) ?? code, file, ...rest)
}

async function main() {
  const { Kafka } = await import('kafkajs')
  const kafka = new Kafka({ brokers: [process.argv[2]], connectionTimeout: 30_000 })
  const record = { topic: 'hooked', messages: [{ value: 'tea' }] }
  const producer = kafka.producer({ transactionalId: 'hooked' })
  await producer.connect()
  const transaction = await producer.transaction()
  await transaction.send(record)
  await transaction.sendBatch({ topicMessages: [record] })
  await transaction.commit()
  await producer.disconnect()
  // A disconnected producer's refusals pass the hook, and those of an ended transaction do not.
  for (const sender of [producer, transaction])
    await Promise.allSettled([sender.send(record), sender.sendBatch({ topicMessages: [record] })])
  const consumer = kafka.consumer({ groupId: 'hooked', maxWaitTimeInMs: 100 })
  await consumer.subscribe({ topic: 'hooked' })
  await consumer.run()
  await consumer.disconnect()
  console.log(JSON.stringify(passed))
}

main()
