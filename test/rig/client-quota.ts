/** A small quota on Apache Kafka (KIP-219), and a producer that runs into it. */
import { setTimeout as delay } from 'node:timers/promises'
import { Admin } from '@millrace/client'
import { Producer } from '@millrace/producer-client'
import type { KafkaCluster } from './kafka-cluster.ts'
import { WAIT_MS } from './time-limits.ts'

export const BYTES_PER_SECOND = 8192
export const RECORD_BYTES = 100
/** Small, because the broker throttles by whole batches. */
export const BATCH_BYTES = 2048
export const ALL_ACKS = [0, 1, 'all'] as const
/** The broker measures over two seconds instead of eleven, so that a quota is felt at once. */
export const SHORT_QUOTA_WINDOW = { 'quota.window.num': 2 }

/** Limits what each client id may produce and fetch, from now on. */
export async function limitEachClient(kafka: KafkaCluster): Promise<void> {
  await kafka.tool(
    'org.apache.kafka.tools.ConfigCommand',
    ...['--bootstrap-server', `127.0.0.1:${kafka.port(1)}`],
    ...['--alter', '--entity-type', 'clients', '--entity-default'],
    ...['--add-config', `producer_byte_rate=${BYTES_PER_SECOND},consumer_byte_rate=${BYTES_PER_SECOND}`],
  )
}

export function throttledValues(count: number): string[] {
  return Array.from({ length: count }, (_, index) => String(index).padEnd(RECORD_BYTES, '.'))
}

/** Resolves when the broker has stored as many records. @param topic has one partition, and serves as the client id */
export async function sendThrottled(
  bootstrap: string,
  topic: string,
  acks: (typeof ALL_ACKS)[number],
  values: readonly string[],
): Promise<void> {
  await using producer = new Producer({ bootstrap, acks, clientId: topic, batchBytesMax: BATCH_BYTES })
  await Promise.all(values.map((value) => producer.send(topic, { value })))
  // With acks 0 the last record has left long before the broker reads it.
  await using admin = new Admin({ bootstrap })
  const end = { topic, partition: 0, at: 'latest' } as const
  const deadline = AbortSignal.timeout(WAIT_MS)
  while ((await admin.listOffsets([end], { signal: deadline }))[0]!.offset < values.length) await delay(50)
}
