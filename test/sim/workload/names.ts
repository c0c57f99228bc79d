/** The names of a run's clients and topics, and when the clients start. */
import type { LoadConfig } from '../run/swarm-config.ts'

/** Without faults, the cluster is up by then. */
export const START_MS = 1500
export const DATA_PARTITIONS = 3
/** The client of the checks at the end, and the topic that it creates. */
export const READER = 'reader'
export const PROBE_TOPIC = 'liveness'
export const READERS_GROUP = 'readers'

export function adminNames({ admins }: LoadConfig): string[] {
  return Array.from({ length: admins }, (_, i) => `admin${i + 1}`)
}

export function producerNames({ producers }: LoadConfig): string[] {
  return Array.from({ length: producers }, (_, i) => `producer${i + 1}`)
}

export function consumerNames({ producers, consumers = 0 }: LoadConfig): string[] {
  return Array.from({ length: producers > 0 ? consumers : 0 }, (_, i) => `consumer${i + 1}`)
}

export function dataTopic(index: number): string {
  return `data${index}`
}

export function memberNames(count: number): string[] {
  return Array.from({ length: count }, (_, i) => `member${i + 1}`)
}
