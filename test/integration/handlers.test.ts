/** `run` and `runBatches` behave the same on Millrace and on Apache Kafka. The cases mostly wait, so they run at once. */
import { afterAll, beforeAll, describe } from 'vitest'
import { javaWorks } from '../oracle/comparison.ts'
import { type Deployment, startKafka, startMillrace } from './handlers/deployment.ts'
import { failures } from './handlers/failures.ts'
import { permissions } from './handlers/permissions.ts'
import { processes } from './handlers/processes.ts'
import { restarts } from './handlers/restarts.ts'

const deployments = [
  { name: 'Millrace', start: startMillrace },
  ...(javaWorks() ? [{ name: 'Apache Kafka', start: startKafka }] : []),
]

describe.concurrent.each(deployments)('handlers on $name', ({ start }) => {
  let deployment: Deployment | undefined
  beforeAll(async () => {
    deployment = await start()
  })
  afterAll(() => deployment?.[Symbol.asyncDispose]())
  const current = (): Deployment => deployment!

  restarts(current)
  processes(current)
  failures(current)
  // Millrace has no ACLs.
  if (start === startKafka) permissions(current)
})
