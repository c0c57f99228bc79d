import { booleanKey, configArea, type ConfigOf, INT_MAX, intKey, longKey } from '@millrace/base'
import { FEATURE_LEVEL_MIN, NO_HOLD } from '@millrace/metadata'

const DAY_MS = 86_400_000

/** Longest time that the leader holds an empty fetch; well below its peers' fetch timeout. */
const FETCH_WAIT_MAX_MS = 500

export const quorumArea = configArea(
  {
    'controller.quorum.fetch.timeout.ms': intKey({
      default: 1000,
      min: 10,
      max: DAY_MS,
      unit: 'ms',
      text: 'A controller that has not heard from the active one for this long asks the others whether it may take over. An active controller that has not heard from a majority for one and a half times as long steps down.',
    }),
    'controller.quorum.election.timeout.ms': intKey({
      default: 500,
      min: 10,
      max: DAY_MS,
      unit: 'ms',
      text: 'How long an election may take before it is tried again.',
    }),
    'controller.quorum.election.backoff.max.ms': intKey({
      default: 300,
      min: 1,
      max: DAY_MS,
      unit: 'ms',
      text: 'Longest pause after a lost election.',
    }),
    'controller.quorum.request.timeout.ms': intKey({
      default: 1000,
      min: 10,
      max: DAY_MS,
      unit: 'ms',
      text: 'How long a controller waits for a response from another controller.',
    }),
    'controller.quorum.auto.join.enable': booleanKey({
      default: true,
      text: 'Whether a controller that is not a voter becomes one automatically once it has caught up, for example after a disk replacement. A voter that is removed while it runs joins again only after a restart.',
    }),
    'feature.level.hold': intKey({
      default: NO_HOLD,
      min: NO_HOLD,
      max: 32_767,
      text: `The cluster's feature level does not rise above this level by itself, so that you can roll back to an older version. It can't be below ${FEATURE_LEVEL_MIN}. One broker or voter with the key is enough. \`millrace feature upgrade\` raises the level anyway. With -1, the level rises when the last node is upgraded. (ours)`,
    }),
    'metadata.log.max.record.bytes.between.snapshots': longKey({
      default: 20_971_520,
      min: 1,
      unit: 'bytes',
      text: 'A snapshot is written once the metadata log has grown by this many bytes since the last snapshot.',
    }),
    'metadata.log.max.snapshot.interval.ms': longKey({
      default: 3_600_000,
      min: 1000,
      max: INT_MAX,
      unit: 'ms',
      text: 'Longest time between two snapshots, as long as the metadata log has new records.',
    }),
    'metadata.log.segment.bytes': intKey({
      default: 1_073_741_824,
      min: 1024,
      max: INT_MAX,
      unit: 'bytes',
      text: 'Size at which a new segment of the metadata log begins.',
    }),
  },
  (values) => ({
    fetchTimeoutMs: values['controller.quorum.fetch.timeout.ms'],
    /** How long the leader holds a fetch that finds nothing new. */
    fetchMaxWaitMs: Math.min(FETCH_WAIT_MAX_MS, Math.floor(values['controller.quorum.fetch.timeout.ms'] / 2)),
    /** Random jitter makes the actual election timeout up to twice this value. */
    electionTimeoutMs: values['controller.quorum.election.timeout.ms'],
    electionBackoffMaxMs: values['controller.quorum.election.backoff.max.ms'],
    /** For fetches, `fetchMaxWaitMs` is added to this timeout. */
    requestTimeoutMs: values['controller.quorum.request.timeout.ms'],
    autoJoin: values['controller.quorum.auto.join.enable'],
    heldFeatureLevel: values['feature.level.hold'],
    snapshotBytes: values['metadata.log.max.record.bytes.between.snapshots'],
    snapshotIntervalMs: values['metadata.log.max.snapshot.interval.ms'],
    segmentBytes: values['metadata.log.segment.bytes'],
  }),
)

export type QuorumConfig = ConfigOf<typeof quorumArea>
