/** BrokerRegistration: a broker that starts tells the controller its identity and listeners (KIP-631, KIP-858, KIP-966). */
import { defineApi } from '../schema/define-api.ts'
import { array, bool, int16, int32, int64, nodeId, string, struct, uuid } from '../schema/field.ts'
import { clusterActions } from '../schema/resource.ts'
import { listenerFields } from './endpoint-fields.ts'
import { clusterBootstrapFields } from './cluster-bootstrap-fields.ts'

export const brokerRegistration = defineApi({
  key: 62,
  name: 'BrokerRegistration',
  servedBy: { controller: 'active-controller' },
  versions: '0-4',
  flexible: '0+',
  served: '4',
  request: {
    brokerId: nodeId(),
    clusterId: string(),
    /** A random id, new at each start of the process. */
    incarnationId: uuid(),
    listeners: array(struct({ ...listenerFields, securityProtocol: int16() })),
    features: array(struct({ name: string(), minSupportedVersion: int16(), maxSupportedVersion: int16() })),
    rack: string({ nullable: '0+' }),
    /** Used by Kafka's migration from ZooKeeper; never set here. */
    isMigratingZkBroker: bool({ versions: '1+', default: false }),
    logDirs: array(uuid(), { versions: '2+', default: [], ignorable: true }),
    /** Broker epoch of the previous process if it shut down cleanly; otherwise −1. */
    previousBrokerEpoch: int64({ versions: '3+', default: -1, ignorable: true }),
    /**
     * Whether this broker's default flush policy (`log.flush.policy`) acknowledges records before flushing them, so that a crash
     * may lose them. Not part of Kafka's schema.
     */
    acknowledgesUnflushed: bool({ tag: 10_000, default: false, ignorable: true }),
    ...clusterBootstrapFields('0+', 10_001),
    /** How many replicas fit into the broker's memory; −1 if unknown. Not part of Kafka's schema. */
    replicasMax: int32({ tag: 10_040, default: -1, ignorable: true }),
  },
  response: {
    throttleTimeMs: int32({ default: 0 }),
    errorCode: int16({ default: 0 }),
    /** −1 if the registration failed. */
    brokerEpoch: int64({ default: -1 }),
  },
  resources: () => clusterActions('ClusterAction'),
  refuse: (_request, { errorCode }) => ({ errorCode }),
})
