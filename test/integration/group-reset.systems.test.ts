/** The command line's view and reset of a group with stores, against Apache Kafka. */
import { afterAll, beforeAll, describe } from 'vitest'
import { stateCases } from '../../packages/cli/test/state-cases.ts'
import { javaWorks } from '../oracle/comparison.ts'
import { type Deployment, startKafka } from './handlers/deployment.ts'

describe.runIf(javaWorks())('a group with stores on Apache Kafka', () => {
  let kafka: Deployment
  beforeAll(async () => void (kafka = await startKafka()))
  afterAll(() => kafka[Symbol.asyncDispose]())

  stateCases(() => kafka.bootstrap)
})
