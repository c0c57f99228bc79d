/**
 * BrokerRegistration: a broker process joins the cluster (KIP-631). The broker is fenced until it has caught up with the metadata
 * log. Its broker epoch is the offset of its registration record, which distinguishes the process from all earlier ones.
 *
 * A restarted broker leads no partitions and is removed from the ISRs wherever possible, because its previous process may have
 * acknowledged unflushed records (KIP-903). Whether it stays an eligible leader replica depends on how the previous process ended
 * (KIP-966).
 */
import { ZERO_UUID } from '@millrace/base'
import {
  type BrokerImage,
  featureLevel,
  type MetadataImage,
  type PartitionImage,
  maxSupportedLevel,
} from '@millrace/metadata'
import { ErrorCode, metadataRecord, type RequestOf, type ResponseInputOf } from '@millrace/protocol'
import { type Decision, type DecisionContext, type LiveSessions, recordOffset } from './decision.ts'
import { mayLoseAckedRecords } from './flush-policies.ts'
import { changesForNewProcess } from './leader-election.ts'

type Request = RequestOf<'BrokerRegistration'>
type Response = ResponseInputOf<'BrokerRegistration'>

/**
 * If the same process registers again, it gets its existing epoch and nothing changes.
 * Errors: INCONSISTENT_CLUSTER_ID, DUPLICATE_BROKER_REGISTRATION (another process of this id is running),
 * INVALID_REGISTRATION (no listener, duplicate listener names or directories, no incarnation id), UNSUPPORTED_VERSION
 * (the broker's software can't read what the cluster's feature levels allow).
 */
export function handleBrokerRegistration(request: Request, context: DecisionContext): Decision<Response> {
  const { image, sessions } = context
  const registered = image.brokers.get(request.brokerId)
  const errorCode = validateRegistration(request, registered, image, sessions)
  if (errorCode !== ErrorCode.NONE) return { records: [], response: { errorCode } }
  if (registered?.incarnationId === request.incarnationId) {
    return { records: [], response: { brokerEpoch: registered.epoch } }
  }
  // The registration must be the decision's first record, because the broker epoch is that record's offset.
  const brokerEpoch = recordOffset(image, 0)
  const registration = metadataRecord('RegisterBrokerRecord', {
    brokerId: request.brokerId,
    incarnationId: request.incarnationId,
    brokerEpoch,
    endPoints: request.listeners,
    features: request.features,
    rack: request.rack,
    fenced: true,
    inControlledShutdown: false,
    logDirs: request.logDirs,
    acknowledgesUnflushed: request.acknowledgesUnflushed,
    replicasMax: request.replicasMax,
  })
  // If the previous process was unregistered, its flush policy is unknown. Assume that it had the new process's policy.
  const acknowledgesUnflushed = request.acknowledgesUnflushed || registered?.acknowledgesUnflushed === true
  const crashed = { brokerId: request.brokerId, epoch: registered?.epoch ?? -1, acknowledgesUnflushed }
  const { records, uncleanElections } = changesForNewProcess(
    context,
    request.brokerId,
    ({ topic, partition }) =>
      wasDiskReplaced(request, registered, partition) ||
      (!hadCleanShutdown(request, registered) && mayLoseAckedRecords(image, topic.name, crashed)),
  )
  return { records: [registration, ...records], response: { brokerEpoch }, uncleanElections }
}

/**
 * Whether the registered process shut down cleanly, and so flushed everything. Such a process leaves its broker epoch
 * in the data directory, and the new process reports it.
 */
function hadCleanShutdown({ previousBrokerEpoch }: Request, registered: BrokerImage | undefined): boolean {
  return previousBrokerEpoch === registered?.epoch
}

/**
 * Whether the broker has none of its previous process's log directories, and so has lost that process's records. If there is no
 * previous registration to compare with, this checks for the directory that the partition's metadata lists for the replica.
 */
function wasDiskReplaced(
  request: Request,
  registered: BrokerImage | undefined,
  { replicas, directories }: PartitionImage,
): boolean {
  const { brokerId, logDirs } = request
  if (registered === undefined) return !logDirs.includes(directories[replicas.indexOf(brokerId)]!)
  return registered.logDirs.length > 0 && !hasSameDisk(request, registered)
}

function hasSameDisk({ logDirs }: Request, registered: BrokerImage): boolean {
  return registered.logDirs.some((id) => logDirs.includes(id))
}

function validateRegistration(
  request: Request,
  registered: BrokerImage | undefined,
  image: MetadataImage,
  sessions: LiveSessions,
): ErrorCode {
  if (request.clusterId !== image.clusterId) return ErrorCode.INCONSISTENT_CLUSTER_ID
  if (isMalformed(request)) return ErrorCode.INVALID_REGISTRATION
  if (registered !== undefined && isOtherProcessRunning(request, registered, sessions)) {
    return ErrorCode.DUPLICATE_BROKER_REGISTRATION
  }
  if (maxSupportedLevel(request.features) < featureLevel(image)) return ErrorCode.UNSUPPORTED_VERSION
  return request.features.some((feature) => !supportsFeatureLevel(feature, image.features.get(feature.name)))
    ? ErrorCode.UNSUPPORTED_VERSION
    : ErrorCode.NONE
}

function isMalformed({ brokerId, incarnationId, listeners, logDirs }: Request): boolean {
  return (
    brokerId < 0 ||
    incarnationId === ZERO_UUID ||
    listeners.length === 0 ||
    new Set(listeners.map(({ name }) => name)).size < listeners.length ||
    new Set(logDirs).size < logDirs.length
  )
}

/**
 * Whether the registered process is still running. It counts as ended if:
 *
 * - it is fenced or shutting down;
 * - the new process found a clean-shutdown marker with the registered epoch (KIP-966); or
 * - this controller has never heard from it, and the new process has the same disk and address. Only one process can
 *   hold those. This case arises when all nodes crash at once.
 */
function isOtherProcessRunning(request: Request, registered: BrokerImage, sessions: LiveSessions): boolean {
  return (
    registered.incarnationId !== request.incarnationId &&
    !registered.fenced &&
    !registered.inControlledShutdown &&
    request.previousBrokerEpoch !== registered.epoch &&
    sessions.isAlive(registered.id, registered.epoch) &&
    (sessions.isHeard(registered.id, registered.epoch) ||
      !hasSameDisk(request, registered) ||
      !hasSameAddress(request, registered))
  )
}

function hasSameAddress({ listeners }: Request, { endpoints }: BrokerImage): boolean {
  return listeners.some(({ host, port }) =>
    endpoints.some((known) => known.host === host && known.port === port),
  )
}

function supportsFeatureLevel(
  { minSupportedVersion, maxSupportedVersion }: Request['features'][number],
  level: number | undefined,
): boolean {
  return level === undefined || (level >= minSupportedVersion && level <= maxSupportedVersion)
}
