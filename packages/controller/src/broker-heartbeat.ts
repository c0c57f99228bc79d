/**
 * BrokerHeartbeat: decides what a registered broker may do next (KIP-631). A broker stays fenced until it has applied the
 * metadata log up to its own registration record. An unfenced broker may lead partitions. In a controlled shutdown, the broker
 * first hands over its leaderships, and is fenced once the other brokers have learned of the new leaders.
 *
 * A heartbeat that changes nothing costs one lookup of a registration.
 */
import type { BrokerImage, MetadataRecord } from '@millrace/metadata'
import { ErrorCode, metadataRecord, type RequestOf, type ResponseInputOf } from '@millrace/protocol'
import type { DecidedChanges, Decision, DecisionContext } from './decision.ts'
import { buildFencingChanges } from './fence-broker.ts'
import { changesForUnfencedBroker, changesForShutdown } from './leader-election.ts'
import { needsFencing } from './step-down.ts'

type Request = RequestOf<'BrokerHeartbeat'>
type Response = ResponseInputOf<'BrokerHeartbeat'>

interface BrokerTransition extends DecidedChanges {
  readonly isFenced: boolean
  readonly shouldShutDown: boolean
}

/** Errors: BROKER_ID_NOT_REGISTERED, STALE_BROKER_EPOCH (another process of this id has registered since). */
export function handleBrokerHeartbeat(request: Request, context: DecisionContext): Decision<Response> {
  const broker = context.image.brokers.get(request.brokerId)
  if (broker === undefined) return rejectHeartbeat(ErrorCode.BROKER_ID_NOT_REGISTERED)
  if (broker.epoch !== request.brokerEpoch) return rejectHeartbeat(ErrorCode.STALE_BROKER_EPOCH)
  const isCaughtUp = request.currentMetadataOffset >= broker.epoch
  const wanted = needsFencing(request, context) ? { ...request, wantFence: true } : request
  const { isFenced, shouldShutDown, ...changes } = broker.fenced
    ? handleFencedBroker(wanted, broker, isCaughtUp, context)
    : handleUnfencedBroker(wanted, broker, context)
  return { ...changes, response: { isCaughtUp, isFenced, shouldShutDown } }
}

function rejectHeartbeat(errorCode: number): Decision<Response> {
  return { records: [], response: { errorCode } }
}

function handleFencedBroker(
  { wantFence, wantShutDown }: Request,
  broker: BrokerImage,
  isCaughtUp: boolean,
  context: DecisionContext,
): BrokerTransition {
  if (wantShutDown) return { records: [], isFenced: true, shouldShutDown: true }
  if (wantFence || !isCaughtUp) return { records: [], isFenced: true, shouldShutDown: false }
  // A controlled shutdown is never undone: this process gets no more leaderships.
  const elections = broker.inControlledShutdown ? NO_CHANGES : changesForUnfencedBroker(context, broker.id)
  const { records, uncleanElections } = elections
  return {
    records: [registrationChangeRecord(broker, { fenced: -1 }), ...records],
    uncleanElections,
    ...KEEP_RUNNING,
  }
}

function handleUnfencedBroker(
  request: Request,
  broker: BrokerImage,
  context: DecisionContext,
): BrokerTransition {
  if (request.wantFence) {
    return { ...buildFencingChanges(broker, context), isFenced: true, shouldShutDown: request.wantShutDown }
  }
  if (!request.wantShutDown) return { records: [], ...KEEP_RUNNING }
  const { records, uncleanElections } = changesForShutdown(context, broker.id)
  const begin = broker.inControlledShutdown
    ? []
    : [registrationChangeRecord(broker, { inControlledShutdown: 1 })]
  if (records.length > 0) return { records: [...begin, ...records], uncleanElections, ...KEEP_RUNNING }
  if (!isHandoverKnown(broker, context)) return { records: [], ...KEEP_RUNNING }
  // Let the broker stop. If it still leads any partitions, no other replica could take them over.
  // The metadata shows that it has shut down, unlike a broker that was fenced while it may still serve clients.
  const fencing = buildFencingChanges(broker, context)
  return { ...fencing, records: [...begin, ...fencing.records], isFenced: true, shouldShutDown: true }
}

const NO_CHANGES = { records: [], uncleanElections: [] } as const
const KEEP_RUNNING = { isFenced: false, shouldShutDown: false } as const

/**
 * Whether all other live brokers have applied the metadata records that moved leaderships away from this broker. Until they have,
 * they still direct clients to this broker.
 */
function isHandoverKnown({ id, epoch }: BrokerImage, { image, sessions }: DecisionContext): boolean {
  const handedOver = sessions.shutdownOffset(id, epoch)
  for (const other of image.brokers.values()) {
    if (other.id === id || other.fenced) continue
    const applied = sessions.appliedOffset(other.id, other.epoch)
    if (applied !== null && applied < handedOver) return false
  }
  return true
}

function registrationChangeRecord(
  { id: brokerId, epoch: brokerEpoch }: BrokerImage,
  change: { readonly fenced?: -1; readonly inControlledShutdown?: 1 },
): MetadataRecord {
  return metadataRecord('BrokerRegistrationChangeRecord', { brokerId, brokerEpoch, ...change })
}
