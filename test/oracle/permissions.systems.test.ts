/** Apache Kafka still gives the recorded verdicts of the permission table. ORACLE_UPDATE=1 records them again. */
import { afterAll, beforeAll, describe, it } from 'vitest'
import { freePort } from '../rig/free-port.ts'
import { KafkaCluster } from '../rig/kafka-cluster.ts'
import { Comparison, javaWorks } from './comparison.ts'
import { LONG_SESSIONS, prepare } from './permission-table/callers.ts'
import { Callers, RECORDING, tableRows } from './permission-table/table.ts'

const SCRAM = 'org.apache.kafka.common.security.scram.ScramLoginModule required;'

describe.runIf(javaWorks())('Apache Kafka', () => {
  const comparison = new Comparison(RECORDING, new Map())
  const running = new AsyncDisposableStack()
  let callers: Callers

  beforeAll(async () => {
    const ports = { broker: await freePort(), controller: await freePort() }
    const kafka = await KafkaCluster.start({
      name: 'kafka-permissions',
      nodes: 1,
      listeners: [`SASL_PLAINTEXT://127.0.0.1:${ports.broker}`],
      controllerListeners: [`GUARDED://127.0.0.1:${ports.controller}`],
      settings: {
        ...LONG_SESSIONS,
        'controller.listener.names': 'CONTROLLER,GUARDED',
        'listener.security.protocol.map':
          'CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,GUARDED:SASL_PLAINTEXT',
        'sasl.enabled.mechanisms': 'SCRAM-SHA-256',
        'listener.name.sasl_plaintext.scram-sha-256.sasl.jaas.config': SCRAM,
        'listener.name.guarded.scram-sha-256.sasl.jaas.config': SCRAM,
        'connection.failed.authentication.delay.ms': 0,
        'auto.create.topics.enable': true,
        'authorizer.class.name': 'org.apache.kafka.metadata.authorizer.StandardAuthorizer',
        // Kafka's own connections, and those that prepare the cluster, use PLAINTEXT.
        'super.users': 'User:ANONYMOUS',
        'offsets.topic.num.partitions': 1,
        'share.coordinator.state.topic.num.partitions': 1,
        'transaction.state.log.num.partitions': 1,
      },
    })
    running.use(kafka)
    const prepared = running.use(await prepare({ bootstrap: `127.0.0.1:${kafka.port(1)}` }))
    callers = running.use(new Callers(ports, 'kafka', prepared))
  })

  afterAll(async () => {
    comparison.save(tableRows.map(({ key }) => key))
    await running.disposeAsync()
  })

  it.for(tableRows.map((row) => [row.key, row] as const))('%s', async ([key, row]) => {
    comparison.kafka(key, await callers.ask(row))
  })
})
