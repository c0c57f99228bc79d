// Sends and reads under a tracer, and prints the headers that each handler saw.
// Arguments: the broker, the tracer, the library's name, `require` or `import`, and a name for topics and groups.
const [bootstrap, tracerName, library, loading, topic] = process.argv.slice(2)

const messagesOf = (key) => [{ key, value: 'order', headers: { own: 'kept' } }]
const batchOf = (key) => ({ topicMessages: [{ topic, messages: messagesOf(key) }] })

async function produce(kafka, tracer, createPartitioner) {
  const producer = kafka.producer({ createPartitioner })
  await producer.connect()
  await tracer.span('send', () => producer.send({ topic, messages: messagesOf('send') }))
  await tracer.span('sendBatch', () => producer.sendBatch(batchOf('sendBatch')))
  await tracer.span('refused', () => producer.send({ topic, messages: [{ key: 'refused' }] }).catch(String))
  const transactional = kafka.producer({ createPartitioner, transactionalId: topic, idempotent: true })
  await transactional.connect()
  await tracer.span('transaction', async () => {
    const transaction = await transactional.transaction()
    await transaction.send({ topic, messages: messagesOf('transaction.send') })
    await transaction.sendBatch(batchOf('transaction.sendBatch'))
    await transaction.commit()
    await transaction.send({ topic, messages: messagesOf('ended') }).catch(String)
  })
  await tracer.span('last', () => producer.send({ topic, messages: messagesOf('last') }))
  await Promise.all([producer.disconnect(), transactional.disconnect()])
}

async function consume(kafka, tracer, handler, group) {
  const consumer = kafka.consumer({ groupId: `${topic}-${handler}-${group}`, maxWaitTimeInMs: 100 })
  const { promise: last, resolve } = Promise.withResolvers()
  const seen = []
  // New Relic does not return the promise of `eachMessage`, so a failure there would end the process.
  let fails = tracerName !== 'newrelic' || handler === 'eachBatch'
  const see = async ({ key, headers }) => {
    if (fails) {
      fails = false
      throw new Error('the first attempt fails')
    }
    await tracer.span(`handle ${key}`, () => new Promise(setImmediate))
    const texts = Object.entries(headers).map(([name, value]) => [name, String(value)])
    seen.push({ key: String(key), headers: Object.fromEntries(texts) })
    if (String(key) === 'last') resolve()
  }
  const handlers = {
    eachMessage: ({ message }) => see(message),
    async eachBatch({ batch }) {
      for (const message of batch.messages) await see(message)
    },
  }
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: true })
  await consumer.run({ [handler]: handlers[handler] })
  await last
  await consumer.disconnect()
  return seen
}

async function main() {
  const tracer = await require('./tracers.cjs')[tracerName]()
  const { Kafka, logLevel, Partitioners } = loading === 'import' ? await import(library) : require(library)
  const retry = { retries: 20, initialRetryTime: 50, maxRetryTime: 500 }
  const kafka = new Kafka({
    brokers: [bootstrap],
    connectionTimeout: 30_000,
    retry,
    logLevel: logLevel.NOTHING,
  })
  await produce(kafka, tracer, Partitioners.DefaultPartitioner)
  // A consumer that starts inside a span hands it down to its handlers, and only then does New Relic see `eachBatch`.
  const seen = await Promise.all(
    ['eachMessage', 'eachBatch'].flatMap((handler) => [
      consume(kafka, tracer, handler, 'outside'),
      tracer.span(`start ${handler}`, () => consume(kafka, tracer, handler, 'inside')),
    ]),
  )
  await tracer.stop()
  console.log(JSON.stringify(seen.flat()))
}

void main()
