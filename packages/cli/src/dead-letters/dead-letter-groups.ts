/** Finds the groups with records in a dead-letter topic. The topic's name is not enough, because groups can share one. */
import { getOrInsert } from '@millrace/base'
import { readFailure } from '@millrace/consumer-client'
import type { Consumer } from '@millrace/consumer-client'

export interface DeadLetterGroup {
  readonly group: string
  readonly topic: string
  /** All of the group's dead letters in the topic. */
  readonly total: number
  /** The dead letters that were neither redriven nor discarded. */
  readonly waiting: number
  /** The time at which the latest dead letter was written, in milliseconds since 1970. */
  readonly lastFailedAt: number
}

/** Reads the whole topic to find the groups, and then counts each group's waiting dead letters. Sorted by group. */
export async function findDeadLetterGroups(consumer: Consumer, topic: string): Promise<DeadLetterGroup[]> {
  const found = new Map<string, { letters: number; lastFailedAt: number; isFromBroker: boolean }>()
  await using reader = consumer.read(topic, { from: 'earliest', until: 'end' })
  for await (const batch of reader.batches()) {
    for (const record of batch) {
      const { group = '', exception } = readFailure(record.headers).failure ?? {}
      if (group === '') continue
      const known = getOrInsert(found, group, () => ({
        letters: 0,
        lastFailedAt: record.timestamp,
        isFromBroker: false,
      }))
      known.isFromBroker ||= exception === ''
      known.letters++
      known.lastFailedAt = Math.max(known.lastFailedAt, record.timestamp)
    }
  }
  const groups: DeadLetterGroup[] = []
  for (const group of [...found.keys()].toSorted()) {
    const { letters, lastFailedAt, isFromBroker } = found.get(group)!
    const [deadLetters, until] = [consumer.deadLetters({ group, topic }), reader.positions]
    // A broker's dead letters wait even if they can't be sent to the group, or lack their records.
    const { letters: waiting } = await (isFromBroker
      ? deadLetters.planDiscard({ until })
      : deadLetters.plan({ until }))
    groups.push({ group, topic, total: letters, waiting, lastFailedAt })
  }
  return groups
}
