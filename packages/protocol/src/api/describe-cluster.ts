/** DescribeCluster: cluster id, controller and brokers (KIP-700), controllers (KIP-919), fenced brokers (KIP-1073). */
import { NO_NODE } from '@millrace/base'
import { defineApi, type ResponseBody } from '../schema/define-api.ts'
import { array, bool, int16, int32, int8, nodeId, string, struct, timestampMs } from '../schema/field.ts'
import { clusterActions } from '../schema/resource.ts'

export const describeCluster = defineApi({
  key: 60,
  name: 'DescribeCluster',
  servedBy: { broker: 'any-shard', controller: 'any-controller' },
  versions: '0-2',
  flexible: '0+',
  served: '0-2',
  request: {
    includeClusterAuthorizedOperations: bool({ default: false }),
    /** 1 brokers, 2 controllers. */
    endpointType: int8({ versions: '1+', default: 1 }),
    includeFencedBrokers: bool({ versions: '2+', default: false }),
    /** Asks a broker for `security`. Not part of Kafka's schema. */
    includeSecurity: bool({ default: false, nativeOnly: true }),
  },
  response: {
    throttleTimeMs: int32({ default: 0 }),
    errorCode: int16({ default: 0 }),
    errorMessage: string({ nullable: '0+', default: null }),
    endpointType: int8({ versions: '1+', default: 1, ignorable: true }),
    clusterId: string(),
    controllerId: nodeId({ default: NO_NODE }),
    brokers: array(
      struct({
        brokerId: nodeId(),
        host: string(),
        port: int32(),
        rack: string({ nullable: '0+', default: null }),
        isFenced: bool({ versions: '2+', default: false, ignorable: true }),
        /** The broker is running, but its disk is full. Not part of Kafka's schema. */
        isDiskFull: bool({ tag: 10_000, default: false, ignorable: true }),
        /** Why the controller has demoted the broker, as a clause; empty if it has not. Not part of Kafka's schema. */
        demotion: string({ tag: 10_001, default: '', ignorable: true }),
      }),
    ),
    /** A bit field of the authorized operations; −2³¹ if not requested. */
    clusterAuthorizedOperations: int32({ default: -0x80000000 }),
    /** The responding node's security report; null if not requested. Not part of Kafka's schema. */
    security: struct(
      {
        certificates: array(
          struct({
            listener: string(),
            /** One of `certificate` (in the node's own chain), `authority` (a trusted CA) or `revocation list`. */
            kind: string(),
            /** The certificate's subject, or a revocation list's issuer. */
            subject: string(),
            /** In hex; empty for a revocation list. */
            serial: string(),
            /** From this time on, the node warns of the expiry. */
            renewAtMs: timestampMs(),
            expiresAtMs: timestampMs(),
          }),
        ),
        /** The listeners that still accept unsecured connections because of `security.transition`. */
        transitionListeners: array(string()),
        /**
         * The most recent clients that were accepted only because `security.transition` is set. `lacks` says what the client did
         * not use: `tls`, `login` (SASL) or `tls+login`.
         */
        transitionClients: array(
          struct({
            listener: string(),
            clientId: string(),
            address: string(),
            lacks: string(),
            lastSeenMs: timestampMs(),
          }),
        ),
      },
      { nullable: '0+', default: null, nativeOnly: true },
    ),
  },
  resources: ({ includeSecurity }, { listener }) => {
    if (listener === 'controller') return clusterActions('Alter')
    return includeSecurity ? clusterActions('Describe') : []
  },
  refuse: (_request, rejection) => ({ ...rejection, clusterId: '', brokers: [] }),
})

type DescribeClusterResponse = ResponseBody<typeof describeCluster>
/** What a node reports about its own security in a DescribeCluster response. */
export type NodeSecurityReport = NonNullable<DescribeClusterResponse['security']>
