/** Three brokers of Millrace or of Apache Kafka. Brokers 2 and 3 can be killed without losing the controller. */
import { Cluster } from '../../rig/cluster.ts'
import { KafkaCluster } from '../../rig/kafka-cluster.ts'
import { PATIENT } from '../../rig/patient-settings.ts'
import { QUICK_COORDINATORS } from '../../rig/quick-coordinators.ts'

const SETTINGS = {
  ...QUICK_COORDINATORS,
  'transaction.abort.timed.out.transaction.cleanup.interval.ms': 500,
  // The flights are from 2001. If a job's own topics kept such records only for a week, Apache Kafka would delete them at once.
  'log.retention.check.interval.ms': 1000,
}

export interface Brokers extends AsyncDisposable {
  readonly bootstrap: string
  kill(id: 2 | 3): Promise<void>
  spawn(id: 2 | 3): Promise<void>
}

export async function startMillrace(): Promise<Brokers> {
  const cluster = await Cluster.start({ controllers: 1, settings: { ...SETTINGS, ...PATIENT, shards: 0 } })
  return {
    bootstrap: cluster.bootstrap,
    kill: (id) => cluster.node(id).kill(),
    spawn: (id) => cluster.node(id).spawn(),
    [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
  }
}

export async function startKafka(): Promise<Brokers> {
  const settings = { ...SETTINGS, 'log.initial.task.delay.ms': 1000 }
  const cluster = await KafkaCluster.start({ name: 'kafka-flight-windows', settings })
  return {
    bootstrap: [1, 2, 3].map((id) => `127.0.0.1:${cluster.port(id)}`).join(),
    kill: (id) => cluster.kill(id),
    spawn: (id) => cluster.spawn(id),
    [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
  }
}
