/** Three brokers of Apache Kafka still give the recorded answers. ORACLE_UPDATE=1 records them again. */
import { afterAll, describe } from 'vitest'
import { KafkaCluster } from '../rig/kafka-cluster.ts'
import { clusterCases, comparison, keys, SETTINGS } from './cluster-cases.ts'
import { javaWorks } from './comparison.ts'

/** Kafka notices a killed broker only when its session ends. */
const settings = {
  ...SETTINGS,
  'broker.rack': 'rack-{node}',
  'broker.session.timeout.ms': 4000,
  'broker.heartbeat.interval.ms': 400,
}

describe.runIf(javaWorks())('Apache Kafka', () => {
  afterAll(() => comparison.save(keys))

  clusterCases('kafka', () => KafkaCluster.start({ name: 'kafka-cluster-oracle', settings }))
})
