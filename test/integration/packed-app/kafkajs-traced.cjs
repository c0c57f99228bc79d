// Sends and reads under OpenTelemetry's instrumentation for kafkajs, and prints the spans.
// Arguments: the broker, the library's name, a name for topics and groups, and `patch` to patch the library by hand.
const { SpanKind, SpanStatusCode, trace } = require('@opentelemetry/api')
const { KafkaJsInstrumentation } = require('@opentelemetry/instrumentation-kafkajs')
const {
  InMemorySpanExporter,
  NodeTracerProvider,
  SimpleSpanProcessor,
} = require('@opentelemetry/sdk-trace-node')

const [bootstrap, library, topic, remedy] = process.argv.slice(2)
const exporter = new InMemorySpanExporter()
const provider = new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] })
provider.register()
const instrumentation = new KafkaJsInstrumentation()
if (remedy === 'patch') instrumentation.getModuleDefinitions()[0].patch(require('kafkajs'))

const { Kafka, logLevel, Partitioners } = require(library)
const logged = []
const kafka = new Kafka({
  brokers: [bootstrap],
  connectionTimeout: 30_000,
  retry: { retries: 20, initialRetryTime: 50, maxRetryTime: 500 },
  logLevel: logLevel.ERROR,
  logCreator:
    () =>
    ({ log }) =>
      logged.push(log.message),
})
const tracer = trace.getTracer('shop')
const messagesOf = (key) => [{ key, value: 'order', headers: { own: 'kept' } }]
const batchOf = (key) => ({ topicMessages: [{ topic, messages: messagesOf(key) }] })

async function produce() {
  const createPartitioner = Partitioners.DefaultPartitioner
  const producer = kafka.producer({ createPartitioner })
  await producer.connect()
  await tracer.startActiveSpan('checkout', async (span) => {
    await producer.send({ topic, messages: messagesOf('send') })
    await producer.sendBatch(batchOf('sendBatch'))
    span.end()
  })
  await producer.send({ topic, messages: [{ key: 'refused' }] }).catch(() => 'Its span has the error.')
  const transactional = kafka.producer({ createPartitioner, transactionalId: topic, idempotent: true })
  await transactional.connect()
  const aborted = await transactional.transaction()
  await aborted.send({ topic, messages: messagesOf('aborted') })
  await aborted.abort()
  const committed = await transactional.transaction()
  await committed.send({ topic, messages: messagesOf('transaction.send') })
  await committed.sendBatch(batchOf('transaction.sendBatch'))
  await committed.commit()
  await Promise.all([producer.disconnect(), transactional.disconnect()])
}

/** @returns for each message: its key, its own header, its `traceparent` and the span in which its handler ran */
async function consume(handler) {
  const consumer = kafka.consumer({ groupId: `${topic}-${handler}`, maxWaitTimeInMs: 100 })
  const { promise: last, resolve } = Promise.withResolvers()
  const seen = []
  const see = async ({ key, headers }) => {
    await new Promise(setImmediate)
    const activeId = trace.getActiveSpan()?.spanContext().spanId
    seen.push({
      key: String(key),
      own: String(headers.own),
      traceparent: headers.traceparent?.toString(),
      activeId,
    })
    if (String(key) === 'transaction.sendBatch') resolve()
  }
  const handlers = {
    eachMessage: ({ message }) => see(message),
    eachBatch: async ({ batch }) => {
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
  await produce()
  const [eachMessage, eachBatch] = await Promise.all([consume('eachMessage'), consume('eachBatch')])
  await provider.forceFlush()
  const spans = exporter.getFinishedSpans().map((span) => ({
    id: span.spanContext().spanId,
    traceId: span.spanContext().traceId,
    parentId: span.parentSpanContext?.spanId,
    linkId: span.links[0]?.context.spanId,
    name: span.name,
    kind: SpanKind[span.kind],
    status: SpanStatusCode[span.status.code],
    attributes: span.attributes,
  }))
  console.log(JSON.stringify({ spans, eachMessage, eachBatch, logged }))
}

main()
