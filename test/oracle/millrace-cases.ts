/** Runs the oracle's scenarios on Millrace. No client can tell how many shards a broker has, so any number gives the same responses. */
import { afterAll, beforeAll } from 'vitest'
import { BrokerProcess } from '../rig/broker-process.ts'
import { Cluster } from '../rig/cluster.ts'
import { PATIENT } from '../rig/patient-settings.ts'
import { RawConnection } from '../rig/raw-connection.ts'
import { brokerCases, SETTINGS as BROKER_SETTINGS } from './broker-cases.ts'
import { clusterCases, SETTINGS as CLUSTER_SETTINGS } from './cluster-cases.ts'

export function casesOnOneBroker(shards: object): void {
  let broker: BrokerProcess
  beforeAll(async () => {
    const config = { 'auto.create.topics.enable': false, ...BROKER_SETTINGS, ...shards }
    broker = await BrokerProcess.start({ config })
  })
  afterAll(() => broker[Symbol.asyncDispose]())

  brokerCases('millrace', () => RawConnection.open(broker.port, 'kafka'))
}

export function casesOnThreeBrokers(shards: object): void {
  const settings = { ...PATIENT, ...CLUSTER_SETTINGS }
  const ownSettings = new Map([1, 2, 3].map((id) => [id, { 'broker.rack': `rack-${id}`, ...shards }]))

  clusterCases('millrace', async () => {
    const cluster = await Cluster.start({ controllers: 1, settings, ownSettings })
    return {
      port: (broker) => cluster.node(broker).port,
      pid: (broker) => cluster.node(broker).pid,
      kill: (broker) => cluster.node(broker).kill(),
      spawn: (broker) => cluster.node(broker).spawn(),
      [Symbol.asyncDispose]: () => cluster[Symbol.asyncDispose](),
    }
  })
}
