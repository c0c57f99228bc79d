/** Puts a login with a mechanism that Millrace's brokers lack before a plaintext broker. Like Kafka, it takes one request at a time. */
import { once } from 'node:events'
import { connect, createServer, type Socket } from 'node:net'
import { decodeKafkaRequest, encodeKafkaResponse, ErrorCode, NATIVE_CLIENT_NAME } from '@millrace/protocol'

/** The answer to one message. `step` counts the messages of a login from 0. */
type Judge = (message: string, step: number) => { answer: string; isDone: boolean } | 'refuse' | 'hang up'

export interface GateOptions {
  readonly port: number
  readonly brokerPort: number
  readonly mechanism: string
  readonly judge: Judge
  readonly sessionMs?: number
}

export async function openLoginGate({ port, brokerPort, mechanism, judge, sessionMs = 0 }: GateOptions) {
  const seen = { renewals: 0, withoutLogin: [] as string[] }
  const sockets = new Set<Socket>()

  async function serve(client: Socket, broker: Socket): Promise<void> {
    const answers = framesOf(broker)
    let [step, logins, isLoggedIn] = [0, 0, false]
    for await (const frame of framesOf(client)) {
      const { api, version, correlationId, body } = decodeKafkaRequest(frame.subarray(4))
      const reply = (fields: object) =>
        client.write(Buffer.concat(encodeKafkaResponse(api, version, correlationId, fields)))
      if (api === 'SaslHandshake') {
        ;[step, isLoggedIn] = [0, false]
        const errorCode = body.mechanism === mechanism ? 0 : ErrorCode.UNSUPPORTED_SASL_MECHANISM
        reply({ errorCode, mechanisms: [mechanism] })
      } else if (api === 'SaslAuthenticate') {
        const verdict = judge(body.authBytes.toString(), step++)
        if (verdict === 'hang up') return
        if (verdict === 'refuse') {
          const errorCode = ErrorCode.SASL_AUTHENTICATION_FAILED
          reply({ errorCode, errorMessage: 'Access denied', authBytes: Buffer.alloc(0) })
          continue
        }
        isLoggedIn = verdict.isDone
        if (isLoggedIn && logins++ > 0) seen.renewals += 1
        reply({ errorCode: 0, authBytes: Buffer.from(verdict.answer), sessionLifetimeMs: sessionMs })
      } else if (isLoggedIn || api === 'ApiVersions') {
        // Under another name, the client is not offered Millrace's own wire.
        const nameAt = api === 'ApiVersions' ? frame.lastIndexOf(NATIVE_CLIENT_NAME) : -1
        if (nameAt >= 0) frame.write('x', nameAt)
        broker.write(frame)
        client.write((await answers.next()).value ?? '')
      } else return void seen.withoutLogin.push(api)
    }
  }

  const server = createServer({ noDelay: true }, (client) => {
    const pair = [client, connect({ host: '127.0.0.1', port: brokerPort, noDelay: true })] as const
    const drop = () => pair.forEach((socket) => socket.destroy())
    for (const socket of pair) sockets.add(socket.on('error', drop))
    serve(...pair).then(drop, (error) => {
      // Either side may go at any time.
      drop()
      if (!/^(ECONNRESET|EPIPE|ERR_STREAM_PREMATURE_CLOSE)$/.test(error.code)) throw error
    })
  })
  await once(server.listen(port, '127.0.0.1'), 'listening')
  const dropAll = () => sockets.forEach((socket) => socket.destroy())
  return {
    seen,
    dropAll,
    async close() {
      dropAll()
      await once(server.close(), 'close')
    },
  }
}

/** Each frame begins with its length. */
async function* framesOf(socket: Socket): AsyncGenerator<Buffer, undefined> {
  let bytes = Buffer.alloc(0)
  for await (const chunk of socket) {
    bytes = Buffer.concat([bytes, chunk])
    while (bytes.length >= 4 && bytes.length >= 4 + bytes.readInt32BE()) {
      yield bytes.subarray(0, 4 + bytes.readInt32BE())
      bytes = bytes.subarray(4 + bytes.readInt32BE())
    }
  }
}
