/** What forwarding needs to know about each API: the client's timeout, and where a response keeps its error codes. */
import type { RequestOf, ResponseInputOf } from '@millrace/protocol'
import type { ForwardedApi } from '../controller-channel.ts'

interface Forwarded<N extends ForwardedApi> {
  /** Null if the request has no timeout. */
  timeoutMs(request: RequestOf<N>): number | null
  errorCodes(response: ResponseInputOf<N>): (number | undefined)[]
}

/** For APIs with a single error code for the whole response. */
const AS_A_WHOLE = {
  timeoutMs: () => null,
  errorCodes: ({ errorCode }: { readonly errorCode?: number | undefined }) => [errorCode],
}

/** For APIs that alter configurations. */
const FOR_EACH_RESOURCE: Forwarded<'AlterConfigs'> & Forwarded<'IncrementalAlterConfigs'> = {
  timeoutMs: () => null,
  errorCodes: ({ responses }) => responses.map(({ errorCode }) => errorCode),
}

export const forwardedApis: { readonly [N in ForwardedApi]: Forwarded<N> } = {
  CreateTopics: {
    timeoutMs: (request) => request.timeoutMs,
    errorCodes: ({ topics }) => topics.map(({ errorCode }) => errorCode),
  },
  DeleteTopics: {
    timeoutMs: (request) => request.timeoutMs,
    errorCodes: ({ responses }) => responses.map(({ errorCode }) => errorCode),
  },
  CreatePartitions: {
    timeoutMs: (request) => request.timeoutMs,
    errorCodes: ({ results }) => results.map(({ errorCode }) => errorCode),
  },
  AlterConfigs: FOR_EACH_RESOURCE,
  IncrementalAlterConfigs: FOR_EACH_RESOURCE,
  ElectLeaders: {
    timeoutMs: (request) => request.timeoutMs,
    errorCodes: ({ errorCode, replicaElectionResults }) => [
      errorCode,
      ...replicaElectionResults.flatMap((topic) => topic.partitionResult.map((result) => result.errorCode)),
    ],
  },
  AlterPartitionReassignments: {
    timeoutMs: (request) => request.timeoutMs,
    errorCodes: ({ errorCode, responses }) => [
      errorCode,
      ...responses.flatMap(({ partitions }) => partitions.map((partition) => partition.errorCode)),
    ],
  },
  ListPartitionReassignments: {
    timeoutMs: (request) => request.timeoutMs,
    errorCodes: ({ errorCode }) => [errorCode],
  },
  DescribeQuorum: {
    timeoutMs: () => null,
    errorCodes: ({ errorCode, topics }) => [
      errorCode,
      ...topics.flatMap(({ partitions }) => partitions.map((partition) => partition.errorCode)),
    ],
  },
  UnregisterBroker: AS_A_WHOLE,
  AddRaftVoter: { ...AS_A_WHOLE, timeoutMs: (request) => request.timeoutMs },
  RemoveRaftVoter: AS_A_WHOLE,
}
