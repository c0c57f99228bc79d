/** Looks whether the bucket still has some records of a head, before a disk counts on that. */
import type { ObjectStoreError, Offset } from '@millrace/base'
import type { RemoteHead } from '@millrace/protocol'
import type { Catalog, Needed, OffsetRange } from './catalog.ts'
import { isLost, withTries } from './sealed.ts'

export interface Look extends OffsetRange {
  /** The records that are downloaded and checked. For the others, it is enough that their objects have the right size. */
  readonly readBack: OffsetRange | null
}

export interface Lost extends Needed {
  readonly error: ObjectStoreError
}

/** So many objects are looked for at a time. */
const STEP_OBJECTS = 16

/**
 * @param onFound is called between the steps of a long look: all records below this offset were found
 * @returns the first object that is missing or damaged; null if there is none. @throws ObjectStoreError
 */
export async function firstLost(
  catalog: Catalog,
  head: RemoteHead,
  { from, endOffset, readBack }: Look,
  onFound: (endOffset: Offset) => void,
): Promise<Lost | null> {
  const step: Needed[] = []
  const checkStep = async (): Promise<Lost | null> => {
    const outcomes = await Promise.all(step.splice(0).map((needed) => check(catalog, needed, readBack)))
    return outcomes.find((lost) => lost !== null) ?? null
  }
  for await (const needed of catalog.needed(head, from, endOffset)) {
    if (step.length === 0 && needed.startOffset > from) onFound(needed.startOffset)
    // A manifest or a page is read next, and that read would throw if it is lost.
    if (step.push(needed) < STEP_OBJECTS && needed.object !== undefined) continue
    const lost = await checkStep()
    if (lost !== null) return lost
  }
  return checkStep()
}

async function check(catalog: Catalog, needed: Needed, readBack: OffsetRange | null): Promise<Lost | null> {
  const part = readBack === null ? null : partToRead(needed, readBack)
  try {
    if (part === null) await catalog.probe(needed.key, needed.sizeBytes)
    else await withTries(() => catalog.readBack(needed, part))
    return null
  } catch (error) {
    if (!isLost(error)) throw error
    return { ...needed, error }
  }
}

/** An object is read to its end before its first records leave a disk, because only until then can it be uploaded again. */
function partToRead({ object }: Needed, range: OffsetRange): OffsetRange | null {
  if (range.from >= range.endOffset) return null
  if (object === undefined) return range
  if (object.endOffset <= range.from || object.startOffset >= range.endOffset) return null
  return object.startOffset >= range.from ? { from: range.from, endOffset: object.endOffset } : range
}
