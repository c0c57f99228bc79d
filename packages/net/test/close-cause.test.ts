import { ErrorCode } from '@millrace/protocol'
import { expect, it } from 'vitest'
import { produceCloseCause } from '../src/close-cause.ts'

it.each([
  [['NONE', 'NOT_LEADER_OR_FOLLOWER'], 'rerouted'],
  [['UNKNOWN_TOPIC_OR_PARTITION'], 'rerouted'],
  [['NOT_LEADER_OR_FOLLOWER', 'MESSAGE_TOO_LARGE'], 'fault'],
  [['KAFKA_STORAGE_ERROR'], 'fault'],
] as const)(
  'a produce request with acks=0 and the results %j closes its connection as %s',
  (names, cause) => {
    expect(produceCloseCause(names.map((name) => ErrorCode[name]))).toBe(cause)
  },
)
