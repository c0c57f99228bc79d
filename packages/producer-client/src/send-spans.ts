/** Puts a span around each `send` and `sendMany`, and the span's context into the records' headers. */
import type { MessagingTracer } from '@millrace/client'
import type { RecordHeaderInput } from '@millrace/record'
import { encodeHeaders } from './encode-record.ts'
import type { BulkRecords, ProducerRecord, RecordResult, SendManyResult } from './producer-record.ts'
import { GIVEN_RECORD } from './record-fields.ts'

/** Wraps `send` in a span. `send` is called synchronously, which preserves the order of records. */
export async function tracedSend<Key, Value, Result extends Partial<RecordResult> = RecordResult>(
  tracer: MessagingTracer,
  topic: string,
  record: ProducerRecord<Key, Value>,
  send: (record: ProducerRecord<Key, Value>) => Promise<Result>,
): Promise<Result> {
  const headers = encodeHeaders(record.headers ?? [], topic)
  const span = tracer.startSend(topic, headers, { isTombstone: record.value === null })
  try {
    const result = await send(withHeaders(record, replaceTraceContext(headers, span.headers())))
    span.end(result)
    return result
  } catch (error) {
    span.fail(error)
    throw error
  }
}

/** Uses one span per call. Records keep an existing trace context, so that copying a topic doesn't break traces. */
export async function tracedSendMany<Key, Value>(
  tracer: MessagingTracer,
  topic: string,
  records: BulkRecords<Key, Value>,
  sendMany: (records: BulkRecords<Key, Value>) => Promise<SendManyResult>,
): Promise<SendManyResult> {
  const span = tracer.startSend(topic, [])
  const context = span.headers()
  const addTraceContext = (record: ProducerRecord<Key, Value>): ProducerRecord<Key, Value> => {
    const headers = encodeHeaders(record.headers ?? [], topic)
    return withHeaders(record, hasTraceParent(headers) ? headers : replaceTraceContext(headers, context))
  }
  try {
    const stamped =
      Symbol.asyncIterator in records ? mapAsync(records, addTraceContext) : mapSync(records, addTraceContext)
    const result = await sendMany(stamped)
    span.end(result)
    return result
  } catch (error) {
    span.fail(error)
    throw error
  }
}

function hasTraceParent(headers: readonly RecordHeaderInput[]): boolean {
  return headers.some(({ key }) => key.toLowerCase() === 'traceparent')
}

function replaceTraceContext(
  headers: readonly RecordHeaderInput[],
  context: readonly RecordHeaderInput[],
): RecordHeaderInput[] {
  const replaced = context.map(({ key }) => key.toLowerCase())
  // Drop the old `tracestate` too, because it belongs to the `traceparent` that is replaced.
  if (hasTraceParent(context)) replaced.push('tracestate')
  return [...headers.filter(({ key }) => !replaced.includes(key.toLowerCase())), ...context]
}

/** Copies field by field, because the record may be a consumed message, whose getters a spread would miss. */
function withHeaders<Key, Value>(
  record: ProducerRecord<Key, Value>,
  headers: readonly RecordHeaderInput[],
): ProducerRecord<Key, Value> {
  const { key, value, partition, timestamp, retry } = record
  return { key, value, partition, timestamp, retry, headers, [GIVEN_RECORD]: record } as ProducerRecord<
    Key,
    Value
  >
}

function* mapSync<Item>(items: Iterable<Item>, map: (item: Item) => Item): Iterable<Item> {
  for (const item of items) yield map(item)
}

/**
 * Maps an async iterable. This is not an async generator, because a generator's `return` waits for its pending `next`. An idle
 * input could then not be closed until it yields another record.
 */
function mapAsync<Item>(items: AsyncIterable<Item>, map: (item: Item) => Item): AsyncIterable<Item> {
  return {
    [Symbol.asyncIterator]() {
      const iterator = items[Symbol.asyncIterator]()
      const close = async (): Promise<IteratorResult<Item>> =>
        (await iterator.return?.()) ?? { done: true, value: undefined }
      return {
        async next() {
          const result = await iterator.next()
          try {
            return result.done === true ? result : { value: map(result.value) }
          } catch (error) {
            await close()
            throw error
          }
        },
        return: close,
      }
    },
  }
}
