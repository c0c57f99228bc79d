/**
 * Finds the dead letters of one partition that hold the same message. A consumer that crashes after it has written a dead letter,
 * but before it has committed, writes that dead letter again.
 *
 * Invariant: only dead letters that a redrive could send now count as duplicates of each other. A message that was redriven and
 * failed again has the same origin and bytes as its first dead letter, and must not be taken for a duplicate of that one.
 */
import { crc32c } from '@millrace/base'
import type { DeadLetterScan } from './dead-letter-scan.ts'
import type { DeadLetter } from './dead-letter-types.ts'
import type { ProgressRecord } from './redrive-progress.ts'

export type LetterPosition = ProgressRecord['last']

/** The most dead letters that count as one message, because a single progress record must cover them all. */
const DUPLICATES_MAX = 10_000
const OFFSET_BITS = 21
const NO_BYTES = Buffer.alloc(0)

export class DuplicateLetters {
  /** For each dead letter that has duplicates, by offset: the list that they all share. It is emptied by `claim`. */
  readonly #duplicates = new Map<number, LetterPosition[]>()

  /** Reads the partition twice if some origins repeat, so that other dead letters need only 8 bytes of memory each. */
  static async find(scan: DeadLetterScan, partition: number): Promise<DuplicateLetters> {
    const found = new DuplicateLetters()
    const repeated = await findRepeatedOrigins(scan, partition)
    if (repeated.size === 0) return found
    const byMessage = new Map<string, LetterPosition[]>()
    for await (const letters of scan.sendableLetters(partition)) {
      for (const letter of letters.filter((each) => repeated.has(hashOrigin(each)))) {
        const identity = identityOf(letter)
        const known = byMessage.get(identity)
        const same = known === undefined || known.length === DUPLICATES_MAX ? [] : known
        same.push({ offset: letter.offset, timestamp: letter.timestamp })
        byMessage.set(identity, same)
        found.#duplicates.set(letter.offset, same)
      }
    }
    return found
  }

  /** @returns the other dead letters with this message, or null if one of them has been claimed before */
  claim({ offset }: DeadLetter): readonly LetterPosition[] | null {
    const same = this.#duplicates.get(offset)
    if (same === undefined) return []
    return same.length === 0 ? null : same.splice(0).filter((other) => other.offset !== offset)
  }
}

async function findRepeatedOrigins(scan: DeadLetterScan, partition: number): Promise<Set<number>> {
  const hashes: number[] = []
  for await (const letters of scan.sendableLetters(partition))
    for (const letter of letters) hashes.push(hashOrigin(letter))
  return new Set(
    Float64Array.from(hashes)
      .toSorted()
      .filter((hash, index, all) => hash === all[index - 1]),
  )
}

function hashOrigin({ failure: { origin } }: DeadLetter): number {
  const partitionHash = crc32c(Buffer.from(`${origin.partition} ${origin.topic}`))
  return partitionHash * 2 ** OFFSET_BITS + (origin.offset % 2 ** OFFSET_BITS)
}

/** The origin is not enough: a recreated topic repeats offsets, and a redrive can edit a message. */
function identityOf({ key, value, originalHeaders, failure: { origin, timestamp } }: DeadLetter): string {
  const checksumOf = (bytes: Buffer | null): string => `${bytes?.length}:${crc32c(bytes ?? NO_BYTES)}`
  const headers = originalHeaders.map((header) => [header.key, checksumOf(header.value)])
  return JSON.stringify([origin, timestamp, checksumOf(key), checksumOf(value), headers])
}
