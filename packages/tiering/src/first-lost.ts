/** Looks whether the bucket still has some records of a head, before a disk counts on that. */
import type { ObjectStoreError, Offset } from '@millrace/base'
import type { RemoteHead } from '@millrace/protocol'
import type { Catalog, Needed } from './catalog.ts'
import { isLost } from './sealed.ts'

interface Lost extends Needed {
  readonly error: ObjectStoreError
}

/** So many objects are looked for at a time. */
const STEP_OBJECTS = 16

/**
 * @param onFound is called between the steps of a long look: all records below this offset were found
 * @returns the first object that is missing or short; null if there is none. @throws ObjectStoreError
 */
export async function firstLost(
  catalog: Catalog,
  head: RemoteHead,
  { from, endOffset }: { readonly from: Offset; readonly endOffset: Offset },
  onFound: (endOffset: Offset) => void,
): Promise<Lost | null> {
  const step: Needed[] = []
  const probeStep = async (): Promise<Lost | null> => {
    const outcomes = await Promise.all(step.splice(0).map((needed) => probe(catalog, needed)))
    return outcomes.find((lost) => lost !== null) ?? null
  }
  for await (const needed of catalog.needed(head, from, endOffset)) {
    if (step.length === 0 && needed.startOffset > from) onFound(needed.startOffset)
    // A manifest or a page is read next, and that read would throw if it is lost.
    if (step.push(needed) < STEP_OBJECTS && needed.sizeBytes !== undefined) continue
    const lost = await probeStep()
    if (lost !== null) return lost
  }
  return probeStep()
}

async function probe(catalog: Catalog, needed: Needed): Promise<Lost | null> {
  try {
    await catalog.probe(needed.key, needed.sizeBytes)
    return null
  } catch (error) {
    if (!isLost(error)) throw error
    return { ...needed, error }
  }
}
