/**
 * Which members of a run use the consumer protocol (KIP-848), as data drawn from a seed. Every workload with groups
 * asks here. A run without such a plan has only classic members.
 */
import { seededRng } from '@millrace/base'
import type { ConsumerOptions } from '@millrace/consumer-client'
import { PROTOCOL_SEEDS_FROM } from '../run/seed-ranges.ts'

export interface ProtocolPlan {
  readonly seed: number
  /** With `rolling`, each member begins as a classic one, and changes its protocol at every restart. */
  readonly mix: 'consumer' | 'rolling' | 'random'
  /** With `either`, the members disagree. */
  readonly assignor: 'uniform' | 'range' | 'either'
  /** Half of the new members match a pattern themselves, and half have the broker match one. */
  readonly hasPatterns: boolean
  /** `group.consumer.heartbeat.interval.ms`. */
  readonly heartbeatMs: number
}

type ClassicOptions = Pick<ConsumerOptions, 'assignors' | 'sessionTimeoutMs' | 'heartbeatIntervalMs'>

/** How one process takes part in its group. */
export interface MemberProtocol {
  readonly isClassic: boolean
  /** @param classic the options that it would have as a classic member */
  options(classic: ClassicOptions): ClassicOptions & Pick<ConsumerOptions, 'groupProtocol' | 'serverAssignor'>
  /** These topics, or a pattern that matches only them. */
  subscription(topics: readonly string[]): readonly (string | RegExp)[]
}

/** The shortest session that brokers accept. */
const SESSION_MS = 6000
const CLASSIC: MemberProtocol = {
  isClassic: true,
  options: (classic) => classic,
  subscription: (topics) => topics,
}

/** A fifth of the lower seeds have a plan, too. @returns the fields to add to a run's own plan */
export function drawProtocols(seed: number): { readonly protocols?: ProtocolPlan } {
  if (seed < PROTOCOL_SEEDS_FROM && seed % 5 !== 2) return {}
  const rng = seededRng(seed).fork('protocols')
  const pick = <const T>(label: string, choices: readonly T[]): T =>
    choices[rng.fork(label).below(choices.length)]!
  return {
    protocols: {
      seed,
      mix: pick('mix', ['consumer', 'rolling', 'random']),
      assignor: pick('assignor', ['uniform', 'uniform', 'range', 'either']),
      hasPatterns: pick('patterns', [true, false]),
      heartbeatMs: pick('heartbeat', [500, 2000]),
    },
  }
}

/** @param start how many processes this machine has run before */
export function protocolOf(plan: ProtocolPlan | undefined, machine: string, start: number): MemberProtocol {
  if (plan === undefined) return CLASSIC
  const rng = seededRng(plan.seed).fork(`protocol/${machine}/${start}`)
  const toss = (label: string): boolean => rng.fork(label).below(2) === 0
  if (!{ consumer: true, rolling: start % 2 === 1, random: toss('protocol') }[plan.mix]) return CLASSIC
  const isRange = plan.assignor === 'either' ? toss('assignor') : plan.assignor === 'range'
  return {
    isClassic: false,
    options: () => ({ groupProtocol: 'consumer', ...(isRange && { serverAssignor: 'range' }) }),
    subscription: (topics) =>
      plan.hasPatterns && toss('pattern') ? [new RegExp(`^(${topics.join('|')})$`)] : topics,
  }
}

/** The brokers give new members the session that the classic ones ask for. */
export function protocolSettings({ heartbeatMs }: ProtocolPlan): Record<string, number> {
  return {
    'group.consumer.session.timeout.ms': SESSION_MS,
    'group.consumer.heartbeat.interval.ms': heartbeatMs,
  }
}
