/** BrokerHeartbeat: a broker keeps its session alive, and asks to be unfenced or to shut down (KIP-631, KIP-858). */
import { NO_OFFSET } from '@millrace/base'
import { defineApi } from '../schema/define-api.ts'
import { array, bool, int8, int16, int32, int64, nodeId, offset, struct, uuid } from '../schema/field.ts'
import { clusterActions } from '../schema/resource.ts'

const demotion = struct({ brokerId: nodeId(), fault: int8() })

export const brokerHeartbeat = defineApi({
  key: 63,
  name: 'BrokerHeartbeat',
  servedBy: { controller: 'active-controller' },
  versions: '0-1',
  flexible: '0+',
  served: '1',
  isFrequent: true,
  request: {
    brokerId: nodeId(),
    /** The epoch that BrokerRegistration returned. */
    brokerEpoch: int64({ default: -1 }),
    /** The offset up to which the broker has applied the metadata log. */
    currentMetadataOffset: offset(),
    wantFence: bool(),
    wantShutDown: bool(),
    offlineLogDirs: array(uuid(), { versions: '1+', tag: 0, default: [] }),
    /** The broker has a full disk. Not part of Kafka's schema. */
    isDiskFull: bool({ tag: 10_000, default: false, ignorable: true }),
    /** The broker's current flush latency; −1 if unknown. This field and the next three are not part of Kafka's schema. */
    flushMs: int32({ tag: 10_010, default: -1, ignorable: true }),
    /** The `BrokerFault` that the broker has detected in itself. */
    localFault: int8({ tag: 10_011, default: 0, ignorable: true }),
    unreachableBrokers: array(nodeId(), { tag: 10_012, default: [], ignorable: true }),
    /** Echoes `demotedBrokers` from the last response, so that the demotions survive a controller failover. */
    demotedBrokers: array(demotion, { tag: 10_013, default: [], ignorable: true }),
    /** No shard serves with users or ACLs from before this offset, even if it is blocked. Not part of Kafka's schema. */
    enforcedOffset: offset({ tag: 10_020, default: NO_OFFSET, ignorable: true }),
  },
  response: {
    throttleTimeMs: int32({ default: 0 }),
    errorCode: int16({ default: 0 }),
    isCaughtUp: bool({ default: false }),
    isFenced: bool({ default: true }),
    /** The broker leads nothing any more: it may stop. */
    shouldShutDown: bool({ default: false }),
    /** The metadata log's last offset, including any records that this heartbeat caused. Not part of Kafka's schema. */
    decidedOffset: offset({ tag: 10_000, default: NO_OFFSET, ignorable: true }),
    /** The controller's `broker.session.timeout.ms`. Not part of Kafka's schema. */
    sessionTimeoutMs: int32({ tag: 10_001, default: -1, ignorable: true }),
    /** All demoted brokers, each with its `BrokerFault`. Not part of Kafka's schema. */
    demotedBrokers: array(demotion, { tag: 10_010, default: [], ignorable: true }),
    /** Asks the broker to measure its flush latency even while it is idle. Not part of Kafka's schema. */
    wantsFlushProbe: bool({ tag: 10_011, default: false, ignorable: true }),
    /** The wall time of each node; −1 if it has reported none. Not part of Kafka's schema. */
    clocks: array(struct({ nodeId: nodeId(), wallMs: int64() }), {
      tag: 10_050,
      default: [],
      ignorable: true,
    }),
    /** The metadata log's last committed offset. Not part of Kafka's schema. */
    committedOffset: offset({ tag: 10_060, default: NO_OFFSET, ignorable: true }),
  },
  resources: () => clusterActions('ClusterAction'),
  refuse: (_request, { errorCode }) => ({ errorCode }),
})
