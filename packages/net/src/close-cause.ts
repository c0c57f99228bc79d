/** Why a server closes a connection. The kind of cause decides the log level, so that a healthy cluster logs no warning. */
import { ErrorCode, errorInfo } from '@millrace/protocol'

export const CLOSE_LOG_LEVELS = {
  /** The peer has sent nothing for `connections.max.idle.ms`, and has read all its responses. */
  idle: 'debug',
  /** The peer's SASL session has ended. A client that can't reauthenticate (KIP-368) reconnects instead. */
  'session-expired': 'debug',
  /** The peer must look its partitions up again, because their leader or shard has changed. */
  rerouted: 'info',
  /** The peer or this node misbehaves, or a limit was reached. */
  fault: 'warn',
} as const

export type CloseCause = keyof typeof CLOSE_LOG_LEVELS

/** The cause for closing the connection of a Produce request with acks=0, which has no response to carry its errors. */
export function produceCloseCause(errorCodes: readonly number[]): CloseCause {
  const isOrdinary = (code: number): boolean =>
    code === ErrorCode.NONE || (errorInfo(code).refreshMetadata && code !== ErrorCode.KAFKA_STORAGE_ERROR)
  return errorCodes.every(isOrdinary) ? 'rerouted' : 'fault'
}
