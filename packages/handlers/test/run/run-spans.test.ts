/** The spans of a run, as OpenTelemetry's own SDK exports them. */
import { expect, it } from 'vitest'
import { recordSpans } from '../../../../test/rig/recorded-spans.ts'
import { inSimulation, orders, range } from './run-rig.ts'

const { api, exporter } = recordSpans()

/** The span of the sender of an order. */
const senderOf = (order) => ({ traceId: `${order + 1}`.repeat(32), spanId: `${order + 1}`.repeat(16) })
const activeSpanId = () => api.trace.getActiveSpan()?.spanContext().spanId
const spanIds = () => exporter.getFinishedSpans().map((span) => span.spanContext().spanId)

function sendTraced(producer, count) {
  const records = range(count).map((order) => {
    const { traceId, spanId } = senderOf(order)
    return { key: 'k', value: String(order), headers: { traceparent: `00-${traceId}-${spanId}-01` } }
  })
  return producer.sendMany(orders, records)
}

it.each(['run', 'work'])(
  'handlers of %s that run at once are each inside their own span, before and after they wait',
  (method) =>
    inSimulation(async ({ sim, consumer, producer }) => {
      await sendTraced(producer, 3)
      const active = []
      const handler = async ({ offset }) => {
        const before = activeSpanId()
        await sim.sleep(10 + offset)
        active.push([before, activeSpanId(), api.trace.getActiveSpan().isRecording()])
      }
      const run = consumer({ tracing: api })[method](orders, handler, {
        concurrency: 3,
        ...(method === 'run' && { order: 'none' }),
      })
      await sim.waitFor(() => run.status().handled === 3)
      expect(active).toEqual(spanIds().map((id) => [id, id, true]))
      expect(exporter.getFinishedSpans()).toMatchObject(
        range(3).map((offset) => ({
          name: 'process orders',
          parentSpanContext: senderOf(offset),
          attributes: { 'messaging.kafka.offset': offset, 'messaging.consumer.group.name': 'billing' },
        })),
      )
    }),
)

it("each attempt has a span in its sender's trace, also after a retry topic and a redrive", () =>
  inSimulation(async ({ sim, consumer, producer, letters }) => {
    await sendTraced(producer, 1)
    const active = []
    const handler = () => {
      if (active.push(activeSpanId()) <= 3) throw new RangeError('not yet')
    }
    const traced = consumer({ tracing: api })
    const retry = { attempts: 2, delaysMs: [5000] }
    const run = traced.run(orders, handler, { retry, onFailure: 'dead-letter' })
    await sim.waitFor(() => run.status().deadLettered === 1)
    const { traceId, spanId } = senderOf(0)
    const traceparent = { key: 'traceparent', value: Buffer.from(`00-${traceId}-${spanId}-01`) }
    expect((await letters())[0].headers).toEqual([traceparent])
    await traced.redrive()
    await sim.waitFor(() => run.status().handled === 1)

    const spans = exporter.getFinishedSpans().filter(({ name }) => name.startsWith('process'))
    expect(spans.map((span) => span.spanContext().spanId)).toEqual(active)
    const failed = { code: api.SpanStatusCode.ERROR, message: 'not yet' }
    expect(spans).toMatchObject(
      [failed, failed, failed, { code: api.SpanStatusCode.UNSET }].map((status) => ({
        name: 'process orders',
        parentSpanContext: senderOf(0),
        status,
      })),
    )
  }))

it('each attempt of a batch, and of its halves, has a span that links to the senders of its messages', () =>
  inSimulation(async ({ sim, consumer, producer }) => {
    await sendTraced(producer, 4)
    const active = []
    const handler = async (messages) => {
      await sim.sleep(1)
      active.push(activeSpanId())
      if (messages.length > 2) throw new Error('too many rows')
    }
    const run = consumer({ tracing: api }).runBatches(orders, handler, { retry: { attempts: 2 } })
    await sim.waitFor(() => run.status().handled === 4)
    expect(spanIds()).toEqual(active)
    expect(exporter.getFinishedSpans()).toMatchObject(
      [range(4), range(4), [0, 1], [2, 3]].map((batch) => ({
        parentSpanContext: undefined,
        links: batch.map((order) => ({ context: senderOf(order) })),
        attributes: { 'messaging.batch.message_count': batch.length },
        status: { code: batch.length > 2 ? api.SpanStatusCode.ERROR : api.SpanStatusCode.UNSET },
      })),
    )
  }))

it("a message without a trace starts its own, and doesn't join that of the message before it", () =>
  inSimulation(async ({ sim, consumer, producer, send }) => {
    await sendTraced(producer, 1)
    await send(2)
    const run = consumer({ tracing: api }).run(orders, () => sim.sleep(1))
    await sim.waitFor(() => run.status().handled === 3)
    const parents = exporter.getFinishedSpans().map((span) => span.parentSpanContext?.spanId)
    expect(parents).toEqual([senderOf(0).spanId, undefined, undefined])
  }))
