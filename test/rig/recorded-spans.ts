/** OpenTelemetry's own SDK for a test file. It is unregistered afterwards, because unit test files share a process. */
import * as api from '@opentelemetry/api'
import { InMemorySpanExporter, NodeTracerProvider, SimpleSpanProcessor } from '@opentelemetry/sdk-trace-node'
import { afterAll, beforeAll, beforeEach } from 'vitest'

/** @returns the API, and an exporter that has the spans of the current test */
export function recordSpans(): { readonly api: typeof api; readonly exporter: InMemorySpanExporter } {
  const exporter = new InMemorySpanExporter()
  const provider = new NodeTracerProvider({ spanProcessors: [new SimpleSpanProcessor(exporter)] })
  beforeAll(() => provider.register())
  beforeEach(() => exporter.reset())
  afterAll(async () => {
    await provider.shutdown()
    for (const part of [api.trace, api.context, api.propagation]) part.disable()
  })
  return { api, exporter }
}
