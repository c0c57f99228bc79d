/** What clients were told, against which later answers are held. */
import { ErrorCode, type ResponseOf } from '@millrace/protocol'
import type { Sent } from '../group-driver.ts'
import { requireAtLeast, requireSame } from './require-same.ts'

interface PendingCommit {
  readonly key: string
  readonly position: number
  readonly sent: Sent<'OffsetCommit'>
}

export class Ledger {
  /** The highest position that was acknowledged, by group and partition. */
  readonly acknowledged = new Map<string, number>()
  #pending: PendingCommit[] = []
  /** The owner of each partition in each generation, as the members were told. */
  readonly #owners = new Map<string, string>()
  commits = 0

  /** Two members never hear that a partition is theirs in the same generation. */
  own(groupId: string, generationId: number, member: string, partitions: readonly number[]): void {
    for (const partition of partitions) {
      const key = `${groupId} ${generationId} ${partition}`
      const owner = this.#owners.get(key) ?? member
      this.#owners.set(key, member)
      const what = `owner of partition ${partition} of ${groupId} in generation ${generationId}`
      requireSame(owner, member, what)
    }
  }

  commit(groupId: string, partition: number, position: number, sent: Sent<'OffsetCommit'>): void {
    this.#pending.push({ key: `${groupId} ${partition}`, position, sent })
    this.settle()
  }

  /** Looks for answers that have come. */
  settle(): void {
    this.#pending = this.#pending.filter(({ key, position, sent }) => {
      if (sent.response === null) return true
      if (sent.response.topics[0]!.partitions[0]!.errorCode !== ErrorCode.NONE) return false
      this.commits++
      this.acknowledged.set(key, Math.max(position, this.acknowledged.get(key) ?? -1))
      return false
    })
  }

  /** Nothing that was acknowledged is forgotten, and nobody is told that there is no offset when there is. */
  expectFetch(groupId: string, asked: number, response: ResponseOf<'OffsetFetch'> | null): void {
    this.settle()
    const [group] = response!.groups
    if (group!.errorCode !== ErrorCode.NONE) return
    const answered = group!.topics.flatMap(({ partitions }) => partitions)
    requireSame(answered.length, asked, `answers of ${groupId}`)
    for (const { partitionIndex, committedOffset } of answered) {
      const least = this.acknowledged.get(`${groupId} ${partitionIndex}`) ?? -1
      requireAtLeast(committedOffset, least, `offset of partition ${partitionIndex} of ${groupId}`)
    }
  }
}
