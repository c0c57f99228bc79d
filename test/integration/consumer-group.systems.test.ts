/** Our consumer in groups on Apache Kafka. */
import { describe } from 'vitest'
import { javaWorks } from '../oracle/comparison.ts'
import { KafkaCluster } from '../rig/kafka-cluster.ts'
import { QUICK_CONSUMER_GROUPS, QUICK_COORDINATORS } from '../rig/quick-coordinators.ts'
import { consumerGroupCases } from './consumer-group-cases.ts'

describe.runIf(javaWorks())('a consumer group on Apache Kafka', () => {
  consumerGroupCases(
    async (running) => {
      const settings = { ...QUICK_COORDINATORS, ...QUICK_CONSUMER_GROUPS }
      const kafka = await KafkaCluster.start({ name: 'kafka-groups', nodes: 1, settings })
      return `127.0.0.1:${running.use(kafka).port(1)}`
    },
    { isKafka: true },
  )
})
