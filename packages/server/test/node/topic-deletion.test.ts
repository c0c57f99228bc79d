import { nodeEnv } from '@millrace/base/node'
import { connect } from '@millrace/net'
import { ErrorCode } from '@millrace/protocol'
import { expect, test } from 'vitest'
import { Admin } from '../../../client/src/index.ts'
import { freePort } from '../../../../test/rig/free-port.ts'
import { parseEndpoint } from '../../src/config/listener.ts'
import { startEmbeddedServer } from '../../src/embedded-server.ts'

const { INVALID_REQUEST, TOPIC_DELETION_DISABLED } = ErrorCode

test.each(['controller', 'broker'])(
  "delete.topic.enable=false on the %s alone keeps a topic, with Kafka's error codes",
  async (guarded) => {
    const controller = `127.0.0.1:${await freePort()}`
    const shared = { 'controller.quorum.voters': `1@${controller}` }
    await using combined = await startEmbeddedServer({
      settings: {
        ...shared,
        'process.roles': 'broker,controller',
        listeners: `PLAINTEXT://127.0.0.1:0,CONTROLLER://${controller}`,
        'delete.topic.enable': guarded !== 'controller',
      },
    })
    await using broker = await startEmbeddedServer({
      settings: {
        ...shared,
        'process.roles': 'broker',
        'node.id': 2,
        'delete.topic.enable': guarded !== 'broker',
      },
    })
    await using admin = new Admin({ bootstrap: combined.bootstrap })
    await admin.createTopics([{ name: 'kept' }])

    const endpoint = parseEndpoint(broker.bootstrap)!
    const connection = await connect({
      env: nodeEnv(),
      endpoint,
      clientId: 'test',
      wire: 'kafka',
      connectTimeoutMs: 10_000,
    })
    const codesOf = async (version: number): Promise<number[]> => {
      const request = { topicNames: ['kept', 'missing'], timeoutMs: 10_000 }
      const { responses } = await connection.request('DeleteTopics', request, { timeoutMs: 20_000, version })
      return responses.map(({ errorCode }) => errorCode)
    }
    const codes = [await codesOf(2), await codesOf(3)]
    connection.close()
    expect(codes).toEqual([
      [INVALID_REQUEST, INVALID_REQUEST],
      [TOPIC_DELETION_DISABLED, TOPIC_DELETION_DISABLED],
    ])
    expect(JSON.stringify(await admin.listTopics())).toContain('kept')
  },
)
