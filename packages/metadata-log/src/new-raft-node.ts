/** Builds the core of a replica from its options and its recovered files. */
import { type RaftConfig, RaftNode, UNKNOWN_DIRECTORY, VoterSet } from '@millrace/raft'
import type { RecoveredLog } from './log/recovered-log.ts'
import type { MetadataQuorumOptions } from './metadata-quorum-options.ts'
import type { QuorumConfig } from './quorum-config.ts'

const FETCH_BYTES_MAX = 8 * 1024 * 1024
const SNAPSHOT_CHUNK_BYTES = 1024 * 1024

export function newRaftNode(options: MetadataQuorumOptions, recovered: RecoveredLog): RaftNode {
  return new RaftNode({
    self: { id: options.nodeId, directoryId: options.directoryId },
    canVote: options.canVote,
    endpoint: options.listener,
    bootstrapVoters: bootstrapVoterSet(options),
    quorumState: recovered.quorumState,
    log: recovered.summary,
    config: raftConfig(options.config),
  })
}

function bootstrapVoterSet({ env, bootstrapVoters }: MetadataQuorumOptions): VoterSet {
  return new VoterSet(
    bootstrapVoters.map(({ id, host, port }) => ({
      id,
      directoryId: UNKNOWN_DIRECTORY,
      endpoint: { host, port },
    })),
    Math.floor(env.clock.wallMs()),
  )
}

function raftConfig(config: QuorumConfig): RaftConfig {
  return {
    fetchTimeoutMs: config.fetchTimeoutMs,
    electionTimeoutMs: config.electionTimeoutMs,
    electionBackoffMaxMs: config.electionBackoffMaxMs,
    requestTimeoutMs: config.requestTimeoutMs,
    fetchMaxWaitMs: config.fetchMaxWaitMs,
    fetchMaxBytes: FETCH_BYTES_MAX,
    snapshotChunkBytes: SNAPSHOT_CHUNK_BYTES,
    autoJoin: config.autoJoin,
  }
}
