/** The limit for a client that awaits each send: a socket that replays one encoded request whenever an answer arrives. */
import { connect } from 'node:net'
import { decodeNativeResponse, encodeNativeRequest, NATIVE_PREAMBLE } from '@millrace/protocol'
import { RecordBatchBuilder } from '@millrace/record'

/** The last version that names its topics, so that no metadata is needed. */
const VERSION = 12
/** Only every so many answers are decoded. Their offsets show that the requests between them were stored too. */
const CHECK_EVERY = 256

/** Never ends. A failure is an uncaught exception. */
export function replaySend(bootstrap: string, topic: string, value: string, onAnswer: () => void): void {
  const request = requestOf(topic, value)
  const buffer = Buffer.alloc(4096)
  let answers = 0
  let firstOffset: number | undefined
  const callback = (bytes: number): boolean => {
    if (bytes !== 4 + buffer.readInt32BE(0)) throw new Error('an answer came in pieces')
    if (answers % CHECK_EVERY === 0) {
      const offset = offsetOf(buffer.subarray(4, bytes))
      if (offset !== (firstOffset ??= offset) + answers) throw new Error('a record was not stored')
    }
    answers++
    socket.write(request)
    onAnswer()
    return true
  }
  const [host, port] = bootstrap.split(':') as [string, string]
  const socket = connect({ host, port: Number(port), noDelay: true, onread: { buffer, callback } })
  socket.write(Buffer.concat([NATIVE_PREAMBLE, request]))
}

function requestOf(name: string, value: string): Buffer {
  const builder = new RecordBatchBuilder({ maxBytes: 2 ** 20 })
  builder.tryAppend(Date.now(), 'order-1000', value)
  const topicData = [{ name, partitionData: [{ index: 0, records: builder.build() }] }]
  const body = { transactionalId: null, acks: -1, timeoutMs: 30_000, topicData }
  return Buffer.concat(encodeNativeRequest('Produce', VERSION, { correlationId: 1, clientId: 'bare' }, body))
}

function offsetOf(frame: Buffer): number {
  const response = decodeNativeResponse('Produce', VERSION, frame)
  const answer = response.kind === 'response' ? response.body.responses[0]?.partitionResponses[0] : undefined
  if (answer?.errorCode !== 0) throw new Error(`the broker refused a record: ${JSON.stringify(response)}`)
  return answer.baseOffset
}
