// Prints the spans of one record's path. With the argument `passed`, it hands the API to the clients, as a bundle has
// to.
import * as api from '@opentelemetry/api'
import { InMemorySpanExporter, NodeTracerProvider, SimpleSpanProcessor } from '@opentelemetry/sdk-trace-node'
import { Consumer, Producer, startCluster } from 'millrace'

async function trace(tracing) {
  const exporter = new InMemorySpanExporter()
  new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] }).register()
  const cluster = await startCluster({ controllers: 1, brokers: 1 })
  try {
    const producer = new Producer({ bootstrap: cluster.bootstrap, tracing })
    const consumer = new Consumer({ bootstrap: cluster.bootstrap, tracing })
    await producer.send('flights', { value: 'BOS' })
    await Array.fromAsync(consumer.read('flights', { from: 'earliest', until: 'end' }))
    await Promise.all([producer.close(), consumer.close()])
  } finally {
    await cluster.close()
  }
  return exporter
    .getFinishedSpans()
    .map((span) => `${span.name} ${span.spanContext().traceId}`)
    .join('\n')
}

trace(process.argv[2] === 'passed' ? api : true).then(console.log, (error) => console.log(error.message))
