/**
 * Our consumer always subscribes by name, but Java's and librdkafka's can send a pattern. To stand in for them, half of
 * the members have their names replaced by an equivalent pattern, just before the coordinator reads the heartbeat.
 */
import { seededRng } from '@millrace/base'
import type { CoordinatorEvent } from '../../../packages/coordinator/src/index.ts'
import type { ProtocolPlan } from './protocol-plan.ts'

export function withBrokerPattern(
  { seed, hasPatterns }: ProtocolPlan,
  event: CoordinatorEvent,
): CoordinatorEvent {
  if (!hasPatterns || event.kind !== 'request' || event.request.api !== 'ConsumerGroupHeartbeat') return event
  const { request } = event
  const { memberId, subscribedTopicNames: names } = request.body
  if (names === null || seededRng(seed).fork(memberId).below(2) === 0) return event
  const subscribedTopicRegex = names.map((name) => name.replaceAll('.', '[.]')).join('|')
  const body = { ...request.body, subscribedTopicNames: [], subscribedTopicRegex }
  return { ...event, request: { ...request, body } }
}
